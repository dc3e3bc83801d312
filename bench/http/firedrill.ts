/** Sends requests as the `http` probe does. Prints the p99 of how late they were sent, in milliseconds. */
import { realClock } from "../../runner/core/clock.ts";
import { createMask } from "../../runner/core/mask.ts";
import { keepHeapSmall } from "../../runner/core/heap.js";
import { surgeFactor } from "../../runner/core/surge.ts";
import { environmentSchema } from "../../runner/environment/environment.ts";
import { arrivalsAt, startOpenLoop } from "../../runner/execution/traffic/open-loop.ts";
import { connect } from "../../runner/platform/index.ts";
import { requestSchema } from "../../scenarios/traffic.ts";
import { recordLateness } from "./lateness.ts";

const [url, perSecond, seconds, token, ramp] = process.argv.slice(2) as [string, string, string, string?, string?];
const environment = environmentSchema.parse({
  name: "bench",
  traffic: { hosts: ["127.0.0.1"], maxRate: `${perSecond}/s`, maxRequests: 1e7 },
  ...(token && { credentials: { [new URL(url).origin]: { token } } }),
});
const world = connect(environment, { run: "bench", version: "0", clock: realClock, mask: createMask(), variables: {} });
const headers = token ? { "idempotency-key": "{{uuid}}" } : {};
const sender = (await world.http()).sender(requestSchema.parse({ url, headers }));
await sender.ready?.();
// As in a run.
keepHeapSmall();
const peakRate = Number(perSecond);
const lateness = recordLateness(peakRate, Number(seconds));
const startAtMs = realClock.now() + 100;
const [baseRate = peakRate, afterMs = 0, rampMs = 0] = ramp?.split(",").map(Number) ?? [];
const surges = ramp ? [{ probe: "bench", baseRate, peakRate, rampMs, fromMs: startAtMs + afterMs }] : [];
const loop = startOpenLoop({
  sender,
  arrivals: arrivalsAt(baseRate),
  rateFactor: (atMs) => surgeFactor("bench", surges, atMs),
  startAtMs,
  windowMs: 100,
  timeoutMs: 1_000,
  clock: realClock,
  record: () => {},
  blind: () => {},
  sent: (lateMs) => lateness.add(lateMs),
});
await realClock.sleep(Number(seconds) * 1e3);
await loop.stop();
await world.close();
process.stdout.write(String(lateness.p99()));
