// What one probe saw fail since the first fault, and who was affected.
import { count, listedInProse } from "../../../runner/core/counts.ts";
import { roughTime } from "../../../runner/core/durations.ts";
import type { JudgedProbe, RunFacts } from "../../../runner/judging/index.ts";
import { fractionInWords } from "../affected.ts";
import { plural } from "../nouns.ts";
import { observerName } from "../observers.ts";
import { sentBy, subjectOf, watchedBy, type Subject } from "../probes.ts";
import { parseStreamName } from "../../data/stream-name.ts";
import { total } from "../../data/probes.ts";
import { lengthInWords } from "../times.ts";
import { slowSpells } from "../../../runner/core/slowdowns.ts";
import { type ProbeFailures, failuresOf, mostHarmedStreams } from "../../data/outages.ts";

export interface Harm extends ReturnType<typeof watchedBy>, ProbeFailures {
  readonly probe: JudgedProbe;
  readonly subject: Subject;
}

/** The share of fewer requests than this says little about who was affected. */
const minSample = 10;

/** @param part of the run; by default, all from the first fault on */
export function harmOf(name: string, run: RunFacts, part?: { fromMs: number; toMs: number }): Harm {
  const probe = run.probes.find((one) => one.name === name)!;
  const wording = watchedBy(name, run);
  return { ...wording, subject: subjectOf(wording), probe, ...failuresOf(probe, part) };
}

/** `requests failed`, or `a third of the requests failed` if its longest outage was partial. */
export function whoFailed({ failed, subject, longest }: Harm): string {
  const partial = longest?.partial;
  if (!partial || partial.totalMs !== undefined) return failed;
  if (subject === "single") return `${failed} on and off`;
  return `${partial.of < minSample ? "some" : `${fractionInWords(partial.share)} of the`} ${failed}`;
}

/** Such as `70 of 214 requests failed`. */
export function failuresInWords({ probe, failed, subject, bad }: Harm): string {
  const all = total(probe, "good") + bad;
  return subject === "checks" ? `${bad} of ${all} ${failed}` : `${failed} in ${bad} of ${count(all, "check")}`;
}

/** The same, with the longest outage. */
export function harmInWords(harm: Harm): string {
  const { failed, subject, bad, outages, longest, isScattered, spanMs } = harm;
  if (!longest || (isScattered && longest.length.min === 0)) return failuresInWords(harm);
  const length = `${lengthInWords(longest.length, longest.lengthMs)}${longest.end ? "" : ", and its end was not seen"}`;
  if (bad === 0 || subject !== "checks")
    return `${failed} ${outages > 1 ? `${outages} times, the longest ` : ""}for ${length}${bad === 0 && longest.end ? "; answers were late, but none failed" : ""}`;
  // Among failures that go on and on, a few in a row are chance, and say little about what users saw.
  if (isScattered && longest.length.max < spanMs / 10)
    return `${failuresInWords(harm)}, mixed with good answers; the longest outage lasted ${length}`;
  // Late answers make an outage too, so there may be more outages than failures.
  const isCounted = outages > 1 && outages <= bad;
  const which = isCounted
    ? `the longest of ${outages} outages`
    : isScattered || outages > 1
      ? "the longest outage"
      : "the outage";
  return `${failuresInWords(harm)}; ${which} lasted ${length}`;
}

/** The longest of many short outages understates for how long users were affected. */
export function spreadInWords({ longest, spanMs, bad }: Harm): string | undefined {
  const isSpread = bad > 1 && spanMs > (longest ? Math.max(1_000, 2 * longest.length.max) : 0);
  return isSpread ? `the failures were spread over ${roughTime(spanMs)}` : undefined;
}

/** Undefined unless answers were noticeably slower than before the fault, and an outage does not account for it. */
export function slownessInWords({ probe, bad, longest }: Harm): string | undefined {
  const [worst] = slowSpells(probe).toSorted((a, b) => b.peakMs - a.peakMs);
  if (!worst) return undefined;
  // One slow answer is also measured as a stall of its own length, and answers are often slow around an outage.
  const outageMs = longest?.lengthMs ?? 0;
  if (bad === 0 ? outageMs > 2 * worst.peakMs : worst.forMs < 1.5 * outageMs) return undefined;
  const lasted = `for ${worst.hasEnded ? "about" : "at least"} ${roughTime(worst.forMs)}`;
  return `${bad > 0 ? `other answers were slow ${lasted}` : `answers were slow ${lasted}, but none failed`}: the median rose from ${roughTime(worst.usualMs)} to ${roughTime(worst.peakMs)}`;
}

const routeOf = (stream: string): string => parseStreamName(stream).path.join("/");

/** Who had the longest outage, if others were served meanwhile. */
export function affectedInWords({ probe, longest, subject, failed }: Harm, run: RunFacts): string | undefined {
  const { observers } = run;
  const { clients, byKey, totalMs, share = 1, of = 0 } = longest?.partial ?? {};
  // An outage belongs to one stream, and other streams or probes may have been served meanwhile.
  if (totalMs !== undefined && probe.streams.length === 1)
    return `at least 90% of the ${plural(sentBy(probe.name, run))} failed for about ${roughTime(totalMs)} of that time`;
  if (byKey) return `only ${fractionInWords(share)} of the keys were affected`;
  // Others may have been affected for a part of that time.
  if (clients) return `that outage mainly affected ${listedInProse(clients)}`;
  const harmed = probe.streams.flatMap(({ name, bad, badBefore = 0 }) => (bad > badBefore ? routeOf(name) : []));
  if (!observers && harmed.length > 0 && !harmed.includes("")) {
    const worst = mostHarmedStreams(probe).map(routeOf);
    if (worst.length > 0 && worst.length < harmed.length)
      return `most of the failed checks went through ${listedInProse(worst)}`;
    return harmed.length < probe.streams.length
      ? `only the checks through ${listedInProse(harmed)} failed`
      : `checks failed through ${harmed.length > 1 ? "each of " : ""}${listedInProse(harmed)}`;
  }
  const seenBy = new Set(
    observers?.outages.flatMap((one) => (one.probe === probe.name && one.length.min > 0 ? one.by : [])),
  );
  const others = (observers?.all ?? []).filter(
    ({ name, saw }) => !seenBy.has(name) && saw.some((one) => one.probe === probe.name),
  );
  const isQuiet = others.every(({ saw }) => saw.every((one) => one.probe !== probe.name || one.unknownMs === 0));
  if (seenBy.size > 0 && others.length > 0)
    return `it was seen ${isQuiet ? "only " : ""}from ${listedInProse([...seenBy].map(observerName))}`;
  return of >= minSample
    ? `during that outage, ${fractionInWords(share)} of the ${subject === "single" ? "checks failed" : failed}`
    : undefined;
}
