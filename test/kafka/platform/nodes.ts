// What runs on each host: a KRaft node that is both broker and controller. m1 has the id 1, and so on.
import type { Authority } from "../../e2e/certificates.ts";
import { addresses, members, service, type Files, type Member } from "../../hosts/platform/index.ts";

export const nodeId = (name: Member): number => members.indexOf(name) + 1;
/** Without a login, and with all rights. */
export const brokers = members.map((name) => `${addresses[name]}:9092`);
/** SCRAM-SHA-512 over TLS, with ACLs. */
export const secureBrokers = members.map((name) => `${addresses[name]}:9094`);
/** On the laptop. */
export const caFile = "/run/disks/m1/config/ca.pem";

/** Four JVMs share two cores with firedrill, so they compile little, and start from an archive of their classes. */
export const java = (archive = "/run/programs/classes.jsa"): string =>
  [
    "java -Xms96m -Xmx400m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData -Xlog:disable",
    `-XX:SharedArchiveFile=${archive} -cp '/run/programs/libs/*'`,
  ].join(" ");
export const quiet = "-Dorg.slf4j.simpleLogger.defaultLogLevel=error";

export async function nodeFiles(name: Member, authority: Authority): Promise<Files> {
  const address = addresses[name];
  const { cert, key } = await authority.issue(`CN=${name}`, [address]);
  return {
    ...service("kafka", "/bin/sh -e /var/config/kafka.sh", "SuccessExitStatus=143\nTimeoutStopSec=30"),
    "kafka.sh": `[ -e /var/lib/kafka/meta.properties ] ||
  ${java()} ${quiet} kafka.tools.StorageTool format -t ZmlyZWRyaWxsLWthZmthMQ -c /var/config/kafka.properties
[ -e /run/programs/classes.jsa ] || list=-XX:DumpLoadedClassList=/var/tmp/classes
exec ${java()} $list -Dorg.slf4j.simpleLogger.showDateTime=true -Dorg.slf4j.simpleLogger.dateTimeFormat=HH:mm:ss.SSS \\
  kafka.Kafka /var/config/kafka.properties
`,
    "ca.pem": authority.ca,
    "broker.pem": key + cert,
    "kafka.properties": `node.id=${nodeId(name)}
broker.rack=rack-${nodeId(name)}
process.roles=broker,controller
controller.quorum.voters=${members.map((one) => `${nodeId(one)}@${addresses[one]}:9093`).join()}
controller.listener.names=CONTROLLER
listeners=PLAINTEXT://${address}:9092,CONTROLLER://${address}:9093,SASL_SSL://${address}:9094
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_SSL:SASL_SSL
ssl.keystore.type=PEM
ssl.keystore.location=/var/config/broker.pem
sasl.enabled.mechanisms=SCRAM-SHA-512
listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:ANONYMOUS
log.dirs=/var/lib/kafka
auto.create.topics.enable=false
# Otherwise leaders move every five minutes, in the middle of some test.
auto.leader.rebalance.enable=false
unclean.leader.election.interval.ms=2000
offsets.topic.num.partitions=3
transaction.state.log.num.partitions=3
group.initial.rebalance.delay.ms=0
group.coordinator.threads=1
log.cleaner.dedupe.buffer.size=8000000
num.network.threads=1
num.io.threads=2
background.threads=2
`,
  };
}
