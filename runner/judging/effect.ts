import { matchesPattern, type Bar, type Target } from "../core/index.ts";
import type { Doubt } from "./facts/run.ts";
import { hitBar } from "./history.ts";
import type { EffectFacts } from "./judged-run.ts";
import type { FaultHistory, History } from "./run-history.ts";

/**
 * Whether a fault took effect, by what was seen from outside. What was not looked for can't be missed: undefined then,
 * as in journals from before that was recorded.
 */
export function effectOf(fault: FaultHistory): EffectFacts | undefined {
  const { injectedMs, targets, spared, observed, sightings, noticed } = fault;
  if (injectedMs === null) return undefined;
  const unseen = { at: null, partly: [] };
  if (targets.length === 0 && spared.length > 0) return { value: "hit-nothing", saw: [], ...unseen };
  if (observed === undefined) return undefined;
  if (noticed) return seen(fault, noticed.at, { noticed: noticed.by });
  if (observed !== true) return { value: "unobservable", saw: [observed], ...unseen };
  const missed = sightings.filter(({ took }) => !took);
  if (missed.length > 0 || sightings.length === 0)
    return { value: "not-seen", saw: missed.map(({ says }) => says), ...unseen };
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

/**
 * That others ended it early, on some of its targets at least. If it may have lasted its whole time, it ended by
 * itself.
 */
function overBefore(fault: FaultHistory): EffectFacts["over"] {
  const longestMs = ({ id, at }: FaultHistory["over"][number]): number => at.max - hitBar(fault, { id }).min;
  const over = fault.over.filter((one) => longestMs(one) < (fault.lastsMs ?? Infinity));
  return over.length === 0
    ? undefined
    : { lastedMs: Math.max(...over.map(longestMs)), saw: textsOf(over), at: lastOf(over.map(({ at }) => at)) };
}

/** A fault that hit nothing, or was not seen to: what the platform did then says nothing of it. */
export function isInDoubt(effect: EffectFacts | undefined): effect is EffectFacts {
  return effect?.value === "hit-nothing" || effect?.value === "not-seen";
}

/** Whether it hit anything, as far as is known. */
export function tookHold(fault: FaultHistory): boolean {
  return fault.injectedMs !== null && (!isInDoubt(effectOf(fault)) || fault.sightings.some(({ took }) => took));
}

/**
 * The first SLO whose pods were to be hit and were all spared: nothing was tried on them, though the faults took effect
 * elsewhere. An SLO that isn't about pods is about none in particular, and one whose machines were hit is not looked
 * into.
 */
export function untried({ started: { scenario }, faults }: Pick<History, "started" | "faults">): Doubt[] {
  const hit = faults.flatMap(({ targets }) => targets);
  if (hit.some(({ kind }) => kind === "instance" || kind === "process")) return [];
  for (const slo of scenario.slos) {
    const { namespace, owner } = scenario.probes[slo.probe]?.select ?? {};
    if (namespace === undefined && owner === undefined) continue;
    const isMeant = (target: Target): boolean =>
      (namespace === undefined || target.namespace === namespace) &&
      (owner === undefined || matchesPattern(target.workload ?? "", owner));
    const spared = faults.flatMap((fault) => fault.spared.filter(({ target }) => isMeant(target)));
    if (spared.length > 0 && !hit.some(isMeant)) return [{ code: "untried", slo: slo.name, spared }];
  }
  return [];
}

/** The faults that others ended early: the run has shown less than the drill says. */
export function endedByOthers({ faults }: Pick<History, "faults">): Doubt[] {
  return faults
    .filter((fault) => overBefore(fault) || fault.undone?.hadEnded)
    .map(({ id }) => ({ code: "ended-by-others", fault: id }));
}

function textsOf(sightings: readonly { readonly says: string }[]): string[] {
  return [...new Set(sightings.map(({ says }) => says))];
}

function lastOf(bars: readonly Bar[]): Bar {
  return bars.reduce((a, b) => (b.max > a.max ? b : a));
}
