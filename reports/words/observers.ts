import { count, listedInProse } from "../../runner/core/counts.ts";
import { roughTime, time } from "../../runner/core/durations.ts";
import type { JudgedObserver, RunFacts, SharedOutage, SloFacts } from "../../runner/judging/index.ts";
import { clauses, firstLabel, was } from "./sentences.ts";

const nameOf = (name: string): string => (name === "here" ? "firedrill's own machine" : name);
const namesOf = (some: readonly { readonly name: string }[]): string =>
  listedInProse(some.map(({ name }) => nameOf(name)));

/**
 * Which of a probe's observers saw its worst outage, and what the others have to say. Whole sentences, as they begin
 * with names; none if all observers were there and saw no outage.
 */
export function whoSawWhat(probe: string, { observers, probes }: RunFacts): string[] {
  const all = (observers?.all ?? []).flatMap((one) => {
    const saw = one.saw.filter((seen) => seen.probe === probe);
    return saw.length === 0 ? [] : [{ ...one, saw, unknownMs: Math.max(...saw.map(({ unknownMs }) => unknownMs)) }];
  });
  const [worst] = (observers?.outages ?? [])
    .filter((one) => one.probe === probe)
    .sort((a, b) => b.lengthMs - a.lengthMs);
  const unknown = all.filter(({ unknownMs }) => unknownMs > 0);
  const gone =
    unknown.length === 0
      ? []
      : [
          `Nothing is known from ${namesOf(unknown)} for ${unknown.length > 1 ? "up to " : ""}${roughTime(Math.max(...unknown.map(({ unknownMs }) => unknownMs)))}.`,
        ];
  const hit = all.filter((one) => one.hitBy !== undefined && (unknown.includes(one) || worst?.by.includes(one.name)));
  const caveat =
    hit.length === 0
      ? []
      : [
          `The ${hit.length === 1 ? "observer" : "observers"} ${hit.every(isZone) ? "in " : ""}${namesOf(hit)} ran inside what was hit.`,
        ];
  if (!worst) return [...gone, ...caveat];

  const noun = all.every(isZone) ? "zone" : "observer";
  const who =
    worst.by.length === all.length && all.length > 1
      ? `${all.length === 2 ? "Both" : `All ${all.length}`} ${noun}s`
      : worst.by.length > 3
        ? `${worst.by.length} of ${count(all.length, noun)}`
        : listedInProse(worst.by.map(nameOf));
  const others = all.filter(({ name }) => !worst.by.includes(name));
  const quiet = others.filter(
    ({ unknownMs, saw }) =>
      unknownMs === 0 && saw.every(({ segments }) => segments.every(({ value, toMs }) => value !== "bad" || toMs < 0)),
  );
  const rest =
    quiet.length > 1 && quiet.length === others.length
      ? `The other ${noun}s`
      : quiet.length > 3
        ? count(quiet.length, noun)
        : namesOf(quiet);
  return [
    `${who} ${troubleOf(worst, probes.find(({ name }) => name === probe)!.kind)} for ${lengthOf(worst)}.`,
    ...(quiet.length > 0 ? [`${rest} noticed nothing.`] : []),
    ...gone,
    ...caveat,
  ];
}

const isZone = ({ name, zone }: Pick<JudgedObserver, "name" | "zone">): boolean => name === zone;

function troubleOf({ probe, target, why }: SharedOutage, kind: string): string {
  if (kind === "etcd-write") return `couldn't write to ${target === probe ? "etcd" : target.slice(probe.length + 1)}`;
  return /^(\d|wrong answer)/.test(why) ? `got errors from ${target}` : `couldn't reach ${target}`;
}

function lengthOf({ length: { min, max }, lengthMs, by }: SharedOutage): string {
  if (max === Infinity) return `at least ${roughTime(min, "down")}`;
  return by.length > 1 || max - min > max / 10 ? `up to ${roughTime(max, "up")}` : roughTime(lengthMs);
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
    clockMs > 0 && `clock ± ${time(clockMs, "up")}`,
  );
}
