import type { Bar, Target } from "../../core/index.ts";
import { concerns } from "../causes/trouble.ts";
import type { RecoveryFacts, SloFacts } from "../judged-run.ts";
import type { History, ProbeHistory } from "../run-history.ts";
import { atMost, timeOf, usedOf } from "./finding.ts";

/**
 * By kind of probe: the steps at which something it counts is back. Until then, a probe that needs all of them is one
 * short.
 */
const backWith: Readonly<Record<string, readonly string[]>> = {
  "pods-ready": ["ready"],
  "workload-available": ["ready"],
  "nodes-ready": ["node ready"],
  "instances-running": ["new instance running", "machine running again"],
  "asg-capacity": ["new instance running"],
  "etcd-members": ["member caught up"],
};
/** Other keys of a selection can't be matched against a target. */
const comparable = new Set(["role", "namespace", "owner"]);

interface Away {
  readonly target: string;
  readonly length: Bar;
}

/**
 * An SLO on downtime can't be better than the recovery table if both cover the same things: control planes may report
 * a loss late. The table's extra time then goes into the error bar, and decides.
 */
export function noBetterThanTable(
  slo: SloFacts,
  probe: ProbeHistory | undefined,
  history: History,
  recoveries: readonly RecoveryFacts[],
): SloFacts {
  const limitMs = slo.slo.longestOutage ?? slo.slo.recoversWithin;
  const [measured] = slo.times ?? [];
  if (
    history.rules < 2 ||
    slo.verdict !== "held" ||
    limitMs === undefined ||
    !measured ||
    !probe ||
    wereAsked(probe, history)
  )
    return slo;
  const longest = awayIn(probe, history, recoveries).reduce<Away | undefined>(
    (a, b) => (a && a.length.min >= b.length.min ? a : b),
    undefined,
  );
  if (!longest || longest.length.min <= measured.length.max + probe.everyMs) return slo;
  const length = { min: measured.length.min, max: longest.length.max };
  return {
    ...slo,
    verdict: atMost(length, limitMs),
    measure: { code: slo.form === "longestOutage" ? "outage" : "recovery", length, bestMs: longest.length.min },
    basis: { code: "slower-target", target: longest.target, took: longest.length, reported: measured.length },
    used: usedOf(longest.length.min, limitMs),
    times: [timeOf(measured.of, length, longest.length.min)],
  };
}

/** What its pods said themselves is better than what the table has from Kubernetes. */
function wereAsked({ name }: ProbeHistory, { asked }: History): boolean {
  const workloads = asked.get(name) ?? [];
  return workloads.length > 0 && workloads.every(({ way }) => way !== undefined);
}

/** How long each thing that a probe counts was down; empty if the probe accepts fewer than all. */
function awayIn(probe: ProbeHistory, history: History, recoveries: readonly RecoveryFacts[]): Away[] {
  const spec = history.started.scenario.probes[probe.name];
  const steps = backWith[probe.kind];
  if (!spec || !steps || "atLeast" in spec || Object.keys(spec.select ?? {}).some((key) => !comparable.has(key)))
    return [];
  const isMeant = (target: Target): boolean =>
    probe.kind === "nodes-ready"
      ? target.node !== undefined && target.kind !== "pod"
      : concerns(probe, target, history);
  return history.faults.flatMap((fault) => {
    const names = new Set(fault.targets.filter(isMeant).map(({ name }) => name));
    return recoveries
      .filter((one) => one.fault === fault.id && names.has(one.target))
      .flatMap(({ target, steps: its }) => {
        const [gone, back] = [
          its.find(({ step }) => step === "fault")?.at,
          its.findLast(({ step }) => steps.includes(step))?.at,
        ];
        return gone && back
          ? [{ target, length: { min: Math.max(0, back.min - gone.max), max: back.max - gone.min } }]
          : [];
      });
  });
}
