import { isDeepStrictEqual } from "node:util";
import type { ProbeSpec } from "../../scenarios/schema.ts";
import type { FakeAws } from "../runner/faults/aws/fake-aws.ts";
import type { FakeKubernetes } from "../runner/faults/kubernetes/fake-kubernetes.ts";
import type { Chance } from "./chance.ts";
import type { DrawnCluster, DrawnDrill, DrawnLife } from "./life.ts";
import { note, type Truth } from "./truth.ts";
import { isReady } from "./workloads.ts";

/** The desired pods in namespace shop when a run begins. */
const wanted: Readonly<Record<string, number>> = { web: 6, agent: 6 };
const ofAllPods = { namespace: "shop" };
const ofAllGroups = { role: "etcd" };
export const ofEtcdGroups = "groups of etcd";
export const ofShop = "pods of shop";

/**
 * Records when a workload in shop lacked pods that are ready and answer. The API still lists pods whose machine is
 * gone.
 */
export function noteReadyPods(
  truth: Truth,
  fake: FakeKubernetes,
  { answers, isSilent }: Readonly<Record<"answers" | "isSilent", (pod: object) => boolean>>,
  nowMs: number,
): void {
  const pods = fake.all("pods").filter((pod) => isReady(pod) && pod.metadata.deletionTimestamp === undefined);
  const lacks = (counts: (pod: (typeof pods)[number]) => boolean): boolean =>
    Object.entries(wanted).some(
      ([app, most]) => pods.filter((pod) => pod.metadata.labels.app === app && counts(pod)).length < most,
    );
  note(truth.fails, lacks(answers), nowMs);
  note(
    truth.mayFail,
    lacks((pod) => !isSilent(pod)),
    nowMs,
  );
}

/** Records when some etcd group had no running machine. */
export function noteGroups({ fails, mayFail }: Truth, { groups, instances }: FakeAws, nowMs: number): void {
  const isEmpty = [...groups.values()].some(
    ({ name, members }) =>
      name.startsWith("peer-") && !members.some(({ instanceId }) => instances.get(instanceId)?.state === "running"),
  );
  for (const spans of [fails, mayFail]) note(spans, isEmpty, nowMs);
}

/** Adds a probe of pods or groups. */
export function watchingMore(drill: DrawnDrill, chance: Chance, cluster: DrawnCluster | undefined): DrawnDrill {
  if (!chance.happens(0.3)) return drill;
  const [name, probe] = cluster
    ? ["pods", { kind: "pods-ready", every: "1s", select: ofAllPods }]
    : ["groups", { kind: "asg-capacity", every: "1s", select: ofAllGroups }];
  const longestOutage = `${chance.happens(0.5) ? chance.between(500, 15_000) : chance.between(15_000, 120_000)}ms`;
  return {
    ...drill,
    probes: { ...(drill["probes"] as object), [name]: probe },
    slos: [...(drill["slos"] as object[]), { name: `all ${name} are there`, probe: name, longestOutage }],
  };
}

/**
 * Whether the truth for this probe is known: nobody changed the counts before the run, and there is no rollout. A
 * rollout here ends one pod the instant the previous is ready, so whether all were up is ambiguous.
 */
export function knowsReadyPods({ accidents, drill }: DrawnLife, { select, atLeast }: ProbeSpec): boolean {
  if (drill.faults.some(({ kind }) => kind === "rollout-restart")) return false;
  return (
    isDeepStrictEqual({ ...select }, ofAllPods) &&
    atLeast === undefined &&
    !accidents.some(({ what }) => what === "edited" || what === "machine lost" || what === "pod lost")
  );
}

/**
 * Whether the truth for this probe is known: AWS must answer at once and without lag. A machine that an experiment
 * stopped counts as missing until the undo sees it run, some seconds after its restart.
 */
export function knowsGroups({ platform, weather, drill }: DrawnLife, { select }: ProbeSpec): boolean {
  if (drill.faults.some(({ kind }) => kind === "fis-experiment")) return false;
  const { slowShare, throttledShare, lostShare, denied, expiresAtMs } = weather;
  return (
    isDeepStrictEqual({ ...select }, ofAllGroups) &&
    !platform.late &&
    slowShare + throttledShare + lostShare === 0 &&
    denied === undefined &&
    expiresAtMs === Infinity
  );
}
