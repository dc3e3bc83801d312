import { z } from "zod";
import { blameSchema, divergenceSchema, findingBasisSchema, violationSchema } from "../../consistency/index.ts";
import { fact, flag, list, number, oneOf, text } from "../../core/index.ts";
import { bar, endless, instant, recorded, stretch } from "./run.ts";

const length = { length: bar, bestMs: endless };
const outages = z.object({ certain: number, possible: number });
/**
 * `isLate`: checks were sent throughout, but answered late. `stalledMs`: set if firedrill stalled for most of the gap.
 */
const gap = z.object({
  stream: text,
  ...stretch,
  isLate: z.boolean().optional(),
  stalledMs: number.optional(),
  why: text.optional(),
});
/** The stream is named if the probe has several. */
const whose = text.optional();

export const measuredTime = z.object({
  of: text.describe("recovery, longest outage, or a percentile: p50, p99, p99.9, max"),
  length: bar,
  bestMs: endless.describe("The best single figure"),
});

export const measureSchema = oneOf("measure", "What an SLO measured", [
  fact("nothing", "Nothing could be measured"),
  fact("answers", "How many answers were the wrong kind: bad for `always`, good for `never`", {
    wrong: number,
    of: number,
  }),
  fact("check", "The result of a probe that checks once", { passed: z.boolean() }),
  fact("attempts", "How many attempts got through a wall", { wall: text, through: number, of: number }),
  fact("share", "The share of answers or requests that were good", {
    share: bar,
    counts: z.enum(["answers", "requests"]),
    failed: number,
    of: number,
    unknown: number,
  }),
  fact("outage", "The longest outage", length),
  fact("no-outage", "No outage was seen; one shorter than `resolutionMs` may have been missed", {
    resolutionMs: number,
  }),
  fact("recovery", "The time from the fault to a lasting recovery; zero if nothing went bad", length),
  fact("no-recovery", "It had not recovered when the run ended, `afterMs` after the fault", {
    afterMs: number,
    leastMs: number,
  }),
  fact("alert", "The time from the fault until the alert fired", length),
  fact("no-alert", "The alert had not fired `afterMs` after the fault", { afterMs: number }),
  fact("budget", "How much of the error budget was spent, by outages, single bad answers or failed requests", {
    ...length,
    allowedMs: number,
    isSure: z.boolean(),
    by: z.union([
      z.object({ outages, singles: number }),
      z.object({ failed: number, of: number, unknown: number, stalled: number.optional() }),
    ]),
  }),
  fact("latency", "Each percentile that has a limit; `worst` decides", {
    percentiles: list(z.object({ of: text, length: bar, limitMs: number })),
    worst: text,
    counts: z.enum(["answers", "requests", "events"]),
    of: number,
    unknown: number,
  }),
  fact("operations", "How many operations were checked without finding a violation", { of: number }),
  fact("violation", "The first consistency violation, and the other checks that failed", {
    found: findingBasisSchema,
    others: list(text),
  }),
  fact("lost", "Acknowledged events or writes that are gone", { events: number, of: number }),
  fact("time-lost", "The longest stretch of time whose events or writes are gone, and how many are in all", {
    ...length,
    events: number,
    of: number,
  }),
  fact("duplicates", "Extra copies of events or writes", { events: number, of: number }),
  fact("out-of-order", "Events that arrived after a later one with the same key", { events: number, of: number }),
]);

