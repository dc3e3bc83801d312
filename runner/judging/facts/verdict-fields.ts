import { z } from "zod";
import { list, text } from "../../core/index.ts";

export const verdictFields = z
  .object({
    fault: list(text).describe("What was done to which targets, when, and for how long"),
    impact: list(text).describe("What users saw, and what became of their data"),
    recovery: list(text).describe("Whether it is over, and how the platform recovered"),
    cause: list(text).describe("Why it has this verdict, in the platform's own words where it gave any"),
    notTested: list(text).describe("What the verdict says nothing about"),
    next: list(text).describe("What to do. A command has a line of its own, which starts with a tab"),
  })
  .partial();

export type VerdictFields = z.output<typeof verdictFields>;
