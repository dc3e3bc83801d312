import { count, listedInProse } from "../../runner/core/counts.ts";
import { roughTime, time } from "../../runner/core/durations.ts";
import type { JudgedObserver, RunFacts, SharedOutage, SloFacts } from "../../runner/judging/index.ts";
import { clauses, firstLabel, was } from "./sentences.ts";
import { moment } from "./times.ts";

const nameOf = (name: string): string => (name === "here" ? "firedrill's own machine" : name);
const namesOf = (some: readonly { readonly name: string }[]): string =>
  listedInProse(some.map(({ name }) => nameOf(name)));

/**
 * Which of a probe's observers saw its worst outages, and what the others have to say. Whole sentences, as they begin
 * with names; none if all observers were there and saw no outage.
 */
export function whoSawWhat(probe: string, { observers, probes }: RunFacts): string[] {
  const all = (observers?.all ?? []).flatMap((one) => {
    const saw = one.saw.filter((seen) => seen.probe === probe);
    return saw.length === 0 ? [] : [{ ...one, unknownMs: Math.max(...saw.map(({ unknownMs }) => unknownMs)) }];
  });
  const outages = (observers?.outages ?? [])
    .filter((one) => one.probe === probe)
    .sort((a, b) => b.lengthMs - a.lengthMs);
  const worst = outages.filter(({ lengthMs }) => lengthMs >= outages[0]!.lengthMs / 2);
  const alike = [...Map.groupBy(worst, ({ by }) => by.join()).values()].slice(0, 2);
  const noun = all.every(isZone) ? "zone" : "observer";
  const whoOf = ({ by }: SharedOutage): string => {
    if (by.length === all.length && by.length > 1) return `${by.length === 2 ? "Both" : `All ${by.length}`} ${noun}s`;
    return by.length > 3 ? `${by.length} of ${count(all.length, noun)}` : listedInProse(by.map(nameOf));
  };
  const isEtcd = probes.find(({ name }) => name === probe)?.kind === "etcd-write";

  const others = all.filter(({ name }) => !alike.some(([one]) => one!.by.includes(name)));
  const quiet = others.filter(({ unknownMs, saw }) => unknownMs === 0 && !saw.some(hasFailed));
  const isRest = quiet.length > 1 && quiet.length === others.length;
  const rest = isRest ? `The other ${noun}s` : quiet.length > 3 ? count(quiet.length, noun) : namesOf(quiet);
  const unknown = all.filter(({ unknownMs }) => unknownMs > 0);
  const unknownFor = `${unknown.length > 1 ? "up to " : ""}${roughTime(Math.max(0, ...unknown.map(({ unknownMs }) => unknownMs)))}`;
  const hit = all.filter((one) => one.hitBy !== undefined && (unknown.includes(one) || !others.includes(one)));
  const plural = hit.length === 1 ? "" : "s";
  return [
    ...alike.map((some) => `${whoOf(some[0]!)} ${troubleOf(some, isEtcd)} for ${lengthOf(some)}.`),
    alike.length > 0 && quiet.length > 0 && `${rest} noticed nothing.`,
    unknown.length > 0 && `Nothing is known from ${namesOf(unknown)} for ${unknownFor}.`,
    hit.length > 0 &&
      `${hit.every(isZone) ? `The observer${plural} in` : `Observer${plural}`} ${namesOf(hit)} ran inside what was hit.`,
  ].filter((sentence) => sentence !== false);
}

const isZone = ({ name, zone }: Pick<JudgedObserver, "name" | "zone">): boolean => name === zone;
const hasFailed = ({ segments }: JudgedObserver["saw"][number]): boolean =>
  segments.some(({ value, toMs }) => value === "bad" && toMs >= 0);

function troubleOf(some: readonly SharedOutage[], isEtcd: boolean): string {
  const [{ probe, why }] = some as [SharedOutage];
  const targets = [...new Set(some.map(({ target }) => target))].sort();
  if (isEtcd)
    return `couldn't write to ${listedInProse(targets.map((one) => (one === probe ? "etcd" : one.slice(probe.length + 1))))}`;
  return `${/^(\d|wrong answer)/.test(why) ? "got errors from" : "couldn't reach"} ${listedInProse(targets)}`;
}

function lengthOf(some: readonly SharedOutage[]): string {
  const [{ length, lengthMs, by }] = some as [SharedOutage];
  const max = Math.max(...some.map((one) => one.length.max));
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
