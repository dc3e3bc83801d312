import type { SimulatedClock } from "../runner/simulated-clock.ts";
import type { Chance } from "./chance.ts";
import { marksOfEarlierRun } from "./earlier-run.ts";
import type { DrawnFault, DrawnLife } from "./life.ts";
import type { SimulatedPlatform } from "./platform.ts";
import { watchingMore } from "./watched-besides.ts";

const evicts = ({ kind }: DrawnFault): boolean => kind === "node-drain" || kind === "pod-evict";

/**
 * Makes evictions wait for a disruption budget while the run is ending or another fault is due. By chance alone that is
 * one life in thousands.
 */
function withRefusedEvictions(life: DrawnLife, chance: Chance): DrawnLife {
  const { platform, drill } = life;
  const { cluster } = platform;
  const [first] = drill.faults;
  if (!cluster || drill["name"] !== "drawn" || !first || !evicts(first) || !chance.happens(0.7)) return life;
  const refusing: DrawnLife = {
    ...life,
    hasWatchdog: true,
    platform: { ...platform, cluster: { ...cluster, mayBeDown: 0 } },
  };
  const drain = (within: string): DrawnFault => ({
    id: "f1",
    kind: "node-drain",
    within,
    at: "0s",
    for: `${chance.between(5, 20)}s`,
    select: { zone: "any", pick: 1 },
  });
  if (chance.happens(0.5))
    return {
      ...refusing,
      drill: { ...drill, faults: [drain("90s")] },
      accidents: [{ what: "interrupted", atMs: chance.between(5_000, 30_000) }],
    };
  const select = { namespace: "shop", owner: "deployment/web", pick: 1 };
  const faults = [drain("5s"), { id: "f2", kind: "pod-evict", within: `${chance.between(60, 90)}s`, at: "1s", select }];
  return { ...refusing, drill: { ...drill, faults } };
}

/** Something that people have set up, and that a drill must respect. */
interface Oddity {
  readonly ofCluster?: true;
  /** Of the lives, or of those with a cluster. */
  readonly share: number;
  make(platform: SimulatedPlatform, clock: SimulatedClock): void;
}

export const protectedIds = ["i-1", "i-4", "i-7"];
export const deniedRange = "198.51.100.0/24";

export const oddities: Readonly<Record<string, Oddity>> = {
  "a network ACL denies a range": {
    share: 0.7,
    make: ({ aws }) =>
      void aws.acls.get("acl-main")!.rules.unshift({ number: 50, egress: false, action: "deny", cidr: deniedRange }),
  },
  "machines are protected from termination": {
    share: 0.15,
    make: ({ aws }) => protectedIds.forEach((id) => aws.protected.add(id)),
  },
  "first processes handle no signals": {
    ofCluster: true,
    share: 0.5,
    make({ aws: { kubernetes } }) {
      const { onSignal } = kubernetes;
      kubernetes.heard = "SigBlk:\t0000000000000000\nSigCgt:\t0000000000000000";
      kubernetes.onSignal = (pod, signal) => void (signal === "TERM" || onSignal(pod, signal));
    },
  },
  "a Deployment is paused": {
    ofCluster: true,
    share: 0.3,
    make: ({ aws: { kubernetes } }) =>
      void kubernetes.put("deployments", withSpec(kubernetes.get("deployments", "web"), { paused: true })),
  },
  "a DaemonSet is replaced all at once": {
    ofCluster: true,
    share: 0.5,
    make: ({ aws: { kubernetes } }) =>
      void kubernetes.put(
        "daemonsets",
        withSpec(kubernetes.get("daemonsets", "agent"), {
          updateStrategy: { type: "RollingUpdate", rollingUpdate: { maxUnavailable: "100%" } },
        }),
      ),
  },
  "nodes have pods that nothing makes anew": {
    ofCluster: true,
    share: 0.5,
    make({ aws: { kubernetes } }) {
      for (const [index] of kubernetes.all("nodes").entries()) {
        const pod = kubernetes.pod(`alone-${index + 1}`, { app: "alone" }, index + 1);
        pod.status.containerStatuses[0].state = { running: {} };
      }
    },
  },
  "a Job has pods beside the others": {
    ofCluster: true,
    share: 0.5,
    make({ aws: { kubernetes } }) {
      for (const n of [1, 2, 3]) {
        const pod = kubernetes.pod(
          `nightly-${n}`,
          { app: "nightly" },
          n,
          { kind: "Job", name: "nightly" },
          { spec: { nodeName: `node-${n}`, restartPolicy: "Never" } },
        );
        pod.status.containerStatuses[0].state = { running: {} };
      }
    },
  },
  // As after `kubectl rollout undo`.
  "marks of an earlier run have come back": {
    ofCluster: true,
    share: 0.9,
    make({ aws: { kubernetes } }, clock) {
      const annotations = marksOfEarlierRun(clock);
      for (const { metadata, ...deployment } of kubernetes.all("deployments"))
        kubernetes.put("deployments", { ...deployment, metadata: { ...metadata, annotations } });
    },
  },
};

// Raw objects of many kinds.
// oxlint-disable-next-line typescript/no-explicit-any
function withSpec(object: any, more: object): unknown {
  return { ...object, spec: { ...object.spec, ...more } };
}

/** Adds oddities, and more probes. */
export function withOddities({ platform, drill, weather, ...life }: DrawnLife, chance: Chance): DrawnLife {
  const drawn = Object.entries(oddities).flatMap(([name, { ofCluster, share }]) =>
    chance.happens(share) && (!ofCluster || platform.cluster) ? [name] : [],
  );
  // Catalogue drills stay unchanged.
  const isOwn = drill["name"] === "drawn";
  const restartsAll = chance.happens(0.4) && drill.faults.some(({ kind }) => kind === "rollout-restart");
  const scope = chance.of(["zone", "all"]);
  const faults = drill.faults.map((fault): DrawnFault => {
    if (fault.kind === "zone-partition") return { ...fault, scope };
    return restartsAll && fault.kind === "rollout-restart"
      ? { ...fault, select: { namespace: "shop", owner: "daemonset/agent" } }
      : fault;
  });
  const { podsOfWorkload: _all, ...limits } = (drill["limits"] ?? {}) as Readonly<Record<string, unknown>>;
  const odd: DrawnLife = {
    ...life,
    platform: { ...platform, oddities: drawn },
    drill: isOwn
      ? watchingMore({ ...drill, faults, limits: restartsAll ? limits : drill["limits"] }, chance, platform.cluster)
      : drill,
    weather:
      weather.expiresAtMs < Infinity && !life.hasRealClients && chance.happens(0.4)
        ? { ...weather, tellsExpiry: true }
        : weather,
  };
  return withRefusedEvictions(odd, chance);
}
