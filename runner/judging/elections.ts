/** Workloads that elect a leader through a Lease: they have not recovered while nobody leads. */
import { isOwnedBy } from "../core/index.ts";
import type { ElectionFacts } from "./facts/targets.ts";
import { between, faultBar, hitBar, injectionsOf } from "./fault-times.ts";
import type { SloFacts } from "./judged-run.ts";
import type { FaultHistory, History, ProbeHistory } from "./run-history.ts";
import { atMost, rank, timeOf, usedOf } from "./slo/finding.ts";

export function judgeElections({ faults }: Pick<History, "faults">): ElectionFacts[] {
  return faults.filter(({ injectedMs }) => injectedMs !== null).flatMap(electionsOf);
}

function electionsOf(fault: FaultHistory): ElectionFacts[] {
  const required = fault.targets.flatMap(({ id }) => fault.records?.get(id)?.requires ?? []);
  const leases = new Map(required.filter((one) => one.code === "lease").map((one) => [one.id, one]));
  return [...leases.values()].map(({ id: lease, namespace, name: workload, holder: from }) => {
    const pod = fault.targets.find((one) => one.kind === "pod" && one.namespace === namespace && one.name === from);
    const hit = pod ? hitBar(fault, pod) : faultBar(fault);
    const about = { fault: fault.id, lease, namespace, workload, from, wasHit: pod !== undefined };
    const gaps = gapsOf(fault, lease).map(({ from: last, to, holder, checkedMs }) => {
      const end = to ?? { min: checkedMs, max: Infinity };
      const start = { min: Math.max(last.min, hit.min), max: Math.max(last.max, hit.max) };
      // A rollout reaches the leader at a time of its own choosing.
      const since = fault.targets.some(({ kind }) => kind === "workload") ? start : hit;
      return {
        ...(holder !== undefined && { to: holder }),
        leaderless: between(start, end),
        back: between(since, end),
      };
    });
    if (gaps.length === 0) return about;
    const longest = gaps.reduce((a, b) => (b.leaderless.max > a.leaderless.max ? b : a));
    return { ...about, ...longest, back: gaps.at(-1)!.back };
  });
}

/** A workload that was scaled to zero needs no leader, and then its record doesn't miss one. */
function gapsOf({ leaderless = [], checks }: FaultHistory, lease: string) {
  const isMissed = [...checks.values()].some(({ absent }) => absent.length > 0) || checks.size === 0;
  return leaderless.filter((gap) => gap.lease === lease && (gap.to !== null || isMissed));
}

/** `recoversWithin` on a workload's pods is only met once one of them leads again. */
export function adjustForLeaderElection(slo: SloFacts, history: History, probe: ProbeHistory | undefined): SloFacts {
  const { recoversWithin: limitMs, from } = slo.slo;
  const [measured] = slo.times ?? [];
  if (limitMs === undefined || !measured || !probe?.traits.recoverySteps?.includes("ready")) return slo;
  const { namespace, owner } = history.started.scenario.probes[probe.name]?.select ?? {};
  const faults = from === undefined ? history.faults : injectionsOf(from, history.faults);
  const owners = ({ workload, namespace: place }: ElectionFacts) =>
    faults.flatMap(({ targets }) => targets).find((one) => one.namespace === place && one.workload === workload)
      ?.owners;
  const [slowest] = judgeElections({ faults })
    .filter(
      (one) => (namespace ?? one.namespace) === one.namespace && isOwnedBy({ ...one, owners: owners(one) }, owner),
    )
    .flatMap(({ back, workload, lease }) => (back ? [{ back, workload, lease }] : []))
    .sort((a, b) => b.back.max - a.back.max);
  if (!slowest || slowest.back.max <= measured.length.max) return slo;
  const { back, workload, lease } = slowest;
  const length = { min: Math.max(back.min, measured.length.min), max: back.max };
  const verdict = atMost(length, limitMs);
  if (rank[verdict] < rank[slo.verdict]) return slo;
  const bestMs = length.max === Infinity ? length.min : (length.min + length.max) / 2;
  return {
    ...slo,
    verdict,
    measure:
      length.max === Infinity
        ? { code: "no-recovery", afterMs: length.min, leastMs: length.min }
        : { code: "recovery", length, bestMs },
    basis: { code: "no-leader", workload, lease },
    used: verdict === "inconclusive" && length.max === Infinity ? null : usedOf(bestMs, limitMs),
    times: [timeOf("recovery", length)],
  };
}
