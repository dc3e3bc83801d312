import { isDeepStrictEqual } from "node:util";
import type { ProbeSpec } from "../../scenarios/schema.ts";
import type { FakeAws } from "../runner/faults/fake-aws.ts";
import type { FakeKubernetes } from "../runner/faults/fake-kubernetes.ts";
import type { Chance } from "./chance.ts";
import type { DrawnCluster, DrawnDrill, DrawnLife } from "./life.ts";
import { note, type Truth } from "./truth.ts";
import { isReady } from "./workloads.ts";

/** How many pods the workloads of namespace shop want when a run begins. */
const wanted: Readonly<Record<string, number>> = { web: 6, agent: 6 };
const ofAllPods = { namespace: "shop" };
const ofAllGroups = { role: "etcd" };
export const ofEtcdGroups = "groups of etcd";
export const ofShop = "pods of shop";

/**
 * Notes when some workload of namespace shop lacked pods that are ready and answer. The API goes on telling of pods
 * whose machine is gone.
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

/** Notes when some group of etcd had no machine that ran. */
export function noteGroups({ fails, mayFail }: Truth, { groups, instances }: FakeAws, nowMs: number): void {
  const isEmpty = [...groups.values()].some(
    ({ name, members }) =>
      name.startsWith("peer-") && !members.some(({ instanceId }) => instances.get(instanceId)?.state === "running"),
  );
  for (const spans of [fails, mayFail]) note(spans, isEmpty, nowMs);
}

/** Has a drill watch its pods or groups besides. */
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
 * Of this probe. What a run begins with is known where nobody has changed it before. A rollout here ends the next pod
 * in the instant in which the last is ready: whether all were there then is a matter of opinion.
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
 * Of this probe, where AWS answers at once and tells of the present. A machine that an experiment has stopped counts as
 * missing until the undo has seen it run, which is some seconds after the experiment has started it again.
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
