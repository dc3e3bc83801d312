import type { SparedInZone } from "../core/index.ts";
import { platformKey, type Environment } from "../environment/index.ts";
import type { Approval, DrillOrigin, RunBy, VerifiedRun } from "../journal/index.ts";
import type { JudgedRun, VerdictValue } from "../judging/index.ts";
import type { DayFacts } from "./gameday/judge-day.ts";
import { askedOf, environmentNameOf, luckyRuns, subjectKey, subjectOf, type Subject } from "../history/index.ts";

/** A weakness that a drill found, from the first run that showed it until a retest held. */
export interface WeaknessFound extends TestedDrill {
  /** The SLOs that were broken, each as it was last measured. */
  readonly broken: TestedRun["objectives"];
  /** From the last run that showed it. */
  readonly headline: string;
  readonly fields?: TestedRun["fields"];
  readonly found: When;
  readonly times: number;
  readonly last: When;
  /**
   * `addressed`: the same drill held later, against the same subject. `drill changed`: a drill of this name held, but its
   * faults, probes or SLOs were different.
   */
  readonly state: "open" | "addressed" | "drill changed";
  /** The run that held; null while it is open. */
  readonly retest: When | null;
}

interface When {
  readonly run: string;
  readonly at: string;
}

type TestedDrill = Pick<TestedRun, "drill" | "title" | "environment" | "subject">;

interface DrillCoverage extends TestedDrill {
  readonly runs: number;
  readonly last: When & Pick<TestedRun, "verdict" | "qualifications">;
  /** Its last conclusive run, held or broken; null if there was none. */
  readonly answered: When | null;
}

export interface Evidence {
  /** UTC: covers the runs that began in this period. */
  readonly from: string;
  readonly until: string;
  /** Newest first. */
  readonly runs: readonly TestedRun[];
  /** Game days, newest first. */
  readonly days: readonly HeldDay[];
  readonly coverage: readonly DrillCoverage[];
  /** Open ones first. */
  readonly findings: readonly WeaknessFound[];
  /** Faults without a verified undo, by run. */
  readonly leftBroken: readonly { readonly run: string; readonly says: string }[];
  /** Folders that can't be read, each with the reason. */
  readonly odd: readonly { readonly folder: string; readonly why: string }[];
}

