import type { Slo } from "../../scenarios/schema.ts";
import type { Target } from "../core/index.ts";
import type { History } from "./run-history.ts";
import { judgeTargets } from "./target-records.ts";
import { isOpen } from "./verdict.ts";

/** One service's share of a run that hit several. */
export interface RunPart {
  hasSlo(slo: Slo): boolean;
  hasProbe(name: string): boolean;
  hasTarget(target: Pick<Target, "kind" | "namespace" | "workload" | "group">): boolean;
}

/** The history without the other services. What casts doubt on the whole run stays, such as a gap or a failed undo. */
export function narrowed(history: History, { hasSlo, hasProbe, hasTarget }: RunPart): History {
  const { started, probes, faults, milestones, returned } = history;
  const { scenario } = started;
  const part: History = {
    ...history,
    started: {
      ...started,
      scenario: {
        ...scenario,
        probes: Object.fromEntries(Object.entries(scenario.probes).filter(([name]) => hasProbe(name))),
        slos: scenario.slos.filter(hasSlo),
      },
    },
    probes: probes.filter(({ name }) => hasProbe(name)),
    faults: faults
      .map((fault) => ({
        ...fault,
        targets: fault.targets.filter(hasTarget),
        spared: fault.spared.filter(({ target }) => hasTarget(target)),
      }))
      .filter((fault) => fault.targets.length + fault.spared.length > 0 || isOpen(fault)),
    milestones: milestones.filter(
      ({ facet, detail = {} }) =>
        (facet !== "pod" && facet !== "workload") ||
        hasTarget({
          kind: "pod",
          namespace: String(detail["namespace"]),
          workload: String(detail["workload"]),
          group: undefined,
        }),
    ),
  };
  // `returned` sums up the targets of all parts.
  const isBack = judgeTargets(part).every(({ record }) => record.state !== "not-proven");
  return returned && isBack ? { ...part, returned: { ...returned, missing: [], absent: [] } } : part;
}
