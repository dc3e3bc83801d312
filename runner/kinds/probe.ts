import { z } from "zod";
import type { Kind, probeBase, ProbeSpec, Slo } from "../../scenarios/schema.ts";
import type { Select } from "../../scenarios/select.ts";
import type {
  Answer,
  Clock,
  ClusterWatch,
  Damage,
  Heartbeats,
  Inventory,
  Moment,
  PodAnswers,
  ProbeTraits,
  QuorumSum,
  Scaled,
  ScalingReading,
  Target,
  UndoRecord,
} from "../core/index.ts";
import type { Environment, EnvironmentPart } from "../environment/index.ts";
import type { EntryBodies, JournalSink, Milestone } from "../journal/index.ts";
import type {
  AwsService,
  Change,
  Destination,
  PlatformWatch,
  RequestWindow,
  Sender,
  World,
} from "../platform/index.ts";
import type { Affects, AffectsContext } from "./affects.ts";
import type { EtcdCapability, EtcdProbeRight } from "./families/etcd.ts";
import type { EventsCapability } from "./families/events.ts";
import type { Involving } from "./involved.ts";
import type { FaultContext } from "./fault-context.ts";
import type { Permissions } from "./permissions.ts";
import type { ServiceSupport } from "./service-requests.ts";
import type { Backends } from "./services.ts";
import type { WriteSink } from "./write-record.ts";

/** One series of observations. A probe has one, named as in the drill, or several, such as one per member. */
export interface ProbeStream {
  /** The probe's name, or `<probe>/<part>`. */
  readonly name: string;
  /**
   * It asks an intermediary, such as an API or a monitoring service: no answer is then unknown rather than bad, and a
   * late answer is not an outage.
   */
  readonly indirect?: true;
  /** A check may outlast a fault, so only those that begin after it prove a recovery. */
  readonly hasLongChecks?: true;
  /**
   * How far its answers may lag behind the platform, in milliseconds. The run waits that much longer, and error bars
   * are that much wider.
   */
  readonly delayMs?: number | undefined;
  /** How long after that its answers still draw on older data, as a moving average does. The run waits for this too. */
  readonly settleMs?: number | undefined;
  /** For a stream that reads stored data: the age of the data behind its last answer, which `plan` shows. */
  readonly dataAgeMs?: ((signal: AbortSignal) => Promise<number | undefined>) | undefined;
  /**
   * Checks once. Must honour `signal`, which aborts at the check's deadline. A thrown error is a bad answer, with its
   * message as the reason. Details passed to `report` are recorded even if no answer comes in time.
   */
  check(signal: AbortSignal, report?: (detail: NonNullable<Answer["detail"]>) => void): Promise<Answer>;
  /**
   * For a stream that learns of changes between checks: calls `listener` for each as it arrives. Returns a function that
   * unsubscribes.
   */
  subscribe?(listener: (transition: Transition) => void): () => void;
}

/** What a probe sees late, or not at all. */
export interface ProbeLimits extends Pick<ProbeStream, "delayMs" | "settleMs"> {
  /** The time between the samples that it reads, if it is blind in between. */
  readonly sampleIntervalMs?: number;
  /** How much longer the run may take for it, after the recovery. */
  readonly extraMs?: number;
  /** Phrases that follow `probe <name>`. `plan` warns of them, and a held verdict repeats them. */
  readonly caveats?: readonly string[];
  /** Likewise, but the verdict doesn't repeat them. */
  readonly warnings?: readonly string[];
  readonly awsCalls?: AwsCalls;
  /** What it uses of a limit in the environment file, which all probes with this `setting` share. */
  readonly rateLimit?: { readonly setting: string; readonly max: number; readonly perSecond: number };
}

/** The calls that a probe makes itself, which `plan` compares with AWS's limits. */
export interface AwsCalls {
  readonly service: AwsService;
  readonly action: string;
  readonly perCheck: number;
  /** How to need fewer. */
  readonly remedy?: string;
}

/** The selections of machines and groups that a probe looks for in {@link ProbeContext.platform}. */
export interface Polled {
  readonly instances?: readonly Select[];
  readonly groups?: readonly Select[];
}

/** A moment when a stream's answer changed. Times are clock times, in milliseconds. */
export interface Transition {
  /** The previous answer, and the last time it is known to have been true. */
  readonly was: Answer;
  readonly notYetMs: number;
  readonly is: Answer;
  /** When the change arrived, and from when it was certainly true. */
  readonly seenMs: number;
  readonly sureMs?: number;
}

/** The answer of a check that runs once. */
export type CheckResult = Pick<Answer, "value" | "why">;

