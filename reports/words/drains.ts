import { listed, listedInProse } from "../../runner/core/counts.ts";
import { roughTime } from "../../runner/core/durations.ts";
import type { RunFacts } from "../../runner/judging/index.ts";
import { aside, firstClauses } from "./sentences.ts";

type FailedDrain = Extract<RunFacts["verdict"]["basis"], { code: "not-drained" }>;
type Stayed = FailedDrain["pods"][number];

/** For each node, the pods that stayed on it and what kept them. */
export function failedDrainInWords({ pods }: FailedDrain): string[] {
  return [...Map.groupBy(pods, ({ target }) => target.node)].map(([node = "", own]) => {
    const alike = Map.groupBy(own, ({ by, names, target }) => [by, target.namespace, ...names].join(" "));
    return `node ${node} could not be drained: ${firstClauses([...alike.values()].map(whatKept))}`;
  });
}

function whatKept(pods: readonly Stayed[]): string {
  const [{ by, names, afterMs, why, target }] = pods as [Stayed];
  const who = `${pods.length === 1 ? "pod" : "pods"} ${listed(
    pods.map((one) => one.target.name),
    3,
  )} in ${target.namespace ?? ""}`;
  const waited = roughTime(afterMs, "down");
  if (by === "termination")
    return `${who} had not ended ${waited} after the eviction${aside(names.map((name) => `finalizer ${name}`).join(", "))}`;
  if (names.length === 0) return `the eviction of ${who} was refused${aside(why)}`;
  return names.length === 1
    ? `disruption budget ${names[0]!} refused the eviction of ${who} for ${waited}`
    : `the disruption budgets ${listedInProse(names)} all cover ${who}, and the API evicts no such pod`;
}
