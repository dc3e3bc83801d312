import { count, listedInProse } from "../../runner/core/counts.ts";
import { time } from "../../runner/core/durations.ts";
import type { Cause } from "../../runner/judging/index.ts";
import { blameInWords, divergenceLines, faultBefore } from "./findings.ts";
import { clauses, firstClauses } from "./sentences.ts";

/** The cause of a verdict, as a clause; the platform's own words are quoted. */
export function causeInWords(cause: Cause): string {
  const others = "others" in cause ? cause.others : 0;
  return clauses(mainCause(cause), others > 0 && `${count(others, "more target")} had a similar problem`);
}

function mainCause(cause: Cause): string {
  const targets = "targets" in cause ? cause.targets : [];
  const who = inOrder(targets);
  const by = (one: string, several: string): string => (targets.length === 1 ? one : several);
  switch (cause.code) {
    case "wrong-member":
      return blameInWords(cause);
    case "member-diverged":
      return `the hash of member ${cause.member} differs from the majority's at revision ${cause.revision}`;
    case "members-diverged":
      return firstClauses(divergenceLines(cause.divergences));
    case "member-went-back":
      return `member ${cause.member} went back from revision ${cause.from} to ${cause.to}${faultBefore(cause.after, [cause.member])}`;
    case "etcd-alarm":
      return `etcd refused writes: “etcdserver: ${cause.message}” (alarm ${cause.alarm}${cause.fault === undefined ? "" : `, raised by fault ${cause.fault}`})`;
    case "pod-waits":
      return fromKubernetes(
        targets.map((name) => `pod/${name}`),
        cause.reason ?? "waiting",
        cause.message ?? cause.why,
      );
    case "pod-not-created":
      return fromKubernetes(targets, cause.reason, cause.message);
    case "pod-fails":
      return `pod ${who} was ready, but failed ${cause.failed} of its ${count(cause.of, "request")}`;
    case "new-pod-suspected":
      return `firedrill's guess: ${by("the new pod", "one of the new pods")} ${who} answers ${cause.status}, as those errors began when ${by("it", "they")} joined the Service`;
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
      return `${cause.zone === undefined ? `${who} still ${by("does", "do")} not answer firedrill's checks` : `zone ${cause.zone} is still cut off`}, although firedrill has removed its own change`;
    case "member-down":
      return `etcd does not come up on ${who}: ${cause.keepsCrashing ? "it exits after every start" : cause.why}`;
    case "stuck": {
      const [subject, deed] = stepInWords(cause.before, targets, cause.survived);
      return `${subject} did not ${deed}`;
    }
    case "too-late": {
      if (!cause.slowest) return `the recovery took longer than ${time(cause.limitMs)}`;
      const { step, target, tookMs, survived } = cause.slowest;
      const [subject, deed] = stepInWords(step, [target], survived);
      return `${subject} took ${time(tookMs)} to ${deed}`;
    }
  }
}

function fromKubernetes([object, ...others]: readonly string[], reason: string, message: string): string {
  const source = `${reason} on ${object}${others.length > 0 ? ` and ${others.length} more` : ""}`;
  return message === "" ? `Kubernetes reports ${source}` : `Kubernetes (${source}): “${message}”`;
}

/** A step of a recovery as who does what, to be joined by `did not` or `took 8 s to`. */
function stepInWords(step: string, targets: readonly string[], survived = false): readonly [string, string] {
  const who = inOrder(targets);
  const heir = survived ? who : `the ${targets.length === 1 ? "replacement" : "replacements"} for ${who}`;
  const steps: Readonly<Record<string, readonly [string, string]>> = {
    gone: [who, "terminate"],
    "not ready": ["Kubernetes", `mark ${who} as not ready`],
    "replacement created": ["Kubernetes", `create a replacement for ${who}`],
    scheduled: ["Kubernetes", `schedule ${heir}`],
    started: [heir, "start"],
    ready: [heir, "become ready"],
    "address of its Service": [heir, "join the Service"],
    answers: [heir, "answer after becoming ready"],
    "first request served": [heir, "serve a request"],
    "instance gone": [who, "terminate"],
    "old instance gone": [who, "terminate"],
    "group noticed": ["Auto Scaling", `notice the loss of ${who}`],
    "new instance running": [heir, "start"],
    "in service": [heir, "enter service"],
    "volume attached": [`the volume of ${who}`, "attach"],
    "DNS changed": [`the DNS record of ${who}`, "change"],
    "machine stopped": [who, "stop"],
    "machine running again": [who, "start again"],
    "node lost": ["Kubernetes", `notice the loss of ${who}`],
    "node registered": [heir, "join the cluster"],
    "node ready": [heir, "become a ready node"],
    "member unreachable": [`etcd on ${who}`, "become unreachable"],
    "member reachable": [`etcd on ${who}`, "answer again"],
    "member started": [`etcd on ${who}`, "start"],
    "member caught up": [`etcd on ${who}`, "catch up"],
    "leader lost": ["etcd", "notice the loss of its leader"],
    "leader elected": ["etcd", "elect a leader"],
    "task stopped": [who, "stop"],
    "failover reported": ["AWS", `report the failover of ${who}`],
  };
  return steps[step] ?? [who, "recover"];
}

function inOrder(names: readonly string[]): string {
  return listedInProse(names.toSorted((a, b) => a.localeCompare(b, "en", { numeric: true })));
}
