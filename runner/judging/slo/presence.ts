import type { Measure, SloBasis } from "../facts/slo.ts";
import type { Observation } from "../observation-columns.ts";
import type { StreamHistory } from "../run-history.ts";
import {
  eachInWindow,
  failedInFlight,
  gapIn,
  notMeasured,
  uncovered,
  undecided,
  unheardOf,
  unseenIn,
  type Finding,
  type SloInput,
} from "./finding.ts";

/** `always`: no answer in the window was bad. */
export function judgeAlways(input: SloInput): Finding {
  return judgePresence(input, "bad");
}

/** `never`: no answer in the window was good. */
export function judgeNever(input: SloInput): Finding {
  return judgePresence(input, "good");
}

/** One answer of the wrong kind breaks it; it is held only when something was known throughout. */
function judgePresence({ probe, window, blind }: SloInput, breaks: "good" | "bad"): Finding {
  const wrong: { stream: StreamHistory; one: Observation }[] = [];
  let known = 0;
  let firstWhy = "";
  for (const stream of probe.streams) {
    const inFlight = breaks === "bad" ? failedInFlight(stream, window) : [];
    wrong.push(...inFlight.map((one) => ({ stream, one })));
    known += inFlight.length;
    eachInWindow(stream, window, (start, end, value, why) => {
      firstWhy ||= why;
      if (value === "unknown") return;
      known += 1;
      if (value === breaks) wrong.push({ stream, one: { start, end, value, why } });
    });
  }
  const [first] = wrong.sort((a, b) => a.one.start - b.one.start);
  const measure: Measure = { code: "answers", wrong: wrong.length, of: known };
  if (first)
    return { verdict: "broken", measure, basis: wrongAnswer(first.stream, first.one), used: 1 + wrong.length / known };
  if (known === 0) return notMeasured({ code: "no-data", stream: probe.name, why: firstWhy });
  const [unheard] = unheardOf(probe, window);
  if (unheard !== undefined) return undecided(measure, { code: "no-data", stream: unheard });
  for (const stream of probe.streams) {
    const gap = uncovered(stream, probe, window)[0] ?? unseenIn(stream, probe, window, blind)[0];
    if (gap) return undecided(measure, { code: "gap", gap: gapIn(stream.name, gap, blind) });
  }
  return { verdict: "held", measure, basis: { code: "measured" }, used: 0 };
}

function wrongAnswer({ name, outages }: StreamHistory, first: Observation): SloBasis {
  const outage =
    first.value === "bad" &&
    outages.find(({ start, end }) => start.min <= first.end && first.start <= (end?.max ?? Infinity));
  return {
    code: "wrong-answer",
    stream: name,
    atMs: Math.max(0, first.start),
    why: first.why,
    ...(outage && { outage: { length: outage.length, bestMs: outage.lengthMs } }),
  };
}
