/** What an autoscaler did, and what stopped it. */
import type { ScalingObstacle } from "../../runner/core/index.ts";
import { count } from "../../runner/core/counts.ts";
import { roughTime, time } from "../../runner/core/durations.ts";
import type { RunFacts, ScalingFacts, SloFacts } from "../../runner/judging/index.ts";
import { aside, sentence } from "./sentences.ts";
import { againstLimit } from "./slos.ts";
import { above } from "./times.ts";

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
    "no-node-fits":
      "readings" in scaling && scaling.namespace === undefined ? "EC2 has no capacity" : "no node fits the new pods",
    "kept-connections": "the new pods stay idle, as when clients keep their connections to the old ones",
    "at-maximum": `the autoscaler is at its maximum of ${scaling.max}`,
  };
  return texts[code] + aside(detail);
}

const remedies: Readonly<Record<ScalingObstacle["code"], (scaling: ScalingFacts) => string>> = {
  paused: ({ autoscaler }) => `remove the annotation that pauses ${autoscaler}`,
  fallback: ({ autoscaler }) => `check the triggers of ${autoscaler}`,
  "unread-metric": ({ autoscaler }) => `check the source of each metric of ${autoscaler}`,
  "no-target": ({ autoscaler }) => `check the scaleTargetRef of ${autoscaler}`,
  "ambiguous-selector": () => "keep one autoscaler for these pods",
  "scale-up-disabled": ({ autoscaler }) => `remove scaleUp.selectPolicy from ${autoscaler}`,
  "no-resource-request": () => "give every container a request, or scale on the usage of one container",
  "no-metric": ({ autoscaler }) => `check the source of the metric of ${autoscaler}`,
  quota: () => "raise the quota",
  "no-node-fits": ({ namespace }) =>
    namespace === undefined
      ? "allow more instance types or zones"
      : "add nodes, or check the limits of the node autoscaler and what the pods require",
  "kept-connections": () => "limit the age of connections, or balance each request with a proxy",
  "at-maximum": () => "raise the maximum",
};

export const unitOf = ({ namespace }: ScalingFacts): string => (namespace === undefined ? "machine" : "pod");

function nameOf({ namespace, target }: ScalingFacts): string {
  return namespace === undefined ? target : target.slice(target.indexOf("/") + 1);
}

export function metricValue(value: number, unit = ""): string {
  return value.toLocaleString("en", { notation: "compact", maximumSignificantDigits: 3 }) + unit;
}

/** The sentence for a surge that was carried too late, or never, if this SLO is about its requests. */
export function lateSurge(
  { probe }: SloFacts,
  run: RunFacts,
): { readonly slo: SloFacts; readonly text: string } | undefined {
  const fault = run.faults.find(({ surge }) => surge?.probe === probe);
  const slo = run.slos.find(
    (one) =>
      one.probe === probe &&
      one.form === "recoversWithin" &&
      one.verdict === "broken" &&
      (run.faults.length === 1 || one.slo.from === fault?.id),
  );
  if (!fault?.surge || !slo) return undefined;
  const factor = Number((fault.surge.peakRate / fault.surge.baseRate).toFixed(1));
  const load = `${["twice", "three times", "four times", "five times"][factor - 2] ?? `${factor} times`} its load`;
  const [timed, limitMs] = [againstLimit(slo), slo.slo.recoversWithin!];
  const deed =
    slo.measure.code === "no-recovery"
      ? `still didn't carry ${load} after ${roughTime(slo.measure.afterMs, "down")}`
      : timed && `needed ${above(timed.length, limitMs)} to carry ${load}`;
  if (!deed) return undefined;
  const streams = run.probes.find(({ name }) => name === probe)?.streams ?? [];
  const failed = streams.reduce((sum, { bad, badBefore = 0 }) => sum + bad - badBefore, 0);
  const who = run.scaling?.length === 1 ? nameOf(run.scaling[0]!) : "The service";
  return {
    slo,
    text: `${who} ${deed} (limit ${time(limitMs)})${failed > 0 ? `, and ${count(failed, "request")} failed` : ""}.`,
  };
}

