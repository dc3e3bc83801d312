import { time } from "../../runner/core/durations.ts";
import { count, measuredTime } from "../../runner/core/counts.ts";
import type { Bar, WellAgain } from "../../runner/core/index.ts";
import type { JudgedResponse, JudgedRun, Recovery, RecoveryFacts, Remark } from "../../runner/judging/index.ts";
import { absenceInWords } from "./endings.ts";
import { because, calledOf, firstClauses } from "./sentences.ts";
import type { Table } from "../tables/table.ts";

export const whyNotReplaced: Readonly<Record<NonNullable<RecoveryFacts["notReplaced"]>, string>> = {
  "no-group": "its machine is in no Auto Scaling Group",
  "no-workload": "no workload replaces it",
  "node-without-group": "its node went with a machine that nothing replaces",
  "launch-suspended": "its Auto Scaling Group may not launch",
  "not-serving": "it was not serving before the fault",
  "scaled-down": "its owner was scaled down meanwhile",
  drill: "the drill does not require it to recover",
};

export function recoveryInWords(recovery: RecoveryFacts): Recovery {
  const { steps, notReplaced } = recovery;
  return {
    ...recovery,
    steps: steps.map((step) => ({ ...step, note: step.remark ? remarkInWords(step.remark) : "" })),
    ...(notReplaced && { forGood: whyNotReplaced[notReplaced] }),
  };
}

function remarkInWords(remark: Remark): string {
  switch (remark.code) {
    case "not-seen":
      return `not seen before the run ended${because(remark.detail)}`;
    case "absent":
      return firstClauses(remark.absent.map(absenceInWords));
    case "detail":
      return remark.detail;
    case "instance":
      return `instance ${remark.id}`;
    case "was-leader":
      return "it was the leader";
    case "always-a-leader":
      return "no moment without a leader was seen";
    case "elected":
      return `${remark.leader}${remark.term === undefined ? "" : `, term ${remark.term}`}`;
    case "writes-went-on":
      return "etcd writes went on";
    case "unwatched":
      return "no probe of this drill watches single members, or it saw no change";
    case "never-down":
      return "the member was not seen to be down";
    case "never-unreachable":
      return "it was not seen to be unreachable";
    case "new-connections":
      return "new connections only: it went on answering those that were open";
    case "lost-peers":
      return "it answered, but had lost its peers";
    case "kept-peers":
      return "it never lost touch with its peers";
    case "behind":
      return `was ${remark.entries} entries behind`;
    case "never-bad":
      return "no probe with an SLO went bad";
    case "last-slo":
      return `met last: ${remark.slo}`;
  }
}

/** `report.json` keeps the released name of the last step. */
export const stepName = (step: string): string => (step === "proven back" ? "recovered" : step);

export function recoveryName({ target, zone, node }: Recovery): string {
  return calledOf({ name: target, zone, ...(node === undefined ? {} : { kind: "instance", node }) });
}

/** How long a target was down, or that it is gone for good; null if its recovery wasn't seen. */
export function recoveryTime({ whole, forGood, steps, until }: Recovery): string | null {
  if (whole === null) return null;
  if (until === "scaled") return `scaled after ${measuredTime(whole)}`;
  if (until) return `carried the load ${whole.max === 0 ? "throughout" : `after ${measuredTime(whole)}`}`;
  if (forGood !== undefined) return `gone for good after ${measuredTime(whole)}: ${forGood}`;
  if (whole.max === 0) {
    const restored = restoredAfter({ steps });
    return restored ? `restored after ${measuredTime(restored)}` : "was not seen to be down";
  }
  // Only the undo checked it: the software on it may have taken longer.
  if (steps.findLast(({ step }) => step === "restored" || step === "proven back")?.step === "restored")
    return `restored after ${measuredTime(whole)}`;
  return `recovered after ${measuredTime(whole)}`;
}

/** From the fault to its undo, for a target of which nothing else was seen. It may have been down all that time. */
function restoredAfter({ steps }: Pick<Recovery, "steps">): Bar | undefined {
  const [hit, restored] = ["fault", "restored"].map((name) => steps.find(({ step }) => step === name)?.at);
  return hit && restored ? { min: Math.max(0, restored.min - hit.max), max: restored.max - hit.min } : undefined;
}

