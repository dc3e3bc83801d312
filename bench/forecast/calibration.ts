import { seeded, seedFor } from "../../runner/core/rng.ts";
import { readPlatform } from "../../runner/forecast/reading/read.ts";
import { forecast, type Forecast } from "../../runner/forecast/report.ts";
import { Chance } from "../../test/simulation/chance.ts";
import type { DrawnLife } from "../../test/simulation/life.ts";
import { fair } from "../../test/simulation/live.ts";
import { Scene } from "../../test/simulation/scene.ts";
import { isReady } from "../../test/simulation/workloads.ts";
import { count, type Claimed, type Tally } from "./tally.ts";

// Raw objects of many kinds.
// oxlint-disable-next-line typescript/no-explicit-any
type Raw = any;

/**
 * How long a broken platform is observed, and how often, in simulated milliseconds: until long after pods are evicted
 * and recreated.
 */
const looksForMs = 120_000;
const lookEveryMs = 500;

/** Members unevenly spread or unhealthy, and pods placed at random. */
async function weakPlatform(seed: number): Promise<Scene> {
  const chance = new Chance(seeded(seedFor(seed, "platform")));
  const cluster = {
    startMs: chance.between(500, 15_000),
    silentMs: chance.between(2_000, 40_000),
    evictAfterMs: chance.between(5_000, 60_000),
    mayBeDown: undefined,
    enforcesPolicies: true,
    resizes: "done",
    restartsFrozen: false,
    hasMesh: true,
  } as const;
  const platform = {
    membersByZone: chance.of([
      [1, 1, 1],
      [2, 2, 1],
      [3, 1, 1],
      [2, 2, 3],
      [3, 3, 3],
    ]),
    hasLearner: chance.happens(0.2),
    electionMs: chance.between(200, 2_000),
    bootMs: chance.between(2_000, 20_000),
    launchMs: chance.between(3_000, 30_000),
    healthCheckMs: 30_000,
    unhealed: [],
    deletesDisks: [],
    late: undefined,
    cluster,
  };
  const scene = new Scene({ seed, platform, weather: fair, hasWatchdog: false, accidents: [] } as unknown as DrawnLife);
  const { kubernetes } = scene.platform.aws;
  for (const deployment of kubernetes.all("deployments")) {
    if (chance.happens(0.4))
      kubernetes.put("deployments", { ...deployment, spec: { ...deployment.spec, replicas: chance.of([1, 2, 2, 3]) } });
  }
  scene.platform.changed();
  // A whole service on a few nodes, as after rollouts and maintenance.
  for (const deployment of kubernetes.all("deployments")) {
    if (!chance.happens(0.5)) continue;
    const nodes = Array.from({ length: chance.of([1, 2, 3]) }, () => `node-${chance.between(1, 6)}`);
    const own = kubernetes
      .all("pods")
      .filter(
        ({ metadata }) =>
          metadata.labels.app === deployment.metadata.name && metadata.namespace === deployment.metadata.namespace,
      );
    own.forEach((pod, index) =>
      kubernetes.put("pods", { ...pod, spec: { ...pod.spec, nodeName: nodes[index % nodes.length] } }),
    );
  }
  tellOfMesh(scene, chance);
  if (chance.happens(0.3)) scene.platform.lose(1);
  await scene.clock.advance(1_000);
  return scene;
}

/**
 * Services declare how they use linkerd, as on real platforms: most with a variable, some only by knowing their node.
 */
function tellOfMesh({ platform }: Scene, chance: Chance): void {
  const { kubernetes } = platform.aws;
  const nodeIp = { name: "NODE_IP", valueFrom: { fieldRef: { fieldPath: "status.hostIP" } } };
  const proxy = { name: "http_proxy", value: "$(NODE_IP):4140" };
  const withContainer = (resource: string, object: Raw, container: object): void =>
    kubernetes.put(resource, {
      ...object,
      spec: { ...object.spec, template: { ...object.spec.template, spec: { containers: [container] } } },
    });
  for (const object of kubernetes.all("daemonsets"))
    if (object.metadata.name === "linkerd")
      withContainer("daemonsets", object, { ports: [{ name: "outgoing", hostPort: 4140 }, { name: "admin" }] });
  for (const object of kubernetes.all("deployments"))
    if (object.metadata.namespace === "bank")
      withContainer("deployments", object, { env: chance.happens(0.8) ? [nodeIp, proxy] : [nodeIp] });
}

interface Failure {
  /** Machines by number, or the node whose linkerd is lost. */
  readonly lost: readonly number[] | string;
  readonly cells: readonly Claimed[];
}

/**
 * Forecasts a platform, then loses each zone, machines of each role and mesh daemons, each on a fresh copy, and counts
 * how often the forecast was right.
 */
