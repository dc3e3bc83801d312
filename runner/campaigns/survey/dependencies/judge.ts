/** From the runs that took a dependency away to what is known about it. */
import { podOfStream } from "../../../core/index.ts";
import type { JudgedRun } from "../../../judging/index.ts";
import type { SurveyPlan } from "../result.ts";
import { softAvailability, type Dependency, type DependencyCandidate, type UnknownReason } from "./dependency.ts";

/** @param runOf by the id of a cell */
export function judgeDependencies(
  { dependencySearch, services }: SurveyPlan,
  runOf: (cell: string) => JudgedRun | null | undefined,
): Dependency[] | undefined {
  return dependencySearch?.candidates.map((candidate) => {
    const path = services.find(({ id }) => id === candidate.service)?.settings["path"];
    const start = candidate.start && runOf(candidate.start.cell);
    return { ...judgeDependency(candidate, runOf(candidate.cell), start), ...(path && { path }) };
  });
}

export function judgeDependency(
  candidate: DependencyCandidate,
  run?: JudgedRun | null,
  start?: JudgedRun | null,
): Dependency {
  const { why: strength, ...ofLoss } = judgeLoss(run);
  const { why: startsWithout, ...ofStart } = judgeStart(start, candidate);
  const whyUnknown = { ...(strength && { strength }), ...(startsWithout && { startsWithout }) };
  return { ...candidate, ...ofLoss, ...ofStart, ...((strength ?? startsWithout) && { whyUnknown }) };
}

/** Whether this is the cell of a dependency, and its run leaves the cell's question open. */
export function leavesUnknown({ dependencySearch }: SurveyPlan, cell: string, run: JudgedRun): boolean {
  const candidate = dependencySearch?.candidates.find((one) => one.cell === cell || one.start?.cell === cell);
  if (!candidate) return false;
  return (candidate.cell === cell ? judgeLoss(run) : judgeStart(run, candidate)).why !== undefined;
}

type Answer<Keys extends keyof Dependency> = Pick<Dependency, Keys> & { readonly why?: UnknownReason };

function judgeLoss(
  run: JudgedRun | null | undefined,
): Answer<"strength" | "recovered" | "restarted" | "requests" | "servedAgain"> {
  const restarted = run ? restartedPods(run) : [];
  const unknown = (why: UnknownReason) => ({ restarted, strength: "unknown", recovered: "unknown", why }) as const;
  if (!run) return unknown("not-run");
  if (!wasAway(run)) return unknown("not-away");
  const { exercise, measure } = run.slos.find((slo) => slo.exercise) ?? {};
  if (!exercise || measure?.code !== "share") return unknown("use-unknown");
  const { value, ...wait } = exercise;
  const [isSoft, isHard] = [measure.share.min >= softAvailability, measure.share.max < softAvailability];
  const recovered = recoveryOf(run, restarted);
  const known = { restarted, recovered, requests: { sent: measure.of, failed: measure.failed }, ...wait };
  if (!isHard && (value === "never-tried" || value === "not-waited-for"))
    return { ...known, strength: "not-exercised", recovered: recovered === "by-itself" ? "unknown" : recovered };
  if (value !== "exercised")
    return { ...known, strength: "unknown", why: value === "too-short" ? value : "use-unknown" };
  if (!isSoft && !isHard) return { ...known, strength: "unknown", why: "unobserved-requests" };
  const servedAgain = recovered === "unknown" && run.verdict.value === "held";
  return { ...known, strength: isSoft ? "soft" : "hard", ...(servedAgain && { servedAgain }) };
}

/** From all its targets, and for the whole time. */
function wasAway({ run, faults: [fault], verdict }: JudgedRun): boolean {
  const isInDoubt = verdict.doubts?.some(({ code }) => code !== "left-missing" && code !== "return-unknown");
  return run.outcome === "finished" && fault?.effect?.value === "seen" && !fault.spared?.length && !isInDoubt;
}

function restartedPods({ probes }: JudgedRun): string[] {
  return (probes.find(({ name }) => name === "restarts")?.streams ?? [])
    .filter(({ segments }) => segments.some(({ value, toMs }) => value === "bad" && toMs > 0))
    .map(({ name }) => podOfStream(name));
}

function recoveryOf({ slos }: JudgedRun, restarted: readonly string[]): Dependency["recovered"] {
  const verdict = slos.find(({ form }) => form === "recoversWithin")?.verdict;
  if (verdict !== "held") return verdict === "broken" ? "no" : "unknown";
  if (restarted.length > 0) return "after-restart";
  // On machines, nothing watches for restarts.
  return slos.find(({ probe }) => probe === "restarts")?.verdict === "held" ? "by-itself" : "unknown";
}

function judgeStart(
  run: JudgedRun | null | undefined,
  { start, noStart }: DependencyCandidate,
): Answer<"startsWithout" | "keptVolumes"> {
  const unknown = (why: UnknownReason) => ({ startsWithout: "unknown", why }) as const;
  if (!start) return unknown(noStart ?? "not-tried");
  if (!run) return unknown("not-run");
  const [fault] = run.faults;
  const [use] = fault?.undone?.dependencyUse ?? [];
  if (!fault || !use?.start || !wasAway(run)) return unknown("not-away");
  if (use.start === "ready") {
    if (use.keptState && use.kept !== "volumes") return unknown("other-containers");
    return { startsWithout: "yes", ...(use.keptState && { keptVolumes: true }) };
  }
  // The dependency is only to blame if the pod may have tried it, and did start once it was back.
  if (use.attempts === 0 || run.verdict.value !== "held") return unknown("other-cause");
  const hadMs = fault.undone!.atMs - (fault.effect?.at?.max ?? Infinity);
  const hasFailed = use.start === "crashed" || (use.start === "not-ready" && hadMs >= start.allowanceMs);
  return hasFailed ? { startsWithout: "no" } : unknown("too-little-time");
}
