import { count, listedInProse } from "../../runner/core/counts.ts";
import { time } from "../../runner/core/durations.ts";
import type { Cause } from "../../runner/judging/index.ts";
import { blameInWords } from "./findings.ts";
import { aside, clauses } from "./sentences.ts";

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
    case "etcd-alarm": {
      const why =
        cause.fault !== undefined
          ? `fault ${cause.fault} raised its ${cause.alarm} alarm`
          : `${cause.alarm === "NOSPACE" ? "it ran out of space" : "its members hold different data"} (alarm ${cause.alarm})`;
      return `etcd refused writes because ${why}: “etcdserver: ${cause.message}”`;
    }
    case "pod-waits":
      return `${by("pod", "pods")} ${who} couldn't start: “${cause.why}”`;
    case "pod-kept":
      return `${by("pod", "pods")} ${who} couldn't be deleted, held by the finalizer ${cause.finalizers.join(", ")}`;
    case "launch-refused":
      return `no replacement could be launched for ${who}: “${cause.why}”`;
    case "machine-gone":
      return cause.state === "terminated"
        ? `no replacement was launched for ${who}`
        : `EC2 still reports ${who} as “${cause.state}”`;
    case "volume-gone":
      return `the ${by("volume", "volumes")} of ${who} ${by("is", "are")} not attached: EC2 reports ${by("it", "them")} as “${cause.state}”`;
    case "still-cut-off":
      return `the fault was undone, but ${cause.zone === undefined ? `${who} still ${by("does", "do")} not answer` : `zone ${cause.zone} is still cut off: no answer from ${who}`}`;
    case "member-down": {
      const why = cause.keepsCrashing
        ? ": it exits after every start, as it does on an empty disk; see its log"
        : aside(cause.why);
      return `etcd does not come up on ${who}, though ${by("its machine and disk are there", "their machines and disks are there")}${why}`;
    }
    case "stuck":
      return `the recovery of ${who} ${cause.after === "fault" ? "never reached" : `stalled between “${cause.after}” and`} “${cause.before}”`;
    case "too-late":
      return cause.slowest
        ? `the slowest step was “${cause.slowest.step}” for ${cause.slowest.target}, at ${time(cause.slowest.tookMs)}`
        : `the limit is ${time(cause.limitMs)}`;
  }
}
