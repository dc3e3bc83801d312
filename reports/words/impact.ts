import { alertInWords } from "./alerts.ts";
import { count, listed } from "../../runner/core/counts.ts";
import { roughTime, time } from "../../runner/core/durations.ts";
import type { Bar } from "../../runner/core/index.ts";
import type { JudgedProbe, Outage, RunFacts, SloFacts } from "../../runner/judging/index.ts";
import { isToldByObservers, whoSawWhat } from "./observers.ts";
import { latencyOf, total, traitsOf, watchedBy } from "./probes.ts";
import { sentence, was } from "./sentences.ts";
import { againstLimit, partOf } from "./slos.ts";
import { atMost } from "./times.ts";
import { certainOutages, longestOutage } from "./verdicts.ts";
import { writesInHeadline } from "./writes.ts";

/** The sentences of a held headline about what the faults did to the service and its data. */
export function whatUsersNoticed(run: RunFacts): string[] {
  const byProbe = [...Map.groupBy(run.slos, ({ probe }) => probe)];
  const service = byProbe.flatMap(([name, slos]) =>
    slos[0]!.counts === "attempts" || isToldByObservers(name, run) ? [] : serviceOf(name, slos, run),
  );
  const ofObservers = whoSawWhat(
    byProbe.map(([name]) => name),
    run,
  );
  const data = run.slos.flatMap((slo) => dataOf(slo, run));
  const walls = run.slos.flatMap(({ measure }) =>
    measure.code === "attempts"
      ? [`${measure.wall} stayed unreachable: ${count(measure.of, "attempt")}, none got through.`]
      : [],
  );
  return [
    ...ofObservers,
    ...new Set(
      [
        ...(service.length + ofObservers.length > 0 ? service : run.slos.flatMap((slo) => outageOf(slo, run))),
        ...data,
        ...run.slos.flatMap((slo) => alertInWords(slo) ?? []),
      ].map(sentence),
    ),
    ...writesInHeadline(run),
    ...walls,
  ];
}

/** The sentences of a headline whose SLO on lost or doubled writes is broken. */
export function whatBrokeWrites({ probe: name, slo }: SloFacts, run: RunFacts): string[] {
  const { probe } = watchedBy(name, run);
  const failures =
    probe &&
    failuresOf(
      probe,
      run.slos.filter((one) => one.probe === name),
      run,
    );
  return [
    ...(failures ? [sentence(failures)] : []),
    ...writesInHeadline(run),
    ...(slo.rpo ? [`The limit on the time lost is ${time(slo.rpo)}.`] : []),
    ...(slo.duplicates ? [`The limit is ${count(slo.duplicates, "duplicate")}.`] : []),
  ];
}

/** A share doesn't tell whether the failures were scattered or an outage. Partial outages have their own sentence. */
export function outageBehindShare({ measure, probe: name }: SloFacts, run: RunFacts): string | undefined {
  const { probe, failed, label } = watchedBy(name, run);
  if (measure.code !== "share" || !probe) return undefined;
  const longest = longestOutage(certainOutages(outagesOf(probe)));
  if (!longest || longest.partial || longest.length.min < 1_000) return undefined;
  const length = longest.end ? roughTime(longest.lengthMs) : `at least ${roughTime(longest.length.min, "down")}`;
  return `${failed}${label} for ${length} in a row`;
}

/** A broken headline is about one probe. If others lost requests too, this has the sum, as in a survey's table. */
export function allFailedRequests({ probe: told }: SloFacts, run: RunFacts): string | undefined {
  const failing = run.probes
    .filter(({ name }) => traitsOf(name, run).countsRequests)
    .filter(({ name }) => run.slos.some(({ probe, form }) => probe === name && form !== "never"))
    .map(({ name, streams }) => ({ name, failed: streams.reduce((sum, { bad }) => sum + bad, 0) }))
    .filter(({ failed }) => failed > 0);
  if (failing.length < 2 || !failing.some(({ name }) => name === told)) return undefined;
  const all = failing.reduce((sum, { failed }) => sum + failed, 0);
  const parts = failing.map(({ name, failed }) => `${failed} of probe ${name}`);
  return `in all, ${count(all, "request")} failed: ${listed(parts, 4)}`;
}

/** No outage in {@link whatUsersNoticed} is given as longer than this. */
export function longestImpactMs(run: RunFacts): number {
  const lengths = run.slos.flatMap((slo) => {
    const { probe, fine } = watchedBy(slo.probe, run);
    const isTold = probe && (isToldByObservers(probe.name, run) || (fine !== undefined && slo.form !== "never"));
    return lengthsOf([slo], isTold ? outagesOf(probe) : []);
  });
  return longestOf(lengths)?.max ?? 0;
}

function outagesOf({ streams }: Pick<JudgedProbe, "streams">): Outage[] {
  return streams.flatMap((stream) => stream.outages).filter(({ end }) => (end?.max ?? Infinity) > 0);
}

/** An SLO's figure also covers gaps in the data. */
function lengthsOf(slos: readonly SloFacts[], outages: readonly Outage[]): Bar[] {
  return [
    ...slos.flatMap(({ measure }) => (measure.code === "outage" ? [measure.length] : [])),
    ...outages.flatMap(({ length, end }) => (end ? [length] : [])),
  ];
}

function longestOf(lengths: readonly Bar[]): Bar | undefined {
  return lengths.reduce<Bar | undefined>((a, b) => (a && a.max >= b.max ? a : b), undefined);
}

