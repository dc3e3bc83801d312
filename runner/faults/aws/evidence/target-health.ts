/** A load balancer's own health checks: slow, but they need no way into the VPC. */
import { listed, type Group } from "../../../core/index.ts";
import { usuallyNoticedMs } from "../../../platform/index.ts";
import type { ReadContext, Reading, Source, Survey } from "./source.ts";

export interface TargetHealthBaseline {
  readonly source: "target-health";
  readonly targets: readonly {
    readonly id: string;
    readonly arn: string;
    readonly group: string;
    readonly registeredAs: string;
    readonly checkPort?: number | undefined;
  }[];
}

/** No call finds the target groups of a machine, and asking each one delays the injection. */
const maxGroups = 20;

/** Undefined if none of the machines is a healthy target. Pods don't count, as they may move. */
export async function surveyTargetHealth(
  { machines, effect, world, signal }: Survey,
  groups: readonly Group[],
): Promise<Source<TargetHealthBaseline> | undefined> {
  const client = await world.loadBalancing();
  const owners = groups.filter(({ name }) => machines.some(({ group }) => group === name));
  const attached = new Set(owners.flatMap(({ targetGroups = [] }) => targetGroups));
  const candidates = (await client.targetGroups(signal))
    .filter(({ balancers, targetType }) => balancers.length > 0 && ["instance", "ip"].includes(targetType))
    .sort((a, b) => Number(attached.has(b.arn)) - Number(attached.has(a.arn)));
  const targets = new Map<string, TargetHealthBaseline["targets"][number]>();
  let slowestMs = 0;
  for (const { arn, name: group, noticedMs = usuallyNoticedMs } of candidates.slice(0, maxGroups)) {
    if (targets.size === machines.length) break;
    for (const { id: registeredAs, state, checkPort } of await client.targets(arn, signal)) {
      const id = machines.find((one) => [one.id, one.address].includes(registeredAs))?.id;
      if (id === undefined || state !== "healthy" || targets.has(id)) continue;
      targets.set(id, { id, arn, group, registeredAs, checkPort });
      slowestMs = Math.max(slowestMs, noticedMs);
    }
  }
  if (targets.size === 0) return undefined;
  const names = [...new Set([...targets.values()].map(({ group }) => group))];
  return {
    baseline: { source: "target-health", targets: [...targets.values()] },
    covers: [...targets.keys()],
    says: `the health checks of target group ${listed(names, 3)}`,
    // The balancer's node in a split zone still reaches its targets, and a reboot may fit between two checks.
    showsWithinMs: effect === "split" || effect === "rebooted" ? undefined : slowestMs,
  };
}

export async function readTargetHealth(
  { targets }: TargetHealthBaseline,
  { effect, world, signal }: ReadContext,
): Promise<Reading[]> {
  const client = await world.loadBalancing();
  const readings = [...Map.groupBy(targets, ({ arn }) => arn)].map(async ([arn, some]) => {
    const now = await client.targets(arn, signal);
    return some.map(({ id, group, registeredAs, checkPort }): Reading => {
      const { state = "not registered", reason } =
        now.find((one) => one.id === registeredAs && one.checkPort === checkPort) ?? {};
      if (reason === "Target.ResponseCodeMismatch" && effect !== "rebooted")
        return { id, isHit: false, isUp: false, says: `answers the checks of target group ${group} with an error` };
      const isUp = state === "healthy";
      const isHit = isUp || state === "unhealthy" ? !isUp : undefined;
      return { id, isHit, isUp, says: `is ${isUp ? "still " : ""}${state} in target group ${group}` };
    });
  });
  return (await Promise.all(readings)).flat();
}
