import type { HeldDay } from "./held-day.ts";
import type { TestedRun } from "./tested.ts";

/** A weakness that a drill has shown, from the run that showed it first to the one that no longer did. */
export interface WeaknessFound {
  readonly drill: string;
  readonly title: string;
  readonly environment: string;
  /** The SLOs that were broken, each as it was last measured. */
  readonly broken: TestedRun["objectives"];
  /** Of the last run that showed it. */
  readonly headline: string;
  readonly found: When;
  /** How many runs have shown it. */
  readonly times: number;
  /** The last of them. */
  readonly last: When;
  /**
   * `addressed`: the same drill held later, on the same platform. `drill changed`: a drill of this name held, but its
   * faults, probes or SLOs were different.
   */
  readonly state: "open" | "addressed" | "drill changed";
  /** The run that held; null while it is open. */
  readonly retest: When | null;
}

export interface When {
  readonly run: string;
  readonly at: string;
}

/** All runs of one drill on one platform. */
export interface DrillCoverage {
  readonly drill: string;
  readonly title: string;
  readonly environment: string;
  readonly runs: number;
  readonly last: When & { readonly verdict: TestedRun["verdict"] };
  /** When it last gave an answer, held or broken; null when it never did. */
  readonly answered: When | null;
}

/** What an auditor gets to read. Plain data. */
export interface Evidence {
  /** UTC: covers the runs that began in this period. */
  readonly from: string;
  readonly until: string;
  /** Newest first. */
  readonly runs: readonly TestedRun[];
  /** Game days, newest first. */
  readonly days: readonly HeldDay[];
  readonly coverage: readonly DrillCoverage[];
  /** Those that are open first. */
  readonly findings: readonly WeaknessFound[];
  /** Faults without a verified undo, by run. */
  readonly leftBroken: readonly { readonly run: string; readonly says: string }[];
  /** Folders that can't be read, each with the reason. */
  readonly odd: readonly { readonly folder: string; readonly why: string }[];
}

/**
 * Puts runs together as an auditor asks for them. A run whose journal was changed proves nothing: it addresses no
 * finding. Pure.
 *
 * @param period milliseconds since 1970
 */
export function evidenceOf(
  runs: readonly TestedRun[],
  odd: Evidence["odd"],
  period: { readonly fromMs: number; readonly untilMs: number },
  days: readonly HeldDay[] = [],
): Evidence {
  const inOrder = runs.toSorted((a, b) => (a.startedAt < b.startedAt ? -1 : 1));
  const drills = [...Map.groupBy(inOrder, ({ drill, platform }) => JSON.stringify([drill, platform])).values()];
  const findings = drills
    .flatMap(findingsOf)
    .sort(
      (a, b) => Number(a.state === "addressed") - Number(b.state === "addressed") || (a.found.at < b.found.at ? 1 : -1),
    );
  return {
    from: new Date(period.fromMs).toISOString(),
    until: new Date(period.untilMs).toISOString(),
    runs: inOrder.toReversed(),
    days: days.toSorted((a, b) => (a.startedAt < b.startedAt ? 1 : -1)),
    coverage: drills.map(coverageOf).sort((a, b) => (a.drill < b.drill ? -1 : 1)),
    findings,
    leftBroken: inOrder.flatMap(({ run, leftBroken }) => leftBroken.map((says) => ({ run, says }))),
    odd,
  };
}

/** @param runs of one drill on one platform, oldest first */
function findingsOf(runs: readonly TestedRun[]): WeaknessFound[] {
  const found: {
    first: TestedRun;
    last: TestedRun;
    times: number;
    what: Map<string, TestedRun["objectives"][number]>;
    held: TestedRun | null;
    same: boolean;
  }[] = [];
  for (const run of runs) {
    const open = found.findLast(({ same }) => !same);
    if (run.verdict === "broken") {
      const finding = open ?? { first: run, last: run, times: 0, what: new Map(), held: null, same: false };
      if (!open) found.push(finding);
      for (const slo of run.objectives) if (slo.verdict === "broken") finding.what.set(slo.name, slo);
      Object.assign(finding, { last: run, times: finding.times + 1, held: null });
    } else if (open && run.verdict === "held" && run.record.changes.length === 0) {
      open.held = run;
      open.same = run.asked === open.last.asked;
    }
  }
  return found.map(({ first, last, times, what, held, same }) => ({
    drill: last.drill,
    title: last.title,
    environment: last.environment,
    broken: [...what.values()],
 headline: last.headline,
    found: whenOf(first),
    times,
    last: whenOf(last),
    state: held === null ? "open" : same ? "addressed" : "drill changed",
    retest: held && whenOf(held),
  }));
}

function coverageOf(runs: readonly TestedRun[]): DrillCoverage {
  const last = runs.at(-1)!;
  const answered = runs.findLast(({ verdict, record }) => verdict !== "inconclusive" && record.changes.length === 0);
  const { drill, title, environment, verdict } = last;
  return {
    drill,
    title,
    environment,
    runs: runs.length,
    last: { ...whenOf(last), verdict },
    answered: answered ? whenOf(answered) : null,
  };
}

function whenOf({ run, startedAt }: TestedRun): When {
  return { run, at: startedAt };
}
