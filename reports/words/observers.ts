import { count, listedInProse } from "../../runner/core/counts.ts";
import { roughTime, time } from "../../runner/core/durations.ts";
import type { JudgedObserver, RunFacts, SharedOutage, SloFacts } from "../../runner/judging/index.ts";
import { traitsOf } from "./probes.ts";
import { clauses, firstLabel, was } from "./sentences.ts";
import { moment } from "./times.ts";

const nameOf = (name: string): string => (name === "here" ? "firedrill's own machine" : name);
const namesOf = (some: readonly { readonly name: string }[]): string =>
  listedInProse(some.map(({ name }) => nameOf(name)));

/**
 * Which observers saw the worst outages of these probes, and what the others have to say. Whole sentences, as they
 * begin with names; none if all observers were there and saw no outage.
 */
export function whoSawWhat(probes: readonly string[], run: RunFacts): string[] {
  const all = observersOf(probes, run);
  const troubles = probes.flatMap((probe) => (isToldByObservers(probe, run) ? worstOutages(probe, run) : []));
  const others = all.filter(({ name }) => !troubles.some(([one]) => one!.by.includes(name)));
  // "Nothing" goes for all that an observer watched, not only for these probes.
  const quiet = others.filter(({ saw }) => saw.every(isUneventful));
  const isRest = quiet.length > 1 && quiet.length === others.length;
  const noun = nounOf(all);
  const rest = isRest ? `The other ${noun}s` : quiet.length > 3 ? count(quiet.length, noun) : namesOf(quiet);
  const gapsOf = ({ saw }: JudgedObserver): Seen[] =>
    saw.filter(({ probe, unknownMs }) => probes.includes(probe) && unknownMs > 0);
  const unknown = all.filter((one) => gapsOf(one).length > 0);
  const hit = all.filter(
    (one) =>
      one.hitBy !== undefined &&
      (unknown.includes(one) || !others.includes(one) || (all.length === 1 && quiet.length === 0)),
  );
  const plural = hit.length === 1 ? "" : "s";
  return [
    ...new Set(troubles.map((some) => `${whoOf(some[0]!, run)} ${troubleOf(some, run)} for ${lengthOf(some, run)}.`)),
    troubles.length > 0 && quiet.length > 0 && `${rest} noticed nothing.`,
    unknown.length > 0 &&
      `Nothing is known from ${namesOf(unknown)} for ${unknown.length > 1 ? "up to " : ""}${unknownTime(unknown.flatMap(gapsOf))}.`,
    hit.length > 0 &&
      `${hit.every(isZone) ? `The observer${plural} in` : `Observer${plural}`} ${namesOf(hit)} ran inside what was hit.`,
  ].flatMap((sentence) => (sentence === false ? [] : sentence.replace(/^clients of /, "Clients of ")));
}

/** With a single observer, it adds nothing to say who saw an outage. */
export function isToldByObservers(name: string, run: RunFacts): boolean {
  return observersOf([name], run).length > 1 && run.observers!.outages.some(({ probe }) => probe === name);
}

/** What to try if there was no baseline because requests didn't arrive. */
export function routeHint({ run: { ending }, probes }: RunFacts): string[] {
  const denied = probes.find(({ name }) => ending?.code === "no-baseline" && ending.denied?.includes(name));
  if (denied)
    return [
      `Unless the application itself denies these requests, an authorization policy of the mesh does: admit the observers' service account to Service ${denied.service}.`,
      "With the right to read Linkerd's policies, firedrill plan prints what to apply.",
    ];
  for (const { stream, why = "" } of ending?.code === "no-baseline" ? ending.troubles : []) {
    const { service, internalHost } = probes.find(({ name }) => name === stream.split("/")[0]) ?? {};
    if (!/^dns|timeout|timed out|unreachable|no answer|no address|ENOTFOUND|UNREACH/.test(why)) continue;
    if (service !== undefined && stream.includes("/"))
      return [
        `If a NetworkPolicy applies, allow pods labelled app.kubernetes.io/component=observer to reach DNS and Service ${service}.`,
      ];
    if (internalHost === undefined) continue;
    const [, name = "<name>", namespace = "<namespace>"] = /^([a-z][\w-]*)(?:\.([\w-]+))?/.exec(internalHost) ?? [];
    return [
      `If ${internalHost} can only be reached inside the cluster, replace the probe's address with “service: ${namespace}/${name}”.`,
    ];
  }
  return [];
}

type Seen = JudgedObserver["saw"][number];

const isZone = ({ name, zone }: JudgedObserver): boolean => name === zone;
const nounOf = (all: readonly JudgedObserver[]): string => (all.every(isZone) ? "zone" : "observer");

function observersOf(probes: readonly string[], { observers }: RunFacts): JudgedObserver[] {
  return (observers?.all ?? []).filter(({ saw }) => saw.some(({ probe }) => probes.includes(probe)));
}