export interface ProbeContext {
  /** In an observer: the address of its node or machine. */
  readonly hostAddress?: string;
  readonly world: World;
  readonly clock: Clock;
  readonly run: { readonly id: string; readonly drill: string };
  readonly name: string;
  readonly timeoutMs: number;
  /** A `firesWithin` is about it. It then reports on the alert itself rather than the platform, and has no lag. */
  readonly expectsAlert?: boolean;
  /** The shared poller of the platform's APIs; undefined if the environment has no AWS. */
  readonly platform: PlatformWatch | undefined;
  /** All watches on the Kubernetes API; undefined if the environment has no Kubernetes. */
  readonly kubernetes: ClusterWatch | undefined;
  /** The nodes' last heartbeats; undefined if their leases can't be read. */
  readonly heartbeats?: Heartbeats | undefined;
  /** The pods that are asked directly; undefined without Kubernetes. */
  readonly answers?: PodAnswers | undefined;
  /** What the faults have hit so far: a probe must not mistake a killed instance's last report for health. */
  hit(): readonly HitTarget[];
  /** The zones that are meant to be down now. What serves there is no proof that a service survives. Only a run has it. */
  readonly lostZones?: (() => readonly string[]) | undefined;
  /** The state of an etcd endpoint's member at the start, and the faults that have hit it. Only a run has it. */
  readonly etcdAbsences?:
    | ((endpoint: { readonly host: string; readonly port: number }) => {
        readonly wasHealthy: boolean;
        readonly absences: readonly EtcdAbsence[];
      })
    | undefined;
  /** No fault is in force, or still to come. Only a run has it. */
  readonly areFaultsOver?: (() => boolean) | undefined;
  changes(): readonly Change[];
  /**
   * The clock intervals in which faults of a kind were in force; `toMs` is Infinity while one still is.
   *
   * @returns undefined if the drill has no such fault
   */
  inForce(kind: string): readonly { readonly fromMs: number; readonly toMs: number }[] | undefined;
  /** Records a state change. Times come from `clock.now()` and are converted to run time. */
  milestone(milestone: Milestone): void;
  note(text: string): void;
  /** Ends the run without a verdict of held, and undoes its faults. Only a run has it. */
  readonly failRun?: ((error: Error) => void) | undefined;
  /** Lists ways into a Service, or into `etcd`, that the probe can't take, in the verdict. Absent if there is no report. */
  recordUntested?(ways: { readonly service: string; readonly names: readonly string[]; readonly why: string }): void;
  /** Records the first state of an autoscaler, or a change. Absent if there is no report. */
  recordScaling?(scaled: Scaled, reading: ScalingReading, at: Pick<Moment, "notYetMs" | "seenMs">): void;
  /**
   * Creates a file in the run's folder, for records that don't fit the journal's format.
   *
   * @throws when the file exists or can't be created
   */
  openFile(name: string): Promise<JournalSink>;
  /**
   * Records on disk how to remove what the probe is about to leave on the platform.
   *
   * @param description what is left there
   * @returns a function to call once it is removed, or removal has failed
   */
  registerCleanup(description: string, record: UndoRecord): Promise<(verified: boolean, result: string) => void>;
  /**
   * Records that a file from {@link openFile} is complete, with its line count and SHA-256. A file without this was cut
   * short and is not evidence.
   */
  recorded(file: string, whole: { readonly lines: number; readonly sha256: string }): void;
  events(outcomes: EventOutcomes): void;
  /** For `recordWrites`. Absent if there is no report. */
  readonly writes?: WriteSink;
}

/** The outcomes of a probe's events since its last report. Times are clock times. */
export interface EventOutcomes {
  /** The key of an event is its number modulo this. */
  readonly keys: number;
  readonly partitions: number;
  /** Three numbers per event: its number, when it was sent, and the milliseconds until it was acknowledged, or -1. */
  readonly published: readonly number[];
  /** Two numbers per delivery: the event's number, and when it arrived. */
  readonly arrived: readonly number[];
  /** Set on the last report. */
  readonly ended?: { readonly readUntilMs: number } & Omit<NonNullable<EntryBodies["events"]["ended"]>, "readUntil">;
}

/** What a probe can inspect before the run starts. The environment has everything that the kind needs. */
export interface PreflightContext extends Pick<
  ProbeContext,
  "world" | "clock" | "name" | "timeoutMs" | "expectsAlert"
> {
  readonly inventory: Inventory;
  /** Lists what the inventory does not have. */
  readonly kubernetes: Pick<ClusterWatch, "list"> | undefined;
}

