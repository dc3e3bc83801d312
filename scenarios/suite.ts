import { z } from "zod";
import { identifier, percentage, positiveDuration } from "./values.ts";

const parameterValue = z.union([z.string(), z.number(), z.boolean()], {
  error: "give a string, a number, or true or false",
});

/** More would take days, and the comparison gains nothing by them. */
export const mostRepeats = 50;
const repeats = z.int().min(1).max(mostRepeats);

const platform = z
  .strictObject({
    env: z.string().min(1).optional().describe("An environment file, relative to this file"),
    lab: z.string().min(1).optional().describe("A running lab"),
  })
  .refine(({ env, lab }) => (env === undefined) !== (lab === undefined), { error: "give either env or lab" });

/** A drill of a suite, and how it is run there. */
export const suiteDrillSchema = z.strictObject({
  drill: z.string().min(1).describe("The drill: its name in the catalogue, or its path relative to this file"),
  id: identifier
    .optional()
    .describe("What the rest of the suite and the baseline call it; by default the drill's name"),
  set: z.record(identifier, parameterValue).default({}).describe("Values for the drill's parameters"),
  tags: z.array(identifier).default([]).describe("Tags in addition to those of the drill itself"),
  repeat: repeats.optional().describe("How many times it runs; overrides the suite's setting"),
  slower: percentage.optional().describe("How much slower than the baseline it may be; overrides the suite's setting"),
  after: z
    .array(identifier)
    .default([])
    .describe("Drills of this suite that run before this one in each round, and have ended when it begins"),
  in: identifier
    .optional()
    .describe("The environment it runs in, a key of environments; by default the one given on the command line"),
  beside: z
    .array(identifier)
    .default([])
    .describe("Drills of this suite, in other environments, that may run at the same time"),
});

/** What `firedrill gate` runs. */
export const suiteSchema = z.strictObject({
  name: identifier.describe("What reports call the suite"),
  title: z.string().min(1).optional().describe("What it is for, in one line"),
  environments: z
    .record(identifier, platform)
    .default({})
    .describe("Platforms besides the one that is named on the command line"),
  repeat: repeats.default(1).describe("How many times each drill runs; 1 by default"),
  slower: percentage.default(0.1).describe("How much slower than the baseline a drill may be; 10% by default"),
  within: positiveDuration
    .optional()
    .describe(
      "How long the whole suite may take: drills that have not started by then are skipped, and running ones are stopped",
    ),
  whole: z
    .strictObject({
      within: positiveDuration
        .default(300_000)
        .describe("How long the environment may take to be healthy again after a drill; 5m by default"),
    })
    .prefault({})
    .describe("What must hold between drills"),
  baseline: z.string().min(1).optional().describe("The baseline, relative to this file: a file, or a folder of them"),
  drills: z
    .array(suiteDrillSchema)
    .min(1)
    .describe("The drills, in the order they run unless their after says otherwise"),
  gate: z
    .strictObject({
      paths: z
        .record(z.string().min(1), z.array(identifier).min(1))
        .default({})
        .describe(
          "With --changed: globs of changed files, relative to the repository root, each with the drills or tags that they call for",
        ),
    })
    .prefault({})
    .describe("Which changes call for which drills"),
});

type Checked = z.output<typeof suiteSchema>;

export type SuiteDrill = Omit<Checked["drills"][number], "id"> & {
  readonly id: string;
  /** Its line in the suite's file, from 1; null if there is no such file. */
  readonly line: number | null;
};
export type Suite = Omit<Checked, "drills"> & { readonly drills: readonly SuiteDrill[] };
export type SuitePlatform = Checked["environments"][string];
