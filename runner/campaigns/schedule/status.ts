import type { VerdictValue } from "../../judging/index.ts";
import type { Hold } from "../../recovery/index.ts";
import type { RunSummary } from "../../history/index.ts";
import { decide, stateOf, type ScheduleRecord } from "./state.ts";
import type { Waiter } from "../../recovery/index.ts";

/** Plain data; all times are UTC, in ISO 8601. */
export interface Status {
  /** Omitted without a state folder. */
  readonly schedule?: {
    /** The process of the running scheduler, or null. One on another machine is only known by its last renewal, `lastSeen`. */
    readonly scheduler: {
      readonly pid: number;
      readonly host: string;
      readonly since: string;
      readonly lastSeen?: string;
    } | null;
    readonly next: readonly NextSlot[];
    /** Slots that were claimed and have not ended, by their keys. */
    readonly open: readonly string[];
  };
  /** Environments on hold, each with its lock's location; omitted if there are none. */
  readonly holds?: readonly (Hold & {
    readonly where: string;
    /** The lock is shared, but the hold didn't reach it. */
    readonly isOnlyHere?: true;
  })[];
  /** Each drill's newest run, newest first. */
  readonly last: readonly LastRun[];
  /** Runs in progress, which will undo their own faults. */
  readonly underWay: readonly string[];
  /** The faults of those runs. */
  readonly breaking: readonly Breaking[];
  /** Gates, game days, margins and slots in progress; `run` is null between two of their runs. */
  readonly campaigns?: readonly {
    readonly id: string;
    readonly kind: string;
    readonly host: string;
    readonly run: string | null;
  }[];
  /** Who is waiting for the lock. */
  readonly waiting?: readonly Waiter[];
  /** Runs on this machine with another folder and environment: they are listed, but need no action here. */
  readonly elsewhere: readonly {
    readonly run: string;
    readonly environment: string;
    readonly folder: string;
    readonly underWay: boolean;
  }[];
  /** What nobody is going to undo. */
  readonly broken: readonly Broken[];
  /** What should have been checked, and could not be. */
  readonly unknown: readonly string[];
  /** Where nobody looked, such as any platform if there is no environment file. */
  readonly notChecked?: readonly string[];
}

interface NextSlot {
  readonly slot: string;
  readonly of: string;
  /** The local time in its zone. */
  readonly wall: string;
  readonly timeZone: string;
  readonly at: string;
  /** With the jitter. */
  readonly begins: string;
}

export interface LastRun {
  readonly drill: string;
  readonly run: string;
  readonly at: string;
  /** It is still running: verdict and exit code are provisional. */
  readonly running?: true;
  /** It died before its end: verdict and exit code cover only what it saw until then. */
  readonly died?: true;
  readonly verdict: VerdictValue;
  readonly qualifications?: RunSummary["qualifications"];
  readonly exitCode: number;
  readonly says: string;
  readonly fields?: RunSummary["fields"];
}

export interface Breaking {
  readonly run: string;
  readonly fault: string;
  readonly says: string;
}

/** Something that is broken right now, and what to do about it. */
export interface Broken {
  readonly what: string;
  readonly todo: string;
  /** UTC, if a journal has it. */
  readonly since?: string;
  /** How the last attempts to undo it failed. */
  readonly tried?: readonly { readonly at: string; readonly said: string }[];
  /** What the platform says now about each of the journal's faults, or why it wasn't asked. */
  readonly checked?: readonly string[];
}

/**
 * Each entry's next slot, going by the last scheduler's settings: one that is due but hasn't started, or else the
 * upcoming one. Pure.
 */
export function nextSlots(records: readonly ScheduleRecord[], nowMs: number): NextSlot[] {
  const state = stateOf(records);
  const { due, next } = decide(state.started?.entries ?? [], state, nowMs);
  const toCome = next.filter(({ of }) => !due.some((one) => one.of === of));
  return [...due, ...toCome].map(({ key, of, wall, timeZone, atMs, startMs }) => ({
    slot: key,
    of,
    wall,
    timeZone,
    at: new Date(atMs).toISOString(),
    begins: new Date(startMs).toISOString(),
  }));
}

/** The result of a drill's last run. Pure. */
export function lastRun(summary: RunSummary): LastRun {
  const { drill, run, startedAt: at, verdict, qualifications, exitCode, headline: says, fields } = summary;
  return {
    drill,
    run,
    at,
    verdict,
    ...(qualifications && { qualifications }),
    exitCode,
    says,
    ...(fields && { fields }),
  };
}
