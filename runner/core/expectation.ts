import { z } from "zod";
import { list, number, text } from "./shapes.ts";

const expectedTime = z.object({
  of: text.describe("longest outage, recovery, or a percentile such as p99"),
  minMs: number,
  maxMs: number,
});

export const expectationSchema = z
  .object({
    slo: text,
    verdict: z.enum(["held", "broken"]).optional().describe("Left out if either is possible"),
    times: list(expectedTime)
      .optional()
      .describe("The times that it is expected to measure: 19 of 20 runs fall within these"),
    runs: number.describe("How many earlier runs on this platform it is based on; 0 if it follows from the plan"),
    held: number.optional().describe("In how many of those it held"),
    says: text.describe("Why, such as: held in all 6 runs here"),
  })
  .describe("The expected result of an SLO, as far as it is known before anything is broken");

export type Expectation = Readonly<z.output<typeof expectationSchema>>;
export type ExpectedTime = Readonly<z.output<typeof expectedTime>>;
