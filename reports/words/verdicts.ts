import type { TestedRun } from "../../runner/campaigns/index.ts";
import { count } from "../../runner/core/counts.ts";
import type { JudgedRun, JudgedSlo, JudgedStream, Outage, ScoreFacts } from "../../runner/judging/index.ts";
import { areOnlyStalls, certainOutages, longestOutage } from "../data/outages.ts";
import { because, clauses } from "./sentences.ts";
import { zonesInWords } from "./spared.ts";
import { countOutages } from "./slo-measures.ts";
import { outageLength, utcOf } from "./times.ts";

export const exitWords: Readonly<Record<number, { readonly label: string; readonly meaning: string }>> = {
  0: { label: "held", meaning: "every SLO held" },
  1: { label: "broken", meaning: "an SLO was broken" },
  2: { label: "bad input", meaning: "bad input; nothing was touched" },
  3: { label: "refused", meaning: "refused by the guard; nothing was touched" },
  4: { label: "inconclusive", meaning: "inconclusive" },
  5: { label: "aborted", meaning: "aborted; all faults were undone" },
  6: { label: "not undone", meaning: "something could not be undone" },
  7: { label: "command failed", meaning: "every SLO held, and the command failed" },
  130: { label: "interrupted", meaning: "interrupted; all faults were undone" },
};

export const exitLabel = (code: number): string => exitWords[code]?.label ?? `exit code ${code}`;
export const exitMeaning = (code: number): string => exitWords[code]?.meaning ?? "unknown";

export function reasonOf({ reason, cause }: JudgedSlo): string {
  return clauses(reason, cause);
}

/** How many of each verdict, such as `3 held, 1 broken`. */
export function tally(run: JudgedRun): string {
  const parts = (["held", "broken", "inconclusive"] as const)
    .map((value) => ({ value, count: run.slos.filter((slo) => slo.verdict === value).length }))
    .filter(({ count }) => count > 0)
    .map(({ value, count }) => `${count} ${value}`);
  return parts.length === 0 ? "no SLO judged" : parts.join(", ");
}

export function outagesInWords(outages: readonly Outage[]): string {
  const certain = certainOutages(outages).length;
  const counted = countOutages({ certain, possible: outages.length - certain });
  return areOnlyStalls(outages) ? `${counted}, ${plainWords.onlyStalls}` : counted;
}

export function segmentInWords({ value, late, partial, firing, why }: JudgedStream["segments"][number]): string {
  if (firing) return why || "firing";
  if (partial) return "good, while other requests failed";
  return `${late ? "answered late" : value}${because(why)}`;
}

/** A stream in one sentence, for screen readers. */
export function streamInWords(stream: JudgedStream): string {
  if (stream.segments.some(({ firing }) => firing))
    return `${stream.good} quiet, ${stream.bad} firing, ${stream.unknown} unknown`;
  const longest = longestOutage(stream.outages);
  const outages =
    longest === null ? "no outage" : `${outagesInWords(stream.outages)}, the longest ${outageLength(longest)}`;
  return `${stream.good} good, ${stream.bad} bad, ${stream.unknown} unknown; ${outages}`;
}

export const scoreLegend =
  "score: how much room the tightest SLO had left. An outage of 8 s with a limit of 10 s scores 20%. A missed SLO has a negative score.";

/** A score as it is shown: `37%`, `−4%`, or that it is not known. */
export function scoreText(value: number | null): string {
  return value === null ? "unknown" : `${Math.round(value * 100)}%`.replace("-", "−").replace("−0%", "0%");
}

export function scoreInWords(score: ScoreFacts): string {
  const { value, basis } = score;
  if (value === null) return `not known: ${behindScore(score)}`;
  return `${value < 0 ? "−" : ""}${Number(Math.abs(value * 100).toFixed(1))}%${basis === "margin-at-most" ? " " : ", "}${behindScore(score)}`;
}

/** What decided a score, or why there is none. */
export function behindScore({ value, slo, basis }: Omit<JudgedRun["score"], "says">): string {
  if (value !== null) return `${basis === "margin-at-most" ? "at most, as others are not known, " : ""}by “${slo!}”`;
  if (basis === "slo-unknown") return `“${slo!}” is inconclusive`;
  return basis === "no-slo" ? "there is no SLO" : "the SLOs held, but the run did not";
}

interface Fact {
  readonly what: string;
  readonly says: string;
}

