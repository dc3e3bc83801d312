import { z } from "zod";
import { connectionFailures, counts, fact, list, number, oneOf, targetSchema, text } from "../../core/index.ts";
import { absenceSchema, blockerSchema, comparedSchema, failedLogin } from "../../journal/index.ts";
import { publishesSchema } from "./publishes.ts";

export const instant = number.describe(
  "Milliseconds from the first fault, or from the start of the run if no fault was injected",
);
/** JSON has no infinity, and writes null for it. */
export const endless = number.nullable().transform((value) => value ?? Infinity);
export const bar = z
  .object({ min: endless, max: endless })
  .meta({ id: "bar", description: "An error bar: the true value lies between the two; null means unbounded" });
export const stretch = { fromMs: instant, toMs: instant };
/** Text from a probe, a fault or the platform, verbatim from the journal. */
export const recorded = text;

const summary = { p50: endless, p99: endless, "p99.9": endless.optional(), max: endless };
const latencySummary = z.object(summary).describe("Latency in milliseconds");
const latencySlice = z.object({ atMs: instant.describe("The middle of the slice"), ...summary });
const requestCounts = {
  ok: number,
  failed: counts.describe("By kind of failure"),
  unknown: number.describe("Skipped or unobserved"),
};
const requestSlice = z.object({
  atMs: instant.describe("The middle of the slice"),
  forMs: number,
  ...requestCounts,
  buckets: counts.describe(
    "The latencies of those that succeeded, by upper bound in milliseconds; each bound is 10^0.1 times the one below",
  ),
});
const requestFigures = {
  latency: latencySummary.nullable().describe("Of all that succeeded; null if none did"),
  slices: list(requestSlice),
};

const outage = z
  .object({
    start: bar,
    end: bar.nullable().describe("Null if it hadn't ended when the run did"),
    length: bar,
    lengthMs: endless.describe("The best single figure for its length"),
    why: recorded.describe("The most frequent reason"),
    late: z.literal(true).optional().describe("A stall: no check failed, but their answers came only when it ended"),
    partial: z
      .object({
        share: number.describe("The share of the requests that failed meanwhile, from 0 to 1"),
        failed: number,
        of: number,
        clients: list(text)
          .optional()
          .describe("Who was affected, such as addresses, nodes or partitions. `length` is then the worst one's"),
        byKey: z
          .literal(true)
          .optional()
          .describe("The same keys kept failing while others were served, so `share` is also a share of the keys"),
        totalMs: number.optional().describe("For this long nobody was served, if that is a large part of the outage"),
      })
      .optional()
      .describe("Set if other requests were served meanwhile"),
  })
  .describe("From the last good answer before it to the first one after, for the users whom it affected");

const segments = list(
  z.object({
    ...stretch,
    value: z.enum(["good", "bad", "unknown"]),
    why: recorded,
    failure: z
      .enum(connectionFailures)
      .optional()
      .describe("How the connection failed, if it did: `closed` is refused or reset, `silent` is without an answer"),
    pod: text
      .optional()
      .describe("For a probe with `perPod`: the pod whose kept connections failed, if it was only one"),
    late: z.literal(true).optional().describe("The answers were good, but had to wait for the end of an outage"),
    partial: z.literal(true).optional().describe("The answers were good, but other users had an outage"),
    firing: z.literal(true).optional().describe("The answers were bad because an expected alert was firing"),
  }),
).describe("Its answers over time, with equal neighbours joined");

const stream = z.object({
  name: text,
  good: number.describe("Answers; for a probe that counts requests, requests"),
  bad: number,
  unknown: number,
  goodBefore: number.optional().describe("How many of the good ones came before the first fault"),
  badBefore: number.optional().describe("How many of the bad ones came before the first fault"),
  segments,
  outages: list(outage),
  latency: list(latencySlice).describe("Of good answers, in slices of at least one second"),
  requests: z
    .object({
      lateMs: number.describe("The longest that firedrill was late in sending one"),
      ...requestFigures,
      statuses: z
        .record(text, number)
        .optional()
        .describe("How many responses had each status; absent if there were only good ones, with 200"),
    })
    .optional(),
  pods: list(z.object({ name: text, good: number, bad: number }))
    .optional()
    .describe("For a probe with `perPod`: the requests on connections to each pod. The rest went through the Service"),
  reasons: list(z.object({ why: recorded, count: number })).describe("Of bad and unknown answers, most frequent first"),
});

