import { z } from "zod";
import type { Scenario } from "../../scenarios/schema.ts";
import {
  counterpartSchema,
  counts,
  expectationSchema,
  flag,
  list,
  number,
  passedOn,
  targetSchema,
  text,
  type Plan,
  type PodQuestion,
  type UndoRecord,
  type Value,
} from "../core/index.ts";
import type { Environment, Occasion } from "../environment/index.ts";
import type { ChangedService } from "../platform/index.ts";
import {
  approvalSchema,
  drillOriginSchema,
  runBySchema,
  type Absence,
  type Ending,
  type RunNote,
} from "./run-facts.ts";

/** The journal's format; readers take this and every older one. */
export const journalVersion = 1;
/**
 * The rules by which a run is judged. From 2 on, a run has recorded what its services answered, and what its faults did
 * until they ended. A run that hasn't is judged as it was at the time.
 */
export const judgingRules = 2;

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
 * Stands beside its text. A newer version may know more codes, which doesn't make the entry damaged: its text is read
 * then.
 */
const coded = <Fact>() => passedOn<Fact>({ code: text });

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
    }),
  ),
  blastRadius: z.looseObject({ instances: number, zonesLost: list(text), etcdMembersDown: number }),
  quorum: z.object({ voters: number, down: number, taken: number, needed: number, holds: z.boolean() }).nullable(),
  zones: z.record(text, text),
});

/**
 * The states of each facet. instance: EC2's state. group: `<lifecycle>` or `activity: <status>`. volume: EC2's
 * attachment state or `available`. dns: the address or `none`. member: `up`, `behind`, `down` with its reason as `why`,
 * or `starting` when its port is open again but nobody answers yet. door: `open` or `closed` to new connections.
 * leader: the leader's name or `none`. pod: `created`, `scheduled`, `started`, `ready`, `not ready`, `terminating`,
 * `gone`, or `waiting` with the platform's reason as `why`. endpoint: whether a Service sends requests to a pod,
 * `ready` or `not ready`. node: `registered`, `ready`, `not ready` or `gone`.
 */
export const milestoneSchema = z
  .object({
    facet: z
      .enum(["instance", "group", "volume", "dns", "member", "door", "leader", "pod", "endpoint", "node"])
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
 * When the first and the last were due, when the first was settled; the good requests before and after, their first
 * answer, the last send before it.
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
  /** The longest that firedrill was late in sending one. */
  late: number.optional(),
  /** Latencies of those that were ok: an HdrHistogram of microseconds (V2, compressed, base64). */
  hdr: text.startsWith("HIST").optional(),
  /**
   * Those that were ok: when the first and the last were due, when the first answer came, when others were last sent
   * before that.
   */
  good: z.tuple([number, number, number, number.optional()]).optional(),
  bad: hole.optional(),
  unsure: hole.optional(),
});

/**
 * One question and its answer, as short as it can be written: start, end, `g`, `b` or `u`, then why, then details, each
 * only if there is one. A window of many requests is one observation, from its beginning until the last of them was
 * settled.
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
  notAsBefore: list(text)
    .optional()
    .describe("What others deleted or changed meanwhile, so that it couldn't be restored as it was"),
  hadEnded: list(text).optional().describe("What others had ended early"),
});

/** Each attempt, once its outcome is known. What probes write in order to ask is not among them. */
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