/** Shown when {@link recoveryTime} is null. */
export function unseenWay({ forGood, until }: Recovery): string {
  if (until) return `not seen to ${until === "scaled" ? "scale" : "carry the load"}`;
  return forGood === undefined ? "not seen to recover" : `not seen to disappear, and it has no replacement: ${forGood}`;
}

/** The slowest step up to the recovery, such as `new instance running (2.65 s)`. Null if none took any time. */
export function criticalPath({ steps, slowest, whole }: Recovery): string | null {
  const step = steps.find((one) => one.step === slowest);
  // The undo is firedrill's own doing, and all that is known is that it happened by then.
  if (!step?.at || step.tookMs === null || step.step === "restored") return null;
  // A step that ended later, such as the removal of an old machine, delayed nothing.
  const hit = steps.find((one) => one.step === "fault")?.at;
  return whole && hit && step.at.min - hit.max > whole.max ? null : `${stepName(step.step)} (${time(step.tookMs)})`;
}

export function inForceInWords({ to, inForce, effect, error, injectedMs }: JudgedResponse): string {
  if (error !== null) return `failed: ${error}`;
  if (inForce) return `took effect ${measuredTime(inForce)} after fault ${to}${because(effect?.says)}`;
  if (effect?.value === "unobservable") return `finished at ${time(injectedMs!)}; ${effect.says}`;
  return effect ? `was not seen to take effect: ${effect.says}` : "was not given";
}

/** Compares each probe's recovery with and without the responses. Empty for a run that ended early. */
export function comparisonTable({ responses, run }: JudgedRun): Table {
  const title = "With and without the response";
  if (!responses?.well.length || run.outcome !== "finished") return { title, rows: [] };
  const { leftOut, well } = responses;
  const others = responses.counterparts.filter((one) => one.well.length > 0);
  const rows = well.map((own) => {
    const other = together(others.flatMap((one) => one.well.filter(({ probe }) => probe === own.probe)));
    const [given, withheld] = leftOut ? [other, own] : [own, other];
    return {
      probe: own.probe,
      with: given ? wellInWords(given) : "",
      without: withheld ? wellInWords(withheld) : "",
      difference: given && withheld ? soonerInWords(given, withheld) : "",
    };
  });
  const note = others[0]
    ? `Compared with ${count(others.length, "earlier run")}; the latest is ${others[0].run}.`
    : `There is no run to compare with yet. To make one: ${leftOut ? "run the same command without" : run.command} --without-responses`;
  return { title, rows, notes: [note], code: ["probe"] };
}

type Well = Omit<WellAgain, "probe">;

/** The next run could fall anywhere within the intervals of these. */
function together(runs: readonly Well[]): Well | undefined {
  if (runs.length === 0) return undefined;
  const maxMs = Math.max(...runs.map((one) => one.maxMs ?? Infinity));
  return {
    minMs: Math.min(...runs.map(({ minMs }) => minMs)),
    ...(maxMs < Infinity && { maxMs }),
    ...(runs.some(({ onceUndone }) => onceUndone) && { onceUndone: true }),
  };
}

function wellInWords({ minMs, maxMs, onceUndone }: Well): string {
  if (maxMs === undefined) return "did not recover";
  if (maxMs === 0) return "stayed up";
  return `recovered after ${measuredTime({ min: minMs, max: maxMs })}${onceUndone ? " (only once the fault was undone)" : ""}`;
}

function soonerInWords(response: Well, nothing: Well): string {
  if (response.onceUndone || response.maxMs === undefined) return "the response did not help";
  const least = nothing.minMs - response.maxMs;
  // How long it would have gone on is unknown.
  const most = nothing.onceUndone || nothing.maxMs === undefined ? Infinity : nothing.maxMs - response.minMs;
  if (least > 0) return `${measuredTime({ min: least, max: most })} sooner`;
  if (most < 0) return `${measuredTime({ min: -most, max: -least })} later`;
  return "no measurable difference";
}
