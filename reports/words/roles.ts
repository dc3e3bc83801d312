import { listedInProse } from "../../runner/core/counts.ts";
import { roughTime } from "../../runner/core/durations.ts";
import { faultTraits } from "../../runner/core/recorded-traits.ts";
import type { Target } from "../../runner/core/index.ts";
import type { RunFacts } from "../../runner/judging/index.ts";

/** `the primary (db-2)`, `postgres on the primary (db-2, then db-1)`; undefined unless all were hit for one role. */
export function holderInWords(targets: readonly Target[]): string | undefined {
  const role = targets[0]?.holds;
  if (role === undefined || targets.some(({ holds }) => holds !== role)) return undefined;
  // A process is named after its machine: `postgres on db-2`.
  const parts = targets.map(({ kind, name }) => (kind === "process" ? name.split(/ on (?!.* on )/) : ["", name]));
  const [processes, places] = [0, 1].map((index) => [...new Set(parts.map((part) => part[index]))]);
  if (processes!.length > 1) return undefined;
  const process = processes![0] ? `${targets[0]!.unit === undefined ? "process" : "unit"} ${processes![0]} on ` : "";
  return `${process}the ${role} (${places!.join(", then ")})`;
}

const maxFailovers = 3;

/** Where each role went, and for how long it had several holders, a clause each. */
export function failoversInWords({ failovers = [], roles = [], run, verdict }: RunFacts): string[] {
  const isDoubted = (id: string): boolean =>
    verdict.doubts.some((one) => one.code === "no-failover" && one.fault === id);
  const moves = failovers
    .filter(({ fault, to }) => !isDoubted(fault) && (to !== null || run.outcome === "finished"))
    .map(({ role, from, to, last }) =>
      to === null
        ? `nobody took over from ${from} as the ${role}${verdict.value === "held" ? ", so no failover was tested" : ""}`
        : `the role ${role} moved from ${from} to ${to}${last ? `, and ${last === from ? "back" : `on to ${last}`}` : ""}`,
    );
  const splits = roles.flatMap(({ role, segments }) => {
    const shared = segments.filter(({ holders }) => holders.length > 1);
    const names = [...new Set(shared.flatMap(({ holders }) => holders))];
    return shared.length === 0
      ? []
      : `the role ${role} was held by ${listedInProse(names)} at once for about ${roughTime(totalMsOf(shared))}`;
  });
  return [...[...new Set(moves)].slice(0, maxFailovers), ...new Set(splits)];
}

/** Whether a fault hit the holder of a Lease, and for how long nobody led, a clause each. */
export function electionsInWords({ elections = [], faults }: RunFacts): string[] {
  const told = elections
    .toSorted((a, b) => (b.leaderless?.min ?? -1) - (a.leaderless?.min ?? -1))
    .flatMap(({ fault, lease, workload, from, wasHit, leaderless }) => {
      const held = `pod ${from} held Lease ${lease}`;
      if (leaderless?.max === Infinity)
        return `${held}, and nobody has led ${workload} since, for at least ${roughTime(leaderless.min, "down")}`;
      if (leaderless)
        return `${held}, and nobody led ${workload} for ${roughTime((leaderless.min + leaderless.max) / 2)}`;
      if (wasHit) return `${held}, which never lapsed`;
      // Most leaders have nothing to do with the loss of some node.
      const isOnPods = faults.find(({ id }) => id === fault)?.targets.every(({ kind }) => kind === "pod");
      return isOnPods ? `${held} and was not hit, so no election was tested` : [];
    });
  return [...new Set(told)].slice(0, maxFailovers);
}

export function missedFailoverInWords({ fault, role }: { fault: string; role: string }, run: RunFacts): string {
  const found = run.failovers?.find((one) => one.fault === fault && one.role === role);
  if (!found) return `nobody could see whether the role ${role} moved during fault “${fault}”`;
  const what = found.to
    ? `the role ${role} only moved from ${found.from} to ${found.to} after fault “${fault}” was undone`
    : `nobody took over from ${found.from} as the ${role} during fault “${fault}”`;
  const cause = run.faults.find(({ id }) => id === fault);
  const isByPolicy =
    cause && faultTraits(cause.kind, run).cutsOffPeers && cause.targets.some(({ kind }) => kind === "pod");
  const besides = isByPolicy
    ? "and that the network plugin also cuts open connections"
    : "or give the fault failover: optional";
  return `${what}, so no failover was shown. Check that one can happen in that time, ${besides}`;
}

function totalMsOf(segments: readonly { readonly fromMs: number; readonly toMs: number }[]): number {
  return segments.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0);
}

/** Who could not be asked for a role, a clause for each role that wasn't seen to have two holders anyway. */
export function silentCandidates({ roles = [] }: RunFacts): string[] {
  return roles.flatMap(({ role, segments }) => {
    const blind = segments.filter(({ silent, toMs }) => silent.length > 0 && toMs > 0);
    const names = [...new Set(blind.flatMap(({ silent }) => silent))];
    if (names.length === 0 || segments.some(({ holders }) => holders.length > 1)) return [];
    return `a second ${role} can't be ruled out for the ${roughTime(totalMsOf(blind), "up")} in which ${names.join(" or ")} could not be asked`;
  });
}

/** Who led etcd, or held a role, over time. */
export interface HolderLane {
  readonly name: string;
  readonly detail: string;
  readonly segments: readonly {
    readonly fromMs: number;
    readonly toMs: number;
    readonly holders: readonly string[];
    readonly isUnknown?: boolean;
    /** On its block, in its tooltip, and at the crosshair. */
    readonly short: string;
    readonly long: string;
    readonly text: string;
  }[];
}

export function holderLanes({ leader: terms, roles = [] }: Pick<RunFacts, "leader" | "roles">): HolderLane[] {
  const ofEtcd: HolderLane = {
    name: roles.length > 0 ? "etcd leader" : "leader",
    detail: "and its term",
    segments: terms.map(({ leader, term, ...span }) => ({
      ...span,
      holders: leader === null ? [] : [leader],
      short: leader === null ? "none" : `${leader} · ${term}`,
      long: `${leader ?? "none"} in term ${term}`,
      text: leader === null ? `none (term ${term})` : `${leader}, term ${term}`,
    })),
  };
  const ofRoles = roles.map(({ role, segments }): HolderLane => ({
    name: role,
    detail: "its holder",
    segments: segments.map(({ holders, silent, ...span }) => {
      const isUnknown = holders.length === 0 && silent.length > 0;
      const who = holders.length > 0 ? listedInProse(holders) : isUnknown ? "unknown" : "none";
      const text = silent.length === 0 ? who : `${who} (no answer from ${listedInProse(silent)})`;
      return { ...span, holders, isUnknown, short: text, long: text, text };
    }),
  }));
  return [...ofRoles, ofEtcd].filter(({ segments }) => segments.length > 0);
}