export function responsibility({ run }: JudgedRun): Fact[] {
  const { by, drillFile, planHash, approval } = run;
  return [
    ...(by ? [{ what: "run by", says: ranBy(run) }] : []),
    ...(drillFile ? [{ what: "drill file", says: drillFileOf(run) }] : []),
    ...(planHash === undefined ? [] : [{ what: "plan", says: planHash }]),
    ...(approval ? [{ what: "approved by", says: approvedBy(run) }] : []),
  ];
}

/**
 * Whoever runs a drill can set the names of their machine and job; the AWS and Kubernetes identities come from those
 * services.
 */
export function ranBy({ by }: Partial<Pick<TestedRun, "by">>): string {
  if (!by) return "not recorded";
  const { user, host, ci, aws, kubernetes } = by;
  const job = ci && [ci.name, ci.job, ci.url && `(${ci.url})`].filter(Boolean).join(" ");
  return [
    `${user}@${host}${job ? `, in ${job}` : ""} (self-reported)`,
    aws && `on AWS as ${aws}`,
    kubernetes && `on Kubernetes as ${kubernetes}`,
  ]
    .filter(Boolean)
    .join(", ");
}

export function drillFileOf({ drillFile }: Partial<Pick<TestedRun, "drillFile">>): string {
  if (!drillFile) return "not recorded";
  const { path, sha256, commit, changed } = drillFile;
  const from =
    commit === undefined
      ? "of no known commit"
      : `${changed ? "CHANGED since" : "of"} ${/^[0-9a-f]+$/.test(commit) ? `commit ${commit}` : commit}`;
  return `${path}, ${from}, SHA-256 ${sha256}`;
}

export function approvedBy({ approval, planHash }: Partial<Pick<TestedRun, "approval" | "planHash">>): string {
  if (!approval) return "no approval recorded";
  const { by, at, hash, key, verified, cosigner } = approval;
  const signed =
    key === undefined
      ? "not signed"
      : verified
        ? `signature verified, key ${key}`
        : `signed with key ${key}, which was not checked`;
  return `${by}, ${utcOf(at)}, ${signed}${cosigner ? `; and by ${cosigner.by}, ${utcOf(cosigner.at)}, signature verified` : ""}${hash === planHash ? "" : `; not this plan, but the drill: ${hash}`}`;
}

/** What a report says about faults without a verified undo. A format passes names with its own markup around them. */
export const alarmWords = {
  title: "A fault may still be in force",
  byHand: <T>(command: T) => ["Run ", command, ", then check by hand."],
};

/** What the formats say where there is nothing to show, and their captions. */
export const plainWords = {
  onlyStalls: "only late answers",
  noAnswer: "No probe answered.",
  onlyBegun: "only its beginning is known",
  noTimes: "No run measured a time.",
  noResponses: "The responses of this drill were left out.",
  stillInPlace: "may still be in force",
  tooLong: "… and the rest, which is too long to show here, is in report.json.",
  bars: "Each bar runs from the step before to this one; the whiskers are the interval in which it happened.",
  areas:
    "An area's score is that of its worst drill, in each drill's newest run: the unused share of the tightest SLO's limit.",
  utc: "All times are UTC.",
  unhealthy: "The environment is not healthy",
};

export function usedInWords(used: number): string {
  return Number.isFinite(used) ? `${Math.round(used * 100)} % of what is allowed was used` : "far over what is allowed";
}

/** @param code marks up a name */
export function runLine({ run, environment }: JudgedRun, code: (name: string) => string): string {
  return `Drill ${code(run.drill)} in ${code(environment.name)}, run ${code(run.id)}, seed ${run.seed}`;
}

export function reachOf({ instances, ...blastRadius }: NonNullable<JudgedRun["plan"]>["blastRadius"]): string {
  const parts = [
    ...(instances === 0 ? [] : [count(instances, "instance")]),
    ...(["node", "pod", "database", "cache", "task"] as const).flatMap((kind) => {
      const hit = blastRadius[`${kind}s`];
      return hit === undefined ? [] : [count(hit, kind)];
    }),
    ...(blastRadius.external ? [count(blastRadius.external, "external target")] : []),
  ];
  if (blastRadius.meshPods)
    parts.push(`${parts.length > 0 ? "and " : ""}indirectly the whole mesh (${count(blastRadius.meshPods, "pod")})`);
  return parts.join(", ") || "no machine or pod is named as a target";
}

export function blastInWords(plan: NonNullable<JudgedRun["plan"]>): string {
  const { etcdMembersDown } = plan.blastRadius;
  const etcd = etcdMembersDown > 0 ? [`at most ${count(etcdMembersDown, "etcd member")} down`] : [];
  return `Planned blast radius: ${[reachOf(plan.blastRadius), ...zonesInWords(plan), ...etcd].join("; ")}.`;
}
