import { expectsAlert } from "../../scenarios/alerts.ts";
import { formatDuration } from "../../scenarios/duration.ts";
import { formatRate } from "../../scenarios/values.ts";
import { Refused, type Clock, type ClusterWatch, type Inventory, type Plan } from "../core/index.ts";
import { wallsOf } from "../environment/index.ts";
import type { ProbeLimits } from "../kinds/index.ts";
import { askOnce, watchCluster, type World } from "../platform/index.ts";
import { callBudgetWarnings, listingWarnings, type ProbeCalls } from "./call-budget.ts";
import { needsApproval } from "./logins.ts";
import { withZones } from "./choose-zones.ts";
import type { PlanInput } from "./plan.ts";
import { mentioningScope } from "./scope.ts";

interface PreflightInput extends Required<Pick<PlanInput, "scenario" | "world" | "kinds" | "clock">> {
  /** A second person has approved the drill. */
  readonly isApproved?: boolean;
}

/** Returns what the probes see late or not at all. Throws ExpectedError if a probe can't work as configured. */
export async function preflightProbes(
  { scenario, world, kinds, clock, isApproved }: PreflightInput,
  plan: Plan,
  inventory: Inventory,
  walls = wallsOf(world.environment).probes,
): Promise<{ lagMs: number; extraMs: number; caveats: string[]; probeWarnings: string[] }> {
  const found = { lagMs: 0, extraMs: 0, caveats: [] as string[], probeWarnings: [] as string[] };
  const kubernetes = clusterLister(world, clock);
  const calls: ProbeCalls[] = [];
  const rates = new Map<string, number>();
  for (const [name, spec] of Object.entries({ ...scenario.probes, ...walls })) {
    const kind = kinds.probes[spec.kind];
    // Its preflight sends the drill's query.
    if (!isApproved && kind?.needs?.includes("prometheus") && needsApproval(spec, kinds, world.environment)) continue;
    const { timeout: timeoutMs = kind?.defaults.timeoutMs ?? 0, every: everyMs = kind?.defaults.everyMs ?? 0 } = spec;
    const {
      delayMs = 0,
      settleMs = 0,
      extraMs = 0,
      sampleIntervalMs = 0,
      caveats = [],
      warnings = [],
      awsCalls,
      rateLimit,
    } = (await mentioningScope(kind, spec, inventory, () =>
      kind?.preflight?.(
        { ...spec, ...withZones(spec, plan.zones) },
        { name, world, clock, timeoutMs, inventory, kubernetes, expectsAlert: expectsAlert(scenario, name) },
      ),
    )) ?? {};
    if (rateLimit) addRate(rates, name, rateLimit);
    if (awsCalls) calls.push({ ...awsCalls, probe: name, everyMs });
    found.probeWarnings.push(...listingWarnings(name, kind?.polls?.(spec), inventory));
    found.extraMs += extraMs;
    found.lagMs = Math.max(found.lagMs, delayMs + settleMs);
    found.caveats.push(...caveats.map((caveat) => `probe "${name}" ${caveat}`));
    found.probeWarnings.push(...warnings.map((warning) => `probe ${name} ${warning}`));
    const brief = scenario.faults.find((fault) => (fault.for ?? Infinity) < sampleIntervalMs);
    if (brief)
      found.caveats.push(
        `probe ${name} gets a sample every ${formatDuration(sampleIntervalMs)}, so fault ${brief.id} can fall between two samples`,
      );
  }
  found.probeWarnings.push(...callBudgetWarnings(calls));
  return found;
}

/** @throws Refused once the probes exceed the limit together */
function addRate(rates: Map<string, number>, probe: string, limit: NonNullable<ProbeLimits["rateLimit"]>): void {
  const { setting, max, perSecond } = limit;
  const total = (rates.get(setting) ?? 0) + perSecond;
  if (total > max)
    throw new Refused([
      `probe ${probe}${rates.has(setting) ? " and others" : ""} would send up to ${formatRate(total)}, counting retries, but ${setting} is ${formatRate(max)}; give a lower rate, or raise the limit`,
    ]);
  rates.set(setting, total);
}

/** Lists what the inventory doesn't have; undefined without Kubernetes. */
export function clusterLister(world: World, clock: Clock): Pick<ClusterWatch, "list"> | undefined {
  const { kubernetes } = world.environment;
  const api = async () => (await world.kubernetes()).connection;
  if (!kubernetes) return undefined;
  const cluster = watchCluster({ api, namespaces: kubernetes.namespaces, clock, note: () => {} });
  return { list: (scope) => askOnce(world, ["list", scope], () => cluster.list(scope)) };
}
