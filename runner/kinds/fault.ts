import type { z } from 'zod';
import type { faultBase, FaultSpec } from '../../scenarios/schema.ts';
import type { Clock, FaultPlan, Inventory, Rng, UndoRecord } from '../core/index.ts';
import type { Environment } from '../environment/index.ts';
import type { World } from '../platform/index.ts';

/** One look from outside at what a fault was to do to one thing. */
export interface Sighting {
  /** A target's id; of a thing that is no target (a group), its name. */
  readonly id: string;
  /** The fault is seen to have taken effect on it. */
  readonly took: boolean;
  /** What was seen, with the thing's name: `peer-3 is shutting-down`, `web-1 still answers`. */
  readonly says: string;
  /** It took effect in part only: a verdict of *held* says what was seen. */
  readonly partly?: true;
  /** It may miss all that its target is asked for, and nobody can see that from there: only a service that was asked proves it. */
  readonly mayMiss?: true;
  /**
   * Whether nobody has ended it yet, where `took` answers another question: a limit that nothing runs into just now is in force, and so is a
   * stop of what the platform has replaced since.
   */
  readonly inForce?: boolean;
  /** Of a command: what it ended with. */
  readonly exitCode?: number;
}

/** What is at hand while planning. Nothing in it changes the platform unless `world` is asked to. */
export interface PlanContext {
  readonly inventory: Inventory;
  readonly rng: Rng;
  readonly world: World;
  /** How long it may last at most, in milliseconds: its `for`, or what drill and environment allow. */
  readonly lastsMs: number;
  /**
   * Pauses before another look at what may be told of from the past. Left out right before an injection, for which others wait.
   *
   * @returns false when it has been long enough to believe it
   */
  again?(): Promise<boolean>;
}

/** Why something that is not in force any more may have lasted all the same. */
export interface EndedDoubt {
  /** It ends by itself when nobody comes, so long after it began. */
  readonly endsItselfAfterMs?: number;
  /** It is told of late: that counts only where the fault was seen to take effect before, and has lasted for a while. */
  readonly isToldLate?: true;
}

/** What is at hand while breaking and restoring. */
export interface FaultContext {
  readonly world: World;
  readonly clock: Clock;
  readonly run: { readonly id: string; readonly drill: string };
  /** Aborted when the deadline of this injection or undo is over. */
  readonly signal: AbortSignal;
  /** While breaking: aborted when the run is to end. What takes long stops then, and is undone. */
  readonly stopping?: AbortSignal;
  /** Says what is waited for, or that nothing is any more: what a human reads when the time is over. */
  awaits?(what: string | undefined): void;
  /**
   * While undoing: nothing of ours is left here, and still it is not as it was, for others have deleted, replaced or changed it.
   * A run in which that happens is never held.
   *
   * @param what in a clause: `peer-3 is not there any more`
   */
  notAsBefore?(what: string): void;
  /**
   * While undoing: it had ended before, by somebody else's doing, so that the drill has shown less than it says. A run in which that happens is
   * never held.
   *
   * @param what in a clause: `node-1 was uncordoned by somebody else`
   */
  hadEnded?(what: string, doubt?: EndedDoubt): void;
  /** While undoing: these of the targets were taken for lost, and are started again as they were. They count by what they are from now on. */
  lives?(ids: readonly string[]): void;
  /** A line for the journal. */
  note(text: string): void;
  /**
   * These of the targets were not hit after all (a budget forbade it, they were gone): they count as untouched from now on.
   *
   * @param why in the platform's own words, where it gave any
   */
  spare(ids: readonly string[], why?: string): void;
}

