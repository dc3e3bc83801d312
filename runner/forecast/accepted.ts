import { z } from "zod";
import { isOnCalendar } from "../../scenarios/calendar.ts";
import { matchesPattern } from "../core/index.ts";
import type { Risk } from "./risk.ts";

const day = z
  .string()
  .regex(/^\d{4}-\d\d-\d\d$/, { error: "give a date, such as 2027-03-31" })
  .refine(isOnCalendar, { error: "there is no such date" });

/** The file of accepted risks, next to an environment file. */
export const acceptedSchema = z.strictObject({
  accepted: z.array(
    z.strictObject({
      risk: z.string().min(1).describe("Its id, as shown by `--json`; `*` matches any text"),
      why: z.string().min(1).describe("Why it is accepted"),
      until: day.describe("The last day on which it is accepted"),
    }),
  ),
});

export type Acceptance = z.output<typeof acceptedSchema>["accepted"][number];

/**
 * Marks each risk that someone has accepted. A risk whose acceptance has expired counts again.
 *
 * @param today UTC: `2026-12-20`
 */
export function withAccepted(risks: readonly Risk[], acceptances: readonly Acceptance[], today: string): Risk[] {
  return risks.map((risk) => {
    const own = acceptances
      .filter((one) => matchesPattern(risk.id, one.risk))
      .sort((a, b) => (a.until < b.until ? 1 : -1))[0];
    if (!own) return risk;
    const { why, until } = own;
    const isOver = until < today;
    return { ...risk, open: isOver, accepted: { why, until, isOver } };
  });
}
