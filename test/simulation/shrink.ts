import type { Kinds } from "../../runner/kinds/kinds.ts";
import { violationsOf } from "./invariants.ts";
import type { DrawnLife, Weather } from "./life.ts";
import { fair, live } from "./live.ts";

/** Variants with one thing removed. */
function* simpler(life: DrawnLife): Generator<DrawnLife> {
  const { accidents, platform, weather, drill } = life;
  const { faults } = drill;
  const slos = drill["slos"] as readonly object[];
  for (const accident of accidents) yield { ...life, accidents: accidents.filter((one) => one !== accident) };
  if (faults.length > 1)
    for (const fault of faults) yield { ...life, drill: { ...drill, faults: faults.filter((one) => one !== fault) } };
  if (slos.length > 1)
    for (const slo of slos) yield { ...life, drill: { ...drill, slos: slos.filter((one) => one !== slo) } };
  for (const key of Object.keys(fair) as (keyof Weather)[])
    if (weather[key] !== fair[key]) yield { ...life, weather: { ...weather, [key]: fair[key] } };
  for (const key of Object.keys(life.policy ?? {}))
    yield { ...life, policy: Object.fromEntries(Object.entries(life.policy!).filter(([one]) => one !== key)) };
  if (life.hasWatchdog) yield { ...life, hasWatchdog: false };
  if (life.hasRealClients) yield { ...life, hasRealClients: false };
  if (platform.sabotage && platform.sabotage.length > 0) yield { ...life, platform: { ...platform, sabotage: [] } };
  if (platform.oddities && platform.oddities.length > 0) yield { ...life, platform: { ...platform, oddities: [] } };
  const { events, ...probes } = drill["probes"] as Readonly<Record<string, object>>;
  if (platform.cluster?.hasEvents && events) {
    const others = slos.filter((slo) => !("probe" in slo) || slo.probe !== "events");
    yield {
      ...life,
      platform: { ...platform, cluster: { ...platform.cluster, hasEvents: false } },
      drill: { ...drill, probes, slos: others },
    };
  }
  if (platform.cluster?.hasMesh)
    yield { ...life, platform: { ...platform, cluster: { ...platform.cluster, hasMesh: false } } };
  if (platform.cluster) yield { ...life, platform: { ...platform, cluster: undefined } };
  if (platform.late) yield { ...life, platform: { ...platform, late: undefined } };
  if (platform.deletesDisks.length > 0) yield { ...life, platform: { ...platform, deletesDisks: [] } };
  if (platform.unhealed.length > 0) yield { ...life, platform: { ...platform, unhealed: [] } };
  if (platform.hasLearner) yield { ...life, platform: { ...platform, hasLearner: false } };
  if (platform.membersByZone.some((members) => members > 1))
    yield { ...life, platform: { ...platform, membersByZone: [1, 1, 1] } };
}

/**
 * Removes what a life doesn't need to break the same invariant, until nothing can be removed.
 *
 * @param of the invariant's name
 */
export async function shrink(life: DrawnLife, kinds: Kinds, of: string): Promise<DrawnLife> {
  for (const smaller of simpler(life)) if (await breaks(smaller, kinds, of)) return shrink(smaller, kinds, of);
  return life;
}

async function breaks(life: DrawnLife, kinds: Kinds, of: string): Promise<boolean> {
  try {
    return violationsOf(await live(life, kinds)).some((violation) => violation.of === of);
  } catch {
    // The drill is invalid without the removed part.
    return false;
  }
}
