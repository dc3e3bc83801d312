import { z } from "zod";
import type { Scenario } from "../../scenarios/schema.ts";
import {
  counterpartSchema,
  counts,
  dependencyUseSchema,
  expectationSchema,
  flag,
  kindTraitsSchema,
  list,
  number,
  passedOn,
  revisionSchema,
  remedySchema,
  scaledSchema,
  scalingReadingSchema,
  surgeSchema,
  targetSchema,
  text,
  type HealthCheck,
  type Plan,
  type UndoRecord,
  type Value,
} from "../core/index.ts";
import type { Environment, Occasion } from "../environment/index.ts";
import type { ChangedService } from "../platform/index.ts";
import { callerEntries } from "./caller-entries.ts";
import {
  unproxiedPods,
  approvalSchema,
  drillOriginSchema,
  runBySchema,
  type Absence,
  type Ending,
  type RunNote,
} from "./run-facts.ts";
import { blockerSchema, targetCheckSchema, type TargetRecord } from "./target-facts.ts";
import { writeEntries } from "./write-entries.ts";

/** The journal's format; readers take this and every older one. */
export const journalVersion = 1;
/**
 * From 2 on, a run records what its services answered, and what its faults did until they ended. From 3 on, it keeps a
 * record of each target, and an outage that its own undo ended proves no failover. From 4 on, it has to show that the
 * drill happened as written. From 5 on, an outage of some users counts like one of all, and the baseline is evidence.
 * Older runs are judged by the rules of their time.
 */
export const judgingRules = 5;

export const valueOf = { g: "good", b: "bad", u: "unknown" } as const satisfies Record<string, Value>;
export const letterOf = { good: "g", bad: "b", unknown: "u" } as const satisfies Record<Value, string>;

// Every time in an entry is in milliseconds on the run's clock.

export const phaseSchema = z.enum(["baseline", "inject", "recover", "undo", "done"]);
export const outcomeSchema = z.enum(["finished", "no-baseline", "aborted", "interrupted", "failed", "not-undone"]);
/** JSON has null for NaN and infinity, which a query may well return. */
const detail = z.record(text, z.union([text, number, z.boolean(), z.null()]));
const undo: z.ZodType<UndoRecord> = z.record(text, z.unknown());
/** It happened between these two. */
const between = { notYet: number, seen: number };
/**
 * Accompanies a text. An unknown code from a newer version doesn't make the entry damaged: the text is used instead.
 */
const coded = <Fact>() => passedOn<Fact>({ code: text });
const targetRecord = passedOn<TargetRecord>({ id: text, requires: list(coded()) });

export const scenarioSchema = passedOn<Scenario>({
  name: text,
  title: text,
  why: text,
  tags: list(text),
  probes: z.record(text, z.looseObject({ kind: text })),
  faults: list(z.looseObject({ id: text, kind: text })),
  slos: list(z.looseObject({ name: text, probe: text })),
  recovery: z.looseObject({ stableFor: number }),
});

export const planSchema = passedOn<Plan>({
  faults: list(
    z.looseObject({
      id: text,
      kind: text,
      when: text,
      targets: list(z.looseObject({ name: text, id: text, zone: text })),
      alsoHit: list(text).optional(),
      alsoFailsRequests: list(text).optional(),
      remedies: list(remedySchema).optional(),
    }),
  ),
  spared: list(
    z.looseObject({
      zone: text,
      resources: list(z.looseObject({ type: text, count: number, names: list(text) })),
      unknown: list(text),
    }),
  )
    .optional()
    .describe("For each zone that the faults aim at: what else lives there and is not hit"),
  blastRadius: z.looseObject({ instances: number, zonesLost: list(text), etcdMembersDown: number }),
  quorum: z.object({ voters: number, down: number, taken: number, needed: number, holds: z.boolean() }).nullable(),
  zones: z.record(text, text),
});

/**
 * The states of each facet. instance: EC2's state. group: `<lifecycle>` or `activity: <status>`. volume: EC2's
 * attachment state or `available`. dns: the address or `none`. member: `up`, `behind`, `down` with its reason as `why`
 * and `socket`, or `starting` when its port is open again but nobody answers yet. door: `open` or `closed` to new
 * connections. leader: the leader's name or `none`. pod: `created`, `scheduled`, `started`, `ready`, `not ready`,
 * `terminating`, `gone`, `waiting` with the platform's reason as `why`, or `exited` for each container of a terminating
 * pod, with the keys of a `ContainerExit` and the `requestedAt` and `graceSeconds` of the pod's stop.
 * workload: `waiting`, with the reason for which it creates no pod as `why`. endpoint: whether a Service sends requests
 * to a pod, `ready` or `not ready`. node: `registered`, `ready`, `not ready` or `gone`. holder: who holds a role,
 * `none` or `unknown`, with `role`, and the names of the `holders` and the `silent` candidates, joined by commas.
 */
