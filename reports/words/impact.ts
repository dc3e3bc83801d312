import { count } from "../../runner/core/counts.ts";
import { roughTime } from "../../runner/core/durations.ts";
import type { Bar } from "../../runner/core/index.ts";
import type { JudgedProbe, RunFacts, SloFacts } from "../../runner/judging/index.ts";
import { whoSawWhat } from "./observers.ts";
import { latencyOf, watchedBy } from "./probes.ts";
import { sentence } from "./sentences.ts";
import { againstLimit, partOf } from "./slos.ts";
import { atMost } from "./times.ts";

/** The sentences of a held headline about what the faults did to the service and its data. */
export function whatUsersNoticed(run: RunFacts): string[] {
  const byProbe = [...Map.groupBy(run.slos, ({ probe }) => probe)];
  const seen = new Map(byProbe.map(([name]) => [name, whoSawWhat(name, run)]));
  const service = byProbe.flatMap(([name, slos]) =>
    slos[0]!.counts === "attempts" || seen.get(name)!.length > 0 ? [] : serviceOf(name, slos, run),
  );
  const ofObservers = [...seen.values()].flat();
  const data = run.slos.flatMap((slo) => dataOf(slo, run));
  const walls = run.slos.flatMap(({ measure }) =>
    measure.code === "attempts"
      ? [`${measure.wall} stayed unreachable: ${count(measure.of, "attempt")}, none got through.`]
      : [],
  );
  return [
    ...new Set(ofObservers),
    ...new Set(
      [
        ...(service.length + ofObservers.length > 0 ? service : run.slos.flatMap((slo) => outageOf(slo, run))),
        ...data,
      ].map(sentence),
    ),
    ...walls,
  ];
}

/** For drills without a probe of what users see. */
function outageOf({ measure, probe }: SloFacts, run: RunFacts): string[] {
  const { failed, label } = watchedBy(probe, run);
  return measure.code === "outage" && measure.length.min > 0 ? [`${failed}${label} for ${atMost(measure.length)}`] : [];
}

function serviceOf(name: string, slos: readonly SloFacts[], run: RunFacts): string[] {
  const { failed, fine, label, probe } = watchedBy(name, run);
  if (!probe || fine === undefined) return [];
  const meant = slos.find(({ form }) => form === "never");
  if (meant) return [`${failed}${label}${partOf(meant)}, as intended`];
  const slow = slos.flatMap((slo) =>
    slo.measure.code === "latency"
      ? [
          `${latencyOf(slo.measure.worst)}${label} was ${roughTime(againstLimit(slo)!.length.max, "up")} at most${partOf(slo)}`,
        ]
      : [],
  );
  const [good, bad] = [sum(probe, "good"), sum(probe, "bad")];
  if (probe.kind === "http" && bad > 0) return [`${bad} of ${count(good + bad, "request")} failed${label}`, ...slow];
  const outages = probe.streams.flatMap((stream) => stream.outages).filter(({ end }) => (end?.max ?? Infinity) > 0);
  // An SLO also counts blind spots, and with one of those we can't say that all was fine.
  const bySlo = slos.flatMap(({ measure }) => (measure.code === "outage" ? [measure.length] : []));
  const longest = [...bySlo, ...outages.map(({ length }) => length)].reduce<Bar | undefined>(
    (a, b) => (a && a.max >= b.max ? a : b),
    undefined,
  );
  const several = probe.streams.some((stream) => stream.outages.filter(({ length }) => length.min > 0).length > 1);
  if (longest && longest.max < Infinity && (bad > 0 || longest.min > 0 || bySlo.length > 0))
    return [
      `${bad > 0 || probe.kind !== "etcd-write" ? failed : "writes stalled"}${label} for ${several ? `up to ${roughTime(longest.max, "up")} at a time` : atMost(longest)}`,
      ...slow,
    ];
  if (bad > 0) return [`${failed}${label} in ${bad} of ${count(good + bad, "check")}`, ...slow];
  const allFine =
    run.probes.every((one) => one.kind !== probe.kind || sum(one, "bad") === 0) &&
    (run.loads ?? []).every((load) => Object.keys(load.failed).length === 0);
  return [`${fine}${allFine ? "" : label}`, ...slow];
}

function dataOf(slo: SloFacts, run: RunFacts): string[] {
  const { measure, probe, form } = slo;
  if (measure.code === "lost") return [`none of ${count(measure.of, "event")} was lost${partOf(slo)}`];
  const isDurable =
    form === "consistent"
      ? run.consistency?.some((one) => one.probe === probe && one.findings.some(({ check }) => check === "durability"))
      : form === "always" && partOf(slo) === "" && watchedBy(probe, run).probe?.kind === "etcd-durability";
  return isDurable ? ["no acknowledged write was lost"] : [];
}

function sum({ streams }: JudgedProbe, of: "good" | "bad"): number {
  return streams.reduce((total, stream) => total + stream[of], 0);
}