/** Longest first, grouped by who saw them. */
function worstOutages(probe: string, { observers }: RunFacts): SharedOutage[][] {
  const outages = (observers?.outages ?? [])
    .filter((one) => one.probe === probe)
    .sort((a, b) => b.lengthMs - a.lengthMs);
  const worst = outages.filter(({ lengthMs }) => lengthMs >= outages[0]!.lengthMs / 2);
  return [...Map.groupBy(worst, ({ by }) => by.join()).values()].slice(0, 2);
}

function isUneventful({ unknownMs, segments, outages }: Seen): boolean {
  return (
    unknownMs === 0 &&
    !segments.some(({ value, toMs }) => value === "bad" && toMs >= 0) &&
    !outages.some(({ length, end }) => length.min > 0 && (end?.max ?? Infinity) > 0)
  );
}

/** A sum of short gaps must not read as one stretch, which could have hidden an outage of that length. */
function unknownTime(gaps: readonly Seen[]): string {
  const total = roughTime(Math.max(...gaps.map(({ unknownMs }) => unknownMs)));
  const longest = roughTime(Math.max(...gaps.map((one) => one.longestUnknownMs ?? one.unknownMs)));
  return total === longest ? total : `${total} in total, in gaps of up to ${longest}`;
}

function whoOf({ by, probe }: SharedOutage, run: RunFacts): string {
  const all = observersOf([probe], run);
  const noun = nounOf(all);
  if (by.length === all.length && by.length > 1) return `${by.length === 2 ? "Both" : `All ${by.length}`} ${noun}s`;
  return by.length > 3 ? `${by.length} of ${count(all.length, noun)}` : listedInProse(by.map(nameOf));
}

function troubleOf(some: readonly SharedOutage[], run: RunFacts): string {
  const [{ probe, why }] = some as [SharedOutage];
  const targets = [...new Set(some.map(({ target }) => target))].sort();
  if (traitsOf(probe, run).measuresEtcdWrites) {
    const members = targets.flatMap((one) => (one === probe ? [] : one.slice(probe.length + 1)));
    return `couldn't write to etcd${members.length > 0 ? ` through ${listedInProse(members)}` : ""}`;
  }
  const isAnswered = /^(\d|wrong answer)/.test(why);
  const service = run.probes.find(({ name }) => name === probe)?.service;
  if (service !== undefined) return `${isAnswered ? "got errors from" : "couldn't reach"} Service ${service}`;
  return `got ${isAnswered ? "errors" : "no answer"} (probe ${listedInProse(targets)})`;
}

/** The longest that one observer saw: outages that overlap in part add up to more than anybody went through. */
function lengthOf(some: readonly SharedOutage[], { observers }: RunFacts): string {
  const [{ length, lengthMs, by }] = some as [SharedOutage];
  const seen = observers!.all.flatMap(({ name, saw }) => (by.includes(name) ? saw : []));
  const own = some.flatMap(({ target, start, end }) =>
    seen
      .flatMap((one) => (one.target === target ? one.outages : []))
      .filter((one) => one.start.min >= start.min && (one.end?.max ?? Infinity) <= (end?.max ?? Infinity)),
  );
  const max = Math.max(...own.map((one) => one.length.max));
  if (max === Infinity) return `at least ${roughTime(length.min, "down")}`;
  const isExact = some.length === 1 && by.length === 1 && max - length.min <= max / 10;
  return isExact ? roughTime(lengthMs) : `up to ${roughTime(max, "up")}`;
}

export function mapCaption({ fromMs, toMs }: { readonly fromMs: number; readonly toMs: number }): string {
  return `A row for each observer, a column for each target. Each strip runs from ${moment(fromMs)} to ${moment(toMs)}; a dashed line is an injection.`;
}

/** To end an objective with. */
export function forWhom({ slo: { observers } }: SloFacts): string {
  if (observers === undefined) return "";
  return `, for ${observers === "all" ? "every observer" : observers === "any" ? "at least one observer" : `${observers} of the observers`}`;
}

export function amongInWords({ among }: SloFacts): string | undefined {
  if (!among) return undefined;
  const { held, of, needed, observer } = among;
  return `it held for ${held} of ${count(of, "observer")}, and ${needed === of ? "all" : needed} ${was(needed)} needed (the figures are from ${nameOf(observer)})`;
}

/** Where it ran, and what there is to know about it. */
export function aboutObserver({ name, zone, node, hitBy, restarts, clockMs }: JudgedObserver): string {
  return clauses(
    [zone !== name && zone, node !== undefined && firstLabel(node)].filter(Boolean).join(", "),
    hitBy !== undefined && `hit by ${hitBy}`,
    restarts > 0 && `replaced ${restarts === 1 ? "once" : `${restarts} times`}`,
    clockMs > 0 && `clock ± ${time(clockMs, "up")}`.replaceAll(" ", "\u00a0"),
  );
}
