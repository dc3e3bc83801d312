import type { UsualLatency } from "../core/index.ts";
import type { Detail } from "../journal/index.ts";
import type { Observation } from "./observation-columns.ts";
import { readMs, type Presence } from "./presence.ts";

/** Extra details of a question, recorded with its observation; milliseconds. */
export interface Told {
  /**
   * How long after its start it had reached every member of a cluster: from then on it is the service that doesn't
   * answer.
   */
  readonly reachedMs?: number | undefined;
  /** How long after its start the write was sent that was acknowledged, where it was not the first. */
  readonly writtenMs?: number | undefined;
  /**
   * How long after its start all members had last been asked before that write; negative where that was before its
   * start.
   */
  readonly silentMs?: number | undefined;
  /** How long after its start all members were last asked while that write was still without its answer. */
  readonly lookedMs?: number | undefined;
  /** For how long nobody had looked when its answer was read, which may have come at any time since. */
  readonly unreadMs?: number | undefined;
  /** For how long it may have been so, as what was answered meanwhile was as old as that. */
  readonly sinceMs?: number | undefined;
  /** For how long it surely was. */
  readonly surelyMs?: number | undefined;
}

const names = [
  "reachedMs",
  "writtenMs",
  "silentMs",
  "lookedMs",
  "unreadMs",
  "sinceMs",
  "surelyMs",
] as const satisfies readonly (keyof Told)[];

export function toldIn(detail: Detail): Told | undefined {
  const told = names.flatMap((name) => (typeof detail[name] === "number" ? [[name, detail[name]]] : []));
  return told.length === 0 ? undefined : (Object.fromEntries(told) as Told);
}

/** A stretch without a good answer. */
interface Gap {
  /** The good answer that ended it. */
  readonly first: Observation | undefined;
  readonly usual: UsualLatency;
  readonly presence: Presence;
}

/**
 * When a service had surely fallen silent, as a question shows that had reached all of it at `reached`; never, where it
 * was answered as fast as others.
 */
export function silentSince({ end }: Observation, reached: number, { first, usual, presence }: Gap): number {
  const since = reached + usual.likely;
  return presence.next(since) + readMs < Math.min(end, first?.end ?? Infinity) ? since : Infinity;
}

/** Until when it surely was silent, as the first good answer tells; -Infinity where that doesn't. */
export function silentUntil(
  { start, end }: Observation,
  { writtenMs = 0, silentMs = -Infinity, lookedMs = -Infinity, unreadMs = 0 }: Told,
  { likely }: UsualLatency,
): number {
  // A service answers waiting requests once it is back, so it wasn't back when the harness last looked.
  const looked = Math.min(start + lookedMs, end - unreadMs);
  const kept = looked - (start + writtenMs) >= likely ? looked - likely : -Infinity;
  // What it had been asked before that write is lost, as it has answered that one first: it wasn't back then either.
  const asked = start + silentMs;
  return Math.max(kept, end - asked >= likely ? asked : -Infinity);
}
