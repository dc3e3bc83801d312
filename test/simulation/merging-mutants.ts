import type { Mutant } from "./plant.ts";

/** Mistakes in merging what observers saw, which `observers.ts` must find. */
export const mergingMutants: readonly Mutant[] = [
  {
    name: "an observer's clock is taken to be right",
    file: "runner/execution/observers/follow.ts",
    code: "input.take(batch, known.offset.errorMs);",
    instead: "input.take(batch, 0);",
  },
  {
    name: "an observer that stops is left out",
    file: "runner/judging/observers.ts",
    code: "if (wanted === undefined) return adjustForClockSkew(probe,",
    instead:
      "if (wanted === undefined) return adjustForClockSkew({ ...probe, streams: probe.streams.filter((one) => absencesOf(one, probe, windowOf(history)).length === 0) },",
  },
  {
    name: "a batch that is handed over twice counts twice",
    file: "runner/execution/observers/follow.ts",
    code: "if (batch.n <= known.after) continue;",
    instead: "",
  },
];
