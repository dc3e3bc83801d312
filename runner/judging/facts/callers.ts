import { z } from "zod";
import { counts, fact, flag, list, number, oneOf, text } from "../../core/index.ts";
import { unreadCallersSchema } from "../../journal/index.ts";

const tally = { sent: number, failed: counts.describe("By status, or other kind of failure") };

const findingSchema = oneOf("callerFinding", "Why a caller's failures matter, with the calls that show it", [
  fact("unexpected", "No fault asks for these failures, and no SLO allows for them", tally),
  fact("over-limit", "Its calls missed this SLO", { slo: text, ...tally }),
  fact("still-failing", "It was still failing at the end", tally),
  fact("failing-before", "Most of its calls failed before the first fault", tally),
]);

const callerSchema = z.object({
  pod: text.describe("As `namespace/name`"),
  service: text.describe("What it called, as `namespace/name`"),
  before: z.object(tally).describe("During the baseline"),
  ...tally,
  verdict: z.enum(["held", "broken", "inconclusive"]),
  finding: findingSchema.optional(),
  failsAtEnd: flag.describe("It was still failing when the run ended"),
});

export const callersSchema = z.object({
  proxies: number.describe("How many were read"),
  calls: list(callerSchema).describe("For each pod and Service, from the first fault on; the worst first"),
  unread: list(unreadCallersSchema),
});

export type CallerFinding = z.output<typeof findingSchema>;
export type CallerFacts = z.output<typeof callerSchema>;
export type CallersFacts = z.output<typeof callersSchema>;
