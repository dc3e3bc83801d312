import type { Mutant } from "../plant.ts";

export const lateMutants: readonly Mutant[] = [
  {
    name: "late effects: old pods are not waited for",
    file: "runner/targets/open-record.ts",
    code: "...workloads.oldPodsOf([...own, ...onNode]),",
    instead: "",
  },
  {
    name: "late effects: writes are read back while there are two primaries",
    seed: 54,
    file: "runner/targets/lookup-checks.ts",
    code: "holders.length === 1",
    instead: "holders.length >= 1",
  },
  {
    name: "late effects: a candidate for a role needn't answer",
    seed: 2124,
    file: "runner/targets/lookup-checks.ts",
    code: "holds === undefined",
    instead: "false",
  },
  {
    name: "late effects: a member that answers counts as healthy",
    seed: 63,
    file: "runner/targets/lookup-checks.ts",
    code: "({ holds }) => !holds",
    instead: "({ holds }) => holds === undefined",
  },
  {
    name: "late effects: a machine needn't serve in its target groups",
    file: "runner/targets/machine-services.ts",
    code: "record.notReplaced ? [] : registrations",
    instead: "[]",
  },
  {
    name: "late effects: a failover drill holds although the role never moved",
    seed: 369,
    file: "runner/judging/verdict.ts",
    code: "missedFailovers(history)",
    instead: "[]",
  },
  {
    name: "slow injections: a fault doesn't wait for those that are due with it",
    seed: 270,
    file: "runner/execution/inject.ts",
    code: "await this.#overlaps.extend(injection, signal);",
    instead: ";",
  },
  {
    name: "slow injections: a drill holds although its faults were never in force together",
    seed: 8379,
    file: "runner/judging/verdict.ts",
    code: "notTogether(history, records)",
    instead: "[]",
  },
];
