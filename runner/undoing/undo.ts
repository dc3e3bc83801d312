import {
  DeadlineExceeded,
  messageOf,
  pauseMs,
  withDeadline,
  type Clock,
  type DependencyUse,
  type FaultPlan,
  type UndoRecord,
} from "../core/index.ts";
import {
  protectedGroups,
  undoMs,
  type Fault,
  type FaultContext,
  type HitMachine,
  type IsPending,
  type MeshContext,
  type Probe,
  type SurgeControl,
  type Undo,
} from "../kinds/index.ts";
import { actFor, byHandText, codeOf, countChanges, isConflict, type World } from "../platform/index.ts";
import { trackProgress } from "./progress.ts";
import { aimUndo } from "./same-platform.ts";
import { lookUntilFound, waitUntil } from "./ownership-tags.ts";

const retryAfterMs = 500;
/** How many conflicts in a row are tolerated: kubelets and controllers write to the objects that an undo changes. */
const mostConflicts = 10;
/** A source that reports late is trusted once the fault has lasted this long: longer than AWS is usually stale. */
const toldWithinMs = 30_000;
/** How much later a request may still take effect after its injection was abandoned or its process killed. */
export const arrivesWithinMs = 10_000;

export interface UndoInput {
  readonly id: string;
  /** Undefined if the record's kind has no undo. */
  readonly undo: Undo | undefined;
  readonly world: World;
  readonly clock: Clock;
  readonly run: FaultContext["run"];
  /** How long all attempts may take together, in milliseconds: the drill's `recovery.undoTimeout`. */
  readonly timeoutMs: number | undefined;
  /**
   * If the run undoes the injection itself: when it began, and whether it was seen to take effect (undefined if that
   * can't be observed).
   */
  readonly injection?: {
    readonly beganMs: number;
    readonly isSeen: boolean | undefined;
    onUnconfirmed?(why: string): void;
  };
  /** When the injection stopped making requests, if it was cut short: its last call may still be in flight. */
  readonly cutShortMs: number | undefined;
  /** As in the context. */
  readonly isRecoveryChecked?: boolean;
  readonly hitMachines?: readonly HitMachine[] | undefined;
  readonly surges?: SurgeControl | undefined;
  note(text: string): void;
  /** As the context's `aws.markRestarted`; left out where nothing counts targets any more. */
  markRestarted?(ids: readonly string[]): void;
}

export interface Undone {
  readonly verified: boolean;
  /** What was done, or what a human must do. */
  readonly said: string;
  /** What others deleted or changed in the meantime, so that it differs from the original; omitted if nothing. */
  readonly notAsBefore?: readonly string[];
  /** What others had already ended; omitted if nothing. */
  readonly hadEnded?: readonly string[];
  /** The pods that started without their mesh's proxy; omitted if none did. */
  readonly lostProxy?: readonly UnproxiedPod[];
  readonly dependencyUse?: readonly DependencyUse[];
}

type UnproxiedPod = Parameters<MeshContext["lostProxy"]>[0];

/**
 * For the context's `aws.hitMachines`.
 *
 * @param hitAtMs the wall-clock time when the fault took effect
 */
export function machinesAmong({ targets, undo }: Pick<FaultPlan, "targets" | "undo">, hitAtMs: number): HitMachine[] {
  return targets.flatMap(({ kind, id, machine = id, silenced }) =>
    kind === "instance" || kind === "process" ? { id: machine, ...(silenced && !undo && { downAtMs: hitAtMs }) } : [],
  );
}

/** The undo of what a probe has left on the platform; undefined if it leaves nothing. */
export function cleanupOf(probe: Pick<Probe, "undo" | "byHand">, record: UndoRecord): Undo | undefined {
  if (!probe.undo) return undefined;
  return {
    timeoutMs: () => undoMs(undefined),
    attempt: (context) => probe.undo!(record, context),
    byHand: ({ environment }) => probe.byHand?.(record, environment) ?? [],
  };
}

/** Whether its undo waits for machines that other faults may still keep down, and so has to come after theirs. */
export function waitsForOthers(fault: Fault | undefined, record: UndoRecord): boolean {
  return protectedGroups(fault, record).length > 0;
}

