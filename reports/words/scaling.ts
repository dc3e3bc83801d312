/** What an autoscaler did, and what stopped it. */
import { parseRef } from "../../runner/core/workload-ref.ts";
import type { ScalingObstacle } from "../../runner/core/index.ts";
import { count, listedInProse } from "../../runner/core/counts.ts";
import { roughTime } from "../../runner/core/durations.ts";
import type { RunFacts, ScalingFacts } from "../../runner/judging/index.ts";
import { aside, was } from "./sentences.ts";

/** A clause that can follow `because`. */
export function obstacleText(
  { code, detail }: ScalingObstacle,
  scaling: ScalingFacts | { readonly max: number },
): string {
  const texts: Readonly<Record<ScalingObstacle["code"], string>> = {
    paused: "the autoscaler is paused",
    fallback: "KEDA gets no metric, and uses its fallback replicas",
    "unread-metric": "the autoscaler can't read all its metrics",
    "no-target": "the autoscaler can't read or scale its target",
    "ambiguous-selector": "several autoscalers select the same pods",
    "scale-up-disabled": "the autoscaler is set never to scale up",
    "no-resource-request": "a container has no resource request",
    "no-metric": "the autoscaler gets no metric",
    quota: "a quota allows no more",
    "pods-refused": "Kubernetes refuses the new pods",
    "held-back": "the autoscaler's scaleUp behavior delays it",
    "no-node-fits":
      "readings" in scaling && scaling.namespace === undefined ? "EC2 has no capacity" : "no node fits the new pods",
    "kept-connections": "the new pods stay idle, as when clients keep their connections to the old ones",
    "at-maximum": `the autoscaler is at its maximum of ${scaling.max}`,
  };
  return texts[code] + aside(detail);
}

type Remedy = (scaling: Pick<ScalingFacts, "autoscaler" | "namespace">) => string;

export const scalingRemedies: Readonly<Record<ScalingObstacle["code"], Remedy>> = {
  paused: ({ autoscaler }) => `remove the annotation that pauses ${autoscaler}`,
  fallback: ({ autoscaler }) => `check the triggers of ${autoscaler}`,
  "unread-metric": ({ autoscaler }) => `check the source of each metric of ${autoscaler}`,
  "no-target": ({ autoscaler }) => `check the scaleTargetRef of ${autoscaler}`,
  "ambiguous-selector": () => "keep one autoscaler for these pods",
  "scale-up-disabled": ({ autoscaler }) => `remove scaleUp.selectPolicy from ${autoscaler}`,
  "no-resource-request": () => "give every container a request, or scale on the usage of one container",
  "no-metric": ({ autoscaler }) => `check the source of the metric of ${autoscaler}`,
  quota: () => "raise the quota",
  "pods-refused": () => "check the admission webhook or policy that refuses them",
  "held-back": ({ autoscaler }) => `relax behavior.scaleUp of ${autoscaler}`,
  "no-node-fits": ({ namespace }) =>
    namespace === undefined
      ? "allow more instance types or zones"
      : "add nodes, or check the limits of the node autoscaler and what the pods require",
  "kept-connections": () => "limit the age of connections, or balance each request with a proxy",
  "at-maximum": () => "raise the maximum",
};

export const unitOf = ({ namespace }: ScalingFacts): string => (namespace === undefined ? "machine" : "pod");

function nameOf({ namespace, target }: ScalingFacts): string {
  return namespace === undefined ? target : parseRef(target).name;
}

export function metricValue(value: number, unit = ""): string {
  return value.toLocaleString("en", { notation: "compact", maximumSignificantDigits: 3 }) + unit;
}

/** A clause for each field of a verdict that an autoscaler has something to add to. */
interface ScalingClauses {
  readonly did?: string;
  readonly why?: string | undefined;
  readonly notTested?: string;
  readonly next?: string | undefined;
}

export function scalingInWords(scaling: ScalingFacts, { verdict, run }: RunFacts): ScalingClauses {
  if (run.outcome !== "finished" || verdict.doubts.some(({ code }) => code === "load-not-sent")) return {};
  const { outcome, before, peakDesired, peakReady, peakMetric: peak, stoppedBy, delayedBy, intervention } = scaling;
  const [name, size] = [nameOf(scaling), (n: number) => count(n, unitOf(scaling))];
  const metric = aside(
    peak &&
      `${peak.name} reached ${metricValue(peak.value, peak.unit)}, and its target is ${metricValue(peak.target, peak.unit)}`,
  );
  const obstacle = {
    why: stoppedBy
      ? obstacleText(stoppedBy, scaling)
      : delayedBy && `scaling was held up for a time: ${obstacleText(delayedBy, scaling)}`,
    next: stoppedBy && scalingRemedies[stoppedBy.code](scaling),
  };
  const untested = (why: string): ScalingClauses => ({
    ...(stoppedBy && obstacle),
    notTested: `autoscaling, as ${why}`,
  });
  if (intervention && outcome === "scaled-by-others")
    return untested(
      `${intervention.by ?? "somebody else"} raised the ${intervention.raised} of ${name} to ${intervention.to}`,
    );
  if (outcome === "not-needed" || (verdict.value === "held" && peakDesired === before))
    return untested(`${name} needed no more than its ${size(before)}${metric}`);
  if (outcome === "minimum-restored") return untested(`the autoscaler only restored its minimum of ${size(peakReady)}`);
  if (outcome === "no-reaction") return { ...obstacle, did: `the autoscaler left ${name} at ${size(before)}${metric}` };
  const { ready } = scaling.readings.at(-1)!;
  const end = scaling.scaledBack ? ", and back" : `; it had ${ready} when the run ended`;
  const did =
    peakDesired > peakReady
      ? `the autoscaler asked for ${size(peakDesired)} of ${name}, but only ${peakReady} ${was(peakReady)} ready${ready > peakReady ? ` in time${end}` : ""}`
      : peakReady > before
        ? `the autoscaler scaled ${name} from ${before} to ${size(peakReady)}${end}`
        : `the autoscaler left ${name} at ${size(peakReady)}`;
  return { ...obstacle, did };
}

const awaited: Readonly<Record<string, string>> = {
  "metric rose": "the metric to rise",
  "autoscaler decided": "the autoscaler to decide",
  "waiting for a node": "a node to have room",
  "pod ready": "the new pods to become ready",
  "machine in service": "the new machines to enter service",
  "load carried": "the service to catch up",
};

/** Such as `it took 15 s for the autoscaler to decide and 14 s for the new pods to become ready`. */
export function scalingLines({ scaling = [] }: Pick<RunFacts, "scaling">): string[] {
  return scaling.flatMap((one) => {
    const { stages, rounds = 1 } = one;
    const times = stages.map(({ stage, tookMs }) => `${roughTime(tookMs)} for ${awaited[stage] ?? stage}`);
    const whose = scaling.length > 1 ? `${nameOf(one)}: ` : "";
    const total = rounds > 1 ? ` (the totals of ${rounds} rounds of scaling)` : "";
    return times.length === 0 ? [] : `${whose}it took ${listedInProse(times, times.length)}${total}`;
  });
}