/** Compiles runs for an auditor. A run with a modified journal proves nothing, so it closes no finding. Pure. */
export function evidenceOf(
  runs: readonly TestedRun[],
  odd: Evidence["odd"],
  period: { readonly fromMs: number; readonly untilMs: number },
  days: readonly HeldDay[] = [],
): Evidence {
  const inOrder = runs.toSorted((a, b) => (a.startedAt < b.startedAt ? -1 : 1));
  const drills = [...Map.groupBy(inOrder, (run) => run.platform + subjectKey(run)).values()];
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

/** @param runs of one drill against one subject on one platform, oldest first */
function findingsOf(runs: readonly TestedRun[]): WeaknessFound[] {
  const found: {
    first: TestedRun;
    last: TestedRun;
    times: number;
    what: Map<string, TestedRun["objectives"][number]>;
    held: TestedRun | null;
    same: boolean;
  }[] = [];
  const lucky = luckyRuns(runs);
  for (const run of runs) {
    const open = found.filter(({ same }) => !same);
    if (run.verdict === "broken") {
      const known = open.find(({ last }) => last.asked === run.asked);
      const finding = known ?? { first: run, last: run, times: 0, what: new Map(), held: null, same: false };
      if (!known) found.push(finding);
      for (const slo of run.objectives) if (slo.verdict === "broken") finding.what.set(slo.name, slo);
      Object.assign(finding, { last: run, times: finding.times + 1, held: null });
    } else if (run.verdict === "held" && run.record.changes.length === 0 && !lucky.has(run)) {
      for (const finding of open) Object.assign(finding, { held: run, same: run.asked === finding.last.asked });
    }
  }
  return found.map(({ first, last, times, what, held, same }) => ({
    drill: last.drill,
    title: last.title,
    environment: last.environment,
    subject: last.subject,
    broken: [...what.values()],
    headline: last.headline,
    fields: last.fields,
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
  const { drill, title, environment, subject, verdict, qualifications } = last;
  return {
    drill,
    title,
    environment,
    subject,
    runs: runs.length,
    last: { ...whenOf(last), verdict, ...(qualifications && { qualifications }) },
    answered: answered ? whenOf(answered) : null,
  };
}

function whenOf({ run, startedAt }: TestedRun): When {
  return { run, at: startedAt };
}

export interface TestedRun {
  readonly run: string;
  readonly drill: string;
  readonly title: string;
  readonly why: string;
  readonly tags: readonly string[];
  readonly environment: string;
  /** Identifies the platform, whatever its file is called. */
  readonly platform: string;
  /** What the platform is, in words: `AWS account 123456789012, eu-west-1`. */
  readonly scope: readonly string[];
  /** UTC, ISO 8601. */
  readonly startedAt: string;
  readonly endedAt: string;
  readonly verdict: VerdictValue;
  readonly qualifications?: JudgedRun["verdict"]["qualifications"];
  readonly headline: string;
  readonly fields?: JudgedRun["verdict"]["fields"];
  /** Who ran and approved it, from which file and commit; null if the journal doesn't say. */
  readonly by: RunBy | null;
  readonly drillFile: DrillOrigin | null;
  readonly planHash: string | null;
  readonly approval: Approval | null;
  readonly faults: readonly { readonly id: string; readonly says: string; readonly targets: readonly string[] }[];
  /** What else lived in the zones that it hit; absent if it aimed at none. */
  readonly spared?: readonly SparedInZone[];
  readonly objectives: readonly {
    readonly name: string;
    readonly objective: string;
    readonly verdict: VerdictValue;
    readonly measured: string;
    readonly why: string;
  }[];
  /** Faults that were never seen to be undone. */
  readonly leftBroken: readonly string[];
  /** A fingerprint of faults, probes and SLOs: a later run with the same one is a retest. */
  readonly asked: string;
  readonly subject: Subject;
  /** The gate, survey or game day that it was part of. */
  readonly campaign?: string | undefined;
  readonly record: VerifiedRun;
}

/** Pure. */
export function testedRun(judged: JudgedRun, record: VerifiedRun): TestedRun {
  const { run, verdict, environment, plan, faults, slos } = judged;
  return {
    run: run.id,
    drill: run.drill,
    title: run.title,
    why: run.why,
    tags: run.tags,
    environment: environmentNameOf(judged),
    // Each lab is a separate platform, but all are alike.
    platform: environment.enter ? "lab" : platformKey(environment),
    scope: scopeOf(environment),
    startedAt: run.startedAt,
    endedAt: run.endedAt,
    verdict: verdict.value,
    ...(verdict.qualifications && { qualifications: verdict.qualifications }),
    headline: verdict.headline,
    fields: verdict.fields,
    by: run.by ?? null,
    drillFile: run.drillFile ?? null,
    planHash: run.planHash ?? null,
    approval: run.approval ?? null,
    faults: faults.flatMap(({ id, says, targets, injectedMs }) =>
      injectedMs === null ? [] : [{ id, says, targets: targets.map(({ name }) => name) }],
    ),
    ...(plan?.spared && faults.some(({ injectedMs }) => injectedMs !== null) && { spared: plan.spared }),
    objectives: slos.map(({ name, objective, verdict: value, measured, reason, cause }) => ({
      name,
      objective,
      verdict: value,
      measured,
      why: cause ?? reason,
    })),
    leftBroken: faults.flatMap(({ open, says }) => (open ? [says] : [])),
    asked: askedOf(judged),
    subject: subjectOf(judged),
    ...(run.campaign !== undefined && { campaign: run.campaign }),
    record,
  };
}

function scopeOf({ aws, kubernetes, etcd, enter }: Environment): string[] {
  if (enter) return ["an emulated platform on one machine"];
  return [
    ...(aws ? [`AWS account ${aws.accountId}, ${aws.region}`] : []),
    ...(kubernetes
      ? [
          `Kubernetes ${kubernetes.context}${kubernetes.clusterUid === undefined ? "" : `, cluster ${kubernetes.clusterUid}`}`,
        ]
      : []),
    ...(etcd ? [`etcd ${etcd.clusterId}`] : []),
  ];
}

export interface HeldDay extends Pick<
  DayFacts["day"],
  "title" | "environment" | "startedAt" | "endedAt" | "ledBy" | "people"
> {
  readonly day: string;
  readonly runs: readonly string[];
  readonly record: VerifiedRun;
}

/** Pure. */
export function heldDay({ day, drills }: DayFacts, record: VerifiedRun): HeldDay {
  const { id, title, environment, startedAt, endedAt, ledBy, people } = day;
  return {
    day: id,
    title,
    environment,
    startedAt,
    endedAt,
    ledBy,
    people,
    runs: drills.flatMap(({ runId }) => runId ?? []),
    record,
  };
}
