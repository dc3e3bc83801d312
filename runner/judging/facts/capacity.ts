import { z } from "zod";
import { counts, flag, number, text } from "../../core/index.ts";
import { bar } from "./run.ts";

export const capacitySchema = z.object({
  group: text,
  desired: number.describe("Its desired capacity at the end"),
  weighted: flag.describe("The figures are capacity units instead of instances"),
  before: counts.describe("What was in service before it was hit, by zone"),
  worst: counts.describe("The same when the most capacity was missing"),
  end: counts.describe("The same at the end of the run"),
  short: bar.nullable().describe("How long it was below its desired capacity in all; null if it wasn't seen to be"),
  state: z
    .enum(["short", "full", "balanced", "not-rebalanced", "rebalancing-suspended"])
    .describe(
      "At the end of the run. All but short are at full capacity; full is for a group in one zone, or one that fills its reservations first",
    ),
});
export type GroupCapacity = z.output<typeof capacitySchema>;
