import { identifier, parameterValue, percentage, positiveDuration, undoEarlyOverride } from "./values.ts";
import { basename } from "node:path";
import { z } from "zod";
import { loadDocument } from "./document.ts";
import { isGlob } from "./glob.ts";
import { describe } from "./problem.ts";
import { suggest } from "./nearest.ts";
import { isMapping, pathText, readYaml, type Path, type Report, type YamlTree } from "./yaml-tree.ts";

/** More would take days without improving the comparison. */
export const mostRepeats = 50;
const repeats = z.int().min(1).max(mostRepeats);

export const defaultRetries = 3;
export const defaultHealthyWithinMs = 300_000;

const platform = z
  .strictObject({
    env: z.string().min(1).optional().describe("An environment file, relative to this file"),
    lab: z.string().min(1).optional().describe("A running lab"),
  })
  .refine(({ env, lab }) => (env === undefined) !== (lab === undefined), { error: "give either env or lab" });

export const suiteDrillSchema = z.strictObject({
  drill: z.string().min(1).describe("The drill: its name in the catalogue, or its path relative to this file"),
  id: identifier
    .optional()
    .describe("What the rest of the suite and the baseline call it; by default the drill's name"),
  formerly: identifier.optional().describe("Its id before it was renamed, under which the baseline may still have it"),
  set: z
    .record(identifier, parameterValue)
    .default({})
    .describe(
      "Values for the drill's parameters. A private one can come from a variable whose name starts with `FIREDRILL_SET_`, as in `${env:FIREDRILL_SET_LOGIN}`",
    ),
  undoEarly: undoEarlyOverride,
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

const health = z.strictObject({
  within: positiveDuration
    .default(defaultHealthyWithinMs)
    .describe("How long the environment may take to be healthy again after a drill; 5m by default"),
});

export const suiteSchema = z.strictObject({
  name: identifier.describe("What reports call the suite"),
  title: z.string().min(1).optional().describe("What it is for, in one line"),
  environments: z
    .record(identifier, platform)
    .default({})
    .describe("Platforms besides the one that is named on the command line"),
  repeat: repeats.default(1).describe("How many times each drill runs; 1 by default"),
  retries: z
    .int()
    .min(0)
    .max(10)
    .default(defaultRetries)
    .describe(
      `How often a run is retried if it is inconclusive only because firedrill itself stalled; ${defaultRetries} by default`,
    ),
  requireRequests: z.boolean().optional().describe("Refuses drills that would measure no requests"),
  slower: percentage.default(0.1).describe("How much slower than the baseline a drill may be; 10% by default"),
  within: positiveDuration
    .optional()
    .describe(
      "How long the whole suite may take: drills that have not started by then are skipped, and running ones are stopped",
    ),
  healthy: health.optional().describe("What must hold between drills"),
  whole: health.optional().describe("The former name of `healthy`"),
  baseline: z.string().min(1).optional().describe("The baseline, relative to this file: a file, or a folder of them"),
  waive: z
    .record(z.string().min(1), z.string().trim().min(1))
    .default({})
    .describe(
      "Drills of the baseline that were removed or changed on purpose, each with the reason; the gate prints the key to use",
    ),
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
  /** 1-based line in the suite's file; null without a file. */
  readonly line: number | null;
};
export type Suite = Omit<Checked, "drills" | "healthy" | "whole"> & {
  readonly healthy: z.output<typeof health>;
  readonly drills: readonly SuiteDrill[];
};
export type SuitePlatform = Checked["environments"][string];

const what = "the suite";

/** Whether a text is meant to be a suite: it has drills and no faults. Never throws. */
export function isSuite(text: string): boolean {
  const { value } = readYaml(text, { what });
  return isMapping(value) && "drills" in value && !("faults" in value);
}

/**
 * Reads a suite: durations in milliseconds, percentages as ratios, defaults filled in, an id for each drill.
 *
 * @throws ScenarioError with all problems, in file order; nothing else
 */
export function loadSuite(text: string, file: string): Suite {
  return loadDocument(
    text,
    file,
    { schema: suiteSchema, what, having: " with name and drills" },
    ({ whole, ...written }, report, tree) => {
      if (whole && written.healthy) report(["whole"], "key", "whole is the former name of healthy; leave it out");
      const suite = { ...written, healthy: written.healthy ?? whole ?? health.parse({}) };
      const drills = suite.drills.map((drill, index) => ({
        ...drill,
        id: drill.id ?? nameOf(drill.drill),
        line: lineOf(tree, ["drills", index]),
      }));
      checkDrills({ ...suite, drills }, report);
      return { ...suite, drills };
    },
  );
}

/** A suite of these drills, with all defaults. */
export function suiteOf(drills: readonly string[]): Suite {
  const suite = suiteSchema.parse({ name: "drills", drills: drills.map((drill) => ({ drill })) });
  return {
    ...suite,
    healthy: health.parse({}),
    drills: suite.drills.map((drill) => ({ ...drill, id: nameOf(drill.drill), line: null })),
  };
}

function nameOf(drill: string): string {
  return basename(drill).replace(/\.ya?ml$/, "");
}

function lineOf(tree: YamlTree, path: Path): number {
  return tree.position(tree.offsetOf(path, "value")).line;
}

function checkDrills({ drills, environments, gate }: Suite, report: Report): void {
  const ids = drills.map(({ id }) => id);
  for (const [index, drill] of drills.entries()) {
    const own = ["drills", index];
    const first = ids.indexOf(drill.id);
    if (first < index)
      report(
        own,
        "value",
        `${pathText(own)} is ${describe(drill.id)}, the same as drills[${first}]; give one of them an id of its own`,
      );
    if (drill.formerly !== undefined && ids.includes(drill.formerly)) {
      const path = [...own, "formerly"];
      report(
        path,
        "value",
        `${pathText(path)} is ${describe(drill.formerly)}, which is still a drill of this suite; leave it out`,
      );
    }
    if (drill.in !== undefined && !Object.hasOwn(environments, drill.in)) {
      const path = [...own, "in"];
      report(
        path,
        "value",
        `${pathText(path)} is ${describe(drill.in)}; ${suggest(drill.in, Object.keys(environments), "environments")}`,
      );
    }
    for (const key of ["after", "beside"] as const) {
      for (const [place, name] of drill[key].entries()) {
        const path = [...own, key, place];
        const problem =
          name === drill.id
            ? "a drill cannot refer to itself"
            : ids.includes(name)
              ? undefined
              : suggest(name, ids, "drills of this suite");
        if (problem !== undefined) report(path, "value", `${pathText(path)} is ${describe(name)}; ${problem}`);
        else if (key === "beside")
          checkBeside(
            drill,
            drills.find(({ id }) => id === name)!,
            path,
            report,
          );
      }
    }
  }
  checkCircles(drills, report);
  checkPaths(gate.paths, report);
}

/** An environment is locked for one drill at a time. */
function checkBeside(drill: SuiteDrill, other: SuiteDrill, path: Path, report: Report): void {
  if (drill.in !== other.in) return;
  const where = drill.in === undefined ? "the environment of the command line" : `environment ${drill.in}`;
  report(
    path,
    "value",
    `${pathText(path)} is ${describe(other.id)}, and both run in ${where}, which is locked for one drill at a time: each would measure the other's faults; give one of them another environment with "in", or leave it out`,
  );
}

function checkCircles(drills: readonly SuiteDrill[], report: Report): void {
  const afters = new Map(drills.map(({ id, after }) => [id, after]));
  const told = new Set<string>();
  const find = (id: string, trail: readonly string[], visited: Set<string>): readonly string[] | undefined => {
    if (visited.has(id)) return trail[0] === id ? trail : undefined;
    visited.add(id);
    for (const next of afters.get(id) ?? []) {
      const circle = find(next, [...trail, id], visited);
      if (circle) return circle;
    }
    return undefined;
  };
  for (const [index, { id }] of drills.entries()) {
    const circle = told.has(id) ? undefined : find(id, [], new Set());
    if (!circle || circle.length < 2) continue;
    for (const one of circle) told.add(one);
    const path = ["drills", index, "after"];
    report(path, "value", `${pathText(path)} forms a cycle, ${[...circle, id].join(" after ")}; leave one of them out`);
  }
}

function checkPaths(paths: Suite["gate"]["paths"], report: Report): void {
  for (const glob of Object.keys(paths)) {
    if (isGlob(glob)) continue;
    const path = ["gate", "paths", glob];
    report(
      path,
      "key",
      `${pathText(path)} is not a glob that firedrill understands; write it relative to the repository root, with *, **, ? and {a,b}`,
    );
  }
}

/** The 1-based line of each SLO in a valid drill. */
export function sloLines(text: string): number[] {
  const tree = readYaml(text);
  const slos = isMapping(tree.value) && Array.isArray(tree.value.slos) ? tree.value.slos : [];
  return slos.map((_slo, index) => tree.position(tree.offsetOf(["slos", index], "value")).line);
}
