/** Whether anything shows that the faults reached what the SLOs are about. */
import { idInDrill, linkName, maxLinkNames, slowSpells, type Link } from "../core/index.ts";
import type { TargetFacts } from "./facts/targets.ts";
import { faultBar } from "./fault-times.ts";
import type { JudgedProbe, SloFacts } from "./judged-run.ts";
import { isMeasured, type FaultHistory, type History, type StreamHistory } from "./run-history.ts";

export interface Unreached {
  /** What was hit, if no SLO watches any of it, and none noticed. */
  readonly targets: readonly string[];
  /** A probe may still depend on them, as nobody can see what serves it. */
  readonly isOpaque: boolean;
  /** Otherwise, the SLOs about a recovery that had nothing to recover from, as the plan knew. */
  readonly slos: readonly string[];
}

const reached: Unreached = { targets: [], isOpaque: false, slos: [] };

export function unreachedOf(
  history: History,
  slos: readonly SloFacts[],
  records: readonly TargetFacts[],
  probes: readonly JudgedProbe[],
): Unreached {
  const faults = history.faults.filter((fault) => fault.injectedMs !== null && !isMeasured(fault));
  const links = history.plan?.links ?? [];
  if (history.rules < 5 || faults.length === 0 || links.length === 0) return reached;
  const fromMs = Math.min(...faults.map((fault) => faultBar(fault).min));
  // A probe notices a fault by failing, or by a lasting slowdown. A single slow answer may be chance.
  const hasNoticed = (probe: string): boolean =>
    probes.some((one) => one.name === probe && slowSpells(one).some(({ isSteady }) => isSteady)) ||
    history.probes.some(
      ({ name, streams }) =>
        name === probe &&
        streams.some(
          ({ outages, observations }) =>
            outages.some(({ start }) => start.max >= fromMs) || hasFailedSince(fromMs, observations),
        ),
    );
  const isShown =
    links.some((link) => faults.some((fault) => isHitThrough(link, fault))) ||
    links.some(({ probe }) => hasNoticed(probe)) ||
    // These only show during the run: that requests use a dependency, that consumers met an event, and who is a broker.
    slos.some(({ exercise }) => exercise !== undefined) ||
    faults.some(({ noticed }) => noticed?.by.code === "got-past") ||
    (history.events.size > 0 && records.some(isBroker));
  if (!isShown) {
    const names = faults.flatMap(({ targets, surge }) =>
      surge ? `the load of probe ${surge.probe}` : targets.map(linkName),
    );
    return { targets: [...new Set(names)], isOpaque: links.some(({ isOpaque }) => isOpaque), slos: [] };
  }
  const isMissed = ({ probe, form }: SloFacts): boolean => {
    const own = links.filter((link) => link.probe === probe);
    return (
      form === "recoversWithin" && own.length > 0 && own.every(({ reach }) => reach === "no") && !hasNoticed(probe)
    );
  };
  return { ...reached, slos: slos.filter(isMissed).map(({ name }) => name) };
}

function hasFailedSince(fromMs: number, observations: StreamHistory["observations"]): boolean {
  let hasFailed = false;
  observations.each((_start, end, value) => {
    hasFailed ||= value === "bad" && end >= fromMs;
  });
  return hasFailed;
}

/** Pods may have left a node between the plan and its drain. */
function isHitThrough({ fault: id, reach, through = [] }: Link, fault: FaultHistory): boolean {
  if (reach !== "yes" || idInDrill(fault) !== id) return false;
  const { targets } = fault;
  const isComplete = through.length <= maxLinkNames && targets.some(({ kind }) => kind === "node");
  return !isComplete || targets.some((target) => through.includes(linkName(target)));
}

function isBroker({ before }: TargetFacts): boolean {
  return before.some((one) => one.code === "in-sync" && !one.isIndirect);
}