const probeError = z.object({
  kind: z
    .enum(["status", "rejected", "refused", "closed", "timeout", "unreachable", "other"])
    .describe(
      "`status` and `rejected` are answers; `refused`, `closed`, `timeout` and `unreachable` are what the client saw",
    ),
  status: number.optional().describe("The HTTP status"),
  count: number,
  commonest: z
    .object({
      message: text.describe("Ids, addresses and numbers that differed are replaced by `…`"),
      count: number,
      atLeast: z.literal(true).optional().describe("Not every message was counted"),
    })
    .optional()
    .describe("Their most frequent message"),
});
export type ProbeError = z.output<typeof probeError>;

export const probeSchema = z.object({
  name: text,
  kind: text,
  everyMs: number,
  expectsAlert: z
    .literal(true)
    .optional()
    .describe("A `firesWithin` is about it: bad answers mean that the alert fires, and are no outage"),
  stands: text.optional().describe("Where a probe sends its requests from"),
  service: text.optional().describe("The Kubernetes Service that it asks, as `namespace/name`"),
  internalHost: text
    .optional()
    .describe("The host that it asks from here, if that may only be reachable inside the cluster"),
  streams: list(stream),
  errors: list(probeError)
    .optional()
    .describe("How its requests or checks failed since the first fault, most frequent first"),
  publishes: publishesSchema,
});

const asked = { probe: text, target: text.describe("The probe's stream, such as one member of etcd") };
const observer = z.object({
  name: text,
  zone: text.optional(),
  node: text.optional(),
  hitBy: text.optional().describe("A fault that hit its own node or machine"),
  restarts: number,
  clockMs: number.describe("How far its clock may have been off; the error bars include that"),
  saw: list(
    z.object({
      ...asked,
      segments,
      outages: list(outage),
      unknownMs: number.describe("In total, from the first fault on"),
      longestUnknownMs: number.optional().describe("The longest stretch of that"),
    }),
  ),
});
const sharedOutage = outage.extend({ ...asked, by: list(text).describe("The observers that saw it") });
export const observersSchema = z.object({ all: list(observer), outages: list(sharedOutage) });

export const loadSchema = z.object({
  load: text,
  endpoint: text,
  ...requestCounts,
  ...requestFigures,
  latencies: list(latencySlice),
  copiedTo: text.optional().describe("For the copies that a shadow sends, their target"),
  shadow: comparedSchema
    .extend({ to: text })
    .optional()
    .describe("For requests that were copied, how the answers compared"),
});

export const costSchema = z.object({
  operations: number,
  ok: number,
  failed: number,
  ambiguous: number,
  forMs: number,
  operationsPerSecond: number,
  writesPerSecond: number,
  latency: latencySummary.nullable(),
  writes: z.object({ aloneMs: number, besideMs: number }).nullable(),
});

export const lifeSchema = z.object({
  name: text,
  zone: text.describe("For a pod, its node"),
  kind: z.enum(["pod", "node"]).optional().describe("Left out for an instance"),
  segments: list(z.object({ ...stretch, state: text, instanceId: text })),
});

export type JudgedProbe = z.output<typeof probeSchema>;
export type JudgedStream = z.output<typeof stream>;
export type JudgedObserver = z.output<typeof observer>;
export type SharedOutage = z.output<typeof sharedOutage>;
export type Outage = z.output<typeof outage>;
export type LatencySlice = z.output<typeof latencySlice>;
export type RequestSlice = z.output<typeof requestSlice>;
export type JudgedLoad = z.output<typeof loadSchema>;
export type InstanceLife = z.output<typeof lifeSchema>;

