/**
 * How narrow firedrill's interval for an etcd outage is, and whether it contains the outage. Clusters of three and nine
 * repeatedly lose their leader to a kill or a hang, while `etcd-write` probes every 20 ms and a witness writes too.
 * Nine members saturate two cores, and answer correspondingly late.
 */
import { fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { realClock, type Clock } from "../runner/core/clock.ts";
import { ascending, quantile } from "../runner/core/answer.ts";
import { createMask } from "../runner/core/mask.ts";
import { environmentSchema } from "../runner/environment/environment.ts";
import { startStream } from "../runner/execution/ask-repeatedly.ts";
import { letterOf } from "../runner/journal/entries.ts";
import type { Outage } from "../runner/judging/judged-run.ts";
import { emptyStream, probesOf, readObservation } from "../runner/judging/stream-history.ts";
import type { ProbeContext } from "../runner/kinds/probe.ts";
import { connect } from "../runner/platform/clients.ts";
import type { EtcdFleet } from "../runner/platform/etcd/client.ts";
import etcdWrite from "../runner/probes/etcd-write.ts";
import { startLocalEtcd, type LocalEtcd } from "../test/e2e/local-etcd.ts";
import { goFirst, monotonicMs } from "./accuracy/target.ts";
import { printFigures, type Figure } from "./figures.ts";
import type { Seen } from "./outage-width/witness.ts";

/** Members, and how wide the interval may be. */
const clusters = [
  { size: 3, limitMs: 75 },
  { size: 9, limitMs: 250 },
];
const everyMs = 20;
const timeoutMs = 1_000;
const calmMs = 1_500;
const [losses = 20] = process.argv.slice(2).map(Number);

/** The machine's monotonic clock, which is the same in all processes. */
const offsetMs = monotonicMs() - performance.now();
const clock: Clock = {
  ...realClock,
  now: () => performance.now() + offsetMs,
  schedule: (atMs, task) => realClock.schedule(atMs - offsetMs, task),
};

/** Between these two moments the leader was gone. */
interface Loss {
  readonly how: "killed" | "hangs";
  readonly fromMs: number;
  readonly toMs: number;
}

async function leaderOf({ members }: EtcdFleet): Promise<number> {
  for (;;) {
    const all = await Promise.allSettled(members.map((member) => member.status(1_000)));
    const leader = all.findIndex((one) => one.status === "fulfilled" && one.value.leader === one.value.memberId);
    if (leader >= 0 && all.every((one) => one.status === "fulfilled" && one.value.leader !== undefined)) return leader;
    await sleep(50);
  }
}

async function loseLeader(etcd: LocalEtcd, fleet: EtcdFleet, how: Loss["how"]): Promise<Loss> {
  await sleep(calmMs + Math.random() * everyMs);
  const leader = await leaderOf(fleet);
  note(how === "killed" ? `${leader} leads, and is killed` : `${leader} leads, and hangs`);
  const fromMs = monotonicMs();
  await (how === "killed" ? etcd.kill(leader) : etcd.pause(leader));
  const toMs = monotonicMs();
  await sleep(calmMs);
  if (how === "killed") etcd.start(leader);
  else etcd.resume(leader);
  return { how, fromMs, toMs };
}

async function watch(context: ProbeContext): Promise<() => Promise<readonly Outage[]>> {
  const probe = await etcdWrite.open({ kind: "etcd-write", via: "any" }, context);
  const read = emptyStream();
  const running = startStream({
    stream: probe.streams[0]!,
    everyMs,
    timeoutMs,
    clock,
    startAtMs: clock.now(),
    blind: () => {},
    record: (start, end, { value, why = "", detail = {} }) =>
      readObservation([start, end, letterOf[value], why, detail], 0, read),
  });
  return async () => {
    await running.stop();
    await probe.close();
    const scenario = { probes: { writes: { kind: "etcd-write", every: everyMs, timeout: timeoutMs } } };
    const [judged] = probesOf(
      { scenario, environment: {} } as unknown as Parameters<typeof probesOf>[0],
      new Map([["writes", new Map([["writes", read]])]]),
    );
    return judged!.streams[0]!.outages;
  };
}

if (!goFirst())
  process.stdout.write("not allowed to raise the priority: other load on this machine is measured as well\n");
const note = (text: string): void =>
  void (process.env["VERBOSE"] && process.stdout.write(`${(performance.now() / 1_000).toFixed(1)} s: ${text}\n`));
const figures: Figure[] = [];
for (const { size, limitMs } of clusters) figures.push(...(await measure(size, limitMs)));
printFigures(figures);

async function measure(size: number, limitMs: number): Promise<Figure[]> {
  const etcd = await startLocalEtcd(size);
  note("etcd is up");
  const world = connect(
    environmentSchema.parse({ name: "bench", etcd: { endpoints: etcd.endpoints, clusterId: "0" } }),
    { run: "bench", version: "bench", clock, mask: createMask() },
  );
  const witness = fork(join(import.meta.dirname, "outage-width/witness.ts"), [...etcd.endpoints]);
  try {
    const fleet = await world.etcd();
    const unused = (): void => {};
    const context = {
      world,
      clock,
      run: { id: "bench", drill: "bench" },
      name: "writes",
      timeoutMs,
      platform: undefined,
      kubernetes: undefined,
      hit: () => [],
      changes: () => [],
      inForce: () => undefined,
      milestone: unused,
      note: unused,
      openFile: () => Promise.reject(new Error("it has no file")),
      leaves: async () => unused,
      recorded: unused,
      events: unused,
    };
    const found = await watch(context);
    const lost: Loss[] = [];
    for (let turn = 0; turn < losses; turn += 1)
      lost.push(await loseLeader(etcd, fleet, turn % 2 === 0 ? "killed" : "hangs"));
    await sleep(calmMs);
    const outages = await found();
    witness.send("stop");
    const [seen] = (await once(witness, "message")) as [readonly Seen[]];
    return report(
      lost,
      outages,
      seen.toSorted(([, a], [, b]) => a - b),
      limitMs,
    ).map((figure) => ({ ...figure, what: `${size} members: ${figure.what}` }));
  } finally {
    witness.kill();
    await world.close();
    await etcd.close();
  }
}

function report(lost: readonly Loss[], outages: readonly Outage[], seen: readonly Seen[], limitMs: number): Figure[] {
  const widths: number[] = [];
  let missed = 0;
  let outside = 0;
  for (const loss of lost) {
    // The first write that the next leader acknowledged: sent after the loss, or kept waiting.
    const back = seen.find(([, doneMs]) => doneMs > loss.toMs + 50);
    // A busy machine stutters before and after.
    const [one] = outages
      .filter(({ start, end }) => start.min < (back?.[1] ?? 0) && (end?.max ?? Infinity) > loss.fromMs)
      .sort((a, b) => b.lengthMs - a.lengthMs);
    if (!one?.end || !back) {
      missed += 1;
      continue;
    }
    widths.push(one.length.max - one.length.min);
    const isTrue = one.start.min <= loss.toMs && loss.fromMs <= one.start.max && one.end.min <= back[1];
    const relative = [
      one.start.min - loss.toMs,
      one.start.max - loss.fromMs,
      one.end.min - back[1],
      one.end.max - back[1],
    ].map((ms) => ms.toFixed(1));
    if (!isTrue) outside += 1;
    if (!isTrue || process.env["VERBOSE"])
      process.stdout.write(
        `  ${loss.how} (${(loss.toMs - loss.fromMs).toFixed(1)} ms), away ${(back[1] - loss.toMs).toFixed(0)} ms: ${isTrue ? "" : "OUTSIDE "}start ${relative[0]} to ${relative[1]}, end ${relative[2]} to ${relative[3]}\n`,
      );
  }
  // Nobody else may have written while an outage was certain.
  const lies = outages.filter(
    ({ start, end, length }) =>
      length.min > 0 && end && seen.some(([sentMs, doneMs]) => sentMs > start.max && doneMs < end.min),
  );
  for (const { start, end, length } of process.env["VERBOSE"] ? outages : lies)
    process.stdout.write(
      `  ${lies.some((lie) => lie.start === start) ? "LIE " : ""}${length.min.toFixed(0)} to ${length.max.toFixed(0)} ms, from ${(start.max - lost[0]!.fromMs).toFixed(0)} to ${(end!.min - lost[0]!.fromMs).toFixed(0)}\n`,
    );
  widths.sort(ascending);
  process.stdout.write(
    `${lost.length} times without a leader, ${outages.length} outages found, ${seen.length} writes beside\n`,
  );
  process.stdout.write(`  p90 ${(quantile(widths, 0.9) ?? Infinity).toFixed(1)} ms\n`);
  return [
    { what: "outages missed", measured: missed, limit: 0, unit: "" },
    { what: "outages in which others wrote", measured: lies.length, limit: 0, unit: "" },
    { what: "truth outside the interval", measured: outside, limit: 0, unit: "" },
    { what: "width of the interval, median", measured: quantile(widths, 0.5) ?? Infinity, limit: limitMs, unit: "ms" },
  ];
}
