/**
 * The same outages of nginx, measured at the same time by firedrill, by Chaos Toolkit's continuous hypothesis, and by
 * a witness: `chaos-toolkit [rounds]`. Needs nginx, curl 7.84 and Python with venv.
 */
import "../test/isolation/script.ts";
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { constants, setPriority } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { startNginx } from "./chaos-toolkit/nginx.ts";
import { chaosToolkit, firedrill, installChaosToolkit, outagesOf, type Watched } from "./chaos-toolkit/tools.ts";
import { printFigures, type Figure } from "./figures.ts";
import { mean } from "./measure.ts";

const rounds = Number(process.argv[2] ?? 5);
assert.ok(Number.isInteger(rounds) && rounds > 0, "give a number of rounds, such as 5");
const lengthsMs = [200, 2_000, 20_000];
const plannedMs = Array.from({ length: rounds }, () => lengthsMs).flat();
/** The first interval of each is its default. */
const tools = [
  ...[100, 10].map((everyMs) => ({ name: "firedrill", watch: firedrill, everyMs })),
  ...[1_000, 100, 10].map((everyMs) => ({ name: "Chaos Toolkit", watch: chaosToolkit, everyMs })),
];

async function watchOutages(): Promise<{ watched: Watched[]; truth: Watched["outages"] }> {
  // Each tool's command is a request to this server, which answers after the last outage.
  const waiting: ServerResponse[] = [];
  const barrier = createServer((_, response) => waiting.push(response));
  await once(barrier.listen(0, "127.0.0.1"), "listening");
  const command = ["curl", "-sS", `http://127.0.0.1:${(barrier.address() as AddressInfo).port}/`];
  const nginx = await startNginx();
  const running = tools.map(({ watch, everyMs }) => watch({ url: nginx.url, command }, everyMs));
  try {
    while (waiting.length < tools.length)
      assert.equal(await Promise.race([sleep(100), ...running]), undefined, "a tool ended before the first outage");
    for (const ms of plannedMs) {
      // At a random point of every tool's interval.
      await sleep(2_000 + 1_000 * Math.random());
      // An exact multiple of its interval would let firedrill hit the length to the millisecond.
      await nginx.failFor(ms + 100 * Math.random());
    }
    await sleep(3_000);
    for (const response of waiting) response.end();
    return { watched: await Promise.all(running), truth: outagesOf(nginx.witnessed()) };
  } finally {
    barrier.close().closeAllConnections();
    // firedrill would wait for nginx to come back.
    await Promise.allSettled(running);
    await nginx.close();
  }
}

/**
 * The mean error of regular checks over all moments at which an outage can begin. They round its length down or up to
 * whole periods, and up as often as the remainder is of a period.
 */
function expectedErrorMs(lengthMs: number, periodMs: number): number {
  const remainder = (lengthMs / periodMs) % 1;
  return 2 * remainder * (1 - remainder) * periodMs;
}

/** A missed outage counts as one of length zero, and has no error bar. */
function score({ outages, cpuSeconds, periodMs }: Watched, truth: Watched["outages"], what: string) {
  const left = [...outages];
  const pairs = truth.map((real, index) => {
    // Only the shortest can fall between two checks. If it has, the longest is next but one.
    const isMissed = index % lengthsMs.length === 0 && (left[1]?.lengthMs ?? 0) > lengthsMs.at(-1)! / 2;
    return { real, seen: isMissed ? undefined : left.shift() };
  });
  assert.deepEqual(left, [], `${what} saw more outages than the witness`);
  const signedMs = pairs.map(({ real, seen }) => (seen?.lengthMs ?? 0) - real.lengthMs);
  const errorsMs = signedMs.map(Math.abs);
  const byLength = lengthsMs.map((ms) => mean(errorsMs.filter((_, index) => plannedMs[index] === ms)).toFixed(1));
  process.stdout.write(`${what}: mean errors of ${byLength.join(", ")} ms for ${lengthsMs.join(", ")} ms\n`);
  process.stdout.write(
    `  with their signs, ${mean(signedMs).toFixed(1)} ms; a check every ${periodMs.toFixed(1)} ms\n`,
  );
  return {
    what,
    cpuSeconds,
    errorMs: mean(errorsMs),
    expectedMs: mean(truth.map(({ lengthMs }) => expectedErrorMs(lengthMs, periodMs))),
    widthMs: widthOf(outages),
    missed: pairs.filter(({ seen }) => !seen).length,
    outside: pairs.filter(
      ({ real, seen }) => seen && (seen.length.min > real.length.max || seen.length.max < real.length.min),
    ).length,
  };
}

function widthOf(outages: Watched["outages"]): number {
  return mean(outages.map(({ length }) => length.max - length.min));
}

type Score = ReturnType<typeof score>;

type Measure = Exclude<keyof Score, "what">;

function compare(ours: Score, peer: Score, maxRatios: Partial<Record<Measure, number>> = {}): Figure[] {
  function figure(what: string, key: Measure, unit = "ms"): Figure {
    const both = { what, unit, measured: ours[key], beside: { what: peer.what, measured: peer[key] } };
    const maxRatio = maxRatios[key];
    return maxRatio === undefined ? both : { ...both, maxRatio };
  }
  return [
    figure(`${ours.what}, mean error`, "errorMs"),
    figure("… calculated over all phases", "expectedMs"),
    figure("… width of the error bar", "widthMs"),
    figure("… CPU time", "cpuSeconds", "s"),
  ];
}

await installChaosToolkit();
// firedrill raises its own priority if it can. Inherited from here, it is the same for all.
if (process.getuid?.() === 0) setPriority(constants.priority.PRIORITY_HIGHEST);
const { watched, truth } = await watchOutages();
assert.equal(truth.length, plannedMs.length, "the witness did not see each outage once");
const scores = tools.map(({ name, everyMs }, index) => score(watched[index]!, truth, `${name} every ${everyMs} ms`));
const [ours100, ours10, peer1000, peer100, peer10] = scores as [Score, Score, Score, Score, Score];
printFigures([
  ...compare(ours100, peer1000),
  ...compare(ours10, peer1000, { errorMs: 0.1 }),
  // At the same interval, chance decides whose error is smaller, so the limit is on the bar, which bounds it.
  ...compare(ours100, peer100, { widthMs: 1.25 }),
  ...compare(ours10, peer10, { widthMs: 1.25 }),
  ...[ours100, ours10].flatMap(({ what, missed, outside }): Figure[] => [
    { what: `${what}, missed of ${truth.length}`, measured: missed, unit: "outages", limit: 0 },
    { what: "… truth outside the error bar", measured: outside, unit: "outages", limit: 0 },
  ]),
  ...[peer1000, peer100, peer10].map(({ what, missed }) => ({
    what: `${what}, missed of ${truth.length}`,
    measured: missed,
    unit: "outages",
  })),
  { what: "the witness, width of the error bar", measured: widthOf(truth), unit: "ms" },
]);
