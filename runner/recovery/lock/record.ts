import { z } from "zod";
import { ExpectedError } from "../../core/index.ts";
import type { Shared } from "./compare-and-swap.ts";
import type { HoldPlace } from "./hold.ts";

const untaggedFault = z.object({
  fault: z.string(),
  byHand: z.string(),
  /** What a sweep on another machine needs to undo it. Version 0.2 leaves it out. */
  planned: z
    .object({ drill: z.string(), kind: z.string(), maxMs: z.number(), undo: z.record(z.string(), z.unknown()) })
    .optional(),
});

const holder = z.object({
  /** The id of a run, or of a campaign. */
  run: z.string(),
  environment: z.string(),
  host: z.string(),
  /** Tells machines of the same name apart. Earlier versions leave it out. */
  machine: z.object({ bootId: z.string().optional(), pidNamespace: z.string().optional() }).optional(),
  pid: z.number(),
  /** When that process started, in clock ticks since boot: its pid may have been reused since. */
  startTime: z.number().optional(),
  /** UTC, like all times here. */
  since: z.string(),
  renewed: z.string(),
  /** How long it lasts after `renewed` unless it is renewed again. */
  lastsMs: z.number(),
  /** The folder of the run, on that host. */
  folder: z.string(),
  /** The environment file that it was started from, on that host. Earlier versions leave it out. */
  file: z.string().optional(),
  /** The CI job that started it. Its cleanup step may have no other record of it. */
  job: z.string().optional(),
  /** Identifies the first of the places in which it holds its lock. */
  firstPlace: z.string().optional(),
  /** The sections of its environment file that a sweep needs in order to find its faults, such as `aws`. */
  platforms: z.array(z.string()).optional(),
});

export type Holder = Readonly<z.output<typeof holder>>;

const waiter = z.object({ run: z.string(), host: z.string(), until: z.string() });

/** A run or a campaign that waits for the lock. */
export type Waiter = Readonly<z.output<typeof waiter>>;

/** Who holds a lock. Plain data, the same in every store. */
export const lockRecord = holder.extend({
  /** The run is over, and this process is undoing what it left. */
  undoing: z.boolean().optional(),
  /**
   * The run is over, its faults are not undone, and nobody is working on them: the lock may be taken only to undo them.
   */
  left: z.boolean().optional(),
  /** Set until the run breaks something that needs undoing. Version 0.1 never sets it. */
  leavesNothing: z.boolean().optional(),
  /** Faults that leave no tags on the platform, so a sweep may miss them, and how to undo each by hand. */
  untagged: z.array(untaggedFault).optional(),
  /**
   * The lock that was taken over to recover a different run. It is put back afterwards, since its run may have left
   * something too.
   */
  get displaced(): z.ZodOptional<typeof lockRecord> {
    return lockRecord.optional();
  },
  /** Nobody holds the lock: the record is only there for `stop` or `waiting`. */
  vacant: z.boolean().optional(),

  // The rest passes from one holder to the next.
  /** The series of runs that holds the lock whenever no run does. `runs`: its latest ones. */
  campaign: holder.extend({ kind: z.string(), runs: z.array(z.string()) }).optional(),
  /** `requests`: one id for each `firedrill stop` that is waiting for the answer. */
  stop: z.object({ by: z.string(), at: z.string(), requests: z.array(z.string()).optional() }).optional(),
  waiting: z.array(waiter).optional(),
  /** An earlier holder that gave up the lock without having undone everything. Only a run has a `folder`. */
  notUndone: z.object({ run: z.string(), host: z.string(), folder: z.string().optional() }).optional(),
});

export type LockRecord = Readonly<z.output<typeof lockRecord>>;

export type UntaggedFault = Readonly<z.output<typeof untaggedFault>>;

/** How to undo a fault by hand: commands to paste, or a plugin's sentences. */
export interface ManualUndo {
  readonly steps: readonly string[];
  readonly isInWords: boolean;
}

/** A lock has one step on each line, and only marks a plugin's sentences by their first word. */
function parseManualUndo(text: string): ManualUndo {
  const steps = text === "" ? [] : text.split("\n");
  return { steps, isInWords: steps.some((step) => step.startsWith("undo ")) };
}

/** Untagged faults that dead runs may have left, including runs whose lock was taken over. */
export function untaggedBy(held: LockRecord) {
  return withDisplaced(held).flatMap(({ run, host, folder, renewed, untagged = [] }) =>
    untagged.map((one) => ({ ...one, byHand: parseManualUndo(one.byHand), run, host, folder, renewed })),
  );
}

/** Runs that got as far as breaking something that needs undoing, including runs whose lock was taken over. */
export function brokenBy(held: LockRecord): readonly LockRecord[] {
  return withDisplaced(held).filter(({ leavesNothing }) => !leavesNothing);
}

function withDisplaced(held: LockRecord): readonly LockRecord[] {
  return [held, ...(held.displaced ? withDisplaced(held.displaced) : [])];
}

/** The platforms that keep the markers of faults, and that this environment describes. */
export function markedPlatforms(environment: { readonly aws?: unknown; readonly kubernetes?: unknown }): string[] {
  return (["aws", "kubernetes"] as const).filter((section) => environment[section] !== undefined);
}

export const lastsMs = 60_000;

/** Another user's file at the lock's path on this machine. */
export interface OthersLock {
  readonly isAtWork: boolean;
  /** For people: whose it is, and what to do. */
  readonly says: string;
}

/** The namespace in which a lock would be kept doesn't exist. */
export class NoSuchPlace extends ExpectedError {}

/** Where a lock is kept. Its record is undefined while nobody holds it, and what isn't our lock is left alone. */
export interface LockStore extends Shared<LockRecord | undefined> {
  /** For people: `lock /tmp/x.lock`, `Lease ops/firedrill`. */
  readonly where: string;
  /** How often its holder checks for a request to stop, in milliseconds. */
  readonly lookEveryMs: number;
  /** It is behind an API that drills take down on purpose. */
  readonly isOnPlatform?: true;
  /** Another user's lock; only for locks shared by all users of this machine. */
  others?(): OthersLock | undefined;
  /** It stays in place when the lock is taken or released. */
  readonly hold: HoldPlace;
}

/** When it expires unless it is renewed: milliseconds since 1970. */
export function endsAt({ renewed, lastsMs }: LockRecord): number {
  return Date.parse(renewed) + lastsMs;
}