export const milestoneSchema = z
  .object({
    facet: z
      .enum([
        "instance",
        "group",
        "volume",
        "dns",
        "member",
        "door",
        "leader",
        "pod",
        "workload",
        "endpoint",
        "node",
        "holder",
      ])
      .describe("Which kind of state"),
    subject: text.describe("Whose state: the short name of a machine, such as peer-3; cluster for the leader"),
    state: text,
    detail: detail.optional(),
    notYet: number.nullable().describe("When the old state was last seen; null if this is the first observation"),
    seen: number.describe("When the new state was first seen"),
    source: text.describe("Where it was seen: ec2, autoscaling, dns, etcd or kubernetes"),
  })
  .describe("A change of state on the platform");

/**
 * A run of failures: first and last due, first settled; the good requests before and after, their first answer, the
 * last send before it.
 */
const hole = z.tuple([
  number,
  number,
  number,
  number.nullable(),
  number.nullable(),
  number.nullable(),
  number.optional(),
]);

/** The requests that were due in a window; zeros are left out. */
const requests = z.object({
  to: number,
  ok: number,
  failed: counts.optional(),
  unknown: number.optional(),
  /** How many responses had each status, unless there were only the `ok` ones, with 200. */
  statuses: counts.optional(),
  /** How many were ok and how many failed for each client: an address, a pod, a node or another way in. */
  byAddress: z.record(text, z.tuple([number, number])).optional(),
  /** How many were sent again, because the server closed their connection as they were on their way. */
  resent: number.optional(),
  /** Requests for keys that had failed: the key's number, when it was sent counted from `to`, its duration, its result. */
  followUps: z.array(z.tuple([number, number, number, z.enum(["failed", "served", "readable", "unknown"])])).optional(),
  /** How many requests were left out to make room for those. */
  replaced: number.optional(),
  /** The stream's first error of each kind, in the words of the server, TLS or the system. */
  errors: z.record(text, text).optional(),
  /** By kind of failure: how many had each message. At a high rate, only some are counted. */
  messages: z.record(text, counts).optional(),
  /** The longest that firedrill was late in sending one. */
  late: number.optional(),
  /** Latencies of those that were ok: an HdrHistogram of microseconds (V2, compressed, base64). */
  hdr: text.startsWith("HIST").optional(),
  /** For successful requests: first and last due, the first answer, the last send before it. */
  good: z.tuple([number, number, number, number.optional()]).optional(),
  bad: hole.optional(),
  unsure: hole.optional(),
});

/**
 * Start, end, `g`, `b` or `u`, then optionally why and details. A window of requests is one observation, which ends
 * when its last request is settled.
 */
const observation = z.tuple([
  number,
  number,
  z.enum(["g", "b", "u"]),
  text.optional(),
  detail.optional(),
  requests.optional(),
]);

export const comparedSchema = z.object({
  same: number,
  different: number,
  unanswered: number,
  told: list(z.object({ n: number, what: text })),
});
export const callsSchema = z.object({ byAction: counts, mostInASecond: number });

export const undoneSchema = z.object({
  verified: z.boolean(),
  said: text,
  leftToPlatform: z
    .literal(true)
    .optional()
    .describe("The fault has no undo, so firedrill only cleaned up. Its targets' records say whether it has ended"),
  notAsBefore: list(text)
    .optional()
    .describe("What others deleted or changed meanwhile, so that it couldn't be restored as it was"),
  hadEnded: list(text).optional().describe("What others had ended early"),
  dependencyUse: list(dependencyUseSchema)
    .optional()
    .describe("What each target did without its dependency; unknown for one that is left out"),
  lostProxy: unproxiedPods.optional().describe("The pods that started without their mesh's proxy"),
});