/** Thrown by an undo that has done all it may, so that it isn't retried. The message says what a human must do. */
export class NeedsHuman extends Error {
  override readonly name = "NeedsHuman";
}

/**
 * Makes the attempts of one undo. What an attempt finds already ended was ended by others, unless an earlier attempt may
 * have changed something.
 */
export function undoAttempts<Context extends FaultContext>(work: (context: Context) => Promise<string>): typeof work {
  const own = { changes: 0 };
  return (context) => countChanges(own, () => work(own.changes === 0 ? context : { ...context, hadEnded: () => {} }));
}

/**
 * Restores what a fault broke, retrying until its own deadline. If the injection was cut short, first waits for its
 * requests to take effect. Doesn't wait for probes or other undos. Never throws: a failed undo is a result.
 */
export async function undoFault({
  id,
  undo,
  world,
  clock,
  run,
  timeoutMs,
  note,
  markRestarted = () => {},
  injection,
  cutShortMs,
  isRecoveryChecked = false,
  hitMachines,
  surges,
}: UndoInput): Promise<Undone> {
  if (!undo) return { verified: false, said: `fault ${id} left an undo record, but its kind has no undo` };
  // An earlier undo would miss that call, and remove the ownership tags needed to find its effect.
  if (cutShortMs !== undefined) await clock.sleep(cutShortMs + arrivesWithinMs - clock.now());
  const aim = await aimUndo(undo, world, clock);
  let otherPlatform = await aim.otherPlatform();
  const untilMs = clock.now() + (timeoutMs ?? undo.timeoutMs());
  const attempt = undoAttempts(undo.attempt);
  let attemptMs = 0;
  let failure = "";
  let awaited: string | undefined;
  let conflicts = 0;
  const ended = new Set<string>();
  const hadEnded: FaultContext["hadEnded"] = (
    what,
    { endsItselfAfterMs = Infinity, reportedLate, isUnconfirmed } = {},
  ) => {
    // Nobody can have ended a fault that never took effect.
    if (!injection || injection.isSeen === false) return;
    if (isUnconfirmed && injection.onUnconfirmed) return injection.onUnconfirmed(what);
    const lastedMs = attemptMs - injection.beganMs;
    if (lastedMs < endsItselfAfterMs && (!reportedLate || (injection.isSeen && lastedMs >= toldWithinMs)))
      ended.add(what);
  };
  const awaits = (what: string | undefined): void => void (awaited = what);
  const progress = trackProgress(clock, lateMs);
  const unproxied = new Map<string, UnproxiedPod>();
  const lostProxy = (pod: UnproxiedPod): void => {
    const key = `${pod.namespace}/${pod.name}`;
    if (!unproxied.get(key)?.isEvicted) unproxied.set(key, pod);
  };
  const uses = new Map<string, DependencyUse>();
  const found = () => ({
    ...(unproxied.size > 0 && { lostProxy: [...unproxied.values()] }),
    ...(uses.size > 0 && { dependencyUse: [...uses.values()] }),
  });
  while (clock.now() < untilMs) {
    if (otherPlatform !== undefined) return { verified: false, said: otherPlatform, ...found() };
    awaited = undefined;
    attemptMs = clock.now();
    const changed = new Set<string>();
    const notAsBefore = (what: string): void => void changed.add(what);
    try {
      const said = await withDeadline(clock, untilMs - clock.now(), `undo of ${id}`, (signal) =>
        actFor({ fault: id, during: "undo" }, () =>
          attempt({
            world: aim.world,
            clock,
            run,
            signal,
            deadlineMs: untilMs,
            isRecoveryChecked,
            note,
            awaits,
            notAsBefore,
            hadEnded,
            progress,
            aws: { hitMachines, markRestarted },
            mesh: { lostProxy },
            services: { surges, recordUse: (use) => void uses.set(use.id, use) },
            spareTargets: () => {},
          }),
        ),
      );
      return {
        verified: true,
        said,
        ...(changed.size > 0 ? { notAsBefore: [...changed] } : {}),
        ...(ended.size > 0 ? { hadEnded: [...ended] } : {}),
        ...found(),
      };
    } catch (error) {
      if (error instanceof NeedsHuman) return { verified: false, said: error.message, ...found() };
      conflicts = isConflict(error) ? conflicts + 1 : 0;
      // It changed after it was read: reading it again is enough.
      if (conflicts > 0 && conflicts <= mostConflicts) continue;
      const isOver = error instanceof DeadlineExceeded;
      // A timeout says less than what was being waited for, or how the previous attempt failed.
      const said = isOver ? (awaited ?? `${error.message} (recovery.undoTimeout)`) : messageOf(error);
      if (isOver && awaited === undefined && failure !== "") continue;
      if (said !== failure) note(`undo of ${id} failed${isOver ? "" : ", trying again"}: ${said}`);
      failure = said;
    }
    await clock.sleep(retryAfterMs);
    // An API that comes back may be another platform's.
    if (clock.now() < untilMs) otherPlatform = await aim.otherPlatform();
  }
  failure += await aim.explainFailure();
  const commandsFor = (isPending: IsPending) => undo.byHand({ environment: world.environment, run, isPending });
  const byHand = byHandText(world.environment, commandsFor(progress.isPending), undo.isInWords);
  const isNoneLeft = byHand === "" && commandsFor(() => true).length > 0;
  return { verified: false, said: failure + (isNoneLeft ? "; no command is left to run by hand" : byHand), ...found() };
}