/** For a held run whose only fault is a surge: when that was undone says nothing about the service. */
export function carriedWithin({ faults, slos }: RunFacts): string[] | undefined {
  const surge = faults.length === 1 ? faults[0]!.surge : undefined;
  if (!surge) return undefined;
  const slo = slos.find(({ probe, form }) => probe === surge.probe && form === "recoversWithin");
  const withinMs = (slo && againstLimit(slo))?.length.max ?? 0;
  return withinMs > 0 ? [`The load was carried within ${roughTime(withinMs, "up")}.`] : [];
}

/** Sentences for the headline of a run that finished. */
export function scalingInHeadline({ scaling = [], verdict, run }: RunFacts): string[] {
  if (run.outcome !== "finished" || verdict.doubts.some(({ code }) => code === "load-not-sent")) return [];
  return scaling.flatMap((one) => outcomeOf(one, verdict.value === "held")).map(sentence);
}

function outcomeOf(scaling: ScalingFacts, isHeld: boolean): string[] {
  const { outcome, before, peakDesired, peakReady, peakMetric: peak, stoppedBy, delayedBy } = scaling;
  const [name, size] = [nameOf(scaling), (n: number) => count(n, unitOf(scaling))];
  const metric = aside(
    peak &&
      `${peak.name} reached ${metricValue(peak.value, peak.unit)}, and its target is ${metricValue(peak.target, peak.unit)}`,
  );
  const obstacle = stoppedBy && obstacleText(stoppedBy, scaling);
  const remedy = stoppedBy ? [remedies[stoppedBy.code](scaling)] : [];
  const delay = delayedBy ? [`it was held up for a time: ${obstacleText(delayedBy, scaling)}`] : [];
  const unable = obstacle ? [`it could not have scaled: ${obstacle}`, ...remedy] : [];
  if (outcome === "scaled-by-others") {
    const { raised, to, by = "someone else" } = scaling.intervention!;
    return [`autoscaling wasn't tested on its own, as ${by} raised the ${raised} of ${name} to ${to}`, ...unable];
  }
  if (outcome === "not-needed" || (isHeld && peakDesired === before))
    return [`autoscaling wasn't tested, as ${name} needed no more than its ${size(before)}${metric}`, ...unable];
  const grown = `from ${before} to ${size(peakReady)}`;
  switch (outcome) {
    case "minimum-restored":
      return [`only the autoscaler's minimum took ${name} ${grown}, so scaling on load wasn't tested`, ...unable];
    case "scaled":
      return [`the autoscaler took ${name} ${grown}${scaling.scaledBack ? " and back" : ""}`, ...delay];
    case "stopped":
      return [
        stoppedBy?.code === "kept-connections"
          ? `scaling ${name} ${grown} didn't help: ${obstacle}`
          : `scaling ${name} stopped at ${size(peakReady)}${peakDesired > peakReady ? ` of ${peakDesired}` : ""}: ${obstacle}`,
        ...remedy,
      ];
    case "not-ready":
      return [
        `the autoscaler of ${name} asked for ${size(peakDesired)}, but no new one became ready in time`,
        ...delay,
      ];
    case "no-reaction":
      return [`the autoscaler left ${name} at ${size(before)}${metric}`, ...delay];
  }
}

/** Where the time went, below the headline: `metric rose 17 s · autoscaler decided 15 s · pod ready 14 s`. */
export function scalingLines({ scaling = [] }: Pick<RunFacts, "scaling">): string[] {
  return scaling.flatMap((one) => {
    const line = one.stages.map(({ stage, tookMs }) => `${stage} ${roughTime(tookMs)}`).join(" · ");
    return line === "" ? [] : `${scaling.length > 1 ? `${nameOf(one)}: ` : ""}${line}`;
  });
}