export const sparedSchema = list(z.object({ target: targetSchema, why: recorded }));

export const verdictBasisSchema = oneOf("verdictBasis", "What decided the verdict of a run", [
  fact("held", "Every SLO held; everything had recovered `withinMs` after its fault, if that is known", {
    withinMs: number.optional(),
  }),
  fact("slo", "This SLO decided; `others` more have the same verdict", { slo: text, others: number }),
  fact("doubts", "The run proves nothing, for the reasons in `doubts`"),
  fact("callers", "Real callers failed; the first of `callers.calls` decided"),
  fact("no-proxy", "Pods came back without their mesh's proxy; the notes with this code name them"),
  fact("not-drained", "A drain failed, because these pods stayed on their nodes", {
    pods: list(blockerSchema.extend({ target: targetSchema, why: recorded.describe("The API's reason, if any") })),
  }),
  fact("unfinished", "The journal stops before the run ended", {
    isSilent: z.literal(true).optional().describe("Its last entry was over a minute old when the report was made"),
  }),
  fact("not-undone", "A fault may still be in force"),
  fact("undone-later", "The run couldn't undo everything, but it has been undone since"),
  fact("no-baseline", "There was no steady baseline, so this never began", {
    of: z.enum(["faults", "command", "measurement"]),
  }),
  fact(
    "ended-early",
    "The run was aborted or interrupted, or failed; `notBack` names the targets that hadn't recovered",
    {
      of: z.enum(["command", "measurement"]).optional().describe("What it had in place of faults"),
      wasUndone: z.boolean(),
      notBack: list(text),
      stillBad: list(text).optional().describe("The probes that were still failing"),
      watched: z
        .object({
          ...stretch,
          back: bar.nullable().describe("When the last probe became good for good; null if one didn't"),
        })
        .optional()
        .describe("From a stop condition until the run stopped watching the recovery"),
    },
  ),
  fact("journal-gaps", "Entries of the journal are missing", { gaps: number }),
  fact("not-as-before", "Others changed something, so it couldn't be restored", { what: list(recorded) }),
  fact("no-slo", "There is no SLO that could be judged"),
]);

const noRequests = fact("no-requests", "No SLO is about requests, writes or events, and no real calls were counted", {
  why: recorded.optional().describe("Why the drill's probe for requests was left out, if it has one"),
});

const missedMoment = fact(
  "missed-moment",
  "A fault was never seen to meet the event that its `during` or `until` names",
  {
    fault: text,
    moment: recorded.describe("Such as `during a compaction`"),
    why: recorded.optional().describe("What was measured the last time"),
  },
);

export const qualificationSchema = oneOf("qualification", "What a run that held doesn't prove", [
  fact("command-failed", "The command of `firedrill during` failed", { exitCode: number }),
  fact("no-objective", "`firedrill during` was given no SLO"),
  fact("reduced", "A fault left more than the drill says, because its target had grown", { fault: text }),
  missedMoment,
  fact("not-reached", "No SLO watches what the faults hit, and none noticed them", { targets: list(text) }),
  noRequests,
]);