export interface ResolveContext extends Pick<ProbeContext, "world" | "clock"> {
  readonly hit: readonly Target[];
  /** What is lost with the targets. */
  readonly bystanders?: readonly Target[];
  readonly inventory: Inventory;
  /** The ids of the subnets that are cut off, with everything in them. */
  readonly cutSubnets?: readonly string[];
  /** Read once for all probes. */
  backends(namespace: string): Promise<Backends>;
}

/** A probe with everything filled in that its drill left to the platform. */
export interface Resolution extends Pick<ProbeLimits, "caveats" | "warnings"> {
  readonly spec: ProbeSpec;
  /** For the plan: what was chosen, and why. */
  readonly says?: string;
  /** What is requested for want of a path, which may work while real requests fail: `/healthz`. */
  readonly onlyAsks?: string | undefined;
}

/** What a drill is about to do, so that a probe can predict what it will see. */
export interface PredictionInput {
  readonly inventory: Inventory;
  readonly hit: readonly Target[];
  /** The targets that are gone for good and have to be replaced. */
  readonly killed: readonly Target[];
  readonly quorum: QuorumSum | null;
}

export interface PlannedHits extends Pick<PredictionInput, "inventory" | "hit"> {
  /** Those that are known to affect the probe. */
  readonly affecting: readonly Target[];
}

/** Whether what a probe watches will be down, judging by the platform's current state. */
export interface Prediction {
  readonly down: "no" | "yes" | "perhaps";
  readonly says: string;
}

/** Requests at a constant rate, too many to record one by one: each window of them is one observation. */
interface RequestStream {
  readonly name: string;
  readonly sender: Sender;
  readonly perSecond: number;
  answerOf(window: RequestWindow): Answer;
}

export interface OpenProbe {
  readonly streams: readonly ProbeStream[];
  readonly requests?: readonly RequestStream[];
  /** Called once the baseline is steady. If it throws, no fault is injected. */
  selfTest?(signal: AbortSignal): Promise<void>;
  /** Like its kind's, with what `selfTest` has shown. */
  cannotDecide?(slo: Slo): string | undefined;
  /** Called before `close`, when all is undone and nothing is measured any more, unless the run was stopped. */
  readBack?(signal: AbortSignal): Promise<void>;
  /** Called once, before the first fault. */
  readonly endBaseline?: (() => void) | undefined;
  /** How long `close` may wait on purpose, as for late events. Its deadline allows for that. */
  readonly closeWaitMs?: number;
  close(): Promise<void>;
}

/** What every probe has. `P` is the keys that `schema` adds. */
interface ProbeCore<P> {
  /** One line for people choosing a probe; it fits in 80 columns next to the name. */
  readonly summary: string;
  readonly description?: string;
  /** Needs, limits and advice, for `firedrill explain`. */
  readonly notes?: readonly string[];
  /** Example settings, without `kind`. */
  readonly example: Omit<z.input<typeof probeBase>, "kind"> & { readonly [key in keyof NoInfer<P>]?: unknown };
  /** The keys that this kind adds to the common ones. */
  readonly schema: z.ZodObject;
  /** It uses a service as its clients do, so `during --objective` applies to it. */
  readonly isClient?: true;
  /** It sends `requests` at its key `rate`, which a fault may raise. */
  readonly canSurge?: true;
  readonly validate?: Kind["validate"];
  /** Used if the drill gives no `every` or `timeout`. By default, both are a second. */
  readonly defaults?: { readonly everyMs: number; readonly timeoutMs: number };
  /**
   * Connects, ready to be asked.
   *
   * @throws ExpectedError when the probe can't work here at all
   */
  open(spec: ProbeSpec & P, context: ProbeContext): Promise<OpenProbe>;
  /** Called instead of `open` if the drill says `once: after-recovery`. If it throws, the result is unknown. */
  checkOnce?(
    spec: ProbeSpec & P,
    context: Pick<ProbeContext, "name" | "world" | "clock" | "run" | "registerCleanup">,
    signal: AbortSignal,
  ): Promise<CheckResult>;
}

