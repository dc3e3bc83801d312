import type { VerdictValue } from "../../judging/index.ts";
import type { Hold } from "../../recovery/index.ts";
import type { RunSummary } from "../past/summary.ts";
import { decide, stateOf, type ScheduleRecord } from "./state.ts";

/** Where things stand. Plain data; all times UTC, ISO 8601. */
export interface Status {
  /** Left out where no state was named. */
  readonly schedule?: {
    /** The process of the running scheduler, or null. */
    readonly scheduler: { readonly pid: number; readonly host: string; readonly since: string } | null;
    readonly next: readonly NextSlot[];
    /** Slots that were claimed and have not ended, by their keys. */
    readonly open: readonly string[];
  };
  /** Environments in which nothing may start, each with where its lock is; left out where there is none. */
  readonly holds?: readonly (Hold & { readonly where: string })[];
  /** Of each drill the newest run, newest first. */
  readonly last: readonly LastRun[];
  /** Runs that are under way: what is broken by them is theirs to undo. */
  readonly underWay: readonly string[];
  /** What those have broken, and undo themselves. */
  readonly breaking: readonly Breaking[];
  /** Runs on this machine with another folder and environment: they are listed, but need no action here. */
  readonly elsewhere: readonly {
    readonly run: string;
    readonly environment: string;
    readonly folder: string;
    readonly underWay: boolean;
  }[];
  /** What nobody is going to undo. */
  readonly broken: readonly Broken[];
  /** What couldn't be checked. */
  readonly unknown: readonly string[];
}

export interface NextSlot {
  readonly slot: string;
  readonly of: string;
  /** What the clocks of its zone show then. */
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
  readonly verdict: VerdictValue;
  readonly exitCode: number;
  readonly says: string;
}

/** A fault that is in force in a run that is under way. */
export interface Breaking {
  readonly run: string;
  readonly fault: string;
  /** What it did, in words. */
  readonly says: string;
}

/** Something that is broken right now, and what to do about it. */
export interface Broken {
  readonly what: string;
  readonly todo: string;
  /** UTC, where a journal tells it. */
  readonly since?: string;
  /** How the last attempts to undo it failed. */
  readonly tried?: readonly { readonly at: string; readonly said: string }[];
}

/**
 * The next slot of each thing that recurs, as the last scheduler was started with them: one that is due and has not
 * begun, or else the one to come. Pure.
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

/** What the last run of a drill came to. Pure. */
export function lastRun({ drill, run, startedAt: at, verdict, exitCode, headline: says }: RunSummary): LastRun {
  return { drill, run, at, verdict, exitCode, says };
}
