import { connectionFailures, mostObserversApart, type Answer, type Clock } from "../../core/index.ts";
import { valueOf, type EntryBodies, type Journal, type RawObservation, type RawRequests } from "../../journal/index.ts";
import { Latencies } from "../../judging/index.ts";
import { mostFailed } from "../../platform/index.ts";
import type { StreamState } from "../ask-repeatedly.ts";
import type { Batch } from "./protocol.ts";

type Observations = EntryBodies["observations"];

/** One stream of one observer. */
export interface Expected {
  readonly state: StreamState;
  readonly target: string;
  readonly everyMs: number;
  /** How many observers its probe has. */
  readonly of: number;
}

export interface Merging {
  /** @param streams the observer's own, by name: it can't speak for others */
  take(observer: string, streams: ReadonlyMap<string, Expected>, batch: Batch, clockMs: number): void;
  flush(): void;
}

const flushEveryMs = 1_000;

/**
 * Brings what observers hand over into the journal and into the run's live state. Latencies would be most of a large
 * fleet's journal, so those of one window are added up, and recorded with the first observer's. Each observer
 * still has one record per window, so with hundreds of observers a longer `every`, such as 10 s, saves memory.
 */
export function merging(journal: Pick<Journal, "append" | "runTime">, clock: Clock): Merging {
  const originMs = clock.now() - journal.runTime(clock.now());
  let held: Observations[] = [];
  const pools = new Map<string, { readonly first: RawRequests; readonly all: string[] }>();
  let takeBack: (() => void) | undefined;

  const flush = (): void => {
    takeBack?.();
    takeBack = undefined;
    for (const { first, all } of pools.values()) {
      const sum = new Latencies();
      sum.add(all);
      first.hdr = sum.encoded();
    }
    for (const body of held) journal.append("observations", body);
    held = [];
    pools.clear();
  };
  const pool = (key: string, requests: RawRequests): void => {
    if (requests.hdr === undefined) return;
    const { first, all } = pools.get(key) ?? { first: requests, all: [] };
    pools.set(key, { first, all });
    all.push(requests.hdr);
    delete requests.hdr;
    if (requests.late !== undefined) first.late = Math.max(first.late ?? 0, requests.late);
  };

  return {
    flush,
    take(observer, streams, { type, body }, clockMs) {
      if (type === "blind") return journal.append("blind", { from: body.from, to: body.to, observer });
      const { state, target, everyMs, of } = streams.get(body.stream) ?? {};
      if (!state) throw new Error(`it sent answers of ${body.stream}, which is not its probe`);
      const { raw } = body;
      for (const observation of raw) {
        const [start, end, letter, why = "", detail, requests] = observation;
        const startMs = (letter === "b" ? requests?.bad?.[0] : undefined) ?? start;
        if (detail?.["loneSkip"] === true) state.skip(startMs + originMs);
        else state.observe(startMs + originMs, end + originMs, valueOf[letter], why, failureIn(observation));
        if (requests && of! > mostObserversApart) pool(`${Math.round(requests.to / everyMs!)} ${target!}`, requests);
      }
      const entry = { probe: state.probe, stream: state.name, by: { observer, target: target!, clockMs }, raw };
      if (of! <= mostObserversApart) return journal.append("observations", entry);
      held.push(entry);
      takeBack ??= clock.schedule(clock.now() + flushEveryMs, flush);
    },
  };
}

function failureIn([, , letter, , detail = {}, requests]: RawObservation): Pick<Answer, "failure" | "failureKind"> {
  if (letter !== "b") return {};
  if (requests) return { failureKind: mostFailed(requests.failed ?? {}) };
  const failure = connectionFailures.find((one) => one === detail["failure"]);
  return { ...(failure && { failure }), failureKind: detail["failureKind"]?.toString() };
}
