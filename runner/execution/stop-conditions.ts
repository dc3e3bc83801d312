import type { Scenario } from "../../scenarios/schema.ts";
import type { Clock } from "../core/index.ts";
import type { Ending, Trouble } from "../journal/index.ts";
import type { StreamState } from "./ask-repeatedly.ts";
import type { Recording } from "./record.ts";

const lookEveryMs = 50;
/** How long all observers of a probe may be out of reach while the faults depend on its answers. */
const maxUnreachableMs = 10_000;

interface StopConditionsInput extends Recording {
  readonly scenario: Scenario;
  readonly clock: Clock;
  /** The probes that must be heard from, because their failures would end the faults. Empty once those are over. */
  guardingProbes(): readonly string[];
}

/** Calls `onMet` for the first one that is met, unless `ending` is aborted by then. Returns a function that stops watching. */
export function watchStopConditions(
  input: StopConditionsInput,
  streams: readonly StreamState[],
  ending: AbortSignal,
  onMet: (because: Ending) => void,
): () => void {
  const { journal, words, scenario, clock } = input;
  const startMs = clock.now();
  const troubleOf = (stream: StreamState, badForMs: number): Trouble[] => {
    const { badSince = Infinity, endedBad, why } = stream;
    // Its last answer may be unknown: that doesn't end a bad streak.
    if (clock.now() - badSince >= badForMs) return [stream.troubleWith("bad", why)];
    // A short streak may begin and end between two looks.
    const wasMet = endedBad && endedBad.toMs > startMs && endedBad.toMs - endedBad.fromMs >= badForMs;
    return wasMet ? [stream.troubleWith("bad", endedBad.why)] : [];
  };
  const failing = ({ probe, badFor }: Scenario["abort"][number]): Ending[] =>
    streams
      .flatMap((stream) => (stream.probe === probe ? troubleOf(stream, badFor) : []))
      .map((trouble) => ({ code: "stop-condition", trouble, badForMs: badFor }));
  // An outage that nobody can see must not keep the faults in force.
  const unheard = (probe: string): Ending[] => {
    const badForMs = Math.max(maxUnreachableMs, scenario.abort.find((one) => one.probe === probe)?.badFor ?? 0);
    const own = streams.filter((stream) => stream.probe === probe);
    const isUnheard = own.every(({ unreachableSince = Infinity }) => clock.now() - unreachableSince >= badForMs);
    return own[0] && isUnheard
      ? [{ code: "stop-condition", trouble: own[0].troubleWith("unknown", own[0].why), badForMs }]
      : [];
  };
  let takeBack = (): void => {};
  const look = (): void => {
    if (ending.aborted) return;
    const [because] = [...scenario.abort.flatMap(failing), ...input.guardingProbes().flatMap(unheard)];
    if (because) {
      journal.append("abort", { reason: words.ending(because), because });
      return onMet(because);
    }
    takeBack = clock.schedule(clock.now() + lookEveryMs, look);
  };
  look();
  return () => takeBack();
}