export const sloBasisSchema = oneOf("sloBasis", "Why an SLO has its verdict", [
  fact(
    "measured",
    "The measurement decides, or is too close to call; `stalledMs` if that is because firedrill stalled",
    { stalledMs: number.optional() },
  ),
  fact("no-fault", "No fault was injected, or not the one that the SLO names", { fault: text.optional() }),
  fact("no-time-after-fault", "The SLO is about the time after the fault, and the run ended first"),
  fact("down-before", "It was already down when the measurement began", { stream: text, why: recorded }),
  fact("outage-before", "It had an outage in the baseline of a run without faults", { stream: text, why: recorded }),
  fact("failing-before", "It was missed, but the probe failed as badly before the first fault", {
    failed: number,
    of: number,
  }),
  fact("unwatched", "It was met as long as the run lasted, but the run was cut short or never ended", {
    hasEnded: z.boolean(),
    usedSoFar: number.optional().describe("The share of its limit, if the run hasn't ended"),
  }),
  fact("login-failed", "firedrill had no valid login for the probe's host", { origin: text }),
  fact("undone-early", "A broken SLO or a stop condition cut the drill too short to test it"),
  fact("until-undo", "It was only met because firedrill undid the fault: see `untilUndo`"),
  fact("not-exercised", "The requests were not seen to use the dependency: see `exercise`"),
  fact("no-data", "There is no answer, good or bad, from a stream", { stream: text, why: recorded.optional() }),
  fact("no-good-answer", "There is no good answer to take a latency from", { stream: text }),
  fact("gap", "For a while nothing is known; `beside` counts the outages that were seen", {
    gap,
    beside: outages.optional(),
  }),
  fact("wrong-answer", "The first answer of the wrong kind, and the outage it was part of", {
    stream: text,
    atMs: instant,
    why: recorded,
    outage: z.object(length).optional(),
  }),
  fact("ran-once", "The check was started once, after recovery", { why: recorded }),
  fact("not-run", "The check was to run after recovery, and has no result", { recoveryTimedOut: z.boolean() }),
  fact("got-through", "The first connection that got through a wall", { atMs: instant, why: recorded }),
  fact("wall-closed", "Nothing got through; `unknown` more attempts had no result", { unknown: number, why: recorded }),
  fact("wall-untested", "The wall couldn't be tested after the fault, or at the end", {
    atEnd: z.boolean(),
    why: recorded,
  }),
  fact("longest-outage", "The outage that decides, of `certain` and `possible` ones; a longer one may hide in `gap`", {
    stream: whose,
    isCertain: z.boolean(),
    certain: number,
    possible: number.optional(),
    isOpen: z.boolean(),
    why: recorded,
    gap: gap.optional(),
  }),
  fact("steady", "All answers were good", { everyMs: number }),
  fact("too-coarse", "Outages shorter than `resolutionMs` can't be seen, which is more than the limit", {
    everyMs: number,
    resolutionMs: number,
  }),
  fact("partly-unseen", "firedrill stalled during the outage, so it may have been two", {
    stream: text,
    unseenMs: number,
    why: recorded,
  }),
  fact("not-over", "An outage hadn't ended when the run did", { afterMs: number, why: recorded }),
  fact("recovered", "It recovered, and stayed good; `stalledMs` of the error bar are a stall of firedrill", {
    stream: whose,
    stableForMs: number,
    stalledMs: number.optional(),
    isOnlyStalled: flag.describe("It would have held, but for the checks that firedrill skipped"),
  }),
  fact("never-bad", "It was never seen to go bad", { gap: gap.optional() }),
  fact(
    "not-recovered",
    "The last answer, unless it was good but too recent; `down` names the streams that were still bad, out of `of`",
    {
      stream: whose,
      last: z.object({ value: z.enum(["bad", "unknown"]), why: recorded }).optional(),
      down: list(text),
      of: number,
      isLost: z.boolean(),
      stableForMs: number,
      untilSurgeEnd: flag.describe("It was only judged until a surge ended"),
    },
  ),
  fact("fired", "The alert was quiet at the fault, and fired after it", { why: recorded }),
  fact("not-fired", "The alert was not seen to fire; `faultLastedMs` if the fault was undone before the limit", {
    why: recorded,
    faultLastedMs: number.optional(),
  }),
  fact("alert-before", "The alert was, or may have been, pending or firing before the fault", {
    isCertain: z.boolean(),
    why: recorded,
  }),
  fact("alert-unknown", "The alert may have fired while its state was unknown", { gap, why: recorded }),
  fact("no-leader", "The pods were ready sooner than one of them held their Lease again", {
    workload: text,
    lease: text,
  }),
  fact("slower-target", "A target took longer to recover than the probe reports", {
    target: text,
    took: bar,
    reported: bar,
  }),
  fact(
    "no-leases",
    "The nodes' leases could not be watched, so an outage of up to `gracePeriodMs` may have been missed",
    { namespace: text, gracePeriodMs: number },
  ),
  fact("clock", "The verdict depends on an observer's clock, which may be off by `clockMs`", { clockMs: number }),
  fact("no-history", "The probe recorded no complete history"),
  fact("checked", "What the consistency checks found", { found: list(findingBasisSchema) }),
  fact("counterexample", "What is impossible about the history", { violation: violationSchema }),
  fact("unchecked", "A consistency check couldn't decide", { check: text, found: findingBasisSchema }),
  fact("no-events", "No event or write got as far as this", { stage: z.enum(["published", "acknowledged", "read"]) }),
  fact("event", "The first event that was lost or overtaken, and who was hit closest to it", {
    n: number,
    sentMs: instant,
    hit: z.object({ targets: list(text), atMs: instant }).optional(),
  }),
  fact("arrived", "How many acknowledged events or writes were found", { events: number, of: number }),
  fact("still-due", "Acknowledged events or writes that hadn't shown up when the run ended", { events: number }),
  fact("no-pairs", "No two events with the same key were published one after the other"),
  fact("reading-cut", "Reading events back was cut short"),
  fact("write", "The first write that was lost", { id: recorded, sentMs: instant }),
  fact("not-read-back", "The read-back failed or never ran, or its record is incomplete", {
    unread: number,
    why: recorded.optional(),
  }),
  fact("not-at-rest", "The platform never came to rest, so what was there at the end may still be lost or doubled"),
  fact("silent-agent", "A fault silenced only the agent that answers a role's lookup on its holder", {
    role: text,
    name: text,
  }),
  fact("copies-unseen", "The read-back can't tell one copy of a write from two"),
  fact("no-writes-at-fault", "No write was acknowledged just before the first fault, or none after it", {
    side: z.enum(["before", "after"]),
  }),
]);

