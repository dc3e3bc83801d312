import { entryOf, isOwnedBy, type Bar, type Target } from "../core/index.ts";
import type { Doubt } from "./facts/run.ts";
import { faultBar, hitBar } from "./fault-times.ts";
import type { EffectFacts } from "./judged-run.ts";
import type { FaultHistory, History } from "./run-history.ts";

/** Undefined if the effect wasn't checked, as in older journals. */
export function effectOf(fault: FaultHistory): EffectFacts | undefined {
  const { injectedMs, targets, spared, observed, sightings, noticed } = fault;
  if (injectedMs === null) return undefined;
  const unseen = { at: null, partly: [] };
  if (targets.length === 0 && spared.length > 0) return { value: "hit-nothing", saw: [], ...unseen };
  if (observed === undefined) return undefined;
  if (noticed) return seen(fault, noticed.at, { noticed: noticed.by });
  if (observed !== true) return { value: "unobservable", saw: [observed], ...unseen };
  const missed = sightings.filter(({ took }) => !took);
  if (missed.length > 0 || sightings.length === 0) return { value: "not-seen", saw: textsOf(missed), ...unseen };
  return seen(fault, lastOf(sightings.map(({ at }) => at)), {
    saw: textsOf(sightings),
    partly: textsOf(sightings.filter(({ partly }) => partly)),
  });
}

function seen(
  fault: FaultHistory,
  at: Bar,
  how: Partial<Pick<EffectFacts, "saw" | "partly" | "noticed">>,
): EffectFacts {
  const over = overBefore(fault);
  return { value: "seen", at, saw: [], partly: [], ...how, ...(over && { over }) };
}

/** Whether somebody else ended it early on any target. If it may have lasted its full time, it expired by itself. */
function overBefore(fault: FaultHistory): EffectFacts["over"] {
  const longestMs = ({ id, at }: FaultHistory["over"][number]): number => at.max - hitBar(fault, { id }).min;
  const over = fault.over.filter((one) => longestMs(one) < (fault.lastsMs ?? Infinity));
  return over.length === 0
    ? undefined
    : { lastedMs: Math.max(...over.map(longestMs)), saw: textsOf(over), at: lastOf(over.map(({ at }) => at)) };
}

/** If a fault hit nothing, or had no visible effect, the platform's behaviour proves nothing. */
export function isInDoubt(effect: EffectFacts | undefined): effect is EffectFacts {
  return effect?.value === "hit-nothing" || effect?.value === "not-seen";
}

export function tookHold(fault: FaultHistory): boolean {
  return fault.injectedMs !== null && (!isInDoubt(effectOf(fault)) || fault.sightings.some(({ took }) => took));
}

/**
 * The first SLO whose pods were all spared, so that it was never tested, though the faults took effect elsewhere.
 * Skipped for SLOs that select no pods, and when machines or processes were hit.
 */
export function untried({ started: { scenario }, faults }: Pick<History, "started" | "faults">): Doubt[] {
  const hit = faults.flatMap(({ targets }) => targets);
  if (hit.some(({ kind }) => kind === "instance" || kind === "process")) return [];
  for (const slo of scenario.slos) {
    const { namespace, owner } = scenario.probes[slo.probe]?.select ?? {};
    if (namespace === undefined && owner === undefined) continue;
    const isMeant = (target: Target): boolean =>
      (namespace === undefined || target.namespace === namespace) && isOwnedBy(target, owner);
    const spared = faults.flatMap((fault) => fault.spared.filter(({ target }) => isMeant(target)));
    if (spared.length > 0 && !hit.some(isMeant)) return [{ code: "untried", slo: slo.name, spared }];
  }
  return [];
}

/** If others ended a fault early, or may have, the run has shown less than the drill claims. */
export function endedByOthers({ faults, notes }: Pick<History, "faults" | "notes">): Doubt[] {
  const ended = faults.filter((fault) => overBefore(fault) || fault.undone?.hadEnded);
  return [
    ...ended.map(({ id }): Doubt => ({ code: "ended-by-others", fault: id })),
    ...notes.flatMap(({ fact }) => (fact.code === "not-confirmed" ? [fact] : [])),
  ];
}

function textsOf(sightings: readonly { readonly says: string }[]): string[] {
  return [...new Set(sightings.map(({ says }) => says))];
}

function lastOf(bars: readonly Bar[]): Bar {
  return bars.reduce((a, b) => (b.max > a.max ? b : a));
}

type Notice = NonNullable<FaultHistory["noticed"]>;

/**
 * Adds what was noticed of faults that can't be observed directly. Runs from before this check are left as they are.
 */
export function withNotices(history: History): History {
  if (history.rules < 2) return history;
  const faults = history.faults.map((fault) => {
    const { observed, targets, sightings } = fault;
    if (typeof observed !== "string") return fault;
    // A check that might have missed the effect saw it.
    const seenOn = new Set(sightings.flatMap(({ id, took }) => (took ? id : [])));
    if (seenOn.size > 0 && targets.every(({ id }) => seenOn.has(id))) return { ...fault, observed: true as const };
    const notice = noticeOf(fault, history);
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

/** Undefined if its effect was observed directly, or it hit nothing. */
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

/** A service stopped answering while the fault was active. With several faults, the most recent one gets the credit. */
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
    probe.wall !== undefined ? [] : probe.streams.filter(({ indirect }) => !indirect || probe.traits.provesEffect),
  );
  const alerts = new Set(probes.flatMap(({ name, expectsAlert }) => (expectsAlert ? name : [])));
  const notices = [
    ...asked.flatMap(({ name, outages }) =>
      outages.flatMap(({ start, length, why }): Notice[] =>
        length.min > 0
          ? [
              {
                by: alerts.has(name) ? { code: "alert", stream: name } : { code: "outage", stream: name, why },
                at: start,
              },
            ]
          : [],
      ),
    ),
    ...silent.map(({ id, at }): Notice => ({
      by: { code: "silence", target: fault.targets.find((target) => target.id === id)?.name },
      at,
    })),
  ].filter(({ at }) => at.max >= fromMs && at.min <= toMs && !isOthers(at.max));
  return notices.toSorted((a, b) => a.at.max - b.at.max)[0];
}

/**
 * Consumers got past the fault's event: they passed on a later one from the same topic. Events with one key keep their
 * order, and a fault uses the first key.
 */
function gotPast(fault: FaultHistory, { rules, events, plan, started: { scenario } }: History): Notice | undefined {
  // Later events flow just as well if the brokers never took the fault's.
  if (rules >= 5 && fault.hits.size === 0) return undefined;
  const topic = entryOf(fault, plan?.faults)?.settings?.["topic"];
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

/** When the platform was seen to have ended a fault on all its targets by itself. */
export function healedAtMs({ id, targets }: FaultHistory, { notes }: Pick<History, "notes">): number | undefined {
  const healed = notes.filter(({ fact }) => fact.code === "healed" && fact.fault === id);
  return healed.length < targets.length ? undefined : healed.at(-1)?.atMs;
}
