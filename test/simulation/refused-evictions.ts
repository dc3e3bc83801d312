import type { Chance } from "./chance.ts";
import type { DrawnFault, DrawnLife } from "./life.ts";

const evicts = ({ kind }: DrawnFault): boolean => kind === "node-drain" || kind === "pod-evict";

/**
 * Has evictions wait for a disruption budget while the run is to end, or the time of another fault is over: by chance
 * alone that is one life in thousands.
 */
export function withRefusedEvictions(life: DrawnLife, chance: Chance): DrawnLife {
  const { platform, drill } = life;
  const { cluster } = platform;
  const [first] = drill.faults;
  if (!cluster || drill["name"] !== "drawn" || !first || !evicts(first) || !chance.happens(0.7)) return life;
  const refusing: DrawnLife = {
    ...life,
    hasWatchdog: true,
    platform: { ...platform, cluster: { ...cluster, mayBeDown: 0 } },
  };
  const drain = (within: string): DrawnFault => ({
    id: "f1",
    kind: "node-drain",
    within,
    at: "0s",
    for: `${chance.between(5, 20)}s`,
    select: { zone: "any", pick: 1 },
  });
  if (chance.happens(0.5))
    return {
      ...refusing,
      drill: { ...drill, faults: [drain("90s")] },
      accidents: [{ what: "interrupted", atMs: chance.between(5_000, 30_000) }],
    };
  const select = { namespace: "shop", owner: "deployment/web", pick: 1 };
  const faults = [drain("5s"), { id: "f2", kind: "pod-evict", within: `${chance.between(60, 90)}s`, at: "1s", select }];
  return { ...refusing, drill: { ...drill, faults } };
}
