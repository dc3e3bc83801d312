// Whom an outage affected, and what was failing before the fault.
import { count, listedInProse } from "../../runner/core/counts.ts";
import { roughTime } from "../../runner/core/durations.ts";
import type { Outage, RunFacts } from "../../runner/judging/index.ts";
import { watchedBy } from "./probes.ts";
import { sentence, was } from "./sentences.ts";

type Partial = NonNullable<Outage["partial"]>;

const maxNames = 4;
/** The share of fewer requests than this says little about who was affected. */
const minSample = 10;

/** `33%`. A share is a sample, so decimals would claim too much. */
export function shareInWords({ share }: Partial): string {
  return `${Math.min(99, Math.max(1, Math.round(100 * share)))}%`;
}

function namesOf(clients: readonly string[]): string {
  const more = clients.length - maxNames;
  return listedInProse(more > 1 ? [...clients.slice(0, maxNames), `${more} more`] : clients);
}

const fractions: readonly (readonly [number, string])[] = [
  [3 / 4, "three quarters"],
  [2 / 3, "two thirds"],
  [1 / 2, "half"],
  [1 / 3, "a third"],
  [1 / 4, "a quarter"],
  [1 / 5, "a fifth"],
  [1 / 10, "a tenth"],
];

/** `about a third of the keys`: the nearest simple fraction, if the sample fits one. */
function keysInWords(partial: Partial): string {
  const distance = ([value]: (typeof fractions)[number]): number => Math.abs(value - partial.share);
  const nearest = fractions.toSorted((a, b) => distance(a) - distance(b))[0]!;
  const fits = distance(nearest) <= 0.25 * Math.min(nearest[0], 1 - nearest[0]);
  return `about ${fits ? nearest[1] : shareInWords(partial)} of the keys`;
}

/** For charts and tables: `33% (partition 7)`, or `all`. */
export function affectedBy({ partial }: Outage): string {
  if (!partial) return "all";
  if (partial.totalMs !== undefined) return `all for ${roughTime(partial.totalMs)}, ${shareInWords(partial)} overall`;
  if (partial.byKey) return keysInWords(partial);
  return `${shareInWords(partial)}${partial.clients ? ` (${namesOf(partial.clients)})` : ""}`;
}

/** For each probe with an SLO whose longest outage was partial: its share, and who it was if that is known. */
export function partialOutagesInWords(run: RunFacts): string[] {
  const probes = run.probes.filter(({ name }) =>
    run.slos.some(({ probe, form }) => probe === name && form !== "never"),
  );
  const longest = probes
    .flatMap(({ name, streams }) => {
      const outages = streams.flatMap((stream) => stream.outages).filter(({ end }) => (end?.min ?? Infinity) > 0);
      const outage = outages.toSorted((a, b) => b.lengthMs - a.lengthMs)[0];
      const isTelling = outage?.partial?.clients ?? (outage?.partial?.of ?? 0) >= minSample;
      return outage?.partial && isTelling && outage.length.min > 0 ? { name, outage, partial: outage.partial } : [];
    })
    .toSorted((a, b) => b.outage.lengthMs - a.outage.lengthMs)[0];
  if (!longest) return [];
  const { name, partial } = longest;
  const { clients } = partial;
  const { label } = watchedBy(name, run);
  const share = `${shareInWords(partial)} of the requests`;
  if (partial.totalMs !== undefined)
    return [
      sentence(
        `nobody was served for ${roughTime(partial.totalMs)} of the longest outage${label}, and ${share} failed during it`,
      ),
    ];
  if (partial.byKey) return [sentence(`only ${keysInWords(partial)} were affected${label}`)];
  return [
    sentence(
      clients
        ? `only ${namesOf(clients)} ${was(clients.length)} affected${label}: ${share}`
        : `the outage was partial${label}: it affected ${share}`,
    ),
  ];
}

/** For the probe that failed most before the first fault, unless an SLO's own reason says so. */
export function baselineInWords({ run, probes, slos, measured }: RunFacts): string[] {
  if ((run.rules ?? 1) < 5 || measured?.of === "others" || slos.some(({ basis }) => basis.code === "failing-before"))
    return [];
  const worst = probes
    .filter(({ name }) => !slos.some(({ probe, form }) => probe === name && form === "never"))
    .map(({ name, streams }) => ({
      name,
      noun: streams.some(({ requests }) => requests) ? "request" : "check",
      failed: streams.reduce((sum, { badBefore = 0 }) => sum + badBefore, 0),
      outages: streams.flatMap(({ outages }) => outages).filter(({ end, late }) => !late && end && end.min < 0),
    }))
    .toSorted((a, b) => b.failed - a.failed)[0];
  if (!worst?.failed) return [];
  const longestMs = Math.max(0, ...worst.outages.map(({ lengthMs }) => lengthMs));
  const lasted = longestMs > 0 ? `; the longest interruption lasted ${roughTime(longestMs)}` : "";
  return [
    sentence(
      `before the ${measured ? "command" : "fault"}, ${count(worst.failed, worst.noun)} of probe ${worst.name} had already failed${lasted}`,
    ),
  ];
}
