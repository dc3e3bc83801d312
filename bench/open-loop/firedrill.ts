/** Sends requests as the probe `http` does. Prints what it took, and how punctual it was. */
import { realClock } from "../../runner/core/clock.ts";
import { keepHeapSmall } from "../../runner/core/process.ts";
import { arrivalsAt, startOpenLoop } from "../../runner/execution/traffic/open-loop.ts";
import { Latencies } from "../../runner/judging/traffic/latencies.ts";
import { connectDns, lookupBy } from "../../runner/platform/network.ts";
import { httpSender } from "../../runner/platform/http/client.ts";
import { openPatterns } from "../../runner/platform/patterns.ts";
import { requestSchema } from "../../scenarios/traffic.ts";
import { measure, type Measured } from "./measured.ts";

export interface MeasuredLoop extends Measured {
  /** How far from their time requests were sent, in milliseconds: the 99th percentile, and the most. */
  readonly lateMs: { readonly p99: number; readonly most: number };
  /** Not sent, for lack of CPU time. */
  readonly unsent: number;
}

const [url, perSecond, seconds] = process.argv.slice(2) as [string, string, string];
// As in a run.
keepHeapSmall();
const lateness = new Latencies();
let answered = 0;
let unsent = 0;
let measuring = false;
const loop = startOpenLoop({
  sender: httpSender(requestSchema.parse({ url }), {
    lookup: lookupBy(connectDns(undefined), realClock),
    userAgent: "firedrill/bench",
    patterns: openPatterns({ clock: realClock, note: () => {} }),
    clock: realClock,
  }),
  arrivals: arrivalsAt(Number(perSecond)),
  startAtMs: realClock.now() + 100,
  windowMs: 100,
  timeoutMs: 1_000,
  clock: realClock,
  record: ({ ok, unknown }) => {
    answered += ok;
    if (measuring) unsent += unknown;
  },
  blind: () => {},
  sent: (lateMs) => {
    if (measuring) lateness.record(Math.abs(lateMs));
  },
});
const measured = await measure(Number(seconds), () => {
  measuring = !measuring;
  return answered;
});
await loop.stop();
const result: MeasuredLoop = {
  ...measured,
  lateMs: { p99: lateness.quantile(0.99).max, most: lateness.maxMs },
  unsent,
};
process.stdout.write(JSON.stringify(result));
