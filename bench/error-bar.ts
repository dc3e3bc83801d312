/**
 * The width of the error bar of an etcd outage, and whether it covers what an independent witness saw. Three members
 * keep losing their leader, killed or hung, while `etcd-write` checks every 20 ms: `error-bar [losses] [members]`.
 */
import "../test/isolation/script.ts";
import { fork } from "node:child_process";
import { once } from "node:events";
import { constants, setPriority } from "node:os";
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
import type { EtcdFleet, EtcdMemberClient } from "../runner/platform/etcd/client.ts";
import etcdWrite from "../runner/probes/etcd/etcd-write/etcd-write.ts";
import { startLocalEtcd, type LocalEtcd } from "../test/e2e/local-etcd.ts";
import { eventually, patiently } from "../test/eventually.ts";
import { printFigures, type Figure } from "./figures.ts";
import { monotonicMs, type Seen } from "./error-bar/witness.ts";

const everyMs = 20;
const timeoutMs = 1_000;
const calmMs = 1_500;
const [losses = 20, members = 3] = process.argv.slice(2).map(Number);

/** The machine's monotonic clock, which is the same in all processes. */
const offsetMs = monotonicMs() - performance.now();
const clock: Clock = {
  ...realClock,
  now: () => performance.now() + offsetMs,
  schedule: (atMs, task) => realClock.schedule(atMs - offsetMs, task),
};

/** Between these two moments the leader was gone. */
interface Loss {
  readonly fromMs: number;
  readonly toMs: number;
}

/** Waits until one of these members leads, and all of them know it. */
function leaderAmong(all: readonly EtcdMemberClient[]): Promise<EtcdMemberClient> {
  const agreed = async (): Promise<EtcdMemberClient | undefined> => {
    const statuses = await Promise.all(all.map((member) => member.status(1_000)));
    return all.find((_, index) => statuses.every(({ leader }) => leader === statuses[index]!.memberId));
  };
  return eventually("a leader", agreed, { ...patiently, retryErrors: true });
}

/**
 * Each loss makes one outage, which a new leader ends. An old leader that woke up during the election could commit a
 * single write before it is deposed, and whether the probe or the witness gets that write is chance.
 */
async function loseLeader(etcd: LocalEtcd, fleet: EtcdFleet, how: "killed" | "hangs"): Promise<Loss> {
  await leaderAmong(fleet.members);
  await sleep(calmMs + Math.random() * everyMs);
  const leader = fleet.members.indexOf(await leaderAmong(fleet.members));
  const fromMs = monotonicMs();
  await (how === "killed" ? etcd.kill(leader) : etcd.pause(leader));
  const toMs = monotonicMs();
  await sleep(calmMs);
  // Fewer members can't elect another.
  if (members >= 3) await leaderAmong(fleet.members.toSpliced(leader, 1));
  if (how === "killed") etcd.start(leader);
  else etcd.resume(leader);
  return { fromMs, toMs };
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
    const scenario = { probes: { writes: { kind: "etcd-write", every: everyMs, timeout: timeoutMs } }, slos: [] };
    const [judged] = probesOf(
      { scenario, environment: {} } as unknown as Parameters<typeof probesOf>[0],
      new Map([["writes", new Map([["writes", read]])]]),
    );
    return judged!.streams[0]!.outages;
  };
}

// As in a run.
if (process.getuid?.() === 0) setPriority(constants.priority.PRIORITY_HIGHEST);
printFigures(await measure());

async function measure(): Promise<Figure[]> {
  const etcd = await startLocalEtcd(members);
  const world = connect(
    environmentSchema.parse({ name: "bench", etcd: { endpoints: etcd.endpoints, clusterId: "0" } }),
    { run: "bench", version: "bench", clock, mask: createMask() },
  );
  const witness = fork(join(import.meta.dirname, "error-bar/witness.ts"), [...etcd.endpoints]);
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
      registerCleanup: async () => unused,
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
    );
  } finally {
    witness.kill();
    await world.close();
    await etcd.close();
  }
}

/** The loss of the leader, unless the witness's writes were stuck before it, as on a slow disk. */
function earliestStartMs({ fromMs, toMs }: Loss, seen: readonly Seen[]): number {
  const [sentMs, doneMs] = seen.findLast(([, ms]) => ms <= toMs) ?? [fromMs, fromMs];
  return fromMs - doneMs > everyMs ? sentMs : fromMs;
}

function report(lost: readonly Loss[], outages: readonly Outage[], seen: readonly Seen[]): Figure[] {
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
    const fromMs = earliestStartMs(loss, seen);
    const isTrue = one.start.min <= loss.toMs && fromMs <= one.start.max && one.end.min <= back[1];
    if (isTrue) continue;
    outside += 1;
    const since = (...times: number[]): string => times.map((ms) => (ms - loss.fromMs).toFixed(0)).join(" to ");
    process.stdout.write(
      `writes stopped at ${since(fromMs, loss.toMs)} ms, the witness's next write ${since(...back)}; ` +
        `the outage began at ${since(one.start.min, one.start.max)}, and ended at ${since(one.end.min, one.end.max)}\n`,
    );
  }
  // Nobody else may have written while an outage was certain.
  const lies = outages.filter(
    ({ start, end, length }) =>
      length.min > 0 && end && seen.some(([sentMs, doneMs]) => sentMs > start.max && doneMs < end.min),
  );
  // The witness's timer ticks twice in each of the probe's intervals.
  const ticks = seen.map(([sentMs]) => sentMs).sort(ascending);
  const intervals = ticks.slice(2).map((ms, index) => ms - ticks[index]!);
  return [
    {
      what: `${members} members, a check every 20 ms, median width`,
      measured: quantile(widths.sort(ascending), 0.5) ?? Infinity,
      unit: "ms",
      maxRatio: 1.2 * members,
      beside: { what: "a bare timer's interval", measured: quantile(intervals.sort(ascending), 0.5) ?? Infinity },
    },
    { what: `outages missed, of ${lost.length}`, measured: missed, limit: 0, unit: "outages" },
    { what: "outages during which the witness wrote", measured: lies.length, limit: 0, unit: "outages" },
    { what: "truth outside the error bar", measured: outside, limit: 0, unit: "outages" },
  ];
}
