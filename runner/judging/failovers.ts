/** Whether roles moved, and whether their former holders can be trusted to have let go. */
import { shortName, type Target } from "../core/index.ts";
import { portOfLookup } from "../environment/index.ts";
import type { Doubt } from "./facts/run.ts";
import type { FailoverFacts } from "./facts/targets.ts";
import { faultBar } from "./fault-times.ts";
import type { SloFacts } from "./judged-run.ts";
import { holderChanges, type HolderChange } from "./lanes.ts";
import type { FaultHistory, History } from "./run-history.ts";

/** One for each fault that hit the holder of a role. If none did and the role moved anyway, the first stands for all. */
export function judgeFailovers({ rules, faults, milestones }: History): FailoverFacts[] {
  if (rules < 4) return [];
  const injected = faults.filter(({ injectedMs }) => injectedMs !== null);
  return [...Map.groupBy(holderChanges(milestones), ({ role }) => role)].flatMap(([role, changes]) => {
    const onHolder = injected.filter((fault) => {
      const from = holderBefore(fault, changes) ?? "";
      // A database's machine often runs etcd too.
      const mayHold = ({ kind, etcdMember }: Target): boolean =>
        rules < 5 || kind !== "process" || etcdMember === undefined;
      return fault.targets.some((one) => one.holds === role || (isCalled(one, from) && mayHold(one)));
    });
    return onHolder.length > 0
      ? onHolder.flatMap((fault, index) => failoverOf(fault, changes, onHolder.slice(index + 1)))
      : injected.slice(0, 1).flatMap((fault) => failoverOf(fault, changes, []).filter(({ to }) => to !== null));
  });
}

/** @param later the faults that hit the role's holder after this one */
function failoverOf(
  fault: FaultHistory,
  changes: readonly HolderChange[],
  later: readonly FaultHistory[],
): FailoverFacts[] {
  const from = holderBefore(fault, changes);
  if (from === undefined) return [];
  const about = { fault: fault.id, role: changes[0]!.role, from };
  const [beganMs, overMs] = [faultBar(fault).min, fault.undone?.atMs ?? faultBar(fault).max];
  const nextMs = Math.min(...later.map((one) => faultBar(one).min).filter((ms) => ms > overMs));
  const since = changes.filter(({ at }) => at.max > beganMs && at.max <= nextMs);
  const move = since.find(({ holders }) => holders.some((name) => name !== from));
  if (!move) return [{ ...about, to: null, at: null }];
  const to = move.holders.find((name) => name !== from)!;
  const last = since.findLast(({ holders, at }) => holders.length === 1 && at.max >= move.at.max)?.holders[0] ?? to;
  const at = { min: Math.max(beganMs, move.at.min), max: move.at.max };
  return [{ ...about, to, at, ...(later.length === 0 && last !== to && { last }) }];
}

function holderBefore(fault: FaultHistory, changes: readonly HolderChange[]): string | undefined {
  const single = changes.filter(({ holders }) => holders.length === 1);
  // The fault's own lookup is newer than the last check.
  const selected = fault.targets.find(({ holds }) => holds === changes[0]!.role);
  const named = selected && changes.flatMap(({ holders }) => holders).find((name) => isCalled(selected, name));
  return named ?? single.findLast(({ at }) => at.max <= faultBar(fault).min)?.holders[0];
}

/** A candidate's name is followed by its id if others share it. A process is named after its machine. */
function isCalled({ id, machine = id, name, kind }: Target, candidate: string): boolean {
  const own = shortName(kind === "process" ? name.split(" on ").at(-1)! : name);
  return candidate === own || candidate.endsWith(` ${machine}`);
}

/** The faults that were meant to make a role move, and didn't while they were in force. */
export function missedFailovers(history: History): Doubt[] {
  const failovers = judgeFailovers(history);
  return history.faults.flatMap(({ id, records, undone, injectedMs }) => {
    const requirements = injectedMs === null ? [] : [...(records?.values() ?? [])].flatMap(({ requires }) => requires);
    const roles = new Set(requirements.flatMap((one) => (one.code === "role" && one.mustMove ? [one.name] : [])));
    // An undo that only cleans up doesn't end the time in which the role may move.
    const endMs = (requirements.some(({ code }) => code === "undo") ? undone?.atMs : undefined) ?? Infinity;
    return [...roles]
      .filter(
        (role) => !failovers.some((one) => one.fault === id && one.role === role && one.at && one.at.min <= endMs),
      )
      .map((role): Doubt => ({ code: "no-failover", fault: id, role }));
  });
}

/** An outage that begins later than this was not the direct effect of a fault. */
const atOnceMs = 250;

/**
 * A fault may hit only the agent that answers a lookup, such as Patroni, and leave the server running. Its silence then
 * doesn't show that there was only one holder.
 */
export function adjustForSilentAgent(slo: SloFacts, history: History): SloFacts {
  const { rules, faults, milestones, probes, started } = history;
  if (rules < 4 || slo.verdict !== "held" || slo.form !== "always") return slo;
  const changes = holderChanges(milestones).filter(({ source }) => source === `probe ${slo.probe}`);
  const role = changes[0]?.role ?? "";
  const port = portOfLookup(started.environment.roleLookups?.[role]);
  if (port === undefined) return slo;
  const outages = probes.flatMap(({ streams }) => streams.flatMap((one) => (one.indirect ? [] : one.outages)));
  for (const fault of faults) {
    const name = holderBefore(fault, changes) ?? "";
    const isAgent = ({ id, unit }: Target): boolean =>
      unit === undefined &&
      (fault.records?.get(id)?.requires ?? []).some(
        (one) => one.code === "fault-check" && String(one.ports) === String(port),
      );
    const { min, max } = faultBar(fault);
    if (
      fault.targets.some((target) => isCalled(target, name) && isAgent(target)) &&
      changes.some(({ at, holders, silent }) => at.max > min && holders.length > 0 && silent.includes(name)) &&
      !outages.some(({ start }) => start.max >= min && start.min <= max + atOnceMs)
    )
      return { ...slo, verdict: "inconclusive", used: null, basis: { code: "silent-agent", role, name } };
  }
  return slo;
}
