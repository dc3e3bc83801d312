import type { Bar, Target } from "../core/index.ts";
import { hasOwnHealthCheck, type Absence } from "../journal/index.ts";
import type { TargetFacts } from "./facts/targets.ts";
import { hitBar } from "./fault-times.ts";
import type { FaultHistory, History } from "./run-history.ts";
import { undoBeganMs } from "./until-undo.ts";
import { wayBackOf, type TimedWayBack } from "./waterfall/way-back.ts";

/** A target with the steps of its way back, as they were seen on the platform. */
export interface Followed {
  readonly target: Target;
  readonly fault: FaultHistory;
  readonly way: TimedWayBack;
}

export interface JudgedTarget extends Followed {
  readonly record: TargetFacts;
}

/**
 * The one account of each target that was hit. Its last check decides whether it is back; the steps only say more
 * exactly when. They decide alone where nothing was checked: in a run that was cut short, or one of older rules.
 */
export function judgeTargets(history: History): JudgedTarget[] {
  const all = history.faults
    .filter(({ injectedMs, failedMs }) => injectedMs !== null || failedMs !== null)
    .flatMap((fault) => fault.targets.map((target) => ({ target, fault, way: wayBackOf(target, fault, history) })))
    // Older runs know too little about other kinds.
    .filter(({ target: { kind }, fault }) => fault.records || kind === "instance" || kind === "pod");
  const peers = peersAmong(all);
  return all.map((one) => ({ ...one, record: recordOf(one, peers.get(ownerOf(one))!, history) }));
}

/** The targets that were waited for together, as their owner can only be counted as a whole. */
interface Peers {
  /** How many of them have no replacement that was seen to get ready. */
  readonly unreplaced: number;
  /** The one whose steps ended last; undefined if the steps of one didn't end. */
  readonly last: Followed | undefined;
}

function ownerOf({ target, fault }: Followed): string {
  const { kind, id, namespace, workload, group, pool, survives } = target;
  const owner = survives ? id : (workload ?? group ?? pool ?? id);
  return `${kind} ${namespace} ${owner} ${fault.checks.get(id)?.seen}`;
}

function peersAmong(all: readonly Followed[]): ReadonlyMap<string, Peers> {
  return new Map(
    [...Map.groupBy(all, ownerOf)].map(([owner, some]) => {
      const unreplaced = some.filter(({ way }) => !way.end).length;
      const last = unreplaced > 0 ? undefined : some.reduce((a, b) => (b.way.end!.max > a.way.end!.max ? b : a));
      return [owner, { unreplaced, last }];
    }),
  );
}

function recordOf(one: Followed, peers: Peers, history: History): TargetFacts {
  const { target, fault, way } = one;
  const [opened, check] = [fault.records?.get(target.id), fault.checks.get(target.id)];
  const notReplaced = fault.records ? opened?.notReplaced : way.notReplaced;
  const down = downOf(one, history);
  const about = {
    fault: fault.id,
    id: target.id,
    name: target.name,
    kind: target.kind,
    before: opened?.requires ?? [],
    down,
    back: null,
  };
  const absent = (check?.absent ?? []).filter((absence) => !isOthers(absence, one, peers));
  if (absent.length > 0) return { ...about, state: "not-proven", absent };
  const end = way.notReplaced ? null : way.end;
  if (notReplaced && (!end || target.survives)) return { ...about, state: "gone-for-good", notReplaced };
  if (check?.seen === undefined) {
    // An undo starts a server again. It doesn't show that the server is healthy, or has caught up.
    const needsCheck =
      history.rules >= 5 && about.before.some(({ code }) => code === "in-sync" || code === "health-check");
    const back = end ?? (way.isUnharmed && down && !needsCheck ? undoneAt(fault, history) : null);
    // A run that has closed its records has checked all that it could.
    const isUnchecked = fault.records !== undefined && history.returned !== null && !check;
    return (back || (way.isUnharmed && !down)) && !isUnchecked
      ? { ...about, state: "back", back, evidence: "reported" }
      : { ...about, state: "not-proven" };
  }
  const notYet = ownNotYet(one, history);
  const { seen, evidence = "reported", resized } = check;
  if (resized && !end && !target.survives)
    return { ...about, state: "gone-for-good", notReplaced: "scaled-down", resized };
  // No milestone shows when a lookup began to pass.
  const isLookedUp =
    about.before.some(({ code }) => code === "role" || code === "health-check") || hasOwnHealthCheck(about.before);
  const isSlower = end !== null && (isLookedUp ? seen > end.max : notYet > end.max && peers.last === one);
  const earliestMs = Math.max(notYet, hitBar(fault, target).min, (down && heldDownUntilMs(one, history)) ?? -Infinity);
  const own = end && !isSlower ? end : down && { min: Math.min(earliestMs, seen), max: seen };
  // A restarted container looks fine until the Lease that it held turns out to have lapsed.
  const led = fault.leaderless?.findLast(({ lease }) =>
    about.before.some((was) => "id" in was && was.id === lease),
  )?.to;
  const back = own && led && led.max > own.max ? led : own;
  return { ...about, state: "back", back, evidence, ...(resized && { resized }) };
}

/** When a check last found it missing, unless a later fault had hit it again by then. */
function ownNotYet({ target, fault }: Followed, { faults }: History): number {
  const { notYet = -Infinity } = fault.checks.get(target.id) ?? {};
  const isHitAgain = faults.some(
    ({ intentMs, records }) => intentMs > fault.intentMs && intentMs < notYet && records?.has(target.id),
  );
  return isHitAgain ? -Infinity : notYet;
}

/** Whether an owner's shortfall is made up of other targets, and this one has its replacement. */
function isOthers(absence: Absence, { way }: Followed, { unreplaced }: Peers): boolean {
  const isCount = absence.code === "group" || (absence.code === "workload" && !absence.silent);
  return isCount && way.end !== null && absence.of - absence.has <= unreplaced;
}

/** When it went down; null if nothing says that it did. */
function downOf({ target, fault, way }: Followed, { silent }: History): Bar | null {
  const hit = hitBar(fault, target);
  const sighting = fault.sightings.find(({ id }) => id === target.id);
  if (!target.survives && !fault.records?.get(target.id)?.maySurvive) return sighting?.took === false ? null : hit;
  // Older runs didn't check when such a target was back.
  if (way.isUnharmed && !fault.records && !fault.undone) return null;
  const silence = silent.find(({ id, at }) => id === target.id && at.max >= hit.min)?.at;
  const isSilenced = target.silenced && (sighting ? sighting.took && !sighting.mayMiss : fault.noticed !== undefined);
  // What a member itself answered outweighs what its fault was meant to do.
  if (isSilenced && !(way.isUnharmed && target.kind === "instance")) return hit;
  const seenMs = silence?.max ?? way.lost?.max ?? fault.checks.get(target.id)?.notYet;
  return seenMs === undefined ? null : { min: hit.min, max: Math.max(hit.max, seenMs) };
}

/** A fault that silences its target does so until its undo, unless something else ended it. */
function heldDownUntilMs({ target, fault }: Followed, history: History): number | undefined {
  return target.silenced &&
    fault.over.length === 0 &&
    !fault.checks.get(target.id)?.wasRestarted &&
    !fault.undone?.hadEnded
    ? undoneAt(fault, history)?.min
    : undefined;
}

function undoneAt(fault: FaultHistory, history: History): Bar | null {
  return fault.undone?.verified
    ? { min: Math.min(undoBeganMs(fault, history), fault.undone.atMs), max: fault.undone.atMs }
    : null;
}