/** What each type of entry carries. */
const entrySchemas = {
  "run.started": z.object({
    version: number,
    /** The `judgingRules` at the time; left out by runs that didn't record where their answers came from. */
    rules: number.optional(),
    run: text,
    firedrill: text,
    node: text,
    /** The command that runs it again. */
    command: text,
    seed: number,
    scenario: scenarioSchema,
    /** Where the scenario was read from, as the user named it. */
    source: text,
    /** Secrets masked. */
    environment: passedOn<Environment>({ name: text }),
    /** The environment's name as it was typed with --allow-protected. */
    allowProtected: text.optional(),
    /** What distinguishes the platform from others with the same name; left out if nobody could ask. */
    platform: z.record(text, text).optional(),
    by: runBySchema.optional(),
    drill: drillOriginSchema.optional(),
    /** The receipt of the run before it on this platform; left out where none was known. */
    previous: text.optional(),
    /** What `firedrill plan` calls the plan that was run. */
    planHash: text.optional(),
    approval: approvalSchema.optional(),
    /** For each connection on which TLS wasn't verified, why not. */
    unverified: list(text).optional(),
  }),
  /** `expects`: what its SLOs should come to. `counterparts`: runs to compare its responses with. */
  plan: z.object({
    plan: planSchema,
    expects: list(expectationSchema).optional(),
    counterparts: list(counterpartSchema).optional(),
  }),
  phase: z.object({ phase: phaseSchema }),
  /**
   * `observed`: true if `fault.effect` will say whether it took effect; otherwise why nobody can see that.
   * `respondsTo`: this is a response to the fault with that id, and is treated like a fault in every other way.
   */
  "fault.intent": z.object({
    fault: text,
    kind: text,
    says: text,
    sum: text,
    targets: list(targetSchema),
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
    hits: z.record(text, z.tuple([number, number]).readonly()).optional(),
  }),
  /**
   * Whether the fault was seen, from outside, to take effect on one thing; if not, until when somebody looked.
   * `mayMiss`: only a service that was asked can prove it. `exitCode`: that of a command.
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
  /** The effect on one thing has ended, though firedrill didn't undo it. */
  "fault.over": z.object({ fault: text, id: text, says: text, ...between }),
  /** While firedrill only measures: somebody else is removing something. */
  "others.took": z.object({ fault: text, target: targetSchema, ...between }),
  /** The injection has learned more about how to undo it: this is the record from now on. */
  "fault.amended": z.object({ fault: text, undo }),
  "fault.failed": z.object({ fault: text, error: text }),
  "fault.undone": undoneSchema.extend({ fault: text }),
  /**
   * Once all probes were good again, or time was up: what was hit and wasn't back, a clause each, and as facts in
   * `absent`. `unknown`: why nobody could check.
   */
  returned: z.object({ missing: list(text), absent: list(coded<Absence>()).optional(), unknown: text.optional() }),
  /** A probe is about to leave something on the platform; `undo` says how to remove it. */
  "probe.leaves": z.object({ probe: text, kind: text, says: text, undo }),
  "probe.cleaned": z.object({ probe: text, verified: z.boolean(), said: text }),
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
    raw: z.array(observation),
  }),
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
        question: passedOn<PodQuestion>({}).optional(),
        way: z.enum(["direct", "proxy"]).optional(),
      }),
    ),
  }),
  /** A pod, or a target of a load balancer, has stopped answering. */
  silent: z.object({ id: text, ...between }),
  /** One window of requests to one endpoint of a background load. `shadow`: these are the copies. */
  load: z.object({ load: text, endpoint: text, shadow: flag, start: number, end: number, requests }),
  /** How the answers to an endpoint's requests compared with those to their copies, since the previous entry. */
  shadow: comparedSchema.extend({ load: text, endpoint: text }),
  /**
   * What happened to a probe's events since the previous entry. `published`: for each its number, when it was sent, and
   * after how many milliseconds it was acknowledged, or -1; its key is the number modulo `keys`. `arrived`: for each
   * time that one was read back, its number and when. `ended`, in the last entry: until when somebody read, and how
   * many events consumers had taken by then without processing them.
   */
  events: z.object({
    probe: text,
    keys: number,
    published: list(number),
    arrived: list(number),
    ended: z.object({ readUntil: number, lostMs: number, inHand: number.optional() }).optional(),
  }),
  /** firedrill's own process stalled, and couldn't observe. */
  blind: z.object({ from: number, to: number }),
  milestone: milestoneSchema,
  abort: z.object({ reason: text, because: coded<Ending>().optional() }),
  /** `clockSetMs`: how far the wall clock was moved, if that is what happened. */
  note: z.object({ text, fact: coded<RunNote>().optional(), clockSetMs: number.optional() }),
  /** A call that changed something, or tried to. `from`: when it was sent. */
  change: changeSchema.extend({ from: number, fault: text.optional(), during: actSchema.optional() }),
  /** `outcome`: `delivered`, or why the message wasn't. The one about the verdict comes after `run.ended`. */
  notification: z.object({ to: text, about: text as z.ZodType as z.ZodType<Occasion>, outcome: text }),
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
  const body = Object.hasOwn(entrySchemas, entry.type) ? entrySchemas[entry.type].safeParse(entry).error : undefined;
  const issue = (lineSchema.safeParse(entry).error ?? body)?.issues[0];
  return issue && `${issue.path.join(".")}: ${issue.message}`;
}
