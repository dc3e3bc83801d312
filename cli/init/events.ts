import { isIP } from "node:net";
import { resolve } from "node:path";
import { count, ErrorWithHints, ExpectedError, listed, topOwnerOf, type Inventory } from "../../runner/core/index.ts";
import {
  brokerPods,
  runsOn,
  takeInventory,
  withAddresses,
  type ClusterMember,
  type World,
} from "../../runner/platform/index.ts";
import type { OptionsOf } from "../options.ts";
import type { init } from "./command.ts";
import { elsewhere, loginOf, loginsTo, tlsFiles, type Machines } from "./machines.ts";
import { lookAt, mark, type Part } from "./part.ts";

type Options = OptionsOf<typeof init>;
type Says = Part["says"];
type Among = NonNullable<Says["roleLookups"]>[string]["among"];
type Member = ClusterMember & { readonly rack?: string | undefined };

/** Discovers Kafka or NATS from any broker, and where its brokers run. @param others what the other parts have found */
export async function eventsPart(options: Options, others: Says): Promise<Part> {
  const { aws, kubernetes } = others;
  const { kafka, nats, topic: topics = [] } = options;
  const system = kafka ? "Kafka" : "NATS";
  const given = (kafka ?? nats!).flatMap((list) => list.split(","));
  const events = connectionTo(given, options, (name) => process.env[name]!);
  const { brokers, members, quorum, names, inventory } = await lookAt(
    { ...(aws && { aws }), ...(kubernetes && { kubernetes }), events },
    `${system} at ${given.join(", ")}`,
    (world) => readCluster(world, topics),
  ).catch((error: unknown) => {
    if (!(error instanceof ExpectedError) || !error.message.includes("tls: false")) throw error;
    throw new ErrorWithHints(error, ["for init, that is --cacert <file>, or --plaintext"]);
  });
  const { among, saw, says } = await locate(members, inventory, options, others);
  const advertised = brokers.flatMap(({ hosts: [host = ""], port }) =>
    port === undefined ? [] : [`${host.includes(":") ? `[${host}]` : host}:${port}`],
  );
  const addresses = [...new Set([...(kafka ? advertised : []), ...given])];
  const [topic] = topics;
  const roleLookups = among && {
    ...(topic !== undefined && { "topic-leader": { among, broker: "leader" as const, topic } }),
    ...("voters" in quorum && { controller: { among, broker: "controller" as const } }),
  };
  return {
    name: `my-${system.toLowerCase()}`,
    saw: [
      `${system} with ${count(brokers.length, "broker")} and ${count(names.length, kafka ? "topic" : "subject")}${names.length > 0 ? `: ${listed(names, 5)}` : ""}`,
      "voters" in quorum ? count(quorum.voters.length, "controller") : `no controllers to select: ${quorum.unknown}`,
      ...saw,
    ],
    allows: [
      topic === undefined
        ? "no events: for drills on brokers, remove the file, and run init again with --topic <name>"
        : `events to ${topics.join(", ")}, which real consumers will see`,
      ...(says.machines ? [`one machine in each drill; for a rolling one, raise instances to ${members.length}`] : []),
    ],
    says: {
      ...says,
      events: {
        ...connectionTo(addresses, options, (name) => `\${env:${name}}`),
        ...(topic !== undefined && { topics: [...topics] }),
      },
      ...(roleLookups && Object.keys(roleLookups).length > 0 && { roleLookups }),
    },
  };
}

async function readCluster(world: World, wanted: readonly string[]) {
  const log = await world.events();
  for (const topic of wanted) await log.describe(topic);
  const [{ brokers, topics }, quorum, inventory] = await Promise.all([
    log.state(),
    log.quorum(),
    takeInventory(world, { kubernetes: world.environment.kubernetes !== undefined, namespaces: "readable" }),
  ]);
  const dedicated =
    "voters" in quorum ? quorum.voters.filter(({ name }) => !brokers.some((one) => one.name === name)) : [];
  const known = [...brokers, ...dedicated].filter(({ hosts }) => hosts.length > 0);
  const members = await withAddresses<Member>(known, await world.dns());
  return { brokers, members, quorum, inventory, names: topics.flatMap(({ name, subjects }) => subjects ?? name) };
}

