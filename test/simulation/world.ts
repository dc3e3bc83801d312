import { createMask } from "../../runner/core/mask.ts";
import { seeded, seedFor } from "../../runner/core/rng.ts";
import { asChange } from "../../runner/platform/changes.ts";
import { openCredentials } from "../../runner/platform/credentials/client.ts";
import type { AutoScalingClient } from "../../runner/platform/aws/auto-scaling.ts";
import type { Ec2Client } from "../../runner/platform/aws/ec2.ts";
import type { StsClient } from "../../runner/platform/aws/sts.ts";
import { noAlarmId } from "../../runner/platform/etcd/members.ts";
import type { EtcdMemberClient } from "../../runner/platform/etcd/client.ts";
import type { EventLog } from "../../runner/platform/events/event-log.ts";
import { connectRoles } from "../../runner/platform/roles.ts";
import type { KubernetesClient } from "../../runner/platform/kubernetes/client.ts";
import type {
  CallOptions,
  KubernetesConnection,
  KubernetesRequest,
} from "../../runner/platform/kubernetes/connection.ts";
import { resources } from "../../runner/platform/kubernetes/api.ts";
import type { PodsClient } from "../../runner/platform/kubernetes/pod-probing.ts";
import type { CommandsClient } from "../../runner/platform/machines/commands.ts";
import type { World } from "../../runner/platform/world.ts";
import { sampleCommands } from "../runner/faults/custom/fake-commands.ts";
import { failure } from "../runner/faults/kubernetes/fake-kubernetes.ts";
import { nothingWritten, sampleEnvironment } from "../runner/sample-platform.ts";
import { permitted, widestLimits } from "./policy.ts";
import type { SimulatedClock } from "../runner/simulated-clock.ts";
import { awsManner, kubernetesManner, throughWeather, type CallsInput, type Manner } from "./calls.ts";
import { databaseSettings, withLateClients } from "./late-effects/clients.ts";
import type { Weather } from "./life.ts";
import type { SimulatedPlatform } from "./platform.ts";
import type { DrawnPolicy } from "./policy.ts";
import type { SimulatedProcess } from "./process.ts";
import { knockedOn, vaultRole } from "./vault.ts";
import type { Wire } from "./wire/wire.ts";
import { workerRole } from "./workers.ts";

/** Adds the credentials' expiry, if they state one. */
function withSession(
  client: StsClient,
  { tellsExpiry = false, expiresAtMs }: Weather,
  clock: SimulatedClock,
): StsClient {
  return {
    ...client,
    async endsBefore(untilMs) {
      const endsMs = clock.wall() + expiresAtMs - clock.now();
      return tellsExpiry && clock.now() < expiresAtMs && endsMs < untilMs ? endsMs : undefined;
    },
  };
}

/** Every permission is granted. */
function withDryRuns(client: Ec2Client): Ec2Client {
  return { ...client, examples: async () => ({ instances: [] }), mayWe: async () => "allowed" };
}

type Answering = Pick<KubernetesClient, "find" | "create" | "merge" | "remove">;

async function* noMetrics(): AsyncIterable<Uint8Array> {}

/** The connection for lists, watches and single reads. */
function connectionFor(
  { clusterApi: api, aws }: SimulatedPlatform,
  client: Answering,
  process: SimulatedProcess,
): Pick<KubernetesConnection, "request" | "stream" | "certificates" | "clockAheadMs"> {
  const single = async ({
    verb,
    resource,
    namespace,
    name = "",
    body = {},
    query,
  }: KubernetesRequest): Promise<unknown> => {
    if (resource === "selfsubjectaccessreviews") {
      const asked = (body as { spec: { resourceAttributes: Record<string, string> } }).spec.resourceAttributes;
      return { status: { allowed: !aws.kubernetes.routes.denied.has(`${asked["verb"]} ${asked["resource"]}`) } };
    }
    if (resource === "pods/proxy") return aws.kubernetes.routes.samples(String(query!["via"]));
    const ref = { resource: resources[resource as keyof typeof resources], namespace, name };
    switch (verb) {
      case "create":
        return client.create(ref.resource, namespace, body);
      case "patch":
        return client.merge(ref, body);
      case "delete": {
        const found = await client.find(ref);
        if (!found) throw failure(404, "NotFound");
        return client.remove(ref, found.metadata!.uid!);
      }
      default: {
        const found = await client.find(ref);
        if (!found) throw failure(404, "NotFound");
        return found;
      }
    }
  };
  return {
    request: <T>(request: KubernetesRequest, options: CallOptions = {}) =>
      process.hears(request.verb === "list" ? api.request<T>(request, options) : (single(request) as Promise<T>)),
    stream: (request, options) =>
      process.hears(request.resource === "pods/proxy" ? Promise.resolve(noMetrics()) : api.stream(request, options)),
    certificates: async () => [],
    clockAheadMs: () => 0,
  };
}