/** For a probe that reads the platform. */
interface PlatformAccess<P> {
  /** The keys of `select` that it supports; a drill that uses others fails to load. */
  readonly selects?: readonly string[];
  polls?(spec: ProbeSpec & P): Polled;
  readonly permissions?: Permissions;
  readonly etcd?: EtcdCapability<EtcdProbeRight, ProbeSpec & P>;
  readonly events?: EventsCapability<ProbeSpec & P>;
  /** The sections that the environment must have, in addition to AWS if the probe needs IAM permissions. */
  readonly needs?: readonly Exclude<EnvironmentPart, "aws">[];
  /** Further needs that depend on the drill's settings. */
  requirements?(
    spec: ProbeSpec & P,
    environment?: Environment,
  ): {
    readonly needs?: readonly ("kubernetes" | "reach")[];
    /** In the selection's namespace, if it has one. */
    readonly permissions?: Permissions;
    /** In another namespace, named by one of the probe's own keys. */
    readonly elsewhere?: { readonly namespace: string | undefined; readonly permissions: Permissions };
  };
  /** Whether it asks pods directly where it can, and takes the age of node reports into account. */
  readonly checksPodsDirectly?: true;
  /** The same for load balancer targets. */
  readonly checksTargetsDirectly?: true;
}

/** For a probe that sends traffic or writes, which the guard must allow. */
interface Guarded<P> {
  /**
   * The hosts that it sends requests to, and how many per second, so that the guard can check them against the
   * environment.
   */
  traffic?(spec: P, observers?: number): Omit<TrafficDemand, "who">;
  /** Those of its traffic that may carry a login. Without them, it can't go to a host whose login is limited. */
  requests?(spec: P): readonly Destination[] | undefined;
  /**
   * What it does beyond reading, such as `publishes events`: a drill with it is then guarded like one with faults. Keys
   * and Leases of its own, which it removes again, don't count.
   *
   * @returns undefined if it changes nothing with these settings
   */
  sideEffect?(spec: P, environment: Environment): string | undefined;
  /** What it may destroy for good on this platform. The guard refuses it unless the environment allows each loss. */
  damage?(spec: ProbeSpec & P, inventory: Inventory): readonly Damage[];
  /** For the plan: the data that it writes, if the run takes this long. */
  footprint?(spec: P, environment: Environment, takesMs: number): string | undefined;
  /** Its etcd operations per second, if more than one per check; for the guard. */
  etcdRate?(spec: ProbeSpec & P, observers: number, members: number): number | undefined;
}

/** For a probe that has something to tell `plan`. */
interface Plannable<P> extends Involving<ProbeSpec & P> {
  /** Set by `withService`. */
  readonly service?: ServiceSupport;
  /** Completes its settings from the cluster, before `preflight`. @throws ExpectedError when it can't */
  resolve?(spec: ProbeSpec & P, context: ResolveContext): Promise<Resolution>;
  /** The requests per second of its slowest stream. The default `every` grows until each window has one. */
  streamRate?(spec: ProbeSpec & P, inventory: Inventory): number;
  /** Where its checks go, which `plan` shows; by default the hosts of its `traffic`. */
  address?(spec: P, environment: Environment): string | undefined;
  /**
   * Checks that it can work as configured on the current platform, before anything is touched, so that `plan` refuses
   * what `run` would.
   *
   * @throws ExpectedError when it can't
   */
  preflight?(spec: ProbeSpec & P, context: PreflightContext): void | ProbeLimits | Promise<void | ProbeLimits>;
  /**
   * Predicts, for the plan, what it will see once the drill has hit its targets.
   *
   * @returns undefined if that can't be predicted
   */
  predict?(spec: ProbeSpec & P, input: PredictionInput): Prediction | undefined;
  /** Why it could never decide this SLO, as a phrase that follows `probe <name>`, with the remedy. That refuses the drill. */
  cannotDecide?(spec: ProbeSpec & P, slo: Slo): string | undefined;
  /**
   * Which targets can affect what it sees. Faults prefer those, and a drill that is sure to miss them is refused. Without
   * this, the answer is `unknown` for all.
   */
  affectedBy?(spec: ProbeSpec & P, context: AffectsContext): Affects | Promise<Affects>;
  /**
   * Whether it needs the very targets that are hit, as a count of all members does. No failover can make it good, so
   * its SLOs are about their return. Without this, an outage that lasts until the undo is inconclusive.
   */
  needsTargets?(spec: ProbeSpec & P, hits: PlannedHits): boolean;
  /** It checks whatever the faults hit, so it doesn't say what a drill is about. */
  readonly followsTargets?: true;
  /** Unless it selects a zone, a replacement in another zone makes it good: a group that can refill has to. */
  readonly countsOtherZones?: true;
}