export const doubtSchema = oneOf("doubt", "Why a run proves less than its drill says", [
  failedLogin,
  noRequests,
  missedMoment,
  fact("no-effect", "A fault hit nothing, or was not seen to take effect", { fault: text }),
  fact("untried", "All the pods that an SLO is about were spared", { slo: text, spared: sparedSchema }),
  fact("ended-by-others", "Somebody else ended a fault early", { fault: text }),
  fact("not-confirmed", "It couldn't be checked that a fault stayed in force", { fault: text }),
  fact("unnoticed", "A fault's effect can't be seen directly, and no probe noticed it", { fault: text, why: recorded }),
  fact("not-together", "A fault overlapped with another, late one for less time than the drill says", {
    fault: text,
    other: text,
    lateMs: number,
    plannedMs: number,
    togetherMs: number,
  }),
  fact("back-too-soon", "A killed or replaced target may have recovered before another, late fault took effect", {
    fault: text,
    other: text,
    lateMs: number,
  }),
  fact("too-short", "A fault was undone too soon to test an SLO", {
    fault: text,
    slo: text,
    reason: z.enum(["no-duration", "within-rpo", "within-outage-limit", "no-check"]),
    lastedMs: number,
    neededMs: number.optional(),
  }),
  fact("load-not-sent", "Too few of a surge's requests were sent", { fault: text, scheduled: number, sent: number }),
  fact("scaled-by-others", "Somebody other than the autoscaler added capacity during a surge", {
    fault: text,
    target: text,
  }),
  fact("short-peak", "A surge was at its peak for less than recovery.stableFor", {
    fault: text,
    lastedMs: number,
    neededMs: number,
  }),
  fact("idle-responses", "Responses had nothing to fix", { responses: list(text), probes: list(text) }),
  fact(
    "left-missing",
    "When the run ended, something was missing, targets were not seen to recover, or streams were still bad or not yet steady",
    {
      afterMs: number,
      missing: list(recorded),
      absent: list(absenceSchema).optional(),
      notBack: list(text),
      stillBad: list(z.object({ stream: text, why: recorded })),
      unsteady: list(text).optional(),
    },
  ),
  fact("no-failover", "A role had to move while a fault was in force, and was not seen to", {
    fault: text,
    role: text,
  }),
  fact("return-unknown", "Nobody could check whether everything had recovered", { why: recorded }),
]);

export const breachSchema = z
  .object({
    says: recorded,
    atMs: instant,
    found: number.describe("How many attempts got through"),
    afterFault: z.boolean(),
  })
  .describe("The first connection between parts of the platform that must stay separated");

export const noticeSchema = oneOf("notice", "Who noticed a fault that can't be seen directly", [
  fact("outage", "A stream had an outage meanwhile", { stream: text, why: recorded }),
  fact("alert", "An expected alert fired", { stream: text }),
  fact("silence", "Something that was being asked stopped answering", { target: text.optional() }),
  fact("got-past", "Consumers got past the event", { probe: text }),
]);

export const remarkSchema = oneOf("remark", "What there is to know about a step of a recovery", [
  fact(
    "not-seen",
    "It hadn't happened when the run ended; `detail` is the last reason given, or the SLO that wasn't met",
    { detail: recorded.optional() },
  ),
  fact("absent", "Why the target was not seen to recover", { absent: list(absenceSchema) }),
  fact("detail", "A name, or the platform's own words", { detail: recorded }),
  fact("instance", "The new instance", { id: text }),
  fact("was-leader", "The target was the leader"),
  fact("always-a-leader", "No moment without a leader was seen"),
  fact("elected", "The new leader", { leader: text, term: number.optional() }),
  fact("writes-went-on", "Writes had no outage"),
  fact("unwatched", "No probe watches single members, or it saw no change"),
  fact("never-down", "The member was not seen to be down"),
  fact("never-unreachable", "The member was not seen to be unreachable"),
  fact("new-connections", "Only new connections failed"),
  fact("lost-peers", "The member answered, but had lost its peers"),
  fact("kept-peers", "The member never lost its peers"),
  fact("behind", "How far the member was behind", { entries: number }),
  fact("never-bad", "No probe with an SLO went bad"),
  fact("last-slo", "The SLO that was met last", { slo: text }),
]);

export type Spared = z.output<typeof sparedSchema>;
export type VerdictBasis = z.output<typeof verdictBasisSchema>;
export type Doubt = z.output<typeof doubtSchema>;
export type Qualification = z.output<typeof qualificationSchema>;
export type Breach = z.output<typeof breachSchema>;
export type Noticed = z.output<typeof noticeSchema>;
export type Remark = z.output<typeof remarkSchema>;