interface WorldInput {
  readonly platform: SimulatedPlatform;
  readonly clock: SimulatedClock;
  readonly process: SimulatedProcess;
  readonly weather: Weather;
  readonly seed: number;
  readonly policy: DrawnPolicy | undefined;
  readonly beginChange: CallsInput["beginChange"];
  counted(): void;
  /** For a process that has the real clients. */
  readonly wire: Wire | undefined;
}

/** The platform as one process of the harness reaches it. */
export function worldFor({
  platform,
  clock,
  process,
  weather,
  seed,
  policy,
  beginChange,
  counted,
  wire,
}: WorldInput): World {
  const real = platform.aws.world();
  const input = {
    machine: clock,
    process,
    weather,
    rng: seeded(seedFor(seed, `weather from ${clock.now()}`)),
    beginChange,
    changed: () => platform.changed(),
    counted,
  };
  const reached = async <T extends object>(client: Promise<T>, manner: Manner): Promise<T> =>
    throughWeather(await client, { ...input, manner });
  const clients = platform.etcd.clientsFor(process);
  /** Raising and clearing alarms are changes, like calls to AWS. Clearing one that can't exist is only a read. */
  const setsSpace =
    (member: EtcdMemberClient): EtcdMemberClient["setNoSpace"] =>
    async (id, ...how) => {
      if (id === noAlarmId) return member.setNoSpace(id, ...how);
      const at = beginChange("setNoSpace");
      at("before");
      const instead = platform.aws.meddle?.("setNoSpace");
      if (instead instanceof Error) throw instead;
      if (instead !== "ignored") await process.hears(member.setNoSpace(id, ...how));
      at("after");
    };
  const etcd = { ...clients, members: clients.members.map((member) => ({ ...member, setNoSpace: setsSpace(member) })) };
  /** A command or a failover takes effect at once, and the process may die there, as at a call to EC2. */
  const atOnce = async <T>(action: string, make: () => Promise<T>): Promise<T> => {
    const at = beginChange(action);
    at("before");
    if (process.isDead()) return process.hears(new Promise<never>(() => {}));
    const done = await process.hears(asChange(make).finally(() => platform.changed()));
    at("after");
    return done;
  };
  const autoScaling = async (): Promise<AutoScalingClient> => {
    const client = await real.autoScaling();
    const groups = [...platform.aws.groups.keys()];
    return {
      ...client,
      activities: async ({ group }: { group?: string }) =>
        (
          await Promise.all((group === undefined ? groups : [group]).map((one) => client.activities({ group: one })))
        ).flat(),
    };
  };
  const { cluster, lateEffects } = platform;
  const kubernetes = async (): Promise<KubernetesClient> => {
    const client = await real.kubernetes();
    const answering = {
      ...client,
      async exec(target: Parameters<KubernetesClient["exec"]>[0]) {
        if (!cluster!.isReached(target)) throw failure(500, "NodeNotReady");
        return client.exec(target);
      },
      connection: undefined as unknown as KubernetesClient["connection"],
    };
    const called = await reached<KubernetesClient>(Promise.resolve(answering), kubernetesManner);
    answering.connection = connectionFor(platform, called, process) as KubernetesClient["connection"];
    return called;
  };
  const roles = { etcd: { role: "*.etcd3" }, [workerRole]: { role: workerRole } };
  const kubeconfig = cluster
    ? {
        kubernetes: {
          kubeconfig: "/etc/kubeconfig",
          context: "staging",
          clusterUid: wire ? "uid-namespaces-kube-system" : "cluster-1",
        },
        roles: { ...roles, [vaultRole]: { role: vaultRole } },
      }
    : platform.aws.instances.has("i-w1") && { roles };
  const traffic = { hosts: ["*"], maxRate: "500/s", maxRequests: 1_000_000 };
  const events = cluster?.events
    ? { events: { nats: { servers: ["nats.events:4222"] }, topics: ["payments.made", "orders.placed"] } }
    : {};
  const environment = sampleEnvironment({
    traffic,
    reach: { local: {} },
    commands: sampleCommands,
    allowLoss: ["etcd-writes", "data/*", "job/*", "pod/*", "topic/*"],
    etcd: { endpoints: etcd.members.map(({ host }) => `http://${host}:2379`), clusterId: "cafe" },
    ...kubeconfig,
    ...events,
    ...platform.aws.fis.environment,
    ...(lateEffects && databaseSettings(lateEffects)),
    optIn: { tags: permitted, ...(cluster && { labels: permitted }) },
    ...policy,
    limits: { ...widestLimits, ...policy?.limits },
  });
  const fakes: Partial<Record<keyof World, unknown>> = {
    environment,
    mask: createMask(),
    variables: {},
    ec2: () => reached(real.ec2().then(withDryRuns), awsManner),
    autoScaling: () => reached(autoScaling(), awsManner),
    loadBalancing: () => reached(real.loadBalancing(), awsManner),
    waf: () => reached(real.waf(), awsManner),
    eks: () => reached(real.eks(), awsManner),
    zonalShift: () => reached(real.zonalShift(), awsManner),
    sts: async () => reached(Promise.resolve(withSession(await real.sts(), weather, clock)), awsManner),
    fis: () => reached(real.fis(), awsManner),
    kubernetes,
    calls: { byAction: new Map(), mostInASecond: () => 0 },
    credentials: () => openCredentials({}, { clock, mask: createMask(), sourceOf: undefined }),
    onNote: () => {},
    onChange: () => {},
  };
  const connected = wire?.connect(environment, input);
  let eventLog: EventLog | undefined;
  const world: Partial<Record<keyof World, unknown>> = {
    ...(connected ?? fakes),
    written: nothingWritten,
    programs: real.programs,
    ...platform.aws.managed.clients(atOnce),
    // ARC, FIS and WAF speak JSON, and commands in containers go through a WebSocket: neither is simulated.
    ...(connected && {
      eks: fakes.eks,
      zonalShift: fakes.zonalShift,
      fis: fakes.fis,
      waf: fakes.waf,
      kubernetes: async () => ({ ...(await connected.kubernetes()), exec: (await kubernetes()).exec }),
    }),
    machines: async () => {
      const client = await real.machines();
      return {
        ...client,
        async run(...args: Parameters<typeof client.run>) {
          const ran = await client.run(...args);
          return {
            ...ran,
            output: knockedOn(platform.aws, args[1]) ?? platform.services?.answer(args[0].id, args[1]) ?? ran.output,
          };
        },
        act: (...args: Parameters<typeof client.act>) => atOnce("act", () => client.act(...args)),
        begin: (...args: Parameters<typeof client.begin>) => atOnce("begin", () => client.begin(...args)),
        restore: (...args: Parameters<typeof client.restore>) => atOnce("restore", () => client.restore(...args)),
      };
    },
    commands: async () => {
      const client = await real.commands();
      return {
        ...client,
        run: (command, options) =>
          options?.mark
            ? atOnce("command", () => client.run(command, options))
            : asChange(() => client.run(command, options)).finally(() => platform.changed()),
      } satisfies CommandsClient;
    },
    pods: async () =>
      ({
        ask: async (pod) => (pod.healthChecks.every(({ port }) => cluster!.answers(pod, port)) ? "answers" : "silent"),
        hasProxy: async () => false,
      }) satisfies PodsClient,
    http: async () => cluster!.traffic.clientFor(process),
    events: async () => (eventLog ??= cluster!.events!.connect(process)),
    roles: async () => connectRoles(environment, { ...(world as World), clock }),
    etcd: async () => etcd,
    dns: async () => ({
      addresses: async (name: string) =>
        platform.aws.addressesOf(name) ?? [platform.machineOf(name)?.address ?? []].flat(),
    }),
  };
  return lateEffects ? withLateClients(world as World, lateEffects, process) : (world as World);
}
