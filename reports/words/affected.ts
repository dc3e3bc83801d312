// Whom an outage affected, and what was failing before the fault.
import { count, listedInProse } from "../../runner/core/counts.ts";
import { roughTime } from "../../runner/core/durations.ts";
import type { Outage, RunFacts } from "../../runner/judging/index.ts";
import { watchedBy } from "./probes.ts";
import { sentence, was } from "./sentences.ts";

type Partial = NonNullable<Outage["partial"]>;

const maxNames = 4;

/** `33%`. A share is a sample, so decimals would claim too much. */
export function shareInWords({ share }: Partial): string {
  return `${Math.min(99, Math.max(1, Math.round(100 * share)))}%`;
}

function namesOf(clients: readonly string[]): string {
  const more = clients.length - maxNames;
  return listedInProse(more > 1 ? [...clients.slice(0, maxNames), `${more} more`] : clients);
}

/** For charts and tables: `33% (partition 7)`, or `all`. */
export function affectedBy({ partial }: Outage): string {
  if (!partial) return "all";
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
      return outage?.partial && outage.length.min > 0 ? { name, outage, partial: outage.partial } : [];
    })
    .toSorted((a, b) => b.outage.lengthMs - a.outage.lengthMs)[0];
  if (!longest) return [];
  const { name, partial } = longest;
  const { clients } = partial;
  const { label } = watchedBy(name, run);
  const share = `${shareInWords(partial)} of the requests`;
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