/** What is at hand while breaking, besides: what is broken is marked with it. */
export interface InjectContext extends FaultContext {
  /**
   * Says that all that it changes is changed, or at least marked. Whoever waits for others after that calls it before: no other
   * fault can be undone until then.
   */
  allMarked?(): void;
  /** Records a line of output of the command that is being measured. */
  output?(line: string): void;
  /** The fault's kind, such as `zone-partition`. */
  readonly kind: string;
  /**
   * Makes the call that breaks these targets. They count as hit from then on, and their times from this very call; when it
   * throws, they were not hit by it. A target that is neither struck nor spared counts from the whole injection.
   */
  strike<T>(ids: readonly string[], call: () => Promise<T>): Promise<T>;
  /**
   * Has the fault undone by this record from now on: with what only the injection could learn, such as the id of what it
   * made. Resolves once it is on the disk, so that what comes next can be undone.
   */
  amend(undo: UndoRecord): Promise<void>;
}

/** What is at hand while looking whether a fault took effect. */
export type ObserveContext = Pick<FaultContext, 'world' | 'clock' | 'run' | 'signal'> & {
  /** When it began to be undone, by the wall clock, of one that {@link Fault.leavesTrace}: what came later shows nothing of it. */
  readonly undoneMs?: number;
};

/** A thing on the platform that was found by the ownership tags of one fault of one run. */
export interface TaggedResource {
  /** As EC2 calls it (`network-acl`), `auto-scaling-group`, or the resource in Kubernetes (`pods`). */
  readonly type: string;
  /** Its id in EC2, the group's name, or its uid in Kubernetes. */
  readonly id: string;
  /** Its name in Kubernetes; elsewhere the same as `id`. */
  readonly name: string;
  readonly namespace?: string | undefined;
  /** What the fault wrote down about it when it marked it. */
  readonly left: unknown;
}

/**
 * A way to break something. One file in `runner/faults/` each, its default export; the file's name is the kind.
 * `P` is what the kind adds to a drill's fault (see `schema`).
 */
