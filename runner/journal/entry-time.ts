/** Clocks that are kept right drift by less in a run. */
const setBackMs = 1_000;

/** What a journal says of an entry's time. */
interface Timed {
  /** UTC, by the wall clock. */
  readonly at: string;
  /** Elapsed milliseconds. */
  readonly t: number;
}

/**
 * When an entry was written, in UTC. The wall clock may be changed during a run; elapsed time can't.
 *
 * @param wasSet whether the run has noticed that: otherwise a clock that is ahead means that the journal was taken up
 *   again later
 */
export function timeOf({ at, t }: Timed, first: Timed, wasSet = false): string {
  const leastMs = Date.parse(first.at) + t - first.t;
  if (wasSet) return new Date(leastMs).toISOString();
  return leastMs - Date.parse(at) > setBackMs ? new Date(leastMs).toISOString() : at;
}
