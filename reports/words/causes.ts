import { count, listedInProse } from "../../runner/core/counts.ts";
import { time } from "../../runner/core/durations.ts";
import type { Cause } from "../../runner/judging/index.ts";
import { blameInWords } from "./findings.ts";
import { clauses } from "./sentences.ts";

/** The cause of a verdict, as a clause; the platform's own words are quoted. */
export function causeInWords(cause: Cause): string {
  const others = "others" in cause ? cause.others : 0;
  return clauses(mainCause(cause), others > 0 && `${count(others, "more target")} had a similar problem`);
}

function mainCause(cause: Cause): string {
  const targets = "targets" in cause ? cause.targets : [];
  const who = listedInProse(targets.toSorted((a, b) => a.localeCompare(b, "en", { numeric: true })));
  const by = (one: string, several: string): string => (targets.length === 1 ? one : several);
  switch (cause.code) {
    case "wrong-member":
      return blameInWords(cause);
    case "member-diverged":
      return `the hash of member ${cause.member} differs from the majority's at revision ${cause.revision}`;
    case "etcd-alarm":
      return `etcd refused writes: “etcdserver: ${cause.message}” (alarm ${cause.alarm}${cause.fault === undefined ? "" : `, raised by fault ${cause.fault}`})`;
    case "pod-waits":
      return `${by("pod", "pods")} ${who} couldn't start: “${cause.why}”`;
    case "pod-kept":
      return `${by("pod", "pods")} ${who} couldn't be deleted, held by the finalizer ${cause.finalizers.join(", ")}`;
    case "launch-refused":
      return `Auto Scaling could not launch a machine for ${who}: “${cause.why}”`;
    case "replacement-ended":
      return `Auto Scaling terminated a replacement for ${who}: “${cause.why}”`;
    case "replacement-unhealthy":
      return `${count(cause.launched, "machine was", "machines were")} launched for ${who}, but target group ${cause.targetGroup} reports ${cause.has} of ${count(cause.of, "target")} as healthy${cause.why === undefined ? "" : `: “${cause.why}”`}`;
    case "machine-gone":
      return cause.state === "terminated" && !cause.isReplacement
        ? `no replacement for ${who} was seen in EC2`
        : `EC2 reports ${cause.isReplacement ? by("the replacement for ", "the replacements for ") : ""}${who} as “${cause.state}”`;
    case "volume-gone":
      return `EC2 reports the ${by("volume", "volumes")} of ${who} as “${cause.state}”, not attached`;
    case "still-cut-off":
      return `${cause.zone === undefined ? `${who} still ${by("does", "do")} not answer` : `zone ${cause.zone} is still cut off`} after the undo`;
    case "member-down":
      return `etcd does not come up on ${who}: ${cause.keepsCrashing ? "it exits after every start" : cause.why}`;
    case "stuck":
      return `the recovery of ${who} ${cause.after === "fault" ? "never reached" : `stalled between “${cause.after}” and`} “${cause.before}”`;
    case "too-late":
      return cause.slowest
        ? `the slowest step was “${cause.slowest.step}” for ${cause.slowest.target}, at ${time(cause.slowest.tookMs)}`
        : `the limit is ${time(cause.limitMs)}`;
  }
}