export const sloDetails = {
  noun: text.optional().describe("For an SLO on lost or doubled writes: what one is called"),
  lag: z
    .object({
      delayMs: number,
      doubt: z
        .enum(["ended-too-soon", "other-part"])
        .optional()
        .describe(
          "Why that makes it inconclusive: the run ended too soon, or what was bad may belong to another part of it",
        ),
    })
    .optional()
    .describe("How far its probe's answers may lag behind the platform"),
  untilUndo: z
    .object({ fault: text, isPartial: z.boolean() })
    .optional()
    .describe(
      "Its probe only recovered once firedrill undid this fault; `isPartial` if some checks were good meanwhile",
    ),
  exercise: z
    .object({
      value: z
        .enum(["exercised", "never-tried", "not-waited-for", "too-short", "unknown"])
        .describe(
          "never-tried: nothing tried to reach it; not-waited-for: something did, but no request waited; too-short: the fault ended before a request could time out",
        ),
      waitedMs: number.optional().describe("The longest that a request took meanwhile"),
      timedOut: z.literal(true).optional(),
    })
    .optional()
    .describe("With `exercises`: whether the requests used the dependency"),
  relapse: z
    .object(stretch)
    .optional()
    .describe("When it had been good before, without that lasting, counted from its fault"),
  worstOf: z
    .object({ faults: number, fault: text, took: list(text).optional() })
    .optional()
    .describe("The fault that it took longest to recover from; for a later strike of one, what that hit"),
};

/** `others`: how many more targets were held up in the same way, for another reason. */
const heldUp = { targets: list(text), others: number };