export async function calibrate(seed: number, tally: Tally): Promise<void> {
  const first = await weakPlatform(seed);
  const { world } = first.begin("forecast", fair);
  const made = forecast(await first.clock.until(readPlatform(world, first.clock)));
  for (const { lost, cells } of [...zonesOf(first, made), ...machinesOf(first, made), ...daemonsOf(made)]) {
    const scene = await weakPlatform(seed);
    const counted = cells.flatMap((claimed) => {
      const { id } = claimed.service;
      const now = (): number | undefined => (typeof lost === "string" ? reaching(scene, id) : answering(scene, id));
      const before = now();
      return before === undefined ? [] : [{ claimed, before, least: before, now }];
    });
    const look = (): void => counted.forEach((one) => (one.least = Math.min(one.least, one.now()!)));
    if (typeof lost === "string") {
      loseDaemon(scene, lost);
      look();
    } else {
      for (const number of lost) scene.platform.lose(number);
      for (let passedMs = 0; passedMs < looksForMs; passedMs += lookEveryMs) {
        look();
        await scene.clock.advance(lookEveryMs);
      }
    }
    for (const { claimed, before, least } of counted) {
      const wrong = count(tally, claimed, before, least);
      if (wrong !== undefined) process.stdout.write(`platform ${seed}, without ${String(lost)}: ${wrong}\n`);
    }
  }
}

/** From the simulation's own state, not from its APIs. */
function answering({ platform }: Scene, id: string): number {
  if (id === "etcd") return platform.etcd.votersAtWork();
  if (id.startsWith("group/"))
    return platform.aws.groups
      .get(id.slice("group/".length))!
      .members.filter(({ instanceId }) => platform.aws.instances.get(instanceId)?.state === "running").length;
  return podsOf(platform, id).filter(({ metadata: { namespace, name } }) =>
    platform.cluster!.isReached({ namespace, pod: name }),
  ).length;
}

/** How many of its pods get answers from others; undefined if they call no other service. */
function reaching({ platform }: Scene, id: string): number | undefined {
  const answers = podsOf(platform, id).map((pod) => platform.cluster!.traffic.reachesOthers(pod));
  return answers.includes(undefined) || answers.length === 0 ? undefined : answers.filter(Boolean).length;
}

function podsOf({ aws }: Scene["platform"], id: string): Raw[] {
  return aws.kubernetes.all("pods").filter((pod) => {
    const {
      namespace,
      ownerReferences: [owner],
    } = pod.metadata;
    return id === `${namespace}/deployment/${String(owner?.name).replace(/-[^-]+$/, "")}` && isReady(pod);
  });
}

function loseDaemon({ platform }: Scene, node: string): void {
  const { kubernetes } = platform.aws;
  const pod = kubernetes
    .all("pods")
    .find(({ metadata, spec }) => metadata.labels.app === "linkerd" && spec.nodeName === node);
  kubernetes.drop("pods", pod);
}

function zonesOf({ platform }: Scene, { zones, services }: Forecast): Failure[] {
  const machines = [...platform.aws.instances.values()];
  return zones.map((zone, index) => ({
    lost: machines.flatMap((machine, at) => (machine.zone === zone && machine.state === "running" ? [at + 1] : [])),
    cells: services.map((service) => ({ service, cell: service.zones[index]! })),
  }));
}

/**
 * Each machine that the forecast calls the worst for a service, overall or within its role. A service that no machine
 * of a role harms must survive losing any of them.
 */
function machinesOf({ platform }: Scene, { roles, services, places }: Forecast): Failure[] {
  const machines = [...platform.aws.instances.values()];
  const numberOf = (name: string): number => {
    const id = platform.aws.kubernetes.get("nodes", name)?.spec.providerID.split("/").at(-1);
    return (
      1 +
      machines.findIndex(
        (machine) => machine.state === "running" && (id === undefined ? machine.name === name : machine.id === id),
      )
    );
  };
  const cells = services.flatMap((service) =>
    [...(service.worst ? [service.worst] : []), ...service.roles].map((cell, index) => {
      const role = service.worst ? roles[index - 1] : roles[index];
      return {
        service,
        cell,
        name: cell.things[0]?.name ?? places.find((place) => role !== undefined && place.roles?.includes(role))?.name,
      };
    }),
  );
  return [...Map.groupBy(cells, ({ name }) => (name === undefined ? 0 : numberOf(name)))].flatMap(([number, own]) =>
    number === 0 ? [] : [{ lost: [number], cells: own }],
  );
}

function daemonsOf({ services, mesh }: Forecast): Failure[] {
  const cells = services.flatMap((service) => (service.withoutMesh ? [{ service, cell: service.withoutMesh }] : []));
  return mesh
    ? [...Map.groupBy(cells, ({ cell }) => cell.on)].flatMap(([node, own]) =>
        node === undefined ? [] : [{ lost: node, cells: own }],
      )
    : [];
}