/** Each attempt, once its outcome is known. Probes' own writes are not included. */
export const changeSchema = z.object({
  service: text as z.ZodType as z.ZodType<ChangedService>,
  action: text.describe("Such as TerminateInstances, or create pods/eviction"),
  target: text,
  requestId: text
    .nullable()
    .describe(
      "Its id in the service's audit log: CloudTrail's requestID, Kubernetes' auditID; null if AWS gave no answer",
    ),
  outcome: text.describe("done, the service's error code, or that there was no answer"),
});
export const actSchema = z.enum(["plan", "inject", "undo"]);

const entrySchemas = {
  "run.started": z.object({
    version: number,
    /** The `judgingRules` at the time; left out by runs that didn't record where their answers came from. */
    rules: number.optional(),
    run: text,
    firedrill: text,
    node: text,
    command: text,
    seed: number,
    scenario: scenarioSchema,
    /** Left out by older runs: read it with `probeTraits` and `faultTraits`. */
    kinds: kindTraitsSchema.optional(),
    source: text,
    /** Secrets masked. */
    environment: passedOn<Environment>({ name: text }),
    /** The environment's name as it was typed with --allow-protected. */
    allowProtected: text.optional(),
    /** Without measured requests, it can't hold. */
    requiresRequests: flag,
    /** Why its probes for requests were left out, if all were. */
    whyNoRequests: text.optional(),
    /** Nobody chose the limits of its SLOs. */
    hasNoObjective: flag,
    /** Distinguishes the platform from others with the same name; omitted if it couldn't be read. */
    platform: z.record(text, text).optional(),
    by: runBySchema.optional(),
    drill: drillOriginSchema.optional(),
    campaign: text.optional(),
    /** By `serviceKey`, for the services that its faults aim at. */
    revisions: z.record(text, revisionSchema).optional(),
    previous: text.optional(),
    /** The id that `firedrill plan` prints. */
    planHash: text.optional(),
    approval: approvalSchema.optional(),
    /** For each connection on which TLS wasn't verified, why not. */
    unverified: list(text).optional(),
  }),
  /** `expects`: its SLOs' expected results. `counterparts`: runs to compare its responses with. */
  plan: z.object({
    plan: planSchema,
    expects: list(expectationSchema).optional(),
    counterparts: list(counterpartSchema).optional(),
  }),
  /** `reason`: why the run is ending early, for the phase `undo`. */
  phase: z.object({ phase: phaseSchema, reason: text.optional() }),
  /**
   * `observed`: true if a `fault.effect` follows; otherwise why the effect can't be seen. `respondsTo`: marks a
   * response to that fault, which is otherwise treated like a fault.
   */
  "fault.intent": z.object({
    fault: text,
    kind: text,
    says: text,
    sum: text,
    targets: list(targetSchema),
    /** What each target is now, and has to be again. */
    records: list(targetRecord).optional(),
    undo: undo.nullable(),
    observed: z.union([z.literal(true), text]).optional(),
    respondsTo: text.optional(),
  }),
  /**
   * By the ids of targets. `spared`: those that weren't hit after all, and `why`. `hits`: when the call that broke each
   * was sent, and when it returned.
   */
  "fault.injected": z.object({
    fault: text,
    spared: list(text).optional(),
    why: z.record(text, text).optional(),
    blockers: list(blockerSchema).optional(),
    hits: z.record(text, z.tuple([number, number]).readonly()).optional(),
  }),
  /**
   * Whether the fault was seen to take effect on one resource; if not, when checking stopped. `mayMiss`: only a probe
   * of the service can prove it.
   */
  "fault.effect": z.object({
    fault: text,
    id: text,
    took: z.boolean(),
    says: text,
    partly: flag,
    mayMiss: flag,
    exitCode: number.optional(),
    ...between,
  }),
  /**
   * Nobody renewed a Lease after its renewal or release at `from`, until pod `holder` did at `to`. Written once without
   * those two as soon as it is certain, and again when it ends.
   */
  leaderless: z.object({
    fault: text,
    lease: text,
    from: z.object(between),
    to: z.object(between).optional(),
    holder: text.optional(),
    checked: number.describe("It was still so at this time"),
  }),
  /** A fault raises the rate of a probe, from this time until its undo. */
  surge: surgeSchema.extend({ fault: text, from: number }),
  /** The effect on one thing has ended, though firedrill didn't undo it. */
  "fault.over": z.object({ fault: text, id: text, says: text, ...between }),
  /** Whether all targets of a kill were still away once another fault had come into force. */
  "kill.checked": z.object({ fault: text, other: text, isAway: z.boolean() }),
  /** While firedrill only measures: somebody else is removing something. */
  "others.took": z.object({ fault: text, target: targetSchema, record: targetRecord.optional(), ...between }),
  /** The targets whose check had a different result than before. */
  "targets.checked": z.object({ checks: list(targetCheckSchema.extend({ absent: list(coded<Absence>()) })) }),
  /** Replaces the fault's undo record. */
  "fault.amended": z.object({ fault: text, undo }),
  "fault.failed": z.object({ fault: text, error: text }),
  "fault.undone": undoneSchema.extend({
    fault: text,
    tookMs: number.optional(),
    /** How long it was kept beyond its `for`, to overlap with other faults. */
    extendedMs: number.optional(),
  }),
  /**
   * What was still missing once all probes were good again, or time was up: as clauses, and as facts in `absent`.
   * `unknown`: why the check failed.
   */
  returned: z.object({ missing: list(text), absent: list(coded<Absence>()).optional(), unknown: text.optional() }),
  /** A probe is about to leave something on the platform; `undo` says how to remove it. */
  "probe.leaves": z.object({ probe: text, kind: text, says: text, undo }),
  "probe.cleaned": z.object({ probe: text, verified: z.boolean(), said: text }),
  /** A check that began at `from`, with the end of its output. For a probe that checks once, this is its result. */
  "probe.output": z.object({
    probe: text,
    from: number,
    value: z.enum(["good", "bad", "unknown"]),
    why: text.optional(),
    output: list(text),
  }),
  /** A probe has recorded a complete history in a file beside the journal. */
  history: z.object({ probe: text, file: text, lines: number, sha256: text.optional() }),
  /**
   * `indirect`: it watches something other than what it asks, so late answers are no outage. `delayMs`: how far its
   * answers may lag behind the platform.
   */
  observations: z.object({
    probe: text,
    stream: text,
    indirect: flag,
    delayMs: number.optional(),
    /** Who asked, about which of the probe's streams, and how far its times may be off the run's clock. */
    by: z.object({ observer: text, target: text, clockMs: number }).optional(),
    raw: z.array(observation),
  }),
  /** An observer has begun to ask, for the first time or after a restart. `machine`: the id of its host. */
  observer: z.object({ name: text, zone: text.optional(), node: text.optional(), machine: text.optional() }),
  /**
   * The pods that a probe watches and the drill may take down, by workload, as they were before the first fault. Those
   * with a `way` are asked directly; of the others, only what Kubernetes reports is known.
   */
  asked: z.object({
    probe: text,
    workloads: list(
      z.object({
        namespace: text,
        workload: text,
        pods: number,
        healthChecks: list(passedOn<HealthCheck>({})).optional(),
        /** Containers whose checks failed even then, while others of the same pod passed. */
        unchecked: list(text).optional(),
        /** The only health check, in journals with rules before 3. */
        question: passedOn<HealthCheck>({}).optional(),
        way: z.enum(["direct", "proxy"]).optional(),
      }),
    ),
  }),
  /** A pod, or a target of a load balancer, has stopped answering. */
  silent: z.object({ id: text, ...between }),
  /** One that was recorded as silent has answered. */
  "silent.ended": z.object({ id: text, ...between }),
  /** One window of requests to one endpoint of a background load. `shadow`: these are the copies. */
  load: z.object({ load: text, endpoint: text, shadow: flag, start: number, end: number, requests }),
  /** How the answers to an endpoint's requests compared with those to their copies, since the previous entry. */
  shadow: comparedSchema.extend({ load: text, endpoint: text }),
  /**
   * A probe's events since the previous entry. `published`: number, time sent, and milliseconds until acknowledged, or
   * -1; the key is the number modulo `keys`. `arrived`: number and time of each delivery. `ended`, in the last entry:
   * when reading stopped, and how many events consumers were still processing. `found`: the ranges of numbers that the
   * log had at the end, each as its first and the one after its last; with an `error`, it may have had others too.
   */
  events: z.object({
    probe: text,
    keys: number,
    partitions: number.optional(),
    published: list(number),
    arrived: list(number),
    ended: z
      .object({
        readUntil: number,
        lostMs: number,
        inHand: number.optional(),
        readBack: z.object({ found: list(number), error: text.optional() }).optional(),
      })
      .optional(),
  }),
  ...writeEntries,
  ...callerEntries,
  /** firedrill's own process stalled, and couldn't observe. */
  blind: z.object({ from: number, to: number, observer: text.optional() }),
  milestone: milestoneSchema,
  /** What a group has in service, by zone: before it was hit, at each change, and at the end. */
  capacity: z.object({
    group: text,
    desired: number,
    zones: counts,
    maxWeight: number,
    rebalances: z.boolean(),
    prefersReservations: z.literal(true).optional(),
    ...between,
  }),
  /** The state of an autoscaler: at the start, and at each change. */
  scaling: scaledSchema.extend({ probe: text, reading: scalingReadingSchema, ...between }),
  abort: z.object({ reason: text, because: coded<Ending>().optional() }),
  /**
   * `clockSetMs`: how far the wall clock was moved, if that is what happened. `cleanedUpBy`: the command that completed
   * the record of a run that died.
   */
  note: z.object({
    text,
    fact: coded<RunNote>().optional(),
    clockSetMs: number.optional(),
    cleanedUpBy: text.optional(),
  }),
  /** A call that changed something, or tried to. `from`: when it was sent. */
  change: changeSchema.extend({ from: number, fault: text.optional(), during: actSchema.optional() }),
  /**
   * `outcome`: `delivered`, or why the message wasn't. `faults` stands for all annotations in one Grafana. That one and
   * the one about the verdict come after `run.ended`.
   */
  notification: z.object({ to: text, about: text as z.ZodType as z.ZodType<Occasion | "faults">, outcome: text }),
  /** Requests to AWS in the whole run, retries included. */
  calls: callsSchema,
  "run.ended": z.object({ outcome: outcomeSchema, reason: text, because: coded<Ending>().optional() }),
};