const survived = flag.describe("The step is that of the target itself, not of a replacement");

const precedingFault = z
  .object({ fault: text, hit: list(text) })
  .describe("The fault that began between the last right answer and the first wrong one, and what it hit");

export const causeSchema = oneOf("cause", "What was behind a verdict", [
  fact("wrong-member", "An etcd member gave a stale answer", blameSchema.shape),
  fact("member-diverged", "An etcd member's hash differed from that of the majority", {
    member: text,
    revision: number,
  }),
  fact("members-diverged", "Members of etcd began to differ; the times count from the first fault", {
    divergences: list(divergenceSchema.extend({ after: precedingFault.optional() })),
  }),
  fact("member-went-back", "The revision of an etcd member went down across a fault", {
    member: text,
    from: number,
    to: number,
    after: precedingFault,
  }),
  fact("etcd-alarm", "etcd refused writes because of an alarm; `fault` raised it on purpose", {
    alarm: z.enum(["NOSPACE", "CORRUPT"]),
    message: recorded,
    fault: text.optional(),
  }),
  fact("pod-waits", "Pods couldn't start or become ready; `why` joins Kubernetes' `reason` and `message`", {
    targets: list(text),
    why: recorded,
    reason: text.optional(),
    message: recorded.optional(),
  }),
  fact("pod-not-created", "Workloads, such as `replicaset/web-5d8`, couldn't create their pods", {
    targets: list(text),
    reason: text,
    message: recorded,
  }),
  fact("pod-fails", "Nearly all failed requests had been sent to one ready pod", {
    targets: list(text),
    failed: number,
    of: number,
  }),
  fact("new-pod-suspected", "A guess: responses with this status began when these new pods joined their Service", {
    targets: list(text),
    status: number,
  }),
  fact("pod-kept", "Pods that had ended were kept by finalizers", { targets: list(text), finalizers: list(text) }),
  fact("launch-refused", "A group couldn't launch a machine", { ...heldUp, why: recorded }),
  fact("machine-gone", "Machines were not running, and neither was a replacement", {
    ...heldUp,
    state: recorded,
    isReplacement: z.literal(true).optional().describe("The state is that of the latest replacement"),
  }),
  fact("replacement-ended", "A group ended a replacement that failed a health check", { ...heldUp, why: recorded }),
  fact("replacement-unhealthy", "Replacements were running, but a target group had too few healthy targets", {
    ...heldUp,
    launched: number,
    targetGroup: text,
    has: number,
    of: number,
    why: text.optional().describe("What the load balancer said about an unhealthy target"),
  }),
  fact("volume-gone", "Volumes were not attached", { ...heldUp, state: recorded }),
  fact("still-cut-off", "Targets, or a whole zone, stayed unreachable after the undo", {
    ...heldUp,
    fault: text,
    zone: text.optional(),
  }),
  fact("member-down", "etcd didn't come up on a running machine", {
    ...heldUp,
    why: recorded,
    keepsCrashing: z.boolean(),
  }),
  fact("stuck", "A recovery stopped between two steps", { ...heldUp, after: text, before: text, survived }),
  fact("too-late", "Everything recovered, but too late", {
    limitMs: number,
    slowest: z.object({ step: text, target: text, tookMs: number, survived }).optional(),
  }),
]);

export const surpriseSchema = oneOf("surprise", "How an SLO differed from what was expected", [
  fact("verdict", "It has another verdict"),
  fact("longer", "A time was longer", { of: text }),
  fact("shorter", "A time was shorter", { of: text }),
]);

export type Measure = z.output<typeof measureSchema>;
export type SloBasis = z.output<typeof sloBasisSchema>;
export type Cause = z.output<typeof causeSchema>;
export type Surprise = z.output<typeof surpriseSchema>;
export type Gap = z.output<typeof gap>;
export type OutageCount = z.output<typeof outages>;
