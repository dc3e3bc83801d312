import type { EndedRun, GateDrill, GateResult } from "../../../../runner/campaigns/gate/result.ts";
import { gateInWords } from "../../../../reports/words/gate.ts";
import { compareWith, conclude } from "../../../../runner/campaigns/index.ts";
import { drillBaseline } from "../../../../runner/history/index.ts";
import { stalledRun } from "../../judging/stalled-run.ts";
import type { JudgedRun } from "../../../../runner/judging/judged-run.ts";
import { heldRun } from "../../../reports/sample-runs.ts";

/** A gate's drill that runs once, in the command line's environment. */
export function gateDrill(id: string, changes: Partial<GateDrill> = {}): GateDrill {
  return {
    id,
    name: id,
    title: `Drill ${id}`,
    tags: [],
    repeat: 1,
    slower: 0.1,
    after: [],
    beside: [],
    environment: null,
    measure: "m",
    place: { file: "suite.yaml", line: 3 },
    slos: [],
    ...changes,
  };
}

/** A finished run; it has no journal unless one is given. */
export function endedRun(drill: GateDrill, exitCode: number, changes: Partial<EndedRun> = {}): EndedRun {
  return {
    drill,
    round: 1,
    run: `20260101T000000Z-${drill.name}-cafe`,
    exitCode,
    startedAt: "2026-01-01T00:00:00.000Z",
    tookMs: 1_000,
    judged: null,
    error: exitCode === 0 ? "" : "the last it said",
    ...changes,
  };
}

/** A judged run whose SLO `writes are back` recovered in this time, ± 10 ms. */
export function judgedRun(
  recoveryMs: number,
  changes: { slo?: string; environment?: string; platform?: Record<string, string> } = {},
): JudgedRun {
  const [slo] = heldRun.slos;
  const times = [{ of: "recovery", length: { min: recoveryMs - 10, max: recoveryMs + 10 }, bestMs: recoveryMs }];
  const { enter: _, ...environment } = { ...heldRun.environment, name: changes.environment ?? "staging" };
  return {
    ...heldRun,
    ...(changes.platform && { run: { ...heldRun.run, platform: changes.platform } }),
    environment,
    slos: [{ ...slo!, name: changes.slo ?? "writes are back", times }],
  };
}

export function gateResult(changes: Partial<GateResult> = {}): GateResult {
  return {
    schemaVersion: 1,
    gate: "20260101T000000Z-gate-cafe",
    suite: "before-a-change",
    firedrillVersion: "0.1.0",
    startedAt: "2026-01-01T00:00:00.000Z",
    tookMs: 65_000,
    exitCode: 0,
    headline: "All 2 runs held",
    notes: [],
    runs: [],
    retried: [],
    notRun: [],
    notWhole: [],
    health: { state: "healthy", unchecked: [] },
    comparison: null,
    ...changes,
  };
}

/** Ten runs of a drill that held, and recovered in `ms` or up to 9% more. */
export function repeatsOf(
  id: string,
  ms: number,
  changes: Partial<GateDrill> = {},
  where: Parameters<typeof judgedRun>[1] = {},
): EndedRun[] {
  const drill = gateDrill(id, { repeat: 10, ...changes });
  return Array.from({ length: 10 }, (_, at) =>
    endedRun(drill, 0, { round: at + 1, run: `${id}-${at + 1}`, judged: judgedRun(ms * (1 + at / 100), where) }),
  );
}

/** A gate of runs that held, against a baseline made from `before`. */
export function comparedGate(
  before: readonly EndedRun[],
  runs: readonly EndedRun[],
  suite: Partial<Parameters<typeof compareWith>[4]> = {},
): GateResult {
  const entries = [...Map.groupBy(before, ({ drill }) => drill)].map(
    ([{ id, measure }, own]) =>
      [
        id,
        drillBaseline(
          own.map(({ judged }) => judged!),
          measure,
        ),
      ] as const,
  );
  const drills = [...new Set(runs.map(({ drill }) => drill))];
  const baseline = { schemaVersion: 1, drills: Object.fromEntries(entries) } as const;
  const comparison = compareWith(baseline, "b.json", drills, runs, { drills, waive: {}, ...suite });
  const health = { state: "healthy", unchecked: [] } as const;
  const driven = { runs, retried: [], notRun: [], unhealthy: [], health, exitCode: 0, stopped: null };
  return gateResult(gateInWords(driven, conclude(driven, comparison), comparison));
}

/** `ledger` is slower, `payments` was retried once, `cards` is gone, and any others are fine. */
export function mixedGate(drills: number): GateResult {
  const fine = Array.from({ length: drills - 1 }, (_, at) =>
    repeatsOf(at === 0 ? "payments" : `service-${at}`, 900 * (at + 1)),
  ).flat();
  const gate = comparedGate(
    [...fine, ...repeatsOf("ledger", 1_000), ...repeatsOf("cards", 500)],
    [...fine, ...repeatsOf("ledger", 2_850)],
  );
  return { ...gate, retried: [{ ...fine[2]!, run: "spoiled", exitCode: 4, stalled: true, judged: stalledRun() }] };
}