/**
 * What every line has. `hash` covers this entry and all lines before it (`line-hash.ts`); early versions of firedrill
 * didn't write it.
 */
const lineSchema = z.object({
  seq: number,
  at: text.refine((utc) => !Number.isNaN(Date.parse(utc)), "expected a time"),
  t: number,
  hash: text.optional(),
});

export type EntryType = keyof typeof entrySchemas;
export type EntryBodies = { [T in EntryType]: z.output<(typeof entrySchemas)[T]> };
export type Entry = { [T in EntryType]: z.output<typeof lineSchema> & { type: T } & EntryBodies[T] }[EntryType];

export type PhaseName = z.output<typeof phaseSchema>;
/** How the run ended; the verdict is up to the judge. */
export type Outcome = z.output<typeof outcomeSchema>;
export type Milestone = Readonly<z.output<typeof milestoneSchema>>;
export type Detail = Readonly<z.output<typeof detail>>;
export type RawObservation = z.output<typeof observation>;
export type RawRequests = z.output<typeof requests>;
export type RawHole = z.output<typeof hole>;

/**
 * What is wrong with an entry, such as `targets.0.name: expected string, received number`. Types that this version
 * doesn't know pass.
 */
export function flawOf(entry: Entry): string | undefined {
  // A long run has millions of plain observations, and even their compiled schema takes far longer than this check.
  if (entry.type === "observations" && Array.isArray(entry.raw))
    return schemaFlaw({ ...entry, raw: entry.raw.filter((one) => !isPlain(one)) }) && schemaFlaw(entry);
  return schemaFlaw(entry);
}

function isPlain(one: unknown): boolean {
  return Array.isArray(one) && one.length === 3 && Number.isFinite(one[0]) && Number.isFinite(one[1]) && one[2] === "g";
}

function schemaFlaw(entry: Entry): string | undefined {
  const body = Object.hasOwn(entrySchemas, entry.type) ? entrySchemas[entry.type] : undefined;
  const issue = issueOf(lineSchema, entry) ?? (body && issueOf(body, entry));
  return issue && `${issue.path.join(".")}: ${issue.message}`;
}

/** Compiling a schema makes it many times faster, but doesn't pay for the entries that a run has few of. */
const compileAfterUses = 50;
const validators = new Map<z.ZodType, { schema: z.ZodType; uses: number }>();

function issueOf(schema: z.ZodType, entry: Entry): z.core.$ZodIssue | undefined {
  const validator = validators.get(schema) ?? validators.set(schema, { schema, uses: 0 }).get(schema)!;
  if (++validator.uses === compileAfterUses) validator.schema = z.compile(schema);
  return validator.schema.validate(entry) ? undefined : schema.safeParse(entry).error?.issues[0];
}
