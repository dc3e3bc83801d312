// Runs drills in simulated time, each drawn from its seed, and checks what must be true of all of them:
//
//   npm run simulate                 those of `npm run test:all`
//   npm run simulate -- 100000       that many seeds, from 0; the first failure is shrunk and shown step by step
//   npm run simulate -- --seed 4711  one, reported in the same way
//   npm run simulate -- --seed 4711 --keep 'what it shows'    keeps that as a test
//   npm run simulate -- --mutants    which seed and which kept life show each mistake of test/simulation/mutants.ts
//   npm run simulate -- --mutants watchdog    only those with this in their name
import { availableParallelism } from "node:os";
import { parseArgs } from "node:util";
import { Worker } from "node:worker_threads";
import { loadKinds } from "../runner/kinds/kinds.ts";
import { drawLife } from "../test/simulation/draw-life.ts";
import { foundLives, keepLife } from "../test/simulation/found.ts";
import { violationsOf, type Violation } from "../test/simulation/invariants.ts";
import type { DrawnLife } from "../test/simulation/life.ts";
import { live } from "../test/simulation/live.ts";
import { mutants } from "../test/simulation/mutants.ts";
import { shrink } from "../test/simulation/shrink.ts";
import type { Passed } from "../test/simulation/worker.ts";

const usualCount = 1_000;
/** Within this many seeds each mistake has to be found. */
const seedsForMutant = 1_000;
/**
 * A killed process never finishes what it waited for, and Node holds on to that: ending the thread frees it, as ending
 * a process would.
 */
const livesPerThread = 1_000;
const told = 10;
const tellEveryMs = 1_000;
/** An overnight log has no progress bar: it gets a line after this many lives. */
const tellInLogEvery = 5_000;
const usage =
  "usage: npm run simulate -- [number of seeds] [--from <seed>] | --seed <seed> [--keep <what it shows>] | --mutants [part of a name]";

const { seed, count, from, ofMutants, keep } = readArguments();
const isGood =
  ofMutants !== undefined
    ? await findAll(ofMutants)
    : seed === undefined
      ? await liveAll(from, count)
      : await tellOne(seed);
process.exitCode = isGood ? 0 : 1;

function readArguments(): {
  seed: number | undefined;
  count: number;
  from: number;
  ofMutants: string | undefined;
  keep: string | undefined;
} {
  try {
    const options = {
      seed: { type: "string" },
      from: { type: "string", default: "0" },
      keep: { type: "string" },
      mutants: { type: "boolean", default: false },
    } as const;
    const { values, positionals } = parseArgs({ options, allowPositionals: true });
    const ofMutants = values.mutants ? (positionals[0] ?? "") : undefined;
    const [count = String(usualCount)] = values.mutants ? [] : positionals;
    const numbers = [values.seed ?? "0", count, values.from].map((text) =>
      /^\d{1,15}$/.test(text) ? Number(text) : Number.NaN,
    );
    const isRight =
      positionals.length < 2 && !numbers.some(Number.isNaN) && (values.keep === undefined || values.seed !== undefined);
    if (isRight)
      return {
        seed: values.seed === undefined ? undefined : numbers[0]!,
        count: numbers[1]!,
        from: numbers[2]!,
        ofMutants,
        keep: values.keep,
      };
    console.error(usage);
  } catch (error) {
    console.error(`${(error as Error).message}\n${usage}`);
  }
  return process.exit(2);
}

/** For a seed that fails, tells the story of the smallest life that fails in the same way. */
async function tellOne(one: number): Promise<boolean> {
  const kinds = await loadKinds();
  const whole = drawLife(one, kinds);
  const [first] = violationsOf(await live(whole, kinds));
  const life = first ? await shrink(whole, kinds, first.of) : whole;
  const lived = await live(life, kinds);
  const violations = violationsOf(lived);
  console.log(
    [
      JSON.stringify(life, null, 2),
      "",
      ...lived.story,
      "",
      ...(first ? violations.map(inWords) : ["✔ all invariants hold"]),
    ].join("\n"),
  );
  if (keep !== undefined) {
    keepLife({ shows: keep, life });
    console.log("kept in test/simulation/found.yaml");
  }
  return !first;
}

function inWords({ of, says }: Violation): string {
  return `✘ ${of}: ${says}`;
}

/**
 * Spreads the seeds over the processors.
 *
 * @param before lives and seeds that go first
 * @param hear gets each result; `stop` starts no more, `to the seeds` only those drawn from a seed
 */
