import { count, listedInProse } from "../../runner/core/counts.ts";
import type { RunFacts, TargetFacts } from "../../runner/judging/index.ts";
import { absenceInWords } from "./endings.ts";
import { was } from "./sentences.ts";

type NotReplaced = NonNullable<TargetFacts["notReplaced"]>;

export const whyNotReplaced: Readonly<Record<NotReplaced, string>> = {
  "no-group": "its machine is in no Auto Scaling Group",
  "no-workload": "no workload replaces it",
  "node-without-group": "its node went with a machine that nothing replaces",
  "launch-suspended": "its Auto Scaling Group may not launch",
  "not-serving": "it was not serving before the fault",
  "scaled-down": "its owner was scaled down meanwhile",
  drill: "the drill says that it needn't come back",
};

/** How the platform differs from before although the run held, a clause each. */
export function lastingChanges({ targets, measured }: RunFacts): string[] {
  const gone = Map.groupBy(
    targets.filter(
      ({ notReplaced }) => notReplaced && notReplaced !== "node-without-group" && notReplaced !== "scaled-down",
    ),
    ({ notReplaced }) => (notReplaced === "drill" || notReplaced === "not-serving" ? notReplaced : "plan"),
  );
  const losses = [...gone].map(([why, some]) => {
    const who = whoIn(some);
    if (measured) return `the run did not wait for ${who} to be replaced`;
    if (why === "not-serving")
      return `${who} ${was(some.length)} not serving before the fault, so the run did not wait for a replacement`;
    return `${who} ${some.length === 1 ? "is" : "are"} gone for good, as the ${why} said`;
  });
  const sizes = targets
    .flatMap(({ resized = [] }) => resized)
    .map(({ name, from, to, byDemand }) =>
      byDemand
        ? `pool ${name} now has ${count(to, "machine")} instead of ${from}, and every pod has a node`
        : `the size of ${name} was lowered from ${from} to ${to} meanwhile, and the new size counted`,
    );
  return [...losses, ...new Set(sizes)];
}

/** The groups whose autoscaler gave up: their new size would otherwise make them look complete. */
export function abandonedSizes({ targets }: RunFacts): string[] {
  const all = targets.flatMap(({ absent = [] }) => absent);
  return [...new Set(all.filter((one) => one.code === "group" && one.loweredTo !== undefined).map(absenceInWords))];
}

/** For a worker without a Service, this is the only sign that it doesn't shut down cleanly. */
export function killedPods({ notes }: RunFacts): string[] {
  const [first, ...more] = notes.flatMap(({ fact }) => (fact.code === "pod-killed" ? [fact.name] : []));
  if (first === undefined) return [];
  return more.length === 0
    ? [`pod ${first} was killed at the end of its grace period`]
    : [`${more.length + 1} pods were killed at the end of their grace period`];
}

function whoIn(targets: readonly TargetFacts[]): string {
  const [{ kind }] = targets as [TargetFacts];
  const isOneKind = targets.every((one) => one.kind === kind);
  const noun = isOneKind && kind === "instance" ? "machine" : isOneKind && kind === "pod" ? "pod" : "target";
  const names = [...new Set(targets.map(({ name }) => name))];
  if (names.length > 3 || names.length < targets.length) return count(targets.length, noun);
  return `${noun}${names.length === 1 ? "" : "s"} ${listedInProse(names)}`;
}
