import { setTimeout as sleep } from "node:timers/promises";

export interface Measured {
  readonly answeredPerSecond: number;
  /** Of one core. */
  readonly cpuPercent: number;
  /** Of the process, in the second half. */
  readonly grownMb: number;
}

const settleMs = 3_000;

export async function measure(seconds: number, answered: () => number): Promise<Measured> {
  await sleep(settleMs);
  const before = { answered: answered(), cpu: process.cpuUsage(), ms: performance.now() };
  await sleep(seconds * 500);
  const halfwayBytes = process.memoryUsage.rss();
  await sleep(seconds * 500);
  const { user, system } = process.cpuUsage(before.cpu);
  const tookMs = performance.now() - before.ms;
  return {
    answeredPerSecond: ((answered() - before.answered) / tookMs) * 1_000,
    cpuPercent: (user + system) / 10 / tookMs,
    grownMb: (process.memoryUsage.rss() - halfwayBytes) / 1e6,
  };
}
