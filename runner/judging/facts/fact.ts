import { z } from "zod";
import { number, text } from "../../core/index.ts";

export const instant = number.describe(
  "Milliseconds from the first fault, or from the start of the run if nothing was broken",
);
/** JSON has no infinity, and writes null for it. */
export const endless = number.nullable().transform((value) => value ?? Infinity);
export const bar = z
  .object({ min: endless, max: endless })
  .meta({ id: "bar", description: "An error bar: the true value lies between the two; null means unbounded" });
export const stretch = { fromMs: instant, toMs: instant };
/** What a probe, a fault or the platform said at the time, as the journal has it. */
export const recorded = text;
