import { Worker } from "node:worker_threads";
import type { Clock } from "../core/index.ts";

/**
 * Evaluates a drill's regular expressions in a separate thread: a short one can take years, and meanwhile the harness
 * must still be able to stop and undo.
 */
export interface Patterns {
  /** Whether it matches; undefined if that takes too long. */
  matches(pattern: string, text: string): Promise<boolean | undefined>;
  /** The text with all matches removed; undefined if that takes too long. */
  without(patterns: readonly string[], text: string): Promise<string | undefined>;
  close(): Promise<void>;
}

interface PatternsOptions {
  readonly clock: Clock;
  /** Called once for each expression that is abandoned. */
  readonly note: (text: string) => void;
  /** Every caller gets an answer within this time, however many are waiting; 10 s by default. */
  readonly answeredWithinMs?: number;
}

const lookEveryMs = 1_000;
/**
 * The CPU time allowed for one text; most take microseconds. Time that the thread spends waiting for a CPU doesn't
 * count.
 */
const mostCpuMs = 1_000;
/** How many characters may be queued; beyond that the thread can't keep up. */
const mostWaiting = 64 * 1_048_576;

interface Work {
  readonly patterns: readonly string[];
  readonly text: string;
  /** Whether to test for a match, instead of removing matches. */
  readonly asks: boolean;
}

interface Task extends Work {
  readonly untilMs: number;
  tell: ((result: boolean | string | undefined) => void) | undefined;
}

/**
 * Inline source instead of a file, so that it works wherever the package puts its files. The first shared number is the
 * index of the current task.
 */
const program = `
const { parentPort, workerData } = require('node:worker_threads');
const at = new Int32Array(workerData);
const made = new Map();
const expression = (source, flags) => {
  const key = flags + ' ' + source;
  if (!made.has(key)) made.set(key, new RegExp(source, flags));
  return made.get(key);
};
const work = ({ patterns, text, asks }) => {
  try {
    if (asks) return patterns.every((source) => expression(source, 'u').test(text));
    return patterns.reduce((rest, source) => rest.replaceAll(expression(source, 'gu'), ''), text);
  } catch {
    return undefined;
  }
};
parentPort.on('message', (tasks) => {
  parentPort.postMessage(tasks.map((task, index) => {
    Atomics.store(at, 0, index);
    return work(task);
  }));
  Atomics.store(at, 0, -1);
});
`;

function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}

export function openPatterns({ clock, note, answeredWithinMs = 10_000 }: PatternsOptions): Patterns {
  const at = new Int32Array(new SharedArrayBuffer(4));
  const givenUp = new Set<string>();
  let worker: Worker | undefined;
  let waiting: Task[] = [];
  let waitingSize = 0;
  let underWay: Task[] = [];
  /** Counts batches, so that a check can tell whether there was progress since the last one. */
  let batch = 0;
  let seen = { what: "", cpuMs: 0 };
  let takeBack: (() => void) | undefined;

  function ask(work: Work): Promise<boolean | string | undefined> {
    const hopeless =
      work.patterns.some((pattern) => givenUp.has(pattern)) || waitingSize + work.text.length > mostWaiting;
    if (hopeless) return Promise.resolve(undefined);
    return new Promise((resolve) => {
      waitingSize += work.text.length;
      waiting.push({ ...work, untilMs: clock.now() + answeredWithinMs, tell: resolve });
      handOver();
    });
  }

  function settle(task: Task, result: boolean | string | undefined): void {
    if (!task.tell) return;
    waitingSize -= task.text.length;
    task.tell(result);
    task.tell = undefined;
  }

  /**
   * The whole queue is sent at once when the thread is free: at thousands of answers a second, one message carries
   * many.
   */
  function handOver(): void {
    if (underWay.length > 0 || waiting.length === 0) return;
    [underWay, waiting] = [waiting, []];
    batch += 1;
    Atomics.store(at, 0, -1);
    worker ??= start();
    worker.postMessage(underWay.map(({ patterns, text, asks }): Work => ({ patterns, text, asks })));
    takeBack ??= clock.schedule(clock.now() + lookEveryMs, look);
  }

  function start(): Worker {
    const started = new Worker(program, { eval: true, workerData: at.buffer, env: {}, execArgv: [], name: "patterns" });
    started.unref();
    started.on("message", (results: (boolean | string | undefined)[]) => {
      if (started !== worker) return;
      for (const [index, task] of underWay.splice(0).entries()) settle(task, results[index]);
      handOver();
    });
    // Out of memory, for example.
    started.on("error", () => started === worker && giveUp());
    return started;
  }

  function look(): void {
    takeBack = undefined;
    const nowMs = clock.now();
    for (const task of [...underWay, ...waiting]) if (nowMs >= task.untilMs) settle(task, undefined);
    waiting = waiting.filter(({ tell }) => tell);
    if (underWay.length === 0) return;
    const index = Atomics.load(at, 0);
    const what = `${batch} ${index}`;
    if (what !== seen.what) seen = { what, cpuMs: cpuMs() };
    else if (index >= 0 && cpuMs() - seen.cpuMs >= mostCpuMs) giveUp();
    takeBack ??= clock.schedule(nowMs + lookEveryMs, look);
  }

  /** Terminates the thread mid-task; the remaining tasks go to a new one. */
  function giveUp(): void {
    const ended = worker;
    worker = undefined;
    const left = underWay.splice(0);
    const guilty = left[Math.max(0, Atomics.load(at, 0))];
    for (const pattern of guilty?.patterns ?? []) {
      givenUp.add(pattern);
      note(
        `the regular expression ${pattern} takes too long and is not used any more: answers that it would judge count as unknown; rewrite it without nested repetitions`,
      );
    }
    for (const task of left) if (task.patterns.some((pattern) => givenUp.has(pattern))) settle(task, undefined);
    waiting = [...left, ...waiting].filter((task) => task.tell);
    ended?.terminate().catch((error: unknown) => note(`a thread could not be ended: ${String(error)}`));
    handOver();
  }

  return {
    matches: async (pattern, text) => (await ask({ patterns: [pattern], text, asks: true })) as boolean | undefined,
    without: async (patterns, text) =>
      patterns.length === 0 ? text : ((await ask({ patterns, text, asks: false })) as string | undefined),
    async close() {
      takeBack?.();
      const ended = worker;
      worker = undefined;
      for (const task of [...underWay.splice(0), ...waiting.splice(0)]) settle(task, undefined);
      await ended?.terminate();
    },
  };
}