/** For drills without a probe of what users see. */
function outageOf({ measure, probe }: SloFacts, run: RunFacts): string[] {
  const { failed, label } = watchedBy(probe, run);
  return measure.code === "outage" && measure.length.min > 0 ? [`${failed}${label} for ${atMost(measure.length)}`] : [];
}

function serviceOf(name: string, slos: readonly SloFacts[], run: RunFacts): string[] {
  const { failed, fine, label, probe } = watchedBy(name, run);
  if (!probe || probe.expectsAlert || fine === undefined) return [];
  const meant = slos.find(({ form }) => form === "never");
  if (meant) return [`${failed}${label}${partOf(meant)}, as intended`];
  const slow = slos.flatMap((slo) =>
    slo.measure.code === "latency"
      ? [
          `${latencyOf(slo.measure.worst)}${label} was ${roughTime(againstLimit(slo)!.length.max, "up")} at most${partOf(slo)}`,
        ]
      : [],
  );
  const failures = failuresOf(probe, slos, run);
  if (failures !== undefined) return [failures, ...slow];
  // Observers' sentences name no probe, so "none failed" would seem to deny them.
  if (run.slos.some((one) => isToldByObservers(one.probe, run) && watchedBy(one.probe, run).fine === fine)) return slow;
  const since = (run.run.rules ?? 1) >= 5 && probe.streams.some(({ badBefore }) => badBefore) ? " after that" : "";
  return [`${fine}${isKindFine(probe, run) ? "" : label}${since}${blindSpotOf(slos, run)}`, ...slow];
}

/** What failed or stalled, and for how long; undefined if nothing did. */
function failuresOf(probe: JudgedProbe, slos: readonly SloFacts[], run: RunFacts): string | undefined {
  const { failed, label } = watchedBy(probe.name, run);
  const [good, bad] = [total(probe, "good"), total(probe, "bad")];
  const outages = outagesOf(probe);
  const hasEnded = outages.length > 0 && outages.every(({ end }) => end);
  const longest = hasEnded ? longestOf(lengthsOf(slos, outages)) : undefined;
  if (traitsOf(probe.name, run).countsRequests && bad > 0)
    return `${bad} of ${count(good + bad, "request")} failed${label}${longest ? inWhichOutages(probe, longest) : ""}`;
  const several = hasSeveralOutages(probe) || hasScatteredFailures(probe);
  const lasted = longest && (several ? atATime(longest) : atMost(longest));
  const isCertain = bad > 0 || certainOutages(outages).length > 0;
  if (lasted && (isCertain || lengthsOf(slos, []).length > 0))
    return `${failed}${label} for ${lasted}${isCertain ? "" : ", if at all"}`;
  return bad > 0 ? `${failed}${label} in ${bad} of ${count(good + bad, "check")}` : undefined;
}

const atATime = ({ max }: Bar): string => `up to ${roughTime(max, "up")} at a time`;

function hasSeveralOutages({ streams }: JudgedProbe, counts: (outage: Outage) => boolean = () => true): boolean {
  return streams.some((stream) => outagesOf({ streams: [stream] }).filter(counts).length > 1);
}

/** Failures since the first fault that were too short to be an outage. */
function hasScatteredFailures({ streams }: JudgedProbe): boolean {
  return streams.some(({ segments, outages }) =>
    segments
      .filter(({ value, toMs }) => value === "bad" && toMs > 0)
      .some(
        ({ fromMs, toMs }) => !outages.some(({ start, end }) => start.min <= toMs && fromMs <= (end?.max ?? Infinity)),
      ),
  );
}

/** What follows the number of failed requests. */
function inWhichOutages(probe: JudgedProbe, longest: Bar): string {
  const isScattered = hasScatteredFailures(probe);
  if (isScattered && certainOutages(outagesOf(probe)).length === 0) return "";
  // A failure shows an outage, however short. A late answer alone may not.
  const several = hasSeveralOutages(probe, ({ length, late }) => length.min > 0 || !late);
  const outages = several ? `outages of ${atATime(longest)}` : `an outage of ${atMost(longest)}`;
  return `, ${isScattered ? "some " : ""}in ${outages}`;
}

function isKindFine({ kind }: JudgedProbe, { probes, loads = [] }: RunFacts): boolean {
  return (
    probes.every((one) => one.kind !== kind || total(one, "bad") === 0) &&
    loads.every((load) => Object.keys(load.failed).length === 0)
  );
}

/** Explains why an SLO has a figure for an outage that nobody saw. Observers' gaps have a sentence of their own. */
function blindSpotOf(slos: readonly SloFacts[], { observers }: RunFacts): string {
  const gap = longestOf(lengthsOf(slos, []));
  const isSaid = observers?.all.some(({ saw }) => saw.some((one) => one.probe === slos[0]!.probe && one.unknownMs > 0));
  return gap && !isSaid ? `, but an outage of up to ${roughTime(gap.max, "up")} could have been missed` : "";
}

function dataOf(slo: SloFacts, run: RunFacts): string[] {
  const { measure, probe, form } = slo;
  if (slo.noun !== undefined) return [];
  if (measure.code === "lost" || measure.code === "time-lost")
    return [
      `${measure.events || "none"} of ${count(measure.of, "event")} ${was(measure.events || 1)} lost${partOf(slo)}`,
    ];
  const isDurable =
    form === "consistent"
      ? run.consistency?.some((one) => one.probe === probe && one.findings.some(({ check }) => check === "durability"))
      : form === "always" && partOf(slo) === "" && traitsOf(probe, run).provesDurability;
  return isDurable ? ["no acknowledged etcd write was lost"] : [];
}
