// Runs shards of tests, and ends with the plain line "N passed, N failed".
//
//   npm test                    the shard quick
//   npm test -- moto kubelets   those shards; `kubelets` stands for every `kubelets-…`, and `all` for all
//   npm test -- --list
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Note } from "../test/notes.ts";
import { root, shards, shardsNamed, stagesOf } from "./test/shards.ts";
import type { Step } from "./test/shard-types.ts";
import { runStep, succeeds } from "./test/steps.ts";
import { heading, summary, type FinishedStep } from "./test/summary.ts";
import { lockMachine } from "./test/machine-lock.ts";
import { unexpectedGaps } from "./test/left-out.ts";

function listShards(): string {
  return Object.entries(shards)
    .map(([name, { description }]) => `${name.padEnd(27)}${description}`)
    .join("\n");
}

async function takeMachine(): Promise<boolean> {
  if (process.platform !== "linux") {
    console.error("These tests need Linux. On this system, run: npm test -- unit");
    return false;
  }
  await lockMachine(() => console.error("Waiting for the other tests on this machine to end."));
  return true;
}

/** Whether the programs could be installed, and `dist/` built if a shard needs it. */
async function setUp(programs: ReadonlySet<string>, needsBuild: boolean): Promise<boolean> {
  const options = { output: "inherit", env: process.env } as const;
  const results = await Promise.all([
    programs.size === 0 || succeeds(["sh", "scripts/setup.sh", ...programs], options),
    !needsBuild || succeeds(["npm", "run", "--silent", "build"], options),
  ]);
  return results.every(Boolean);
}

/** The first step's output is shown live, the others' once all have ended. */
async function runStage(
  steps: readonly Step[],
  env: NodeJS.ProcessEnv,
  folder: string,
  ready: Promise<boolean>,
): Promise<FinishedStep[]> {
  process.stdout.write(heading(steps[0]!.title));
  const logs: string[] = [];
  const finished = await Promise.all(
    steps.map(async (step, index) => {
      // Scripts need only Node, so they work during the downloads.
      if ("files" in step && !(await ready)) return [];
      const scratch = mkdtempSync(join(folder, "step-"));
      const log = join(scratch, "output");
      const output = index === 0 ? "inherit" : openSync(log, "w");
      const startedAt = performance.now();
      const result = await runStep(step, { output, env, scratch });
      if (output !== "inherit") {
        closeSync(output);
        logs.push(heading(step.title), readFileSync(log, "utf8"));
      }
      return { ...result, title: step.title, tookMs: performance.now() - startedAt };
    }),
  );
  process.stdout.write(logs.join(""));
  return finished.flat();
}

async function runShards(names: readonly string[], folder: string, ready: Promise<boolean>): Promise<boolean> {
  const startedAt = performance.now();
  const notesFile = join(folder, "notes");
  writeFileSync(notesFile, "");
  const finished: FinishedStep[] = [];
  const notes: Note[] = [];
  for (const name of names) {
    const { sampled, built, untested = [] } = shards[name]!;
    const env = {
      ...(built && { FIREDRILL_TEST_MAIN: join(root, "dist/cli/main.js") }),
      ...process.env,
      FIREDRILL_TEST_NOTES: notesFile,
      ...(sampled ? {} : { FIREDRILL_TEST_ALL: "1" }),
    };
    notes.push(...untested.map((text) => ({ type: "untested" as const, text })));
    for (const steps of stagesOf(name)) {
      finished.push(...(await runStage(steps, env, folder, ready)));
      if (!(await ready)) return false;
    }
  }
  for (const line of readFileSync(notesFile, "utf8").split("\n")) if (line) notes.push(JSON.parse(line) as Note);
  const gaps = process.env.CI ? unexpectedGaps(notes) : [];
  if (gaps.length > 0) finished.push({ title: "Not tested in CI", passed: [], failures: gaps, fileMs: {}, tookMs: 0 });
  console.log(summary(finished, notes, performance.now() - startedAt));
  return finished.every(({ failures }) => failures.length === 0);
}

async function main(args: readonly string[]): Promise<number> {
  if (args.includes("--list") || args.includes("--help")) {
    console.log(listShards());
    return 0;
  }
  const unknown = args.find((name) => shardsNamed(name).length === 0);
  if (unknown !== undefined) {
    console.error(`No shard is named ${unknown}. There are:\n${listShards()}`);
    return 2;
  }
  const names = args.length === 0 ? ["quick"] : [...new Set(args.flatMap(shardsNamed))];
  const programs = new Set(names.flatMap((name) => shards[name]!.programs));
  const needsBuild = names.some((name) => shards[name]!.built);
  if (programs.size > 0 && !(await takeMachine())) return 1;
  const folder = mkdtempSync(join(tmpdir(), "firedrill-test-"));
  try {
    return (await runShards(names, folder, setUp(programs, needsBuild))) ? 0 : 1;
  } finally {
    rmSync(folder, { recursive: true });
  }
}

process.exitCode = await main(process.argv.slice(2));
