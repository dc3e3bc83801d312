/** The survey's table, filled from the summaries of any runs. Pure. `Coverage` is also what `--json` prints. */
import { exitCodes, parseRef, serviceKey, type Revision, type ServiceRef } from "../../core/index.ts";
import { luckyRuns, subjectKey, subjectLabels, type Hit, type RunSummary } from "../../history/index.ts";
import type { VerdictValue } from "../../judging/index.ts";
import type { Kinds } from "../../kinds/index.ts";
import { compareRevisions, type RevisionChange } from "../../planning/index.ts";
import { failuresOf, type FailureId } from "../survey/result.ts";
import type { LiveServices } from "./live.ts";

export interface Proof extends Pick<
  RunSummary,
  "run" | "drill" | "subject" | "startedAt" | "headline" | "fields" | "judgesTraffic" | "qualifications"
> {
  readonly verdict: VerdictValue;
  readonly ageMs: number;
  /** What has become of the service since that run. */
  readonly since: RevisionChange;
}

export interface CoverageCell {
  readonly failure: FailureId | "other";
  readonly runs: number;
  /** The newest run, or an older broken one that nothing has refuted. Null if it was never drilled. */
  readonly last: Proof | null;
}

export interface CoverageRow extends ServiceRef {
  /** As the survey calls it. */
  readonly id: string;
  readonly cells: readonly CoverageCell[];
}

export interface Coverage {
  readonly environment: string;
  /** UTC. Ages count up to it. */
  readonly at: string;
  readonly runs: number;
  readonly services: readonly CoverageRow[];
  /** Workloads and groups that were drilled, and no longer exist. */
  readonly removed: readonly string[];
}

interface Trial extends RunSummary {
  readonly service: ServiceRef;
  readonly failure: CoverageCell["failure"];
  readonly revision: Revision | undefined;
}

/**
 * @param runs of one environment, in any order
 * @param live undefined if the platform wasn't read
 */
export function coverageOf(
  runs: readonly RunSummary[],
  live: LiveServices | undefined,
  {
    environment,
    kinds,
    nowMs,
  }: { readonly environment: string; readonly kinds: Pick<Kinds, "faults">; readonly nowMs: number },
): Coverage {
  const counted = runs.filter(counts).sort((a, b) => (a.startedAt < b.startedAt ? -1 : 1));
  const labelOf = subjectLabels(counted);
  const trials = Map.groupBy(
    counted.flatMap((run) => trialsOf(run, labelOf(run), kinds)),
    ({ service }) => serviceKey(service),
  );
  const surveyed = new Map(live?.services.map((one) => [serviceKey(one), one]));
  const others = [...trials].flatMap(([key, [first]]) => (surveyed.has(key) ? [] : first!.service));
  const services = [
    ...surveyed.values(),
    ...others.filter((one) => !live?.isGone(one)).map((one) => ({ ...one, id: idOf(one) })),
  ];
  const rowOf = (service: (typeof services)[number]): CoverageRow => {
    const key = serviceKey(service);
    const byFailure = Map.groupBy(trials.get(key) ?? [], ({ failure }) => failure);
    const failures = new Set([...(service.kind === "other" ? [] : failuresOf[service.kind]), ...byFailure.keys()]);
    const cells = [...failures].map((failure) => {
      const own = byFailure.get(failure) ?? [];
      return {
        failure,
        runs: own.length,
        last: own.length === 0 ? null : proofOf(decisive(own), live?.revisions[key], nowMs),
      };
    });
    return { ...service, cells };
  };
  return {
    environment,
    at: new Date(nowMs).toISOString(),
    runs: counted.length,
    services: services.map(rowOf).sort((a, b) => (a.id < b.id ? -1 : 1)),
    removed: others.filter((one) => live?.isGone(one)).map(serviceKey),
  };
}

