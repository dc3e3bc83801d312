import { existsSync } from "node:fs";
import { selectionWords } from "../../reports/words/gate-selection.ts";
import { gateJunit } from "../../reports/gate/junit.ts";
import { gateInWords } from "../../reports/words/gate.ts";
import {
  compareWith,
  conclude,
  requireEnoughRuns,
  runGate,
  type GateOutcome,
  type GateResult,
} from "../../runner/campaigns/index.ts";
import type { Baseline } from "../../runner/history/index.ts";
import { realClock, writeNamedFile } from "../../runner/core/index.ts";
import { loadKinds, type Kinds } from "../../runner/kinds/index.ts";
import { readBaseline } from "./baseline-file.ts";
import { writePage } from "./report.ts";
import { selectDrills } from "./select.ts";
import { clearJunit, confirmSuite, withSuite } from "./run-suite.ts";
import { gateOutput, tellGitHub } from "./output.ts";
import { kindsByEnvironment, namedPlatforms, platformsFor } from "./platforms.ts";
import { gateId, gateProgress, makeGateFolder, writeRecord } from "../results/gate-record.ts";
import { chooseSuite, loadDrills, type ChosenSuite, type LoadedDrill } from "./suite.ts";
import { timeBudgetMs } from "../terminal/arguments.ts";
import { inOwnLab, labFor, type LabParts } from "../platform/own-lab.ts";
import { version } from "../version.js";
import { warn } from "../terminal/output.ts";
import { usualEnvironmentFile, type OptionsOf } from "../options.ts";
import type { gate as declared } from "./command.ts";

type GateOptions = OptionsOf<typeof declared>;

interface Prepared {
  readonly chosen: ChosenSuite;
  readonly drills: readonly LoadedDrill[];
  readonly baseline: { readonly baseline: Baseline; readonly source: string } | undefined;
  readonly notes: readonly string[];
  readonly withinMs: number | undefined;
}

/**
 * @param what a suite, or drills by name or path
 * @returns the worst exit code of all
 */
export async function gateCommand(what: readonly string[], options: GateOptions): Promise<number> {
  const kinds = await loadKinds();
  const { chosen, drills, ...rest } = await prepare(what, options, kinds);
  const own = drills.filter(({ drill }) => drill.environment === null);
  const named = namedPlatforms(options, Object.keys(chosen.suite.environments));
  if (own.length > 0 && named.own.env === undefined && named.own.lab === undefined) {
    if (existsSync(usualEnvironmentFile)) warn(selectionWords.unusedEnvironment(usualEnvironmentFile));
    // One lab for all of them, with every part that any of them needs.
    const needs = own.map(({ scenario }) => labFor(scenario, kinds));
    const has = (part: keyof LabParts): boolean => needs.some((need) => need[part] === true);
    return inOwnLab({
      quiet: options.json === true,
      kubernetes: has("kubernetes"),
      specimen: has("specimen"),
      events: has("events"),
    });
  }
  await clearJunit(options.junit);
  const platforms = await platformsFor({
    suite: chosen.suite,
    file: chosen.file,
    drills: drills.map(({ drill }) => drill),
    named,
    yes: options.yes,
  });
  const selected = chosen.suite.drills.filter((listed) => drills.some(({ drill }) => drill.id === listed.id));
  const variants = await loadDrills(
    { ...chosen, suite: { ...chosen.suite, drills: selected } },
    kindsByEnvironment(chosen, named, kinds),
    options.repeat,
    platforms,
  );
  const prepared = { ...rest, chosen, drills: variants };
  const id = gateId(realClock.wall());
  const retries = options.retries ?? chosen.suite.retries;
  const gate = { kind: "gate", id, platforms, options: { ...options, retries } } as const;
  return withSuite(gate, async (campaign) => {
    const confirmed = await confirmSuite(campaign, gate, variants, ({ name }) => describe(prepared, name));
    const { suite } = chosen;
    const gateDrills = variants.map(({ drill }) => drill);
    const start = { wallMs: realClock.wall(), nowMs: realClock.now() };
    const output = await gateOutput(process.stdout, {
      json: options.json === true,
      all: gateDrills.reduce((sum, { repeat }) => sum + repeat, 0),
    });
    const folder = variants.length === 0 ? undefined : makeGateFolder(options.out, id);
    const follow = folder === undefined ? undefined : gateProgress(folder, suite.name, gateDrills);
    const outcome = await runGate(campaign, {
      ...confirmed,
      failFast: options.failFast,
      withinMs: prepared.withinMs,
      healthyWithinMs: suite.healthy.within,
      onEvent(event) {
        output.onEvent(event);
        follow?.(event);
      },
    });
    const result = resultOf(id, prepared, start, outcome);
    const { junit } = options;
    output.end(result, {
      ...(folder !== undefined && {
        Result: writeRecord(folder, result, chosen.baselinePath),
        Report: writePage(folder, result),
      }),
      ...(junit !== undefined && { JUnit: junit }),
    });
    if (junit !== undefined) writeNamedFile(junit, gateJunit(result));
    tellGitHub(result, process.env, options.json ? process.stderr : process.stdout);
    return result.exitCode;
  });
}

async function prepare(what: readonly string[], options: GateOptions, kinds: Kinds): Promise<Prepared> {
  const chosen = await chooseSuite(what);
  const { suite } = chosen;
  const named = namedPlatforms(options, Object.keys(suite.environments));
  const all = await loadDrills(chosen, kindsByEnvironment(chosen, named, kinds), options.repeat);
  const { selected, notes } = await selectDrills(all, chosen, options);
  const isUnused = options.baseline === undefined && existsSync(chosen.baselinePath);
  const baseline = isNone(options.baseline) ? undefined : await readBaseline(options.baseline, chosen.baselinePath);
  if (baseline) requireEnoughRuns(baseline.baseline, selected);
  return {
    chosen,
    drills: all.filter(({ drill }) => selected.includes(drill)),
    baseline,
    notes: [...notes, ...(isUnused ? [selectionWords.unusedBaseline(chosen.baselinePath)] : [])],
    withinMs: timeBudgetMs(options) ?? suite.within,
  };
}

/** CI templates that can't omit an option pass `none`. */
function isNone(value: string | undefined): value is undefined | "none" {
  return value === undefined || value === "none";
}

function describe({ chosen: { suite }, drills }: Prepared, environment: string): string {
  const runs = drills.map(
    ({ drill }) => `  ${drill.id}: ${drill.title}${drill.repeat === 1 ? "" : `, ${drill.repeat} times`}\n`,
  );
  // Not about a run: a question before one.
  return `gate ${suite.name} would run in ${environment}:\n${runs.join("")}`;
}

function resultOf(
  gate: string,
  { chosen: { suite, file }, drills, baseline, notes }: Prepared,
  start: { wallMs: number; nowMs: number },
  outcome: GateOutcome,
): GateResult {
  const gateDrills = drills.map(({ drill }) => drill);
  const comparison = baseline
    ? compareWith(baseline.baseline, baseline.source, gateDrills, outcome.runs, file === undefined ? undefined : suite)
    : null;
  return {
    schemaVersion: 1,
    gate,
    suite: suite.name,
    firedrillVersion: version(),
    startedAt: new Date(start.wallMs).toISOString(),
    tookMs: realClock.now() - start.nowMs,
    notes,
    ...gateInWords(outcome, conclude(outcome, comparison), comparison),
  };
}
