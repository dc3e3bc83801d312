import type { Doubt } from "./facts/run.ts";
import { faultBar } from "./history.ts";
import type { FaultHistory, History, ProbeHistory } from "./run-history.ts";

/** These probes ask neither the service nor the target, but something that depends on it. */
const witnesses: readonly string[] = ["cloudwatch", "consumer-lag", "datadog", "prometheus"];

type Notice = NonNullable<FaultHistory["noticed"]>;

/**
 * Adds what was noticed of faults that can't be observed directly. Runs from before this check are left as they are.
 */
export function withNotices(history: History): History {
  if (history.rules < 2) return history;
  const faults = history.faults.map((fault) => {
    const notice = typeof fault.observed === "string" ? noticeOf(fault, history) : undefined;
    return notice ? { ...fault, noticed: notice } : fault;
  });
  return { ...history, faults };
}

/** The faults that weren't seen to reach their targets: they prove nothing. */
export function unnoticed(history: History): Doubt[] {
  if (history.rules < 2) return [];
  return history.faults.flatMap((fault): Doubt[] => {
    const why = unseenBecause(fault);
    return why === undefined || noticeOf(fault, history) ? [] : [{ code: "unnoticed", fault: fault.id, why }];
  });
}

/** Undefined where it was seen by itself, or hit nothing. */
function unseenBecause({ injectedMs, targets, spared, observed, sightings }: FaultHistory): string | undefined {
  if (injectedMs === null || (targets.length === 0 && spared.length > 0)) return undefined;
  if (typeof observed === "string") return observed;
  const taken = sightings.filter(({ took }) => took);
  return taken.length > 0 && taken.every(({ mayMiss }) => mayMiss)
    ? taken.map(({ says }) => says).join(", ")
    : undefined;
}

function noticeOf(fault: FaultHistory, history: History): Notice | undefined {
  return fellSilent(fault, history) ?? gotPast(fault, history);
}

/**
 * What was asked fell silent while it was in force. Where several faults were, that counts for the one that came last
 * before.
 */
function fellSilent(fault: FaultHistory, { faults, probes, silent, endMs }: History): Notice | undefined {
  const { min: fromMs } = faultBar(fault);
  const toMs = fault.undone?.atMs ?? endMs;
  const isOthers = (atMs: number): boolean =>
    faults.some(
      (other) =>
        other.id !== fault.id &&
        other.injectedMs !== null &&
        faultBar(other).min >= fromMs &&
        faultBar(other).min <= atMs,
    );
  const asked = probes.flatMap((probe) =>
    probe.wall !== undefined ? [] : probe.streams.filter(({ indirect }) => !indirect || isWitness(probe)),
  );
  const notices = [
    ...asked.flatMap(({ name, outages }) =>
      outages.flatMap(({ start, length, why }): Notice[] =>
        length.min > 0 ? [{ by: { code: "outage", stream: name, why }, at: start }] : [],
      ),
    ),
    ...silent.map(({ id, at }): Notice => ({
      by: { code: "silence", target: fault.targets.find((target) => target.id === id)?.name },
      at,
    })),
  ].filter(({ at }) => at.max >= fromMs && at.min <= toMs && !isOthers(at.max));
  return notices.toSorted((a, b) => a.at.max - b.at.max)[0];
}

function isWitness({ kind }: ProbeHistory): boolean {
  return witnesses.includes(kind);
}

/**
 * Consumers have got past an event that was published to their topic: they have told of another one that was published
 * behind it. Events of one key keep their order, and those of a fault have the first.
 */
function gotPast(fault: FaultHistory, { events, plan, started: { scenario } }: History): Notice | undefined {
  const topic = plan?.faults.find(({ id }) => id === fault.id)?.settings?.["topic"];
  const { max: publishedMs } = faultBar(fault);
  for (const [name, { keys, sentMs, arrivals }] of events) {
    const { topic: published, readFrom = published } = (scenario.probes[name] ?? {}) as {
      readonly topic?: unknown;
      readonly readFrom?: unknown;
    };
    if (topic === undefined || published !== topic || readFrom === topic) continue;
    const at = arrivals.findIndex(
      (value, index) => index % 2 === 0 && value % keys === 0 && sentMs[value]! > publishedMs,
    );
    if (at >= 0) return { by: { code: "got-past", probe: name }, at: { min: publishedMs, max: arrivals[at + 1]! } };
  }
  return undefined;
}
