import { listed, listedInProse } from "../../../runner/core/counts.ts";
import { roughTime } from "../../../runner/core/durations.ts";
import type { RunFacts } from "../../../runner/judging/index.ts";
import { aside, type Maybe } from "../sentences.ts";

type FailedDrain = Extract<RunFacts["verdict"]["basis"], { code: "not-drained" }>;
type StayedPod = FailedDrain["pods"][number];

/** The nodes that could not be drained, and what kept their pods there. */
export function failedDrain({ pods }: FailedDrain): { says: string; why: string[]; next: Maybe[] } {
  const nodes = [...new Set(pods.map(({ target }) => target.node ?? ""))];
  const alike = Map.groupBy(pods, ({ by, names, target }) => [by, target.namespace, ...names].join(" "));
  return {
    says: `${nodes.length === 1 ? "node" : "nodes"} ${listedInProse(nodes)} could not be drained`,
    why: [...alike.values()].map(whatKept),
    next: pods.map(
      ({ by, names: { length } }) =>
        by !== "termination" &&
        length > 0 &&
        (length === 1
          ? "let the budget allow one eviction, or add a replica"
          : "keep only one disruption budget for these pods"),
    ),
  };
}

function whatKept(pods: readonly StayedPod[]): string {
  const [{ by, names, afterMs, why, target }] = pods as [StayedPod];
  const podNames = pods.map((one) => one.target.name);
  const who = `${pods.length === 1 ? "pod" : "pods"} ${listed(podNames, 3)} in ${target.namespace ?? ""}`;
  const waited = roughTime(afterMs, "down");
  if (by === "termination")
    return `${who} had not ended ${waited} after the eviction${aside(names.map((name) => `finalizer ${name}`).join(", "))}`;
  if (names.length === 0) return `the eviction of ${who} was refused${aside(why)}`;
  return names.length === 1
    ? `disruption budget ${names[0]!} refused the eviction of ${who} for ${waited}`
    : `the disruption budgets ${listedInProse(names)} all cover ${who}, and the API evicts no such pod`;
}