export interface Fault<P extends object = object> {
  /** One line for people who choose a fault; beside the name it fits into 80 columns. */
  readonly summary: string;
  /** What else they should know, in sentences. */
  readonly description?: string;
  /**
   * It breaks nothing, but is what people or a program would do about a fault. It stands under `respond`, and all that holds for faults
   * holds for it, but for the sums: what it touches counts as hit by nobody.
   */
  readonly responds?: true;
  /** What the undo does: `starting them again`. Left out by kinds that have none. */
  readonly undoneBy?: string;
  /** The undo is tried before anything is broken: as a dry run, or for real while it changes nothing. Of other kinds `plan` says that it can't be. */
  readonly triesUndo?: true;
  /** What a drill might say under this kind, besides `id` and `kind`. */
  readonly example: Omit<z.input<typeof faultBase>, 'id' | 'kind'> & { readonly [key in keyof NoInfer<P>]?: unknown };
  /** The keys that this kind adds to those that all faults have. */
  readonly schema: z.ZodObject;
  /** The keys of `select` that make sense for it; a drill that uses others is refused as it is loaded. */
  readonly selects: readonly string[];
  /** What the harness must be allowed to do for injection *and* undo. */
  readonly permissions: Permissions;
  /** What it can't do without: Kubernetes in the inventory, a way onto machines, commands of the environment file, an event log, etcd. */
  readonly needs?: readonly ('kubernetes' | 'reach' | 'commands' | 'events' | 'etcd')[];
  /** Where the environment has a way onto machines, nodes may help to see whether it took effect. */
  readonly looksFromNodes?: true;
  /**
   * Finds the targets in the live inventory. Touches nothing.
   *
   * @throws ExpectedError when the selection matches nothing
   */
  plan(spec: FaultSpec & P, context: PlanContext): Promise<FaultPlan>;
  /** Breaks what was planned. When it throws, part of it may have happened: undo runs all the same. */
  inject(plan: FaultPlan, context: InjectContext): Promise<void>;
  /**
   * Looks whether it took effect, from outside the call that broke things: the instance, the pod's uid or the process is gone,
   * a connection that has to fail does fail. Asked again and again until it has of all, or the time for it is over; of what has an undo
   * until that begins, as others may end it before: so it tells how things are now, not how they have been. Changes nothing. Where its
   * plan says `unobservable`, it is not asked.
   *
   * @param plan without the targets that were spared
   * @returns one for each thing that has to be seen; what is left out counts as not seen
   * @throws when it can't look now
   */
  observe?(plan: FaultPlan, context: ObserveContext): Promise<readonly Sighting[]>;
  /**
   * What it hit and is not back, where neither APIs nor etcd tell, each in a clause: `nothing listens on port 80 of peer-3`. Asked once the
   * probes are good again, of faults that others have to heal.
   */
  missing?(plan: FaultPlan, context: Omit<ObserveContext, 'undoneMs'>): Promise<readonly string[]>;
  /**
   * Tells in the journal what becomes of it where others carry it out, from its injection until it is undone. Ends by itself or with the
   * signal.
   */
  follow?(record: UndoRecord, context: Pick<FaultContext, 'world' | 'clock' | 'signal' | 'note'>): Promise<void>;
  /** The platform writes down what it does, so that it can still be seen for a while once it is undone. */
  readonly leavesTrace?: true;
  /**
   * Restores what the record says, then checks that it is restored. Idempotent. Faults that are kills have none.
   *
   * @returns what was done, in a sentence
   * @throws when it could not be restored: the message says what a human must do
   */
  undo?(record: UndoRecord, context: FaultContext): Promise<string>;
  /**
   * How long the undo is tried where the drill doesn't say, in milliseconds: longer than the platform may tell of the past. Or how long for a
   * record; without one, as a rule. See {@link undoMs}.
   */
  readonly undoWithinMs?: number | ((record?: UndoRecord) => number);
  /**
   * Makes the undo record again from what carries the ownership tags of one fault of one run, for when the journal is lost. Pure.
   * Every fault that has an undo has this, so what the record holds must have been written into the ownership tags before the change.
   *
   * @throws when the ownership tags don't say it: a newer version's, or edited
   */
  fromTags?(fault: string, things: readonly TaggedResource[]): UndoRecord;
  /** What it changes carries no tags: only the machine of the harness knows of it, and a sweep from elsewhere finds nothing. */
  readonly isUntagged?: true;
  /** The commands by which a human restores what the record says, for when {@link undo} could not. */
  byHand?(record: UndoRecord, environment: Environment, run: FaultContext['run']): readonly string[];
}

/** How long an undo is tried, in milliseconds, where neither drill nor kind say. */
const usualUndoMs = 60_000;

/** How long the undo of a fault is tried where the drill doesn't say, in milliseconds. */
export function undoMs({ undoWithinMs = usualUndoMs }: Pick<Fault, 'undoWithinMs'>, record?: UndoRecord): number {
  return typeof undoWithinMs === 'number' ? undoWithinMs : undoWithinMs(record);
}

/** What a kind must be allowed to do. */
export interface Permissions {
  /** IAM actions, such as `ec2:DescribeInstances`. */
  readonly iam: readonly string[];
  /** Rules as in a Role or ClusterRole. */
  readonly rbac?: readonly RbacRule[];
  /** What helps to see whether a fault took effect, and is done without where it isn't granted. */
  readonly looks?: readonly RbacRule[];
  /** It works with either platform: that which the environment names is enough. */
  readonly either?: true;
}

export interface RbacRule {
  /** `''` is the core group. */
  readonly apiGroups: readonly string[];
  /** In plural, with their subresources: `pods`, `pods/eviction`. */
  readonly resources: readonly string[];
  readonly verbs: readonly string[];
  /** Enough in the namespaces that a drill touches; false: in the whole cluster. */
  readonly namespaced: boolean;
  /** In this namespace, whatever the drill names. */
  readonly only?: string;
  /** Where the drill names no namespace, enough in the one in which the harness keeps what is its own. */
  readonly own?: true;
}

/** Helps a fault's file to be checked against the contract while its own parameters stay typed. */
export function defineFault<P extends object>(fault: Fault<P>): Fault<P> {
  return fault;
}