/** @param secret what stands for the value of a variable */
function connectionTo(
  addresses: string[],
  options: Options,
  secret: (name: string) => string,
): NonNullable<Says["events"]> {
  const { kafka, sasl: mechanism, etcd } = options;
  // Beside --etcd, the certificates are etcd's.
  const files = (etcd ? undefined : tlsFiles(options)) ?? (options.tls || mechanism === "aws-iam" ? {} : undefined);
  const tls = options.plaintext ? { tls: false as const } : files && { tls: files };
  const { KAFKA_USERNAME, KAFKA_PASSWORD, NATS_USER, NATS_PASSWORD, NATS_TOKEN, NATS_CREDS } = process.env;
  if (!kafka)
    return {
      nats: {
        servers: addresses,
        ...tls,
        ...(NATS_USER && { username: NATS_USER }),
        ...(NATS_PASSWORD && { password: secret("NATS_PASSWORD") }),
        ...(NATS_TOKEN && { token: secret("NATS_TOKEN") }),
        ...(NATS_CREDS && { credentials: resolve(NATS_CREDS) }),
      },
    };
  const needsLogin = mechanism !== undefined && mechanism !== "aws-iam";
  if (needsLogin && !(KAFKA_USERNAME && KAFKA_PASSWORD))
    throw new ExpectedError(`--sasl ${mechanism} needs a login: set KAFKA_USERNAME and KAFKA_PASSWORD`);
  const login = needsLogin && { username: KAFKA_USERNAME!, password: secret("KAFKA_PASSWORD") };
  return { kafka: { brokers: addresses, ...tls, ...(mechanism && { sasl: { mechanism, ...login } }) } };
}

interface Located extends Pick<Part, "saw" | "says"> {
  /** Undefined if no drill can hit them. */
  readonly among?: Among;
}

async function locate(
  members: readonly Member[],
  inventory: Inventory,
  { kafka, ssh }: Options,
  others: Says,
): Promise<Located> {
  const pods = brokerPods(members, inventory.kubernetes);
  if (pods[0]) {
    const names = pods.map(({ name }) => name);
    const [{ namespace }, owner] = [pods[0], topOwnerOf(pods[0])];
    const among = { namespace, ...(owner && pods.every((pod) => topOwnerOf(pod) === owner) ? { owner } : { names }) };
    return { among, saw: [`its pods in ${namespace}: ${listed(names, 5)}`], says: {} };
  }
  const bySsh = ssh === undefined ? undefined : { ssh: loginOf(ssh) };
  const instances = inventory.instances.filter((instance) => members.some((one) => runsOn(one, instance)));
  const names = [...new Set(instances.map(({ name }) => name))];
  if (names.length > 0)
    return {
      among: { names },
      saw: [`its instances: ${listed(names, 5)}`],
      says: { reach: bySsh ?? others.reach ?? { ssm: {} } },
    };

  const role = kafka ? "kafka" : "nats";
  const found = machinesOf(members, role);
  const addresses = found.map(({ address = "" }) => address);
  // With `local`, what is meant for an instance or a node would be run on this machine.
  const isLocal = !others.aws && !others.kubernetes && elsewhere(addresses).length === 0;
  const reach = bySsh ?? (isLocal ? { local: {} } : undefined);
  if (found.length === 0) return { saw: [], says: {} };
  if (!reach) {
    const how =
      "to let drills break them, remove the file, and run init again with --ssh <user>@, --kubeconfig or --aws";
    return { saw: [`brokers on ${listed(addresses, 5)}, but no way to reach their machines; ${how}`], says: {} };
  }
  const known = others.machines ?? [];
  const added = found.filter(({ address }) => !known.some((one) => one.address === address));
  const withRole = known.map((one) =>
    addresses.includes(one.address!) ? { ...one, roles: [...one.roles!, role] } : one,
  );
  return {
    among: { role },
    saw: added.length > 0 ? await loginsTo(added, reach) : [],
    says: { machines: [...withRole, ...added], reach, optIn: { tags: mark }, limits: { instances: 1 } },
  };
}

function machinesOf(members: readonly Member[], role: string): Machines {
  return [...Map.groupBy(members, ({ hosts }) => hosts[0]!)].map(([address, there]) => {
    const { name, rack } = there[0]!;
    // A machine's name is one word, whatever the broker is called.
    const own = isIP(address) !== 0 && there.length === 1 ? name.replaceAll(/\s/g, "-") : address;
    return { name: own, address, ...(rack !== undefined && { zone: rack }), roles: [role], tags: mark };
  });
}
