/** The state of a workload's scaling, from its autoscaler, its pods and their usage. */
import {
  rounded,
  type AutoscalerMetric,
  type AutoscalerState,
  type ScalingObstacle,
  type ScalingReading,
  type WatchedPod,
} from "../../../core/index.ts";
import { isActivePod, withoutPreamble } from "../../../kubernetes-model/index.ts";
import { totalAmount, type Amounts } from "../../../platform/index.ts";

/** A ready pod's latest sample. */
export interface UsageSample {
  readonly used: Amounts;
  readonly requested: Amounts | undefined;
  /** The pod was created during the run. */
  readonly isNew: boolean;
  /** The pod was ready for all the time that the sample covers. */
  readonly isWarm: boolean;
}

export interface ScalingInput {
  readonly autoscaler: AutoscalerState;
  readonly pods: readonly WatchedPod[];
  readonly samples: readonly UsageSample[];
  /** The API's words, if it refuses to create pods. */
  readonly refusal: string | undefined;
}

export function scalingReadingOf({ autoscaler, pods, samples, refusal }: ScalingInput): ScalingReading {
  const { desired, min, max, replicas, scalingTo, tolerance, obstacle, heldBack, unreadMetrics } = autoscaler;
  const alive = pods.filter(isActivePod);
  const ready = alive.filter((pod) => pod.ready).length;
  const pending = alive.filter(({ node, waits }) => node === undefined && waits?.reason === "Unschedulable");
  const terminating = pods.filter((pod) => pod.terminating).length;
  const [metric] = autoscaler.metrics
    .filter(({ name }) => !unreadMetrics?.includes(name))
    .flatMap((one) => currentValue(one, samples) ?? [])
    .sort((a, b) => b.value / b.target - a.value / a.target);
  const isAboveTarget = metric !== undefined && metric.value > metric.target * (1 + tolerance);
  const obstacles: (ScalingObstacle | false | undefined)[] = [
    // While pods are still starting, the maximum isn't what is missing.
    (obstacle?.code !== "at-maximum" || ready >= max) && obstacle,
    refusal !== undefined && alive.length < desired && refusalObstacle(refusal),
    heldBack !== undefined && { code: "held-back", detail: heldBack },
    pending[0] && { code: "no-node-fits", detail: (pending[0].waits?.message ?? "").replace(/\.(?: .*)?$/s, "") },
    keptConnections(samples),
    unreadMetrics && !isAboveTarget && { code: "unread-metric", detail: unreadMetrics.join(", ") },
  ];
  return {
    ...(metric && { metric }),
    ...(isAboveTarget && { isAboveTarget }),
    desired,
    ready,
    min,
    max,
    ...(replicas !== undefined && { replicas }),
    ...(scalingTo !== undefined && { scalingTo }),
    ...(pending.length > 0 && { pending: pending.length }),
    ...(terminating > 0 && { terminating }),
    obstacles: obstacles.flatMap((one) => one || []),
  };
}

function refusalObstacle(message: string): ScalingObstacle {
  const quota = /(?:exceeded|failed) quota: (.*)/.exec(message)?.[1];
  return quota === undefined
    ? { code: "pods-refused", detail: withoutPreamble(message) }
    : { code: "quota", detail: quota };
}

/** An autoscaler only publishes a value along with its decision, so the samples show a rise sooner. */
function currentValue(
  { name, isResource, container, unit, target, value }: AutoscalerMetric,
  samples: readonly UsageSample[],
): ScalingReading["metric"] {
  const sum = (key: "used" | "requested"): number =>
    samples.reduce((total, one) => total + totalAmount(one[key], name, container), 0);
  const sampled = unit ? Math.floor((100 * sum("used")) / sum("requested")) : rounded(sum("used") / samples.length, 3);
  const current = isResource && Number.isFinite(sampled) ? sampled : value;
  return current === undefined ? undefined : { name, value: current, target, ...(unit && { unit }) };
}

/** A pod that only answers its health checks uses less than this share of a busy one's CPU. */
const idleShare = 0.2;
/** Below this, differences between pods are noise. */
const minBusyCores = 0.02;

/** A Service balances connections, not requests: new pods stay idle if clients never open new ones. */
function keptConnections(samples: readonly UsageSample[]): ScalingObstacle | undefined {
  const cores = ({ used }: UsageSample): number => totalAmount(used, "cpu");
  const added = samples.filter(({ isNew }) => isNew);
  const old = samples.filter(({ isNew }) => !isNew);
  const [idle, busy] = [Math.max(...added.filter(({ isWarm }) => isWarm).map(cores)), Math.max(...old.map(cores))];
  if (!(idle >= 0 && busy >= minBusyCores && idle < idleShare * busy)) return undefined;
  const [idleMilli, busyMilli] = [idle, busy].map((one) => Math.ceil(one * 1_000));
  return { code: "kept-connections", detail: `${idleMilli}m of CPU, against ${busyMilli}m in an old pod` };
}