/**
 * How long AWS may return stale data: its guide to EC2's eventual consistency retries for up to five minutes. Until
 * then, a missing tag, state or resource proves nothing.
 */
export const lateMs = 5 * 60_000;

/** How long the undo of an AWS fault is retried: longer than AWS may return stale data. */
export const undoWithinMs = lateMs + 60_000;

export type Standing =
  /** As the injection left it. */
  | "ours"
  | "as before"
  /** In transition, or not reported: the next poll will tell. */
  | "between"
  /** Changed by somebody else, or gone: it is left alone, with this message. `expected`: the plan predicted it. */
  | { readonly left: string; readonly expected?: boolean }
  /** Its call has failed, which the caller reports; the others are restored without it. */
  | "failed";

export interface Restoring<T> {
  readonly resources: readonly T[];
  /** The names by which `byHand` asks whether it is still to be restored. */
  stepsOf(resource: T): readonly string[];
  /** The current state of each, in the order of `resources`. */
  look(): Promise<readonly Standing[]>;
  /**
   * Restores one, with an idempotent call.
   *
   * @param looks `as before` if it is reported as unchanged although it was changed
   * @returns what was done; undefined when it could not be done just now
   */
  restore(resource: T, looks: "ours" | "as before"): Promise<string | undefined>;
  /** The message about those that were last seen changed; it is never asked about others. */
  otherwise(resources: readonly T[]): string;
  /** How long each must be reported as restored, if the call only starts the restoration. */
  readonly steadyMs?: number;
}

/** Changes usually show up within this time; until then, a resource that looks unchanged may be a stale read. */
const showsWithinMs = 5_000;

/**
 * Restores each resource that an injection changed to its recorded original. A changed resource that looks unchanged is
 * restored anyway.
 *
 * @returns what was done with each, if there is anything to report
 * @throws Error with `otherwise`
 */