/** A search for a margin, and a run without its responses, are meant to break. A cancelled job refutes nothing. */
function counts({ running, hits, campaign = "", responses, verdict, exitCode }: RunSummary): boolean {
  if (exitCode === exitCodes.interrupted && verdict !== "broken") return false;
  return !running && hits.length > 0 && !/Z-margin-\w{4}$/.test(campaign) && !responses?.leftOut;
}

function idOf({ kind, name, namespace }: ServiceRef): string {
  return kind === "workload" ? `${parseRef(name).name}.${namespace}` : name;
}

/** A run has one verdict, so it only fills a standard cell if it had one fault, against one service. */
function trialsOf(run: RunSummary, label: string, kinds: Pick<Kinds, "faults">): Trial[] {
  const { hits, drill, exitCode } = run;
  const verdict = run.verdict === "held" && exitCode !== exitCodes.held ? "inconclusive" : run.verdict;
  const failure = (hits.length === 1 && failureOf(hits[0]!, kinds)) || "other";
  const aimed = new Map(
    hits.flatMap(({ service, revision }) => (service ? [[serviceKey(service), { service, revision }] as const] : [])),
  );
  const byDrill = {
    service: { kind: "other", name: label ? `${drill}: ${label}` : drill },
    revision: undefined,
  } as const;
  return (aimed.size > 0 ? [...aimed.values()] : [byDrill]).map((one) => ({ ...run, ...one, verdict, failure }));
}

function failureOf({ fault, service, targets }: Hit, { faults }: Pick<Kinds, "faults">): FailureId | undefined {
  const what = faults[fault.kind]?.standardFailure?.(fault);
  const { zone, pick = "all", leader, names, node } = fault.select ?? {};
  // A rolling fault that ended after one step belongs in the same cell as its retest.
  if (!what || fault.rolling || !service || service.kind === "other") return undefined;
  if (service.kind === "etcd")
    return what === "killed" && targets === 1 ? (leader ? "leader-lost" : "member-lost") : undefined;
  if (what === "killed" && zone !== undefined && pick === "all" && !names && !node) return "zone-lost";
  if (targets > 1) return undefined;
  if (service.kind === "group") return what === "killed" ? "machine-lost" : undefined;
  return what === "killed" || what === "frozen" ? `pod-${what}` : what;
}

/**
 * A broken run stands until a retest of the same thing holds, or the same drill holds for a changed service: a fix may
 * change the parameters that a survey chooses. A gentler drill, or another zone, refutes nothing.
 *
 * @param trials of one cell, oldest first
 */
function decisive(trials: readonly Trial[]): Trial {
  const lucky = new Set([...Map.groupBy(trials, subjectKey).values()].flatMap((same) => [...luckyRuns(same)]));
  const open = new Map<string, Trial>();
  for (const trial of trials) {
    const key = subjectKey(trial) + trial.asked;
    if (trial.verdict === "inconclusive" || lucky.has(trial)) continue;
    open.delete(key);
    if (trial.verdict === "broken") open.set(key, trial);
    else for (const [other, broken] of open) if (isFixedBy(broken, trial)) open.delete(other);
  }
  return [...open.values()].at(-1) ?? trials.at(-1)!;
}

function isFixedBy(broken: Trial, held: Trial): boolean {
  if (held.failure === "other" || held.drill !== broken.drill || (broken.judgesTraffic && !held.judgesTraffic))
    return false;
  // In this order, more replicas count as a change.
  return compareRevisions(held.revision, broken.revision).state === "changed";
}

function proofOf(trial: Trial, now: Revision | undefined, nowMs: number): Proof {
  const { run, drill, subject, startedAt, verdict, headline, judgesTraffic, revision } = trial;
  const ageMs = Math.max(0, nowMs - Date.parse(startedAt));
  return {
    run,
    drill,
    subject,
    startedAt,
    ageMs,
    verdict,
    headline,
    ...(trial.fields && { fields: trial.fields }),
    judgesTraffic,
    ...(trial.qualifications && { qualifications: trial.qualifications }),
    since: compareRevisions(revision, now),
  };
}