async function spread(
  {
    first,
    many,
    mutant,
    before = [],
  }: { first: number; many: number; mutant?: string; before?: readonly (DrawnLife | number)[] },
  hear: (passed: Passed, one: DrawnLife | number) => "stop" | "to the seeds" | undefined,
): Promise<void> {
  let waiting = [...before];
  let next = first;
  let isOver = false;
  const isDone = (): boolean => isOver || (waiting.length === 0 && next >= first + many);
  const inOneThread = (): Promise<void> =>
    new Promise((resolve, reject) => {
      const worker = new Worker(new URL("../test/simulation/worker.ts", import.meta.url), { workerData: mutant });
      let begun = 0;
      let now: DrawnLife | number;
      worker.on("error", reject);
      worker.on("message", (message: Passed | "ready") => {
        const wanted = message === "ready" ? undefined : hear(message, now);
        if (wanted === "stop") isOver = true;
        if (wanted === "to the seeds") waiting = waiting.filter((one) => typeof one === "number");
        if (isDone() || begun === livesPerThread) worker.terminate().then(() => resolve(), reject);
        else worker.postMessage((now = waiting.shift() ?? next++));
        begun += 1;
      });
    });
  const work = async (): Promise<void> => {
    while (!isDone()) await inOneThread();
  };
  await Promise.all(Array.from({ length: Math.min(many + before.length, availableParallelism()) }, work));
}

async function liveAll(first: number, many: number): Promise<boolean> {
  const startMs = performance.now();
  const ends = new Map<string, number>();
  const failed: number[] = [];
  let done = 0;
  const progress = setInterval(() => {
    if (process.stderr.isTTY)
      process.stderr.write(`\r${bar(done / many)} ${done} of ${many}, ${failed.length} failed `);
  }, tellEveryMs);
  await spread({ first, many }, (passed) => {
    done += 1;
    ends.set(passed.end, (ends.get(passed.end) ?? 0) + 1);
    if (!process.stderr.isTTY && done % tellInLogEvery === 0)
      console.error(
        `${done} of ${many}, ${failed.length} failed, after ${Math.round((performance.now() - startMs) / 60_000)} min`,
      );
    if (passed.violations.length === 0 || failed.push(passed.seed) > told) return undefined;
    console.log(
      `\nseed ${passed.seed}\n${passed.violations.map(inWords).join("\n")}\nits story: npm run simulate -- --seed ${passed.seed}`,
    );
    return undefined;
  });
  clearInterval(progress);
  const seconds = ((performance.now() - startMs) / 1_000).toFixed(1);
  const endings = [...ends].sort((a, b) => b[1] - a[1]).map(([end, times]) => `${times} ${end}`);
  console.log(`\n${done} drills in ${seconds} s: ${endings.join(", ")}`);
  failed.sort((a, b) => a - b);
  const [lowest] = failed;
  console.log(
    lowest === undefined
      ? "all invariants hold"
      : `${failed.length} failed: seeds ${failed.join(", ")}\n\nseed ${lowest}, reduced to what its failure needs:`,
  );
  if (lowest !== undefined) await tellOne(lowest);
  return lowest === undefined;
}

function bar(share: number): string {
  const width = 30;
  const filled = Math.floor(share * width);
  return `${"█".repeat(filled)}${"░".repeat(width - filled)}`;
}

/** Whether each mistake is found; prints a row for each. */
async function findAll(part: string): Promise<boolean> {
  const chosen = mutants.filter(({ name }) => name.includes(part));
  const before = [
    ...foundLives().map(({ life }) => life),
    ...Array.from({ length: seedsForMutant }, (_, seed) => seed),
  ];
  let isGood = true;
  console.log("| mistake | first drawn seed | first kept life | through |\n|---|---|---|---|");
  for (const { name: mutant } of chosen) {
    const found = new Map<DrawnLife | number, Passed>();
    const isFound = (type: "object" | "number"): boolean => [...found.keys()].some((one) => typeof one === type);
    await spread({ first: 0, many: 0, mutant, before }, (passed, one) => {
      if (passed.violations.length > 0) found.set(one, passed);
      return isFound("number") ? "stop" : isFound("object") ? "to the seeds" : undefined;
    });
    const [kept, drawn] = ["object", "number"].map((type) =>
      found.get(before.find((one) => typeof one === type && found.has(one))!),
    );
    const through = (drawn ?? kept)?.violations[0]!.of;
    isGood &&= drawn !== undefined;
    console.log(
      `| ${mutant} | ${drawn?.seed ?? `none of ${seedsForMutant}`} | ${kept?.seed ?? "–"} | ${through === undefined ? "–" : `\`${through}\``} |`,
    );
  }
  return isGood;
}
