// Starts Kafka for use by hand. It runs until this process ends.
import { newUser } from "../../hosts/platform/index.ts";
import { put } from "../../scratch.ts";
import { password, startKafka } from "./cluster.ts";
import { brokers, caFile, java, quiet, secureBrokers } from "./nodes.ts";

const kafka = await startKafka();
const { folder } = kafka;
await kafka.createTopic("drills.events");
await kafka.createLogin("firedrill");
put(folder, "bin/ssh", `#!/bin/sh\nexec /usr/bin/ssh -F '${kafka.sshConfig}' "$@"\n`, 0o755);
const script = `#!/bin/sh
name=$1
shift
exec '${folder}/on' laptop ${java()} ${quiet} "org.apache.kafka.tools.$name" --bootstrap-server ${brokers.join()} "$@"
`;
console.log(`Kafka is up at ${brokers.join()}, with the topic drills.events, until process ${process.pid} ends. Try:
${newUser(kafka, {}, { KAFKA_USERNAME: "firedrill", KAFKA_PASSWORD: password }).home}/firedrill list drills --fits
${put(folder, "tool", script, 0o755)} TopicCommand --describe
${folder}/on laptop kcat -b ${brokers[0]} -L
export PATH=${folder}/bin:$PATH   # for firedrill init --ssh root@
${folder}/on m1 systemctl status kafka
FIREDRILL_KAFKA=${folder} npx mocha test/kafka/brokers.test.ts --timeout 600s

${secureBrokers.join()} take SCRAM-SHA-512 over TLS, with the CA ${caFile} on the laptop.
The user firedrill has no ACLs yet. Its password is ${password}, which that firedrill has in KAFKA_PASSWORD.`);