export async function restoreAll<T>(
  context: FaultContext,
  { resources, stepsOf, look, restore, otherwise, steadyMs = 0 }: Restoring<T>,
): Promise<string[]> {
  const { clock, progress } = context;
  const said = new Map<T, string>();
  const changed = new Map<T, string>();
  /** When the call that restored it returned. */
  const restored = new Map<T, number>();
  const startMs = clock.now();
  let settledMs: number | undefined;
  let standings: readonly Standing[] = [];
  const unrestored = (): string | undefined => {
    const seen = resources.filter((_resource, index) => standings[index] === "ours" || standings[index] === "between");
    return seen.length === 0 ? undefined : otherwise(seen);
  };
  await waitUntil(context, lateMs, unrestored, async () => {
    standings = await look();
    for (const [index, resource] of resources.entries())
      for (const step of stepsOf(resource))
        if (typeof standings[index] === "object") progress?.done(step);
        else progress?.seen(step, standings[index] === "as before");
    let settled = true;
    for (const [index, resource] of resources.entries()) {
      const standing = standings[index] ?? "between";
      changed.delete(resource);
      if (typeof standing === "object") {
        said.set(resource, standing.left);
        if (!standing.expected) changed.set(resource, standing.left);
        continue;
      }
      if (standing === "failed") continue;
      if (standing === "as before" && restored.has(resource)) continue;
      settled = false;
      // The response may predate the change, or the restoration.
      const toldSinceMs = standing === "ours" ? (restored.get(resource) ?? -Infinity) : startMs;
      if (standing === "between" || clock.now() - toldSinceMs < showsWithinMs) continue;
      const done = await restore(resource, standing);
      if (done === undefined) continue;
      restored.set(resource, clock.now());
      for (const step of stepsOf(resource)) progress?.requested(step);
      said.set(resource, done);
    }
    settledMs = settled ? (settledMs ?? clock.now()) : undefined;
    return settledMs !== undefined && (restored.size === 0 || clock.now() - settledMs >= steadyMs);
  });
  for (const what of changed.values()) context.notAsBefore?.(what);
  return [...said.values()];
}

/**
 * How long to look for a resource that an injection creates. Nothing is attached to it until its id is in the journal.
 */
const showsUpWithinMs = 15_000;

/**
 * The ids of what an injection created.
 *
 * @param known from the journal: empty if nothing had been created yet, undefined if the journal doesn't say
 * @param look finds it by its name and its tags, which may show up late
 */
export async function ownIds(
  known: readonly string[] | undefined,
  look: () => Promise<readonly { readonly id: string }[]>,
  { clock, signal }: FaultContext,
): Promise<string[]> {
  if (known && known.length > 0) return [...known];
  const found = await lookUntilFound(clock, signal, async () => [...(await look())], known ? showsUpWithinMs : lateMs);
  return [...new Set(found.map(({ id }) => id))];
}

interface Removal {
  readonly ids: readonly string[];
  /**
   * Restores whatever is attached to them, as far as that is visible.
   *
   * @param inUse AWS has just said that something is attached, whatever its descriptions say
   */
  restore(inUse: boolean): Promise<void>;
  remove(id: string): Promise<void>;
  /** The message if something stays attached to them. */
  readonly otherwise: string;
  /** The same if other people's resources are attached, which would block the deletion for good. */
  strangers?(): Promise<string | undefined>;
}

const strangersLeaveWithinMs = 60_000;
/** What is not found may be too new to be found. */
const goneForMs = 3_000;

/**
 * Restores the originals and deletes what the injection created, retrying until that works. AWS refuses to delete a
 * resource that is in use, so a successful deletion proves what a possibly stale description can't.
 */
export async function removeOnceFree(
  { ids, restore, remove, otherwise, strangers }: Removal,
  { clock, signal, awaits }: FaultContext,
): Promise<void> {
  const left = new Set(ids);
  const missingMs = new Map<string, number>();
  const startMs = clock.now();
  for (let inUse = false; ;) {
    await restore(inUse);
    inUse = false;
    for (const id of left) {
      try {
        await remove(id);
        left.delete(id);
      } catch (error) {
        const code = codeOf(error);
        if (code.includes("NotFound")) {
          const sinceMs = missingMs.get(id) ?? clock.now();
          missingMs.set(id, sinceMs);
          if (clock.now() - sinceMs >= goneForMs) left.delete(id);
        } else if (code === "DependencyViolation") inUse = true;
        else throw error;
      }
    }
    if (left.size === 0) return awaits?.(undefined);
    awaits?.(otherwise);
    const why = clock.now() - startMs >= strangersLeaveWithinMs ? await strangers?.() : undefined;
    if (why !== undefined || clock.now() - startMs >= lateMs) throw new Error(why ?? otherwise);
    await clock.sleep(pauseMs(startMs, clock), signal);
  }
}