/** For a probe that tells the judge and the reports more than good and bad. */
interface Reporting {
  /** Its words for headlines, and what its answers mean. Plain data, which a run copies into its journal. */
  readonly traits?: ProbeTraits;
  /** It starts pods of its own, where the environment's `optIn` and `deny` allow them. */
  readonly startsPods?: true;
  /** Whether it records a history, for the `consistent` SLO. */
  readonly recordsHistory?: true;
  /** Whether it publishes events and reads them back, for the SLOs `lossless`, `duplicates`, `rpo` and `ordered`. */
  readonly followsEvents?: true;
  /** Whether it calls `recordWrites`, for the SLOs `lossless`, `duplicates` and `rpo`. */
  readonly recordsWrites?: true;
  /** It only records if the drill sets this key. */
  readonly recordsOnlyWith?: string;
  /** The key with which a drill names an alert, for the SLO `firesWithin`. Its one stream is bad while that fires. */
  readonly alertKey?: string;
}

/** For a probe that calls {@link ProbeContext.registerCleanup}. */
interface Cleanup {
  /** Removes what a probe left behind when the process died, like a fault's `undo`. */
  undo?(record: UndoRecord, context: FaultContext): Promise<string>;
  byHand?(record: UndoRecord, environment: Environment): readonly string[];
}

/** A way to watch something: a small core, and capabilities whose members are all optional. */
export interface ProbeDefinition<P extends object = object>
  extends ProbeCore<P>, PlatformAccess<P>, Guarded<P>, Plannable<P>, Reporting, Cleanup {}

/** A definition with its defaults filled in: the default export of a probe's `<kind>.ts`. */
export type Probe<P extends object = object> = ProbeDefinition<P> &
  Required<Pick<ProbeDefinition, "selects" | "permissions" | "defaults">>;

/** Checks a probe against the contract, keeps its own parameters typed, and fills in what it leaves out. */
export function defineProbe<P extends object>(probe: ProbeDefinition<P>): Probe<P> {
  const { selects = [], permissions = { iam: [] }, defaults = { everyMs: 1000, timeoutMs: 1000 } } = probe;
  return { ...probe, selects, permissions, defaults };
}

/** What one probe or load of a drill would send. */
export interface TrafficDemand {
  /** `probe pay`, `load customers`. */
  readonly who: string;
  /** The `host:port` of every destination, including proxies. */
  readonly hosts: readonly string[];
  readonly perSecond: number;
  /** Each address of its `host:port` gets that rate. */
  readonly isPerAddress?: boolean;
}

/** What a fault has hit or is about to hit. Until the call returns, or if the injection failed, that is uncertain. */
export type HitTarget = Target & {
  readonly isUnsure?: true;
  /** A pod that should be cut off, but wasn't seen to be: the API accepts a policy even if nothing enforces it. */
  readonly isUnconfirmed?: true;
  /**
   * The clock time when that call was sent; the target was unaffected until then. Absent if it had no call of its own.
   */
  readonly sentMs?: number;
  /** The clock time when the undo began; the target may have been restored at any time since. */
  readonly undoingMs?: number;
  /** The clock time when the fault was undone or, if it has no undo, completed. Absent while it is in force. */
  readonly restoredMs?: number;
};

/** A fault that has taken an etcd member away. Times are clock times. */
export interface EtcdAbsence {
  readonly fault: string;
  readonly beganMs: number;
  /** When it was undone or, if it has no undo, completed. */
  readonly endedMs: number | undefined;
  /** An undo ends its effect, unlike that of a kill. */
  readonly isUndone: boolean;
  /** Which members it affects isn't known, and this may be one. */
  readonly isUnsure?: true;
}

/** Where a probe runs, according to the drill: firedrill can't detect that itself. */
export const vantageSchema = z.union(
  [z.literal("outside"), z.strictObject({ zone: z.string().min(1) }), z.strictObject({ node: z.string().min(1) })],
  { error: "give outside, { zone: eu-west-1a } or { node: worker-1 }" },
);
type Vantage = z.output<typeof vantageSchema>;

export interface ProbeLocation extends ProbeSpec {
  readonly from?: Vantage;
  readonly via?: string;
  readonly proxy?: string;
}

/** Describes where a probe sends its requests from; undefined for other probes. */
export function describeLocation(spec: ProbeSpec): string | undefined {
  const { from, via, proxy } = spec as ProbeLocation;
  if (from === undefined) return undefined;
  const place =
    "observers" in spec && spec.observers
      ? "at its observers"
      : from === "outside"
        ? "outside the platform"
        : "zone" in from
          ? `in zone ${from.zone}`
          : `on node ${from.node}`;
  if (via === "node-local") return `${place}, through the node-local proxies`;
  return proxy === undefined ? place : `${place}, through the proxy ${proxy}`;
}

/** The header that carries the run id on a drill's requests, so that a rule against them affects no other traffic. */
export const markHeader = "x-firedrill-run";
