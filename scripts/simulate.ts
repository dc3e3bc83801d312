// Runs drills in simulated time, each drawn from its seed, and checks what must be true of all of them:
//
//   npm run simulate                 a thousand
//   npm run simulate -- 100000       that many seeds, from 0; the first failure is shrunk and shown step by step
//   npm run simulate -- --seed 4711  one, reported in the same way
//   npm run simulate -- --seed 4711 --keep 'what it shows'    keeps that as a test
//   npm run simulate -- --mutants    which seed shows each mistake of test/simulation/mutants.ts
//   npm run simulate -- --mutants watchdog    only those with this in their name
//   npm run simulate -- --team       only lives of several firedrills that share a store; also with a number, --seed or --mutants
import "../test/isolation/script.ts";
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
import { examples } from "../test/simulation/team/examples.ts";
import { drawTeamLife, type TeamLife } from "../test/simulation/team/life.ts";
import { teamMutants } from "../test/simulation/team/mutants.ts";
import { shrinkTeam, startTeamThread } from "../test/simulation/team/thread.ts";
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
  "usage: npm run simulate -- [--team] [number of seeds] [--from <seed>] | --seed <seed> [--keep <what it shows>] | --mutants [part of a name]";

/** A team's life has several runs, so it gets fewer seeds. */
const drillsPerTeam = 10;

type Life = TeamLife | DrawnLife;

const drills = {
  name: "drills",
  flags: "",
  worker: "worker.ts",
  mutants,
  // What a seed draws changes with the fault kinds, and these stay.
  examples: foundLives().map(({ life }): Life => life),
  tell: tellOne,
};
type Suite = typeof drills;
const teams: Suite = {
  name: "teams",
  flags: "--team ",
  worker: "team/worker.ts",
  mutants: teamMutants,
  // A team's lives are too slow to search the seeds for what an example shows.
  examples: Object.values(examples),
  tell: tellTeam,
};

const { seed, count, from, ofMutants, keep, team } = readArguments();
const results: boolean[] = [];
if (seed !== undefined) results.push(await (team ? teams : drills).tell(seed));
else
  for (const suite of team ? [teams] : [drills, teams]) {
    const many = suite === teams && !team ? Math.ceil(count / drillsPerTeam) : count;
    results.push(await (ofMutants === undefined ? liveAll(suite, from, many) : findAll(suite, ofMutants)));
  }
process.exitCode = results.includes(false) ? 1 : 0;

