import { time } from "../../runner/core/durations.ts";
import { measuredTime } from "../../runner/core/figures.ts";
import type { Recovery, RecoveryFacts, Remark } from "../../runner/judging/index.ts";
import { because } from "./sentences.ts";
import { calledOf } from "./targets.ts";
import { middle } from "./times.ts";

const whyNotReplaced = {
  "no-group": "its machine is in no Auto Scaling Group",
  "no-workload": "no workload replaces it",
  "node-without-group": "its node went with a machine that is in no Auto Scaling Group",
} as const;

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
      return "writes went on";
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

/** What the target of a recovery is called. */
export function recoveryName({ target, zone, node }: Recovery): string {
  return calledOf({ name: target, zone, ...(node === undefined ? {} : { kind: "instance", node }) });
}

/** How long a target was down, or that it is gone for good; null when what had to come was not seen to. */
export function recoveryTime({ whole, forGood, steps }: Recovery): string | null {
  if (whole === null) return null;
  if (forGood !== undefined) return `gone for good after ${measuredTime(whole)}: ${forGood}`;
  // Only the undo has looked: what runs there may have taken longer.
  if (steps.some(({ step }) => step === "restored")) return `restored after ${measuredTime(whole)}`;
  return whole.max === 0 ? "was never down" : `back after ${measuredTime(whole)}`;
}

/** What is said of a target in place of {@link recoveryTime}, when there is nothing to say. */
export function unseenWay({ forGood }: Recovery): string {
  return forGood === undefined ? notBack : `not seen to go, and nothing comes in its place: ${forGood}`;
}

export const notBack = "not seen to come back";

/**
 * The step that took most of a recovery, such as `new instance running (2.65 s, 59% of the way)`: the share is of the
 * time from the fault to the last of its own steps that was seen. Null when no step took any time.
 */
export function criticalPath({ steps, slowest }: Recovery): string | null {
  const step = steps.find((one) => one.step === slowest);
  if (!step || step.tookMs === null) return null;
  const seen = steps.flatMap(({ step: what, at }) => (at && what !== "SLO met" ? [middle(at)] : []));
  const allMs = Math.max(...seen) - Math.min(...seen);
  const share =
    Number.isFinite(step.tookMs) && Number.isFinite(allMs) && allMs > 0
      ? `, ${Math.round((step.tookMs / allMs) * 100)}% of the way`
      : "";
  return `${step.step} (${time(step.tookMs)}${share})`;
}
