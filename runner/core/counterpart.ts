import { z } from "zod";
import { flag, list, number, text } from "./shapes.ts";

export const wellAgainSchema = z
  .object({
    probe: text,
    minMs: number,
    maxMs: number.optional().describe("Left out if it hadn't recovered by the end of the run"),
    onceUndone: flag.describe(
      "It only recovered after the drill had undone the fault; otherwise the outage would have continued",
    ),
  })
  .describe("When a probe recovered for good, in milliseconds after the first fault");

export const counterpartSchema = z.object({ run: text, well: list(wellAgainSchema) });

export type WellAgain = Readonly<z.output<typeof wellAgainSchema>>;
/** An earlier run of the same drill on the same platform, without responses if this one has them, and vice versa. */
export type Counterpart = Readonly<z.output<typeof counterpartSchema>>;
