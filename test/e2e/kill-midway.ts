import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { journalFileName } from "../../runner/journal/read-journal.ts";
import { expectExit, RunsFolder, startFiredrill, type Ended } from "./firedrill.ts";
import { spread } from "./sample.ts";
import { writeQuickDrill } from "./small-drill.ts";

const preload = join(import.meta.dirname, "dies-at-step.ts");

interface KilledDrill {
  readonly lab: string;
  /** A line of `faults:`, without its id and duration. */
  readonly fault: string;
  /** A line of `probes:`; etcd writes by default. */
  readonly probe?: string;
  expectAsBefore(): Promise<void>;
}

/** Each takes a run of its own. */
const mostSteps = 4;

/**
 * Runs a drill once to learn its steps, then again for up to four of them, with a SIGKILL at that step and `firedrill
 * recover` afterwards. `test/contracts/undo.test.ts` cuts each kind's injection short at every call, and the simulation
 * kills whole runs at random steps.
 */
export async function killAtSampledSteps({ lab, fault, probe, expectAsBefore }: KilledDrill): Promise<void> {
  const steps = await withRuns(async (runs) => {
    const log = join(runs.drills(), "steps");
    const { code, stdout, stderr } = await start(runs, { FIREDRILL_TEST_STEPS: log });
    // Most faults that are undone after 100 ms are never seen, so any verdict will do: only the steps matter.
    assert.ok([0, 1, 4].includes(code), `the drill ends by itself\n${stdout}\n${stderr}`);
    await expectAsBefore();
    return readFileSync(log, "utf8").trimEnd().split("\n");
  });
  let seenTwice = false;
  assert.ok(
    steps.filter((step) => !step.endsWith("fsync")).length >= 4,
    `injection and undo change something: ${steps.join(", ")}`,
  );
  const different = [...steps.entries()].filter(([index, step]) => {
    // To the platform and to recover, the moment before a call is the same as the one after the previous call.
    if (step.startsWith("before") && /^(after|at the end)/.test(steps[index - 1] ?? "")) return false;
    // Readers see a write whether or not it is synced; only a power cut shows the difference. The first line may still
    // be missing, though.
    return step !== "before fsync" || index <= 1;
  });
  const killedAt = spread(different, mostSteps);
  for (const [index, step] of killedAt) {
    await withRuns(async (runs) => {
      const at = `killed at step ${index + 1} of ${steps.length} (${step})`;
      const { code } = await start(runs, { FIREDRILL_TEST_DIES_AT: String(index + 1) });
      // Two journal lines may share an fsync in one run and not in the next.
      if ([0, 1, 4].includes(code) && index >= steps.length - 2) return expectAsBefore();
      assert.equal(code, -1, at);
      if (runs.isEmpty() || !existsSync(join(runs.newest(), journalFileName))) {
        // Nothing was broken yet: the journal is written first.
        const { stdout: locks } = await expectExit(0, "locks", "--lab", lab, "--json");
        const [held] = JSON.parse(locks) as { run: string }[];
        if (held) await expectExit(0, "locks", "--lab", lab, "--break", held.run);
        return expectAsBefore();
      }
      const { stdout } = await expectExit(0, "recover", "--lab", lab, "--out", runs.path);
      assert.match(
        stdout,
        /^((undone: fault f: .*\n)?(undone: probe p: deleted .*\n)?|run \S+ has left nothing to undo(: it crashed during start-up)?\n)(?<!^)$/,
        at,
      );
      try {
        await expectAsBefore();
      } catch (error) {
        throw new Error(`${at}, recover said ${stdout}`, { cause: error });
      }
      // A second recover is checked once per kind; test/contracts/undo.test.ts checks its calls at every step.
      if (!stdout.startsWith("undone: fault") || seenTwice) return;
      seenTwice = true;
      assert.match(
        (await expectExit(0, "recover", "--lab", lab, "--out", runs.path)).stdout,
        /has left nothing to undo\n$/,
        at,
      );
      await expectAsBefore();
    });
  }
  process.stdout.write(
    `      ${steps.length} steps: ${steps.join(", ")}\n      killed at ${killedAt.map(([index]) => index + 1).join(", ")}\n`,
  );

  function start(runs: RunsFolder, env: NodeJS.ProcessEnv): Promise<Ended> {
    const args = [
      "run",
      writeQuickDrill(runs, `id: f, for: 100ms, ${fault}`, probe),
      "--lab",
      lab,
      "--out",
      runs.path,
      "--seed",
      "1",
      "--no-watchdog",
    ];
    return startFiredrill(args, { env: { ...process.env, ...env, NODE_OPTIONS: `--import ${preload}` } }).ended;
  }
}

async function withRuns<T>(work: (runs: RunsFolder) => Promise<T>): Promise<T> {
  const runs = new RunsFolder();
  try {
    return await work(runs);
  } finally {
    runs.remove();
  }
}