function readArguments(): {
  seed: number | undefined;
  count: number;
  from: number;
  ofMutants: string | undefined;
  keep: string | undefined;
  team: boolean;
} {
  try {
    const options = {
      seed: { type: "string" },
      from: { type: "string", default: "0" },
      keep: { type: "string" },
      team: { type: "boolean", default: false },
      mutants: { type: "boolean", default: false },
    } as const;
    const { values, positionals } = parseArgs({ options, allowPositionals: true });
    const ofMutants = values.mutants ? (positionals[0] ?? "") : undefined;
    const [count = String(usualCount)] = values.mutants ? [] : positionals;
    const numbers = [values.seed ?? "0", count, values.from].map((text) =>
      /^\d{1,15}$/.test(text) ? Number(text) : Number.NaN,
    );
    const isRight =
      positionals.length < 2 &&
      !numbers.some(Number.isNaN) &&
      (values.keep === undefined || (values.seed !== undefined && !values.team));
    if (isRight)
      return {
        seed: values.seed === undefined ? undefined : numbers[0]!,
        count: numbers[1]!,
        from: numbers[2]!,
        ofMutants,
        keep: values.keep,
        team: values.team,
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
  printLife(life, lived.story, violationsOf(lived));
  if (keep !== undefined) {
    keepLife({ shows: keep, life });
    console.log("kept in test/simulation/found.yaml");
  }
  return !first;
}

async function tellTeam(one: number): Promise<boolean> {
  const thread = await startTeamThread();
  const whole = drawTeamLife(one);
  const [first] = (await thread.live(whole)).violations;
  const life = first ? await shrinkTeam(whole, thread, first.of) : whole;
  const { story, violations } = await thread.live(life);
  await thread.close();
  printLife(life, story, violations);
  return !first;
}

function printLife(life: object, story: readonly string[], violations: readonly Violation[]): void {
  const ending = violations.length > 0 ? violations.map(inWords) : ["✔ all invariants hold"];
  console.log([JSON.stringify(life, null, 2), "", ...story, "", ...ending].join("\n"));
}

function inWords({ of, says }: Violation): string {
  return `✘ ${of}: ${says}`;
}

/**
 * Spreads the seeds over the processors.
 *
 * @param before lives or seeds that go first
 * @param hear gets each result; `stop` starts no more
 */
async function spread(
  suite: Suite,
  {
    first,
    many,
    mutant,
    before = [],
    threads = availableParallelism(),
  }: { first: number; many: number; mutant?: string; before?: readonly (Life | number)[]; threads?: number },
  hear: (passed: Passed, asked: Life | number) => "stop" | undefined,
): Promise<void> {
  const waiting = [...before];
  let next = first;
  let isOver = false;
  const isDone = (): boolean => isOver || (waiting.length === 0 && next >= first + many);
  const inOneThread = (): Promise<void> =>
    new Promise((resolve, reject) => {
      const worker = new Worker(new URL(`../test/simulation/${suite.worker}`, import.meta.url), { workerData: mutant });
      let begun = 0;
      let asked: Life | number;
      worker.on("error", reject);
      worker.on("message", (message: Passed | "ready") => {
        if (message !== "ready" && hear(message, asked) === "stop") isOver = true;
        if (isDone() || begun === livesPerThread) worker.terminate().then(() => resolve(), reject);
        else worker.postMessage((asked = waiting.shift() ?? next++));
        begun += 1;
      });
    });
  const work = async (): Promise<void> => {
    while (!isDone()) await inOneThread();
  };
  await Promise.all(Array.from({ length: Math.min(many + before.length, threads) }, work));
}

async function liveAll(suite: Suite, first: number, many: number): Promise<boolean> {
  const startMs = performance.now();
  const ends = new Map<string, number>();
  const failed: number[] = [];
  let done = 0;
  const progress = setInterval(() => {
    if (process.stderr.isTTY)
      process.stderr.write(`\r${bar(done / many)} ${done} of ${many}, ${failed.length} failed `);
  }, tellEveryMs);
  await spread(suite, { first, many }, (passed) => {
    done += 1;
    ends.set(passed.end, (ends.get(passed.end) ?? 0) + 1);
    if (!process.stderr.isTTY && done % tellInLogEvery === 0)
      console.error(
        `${done} of ${many}, ${failed.length} failed, after ${Math.round((performance.now() - startMs) / 60_000)} min`,
      );
    if (passed.violations.length === 0 || failed.push(passed.seed) > told) return undefined;
    console.log(
      `\nseed ${passed.seed}\n${passed.violations.map(inWords).join("\n")}\nits story: npm run simulate -- ${suite.flags}--seed ${passed.seed}`,
    );
    return undefined;
  });
  clearInterval(progress);
  const seconds = ((performance.now() - startMs) / 1_000).toFixed(1);
  const endings = [...ends].sort((a, b) => b[1] - a[1]).map(([end, times]) => `${times} ${end}`);
  console.log(`\n${done} ${suite.name} in ${seconds} s: ${endings.join(", ")}`);
  failed.sort((a, b) => a - b);
  const [lowest] = failed;
  console.log(
    lowest === undefined
      ? "all invariants hold"
      : `${failed.length} failed: seeds ${failed.join(", ")}\n\nseed ${lowest}, reduced to what its failure needs:`,
  );
  if (lowest !== undefined) await suite.tell(lowest);
  return lowest === undefined;
}

function bar(share: number): string {
  const width = 30;
  const filled = Math.floor(share * width);
  return `${"█".repeat(filled)}${"░".repeat(width - filled)}`;
}

/** Whether each mistake is found; prints a row for each. One thread takes one mistake, so it is only planted once. */
async function findAll(suite: Suite, part: string): Promise<boolean> {
  const waiting = suite.mutants.filter(({ name }) => name.includes(part));
  if (waiting.length === 0) return true;
  let isGood = true;
  const exposing = new Set<Life | number>();
  console.log("| mistake | seed | through |\n|---|---|---|");
  const work = async (): Promise<void> => {
    for (let mutant = waiting.shift(); mutant; mutant = waiting.shift()) {
      let found: Passed | undefined;
      const before = [...(mutant.seed === undefined ? [] : [mutant.seed]), ...suite.examples];
      const search = { first: 0, many: seedsForMutant, mutant: mutant.name, before, threads: 1 };
      await spread(suite, search, (passed, asked) => {
        if (passed.violations.length === 0) return undefined;
        found = passed;
        exposing.add(asked);
        return "stop";
      });
      isGood &&= found !== undefined;
      const through = found ? `\`${found.violations[0]!.of}\`` : "–";
      console.log(`| ${mutant.name} | ${found?.seed ?? `none of ${seedsForMutant}`} | ${through} |`);
    }
  };
  await Promise.all(Array.from({ length: availableParallelism() }, work));
  await spread(suite, { first: 0, many: 0, before: [...exposing] }, (passed) => {
    if (passed.violations.length === 0) return undefined;
    isGood = false;
    console.log(`seed ${passed.seed} also fails without a mistake, so it exposes none`);
    return undefined;
  });
  return isGood;
}
