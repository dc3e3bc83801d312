/**
 * Times the packaged `firedrill check` on histories that need a search: a store of ten keys, with and without a lost
 * append, and a hundred register logs. Every answer is verified. CPU time is compared with `node -e 0`, measured
 * alternately, so that other load matters little. The usual peer, porcupine, is in Go and isn't run here.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { median } from "../runner/campaigns/statistics.ts";
import { jepsenLog, registerHistory } from "../test/runner/consistency/register-log.ts";
import { storeLog } from "../test/runner/consistency/store-log.ts";
import { printFigures } from "./figures.ts";

const rounds = 17;
const logs = 102;
const root = join(import.meta.dirname, "..");
const folder = mkdtempSync(join(tmpdir(), "firedrill-check-bench-"));

interface Case {
  readonly what: string;
  /** The processes of one round. */
  readonly words: (round: number) => readonly (readonly string[])[];
  readonly status: number;
  /** What has to be in the answer. */
  readonly says: string;
  /** As a multiple of the CPU time of `node -e 0`. */
  readonly limit: number;
  readonly cpuMs: number[];
  readonly wallMs: number[];
}

function measured(what: string, words: Case["words"], { status = 0, says = "", limit = 1 } = {}): Case {
  return { what, words, status, says, limit, cpuMs: [], wallMs: [] };
}

function ofStore(clients: number, loses: boolean): Case {
  const { text, lost = "" } = storeLog({ seed: 1, operations: 2_000, clients, loses });
  const path = join(folder, `store-${clients}-${loses}`);
  writeFileSync(path, text);
  const expected = loses ? { status: 1, says: `append of ${lost} ` } : { says: "linearizable: 2000 operations" };
  return measured(
    `store, 2,000 operations, ${clients} clients, ${loses ? "an append lost" : "nothing lost"}`,
    () => [[main, "check", path]],
    { ...expected, limit: 3 },
  );
}

function ofRegisters(): Case {
  const paths = Array.from({ length: logs }, (_, seed) => {
    const path = join(folder, `register-${seed}`);
    writeFileSync(
      path,
      jepsenLog(registerHistory({ seed, operations: 85, clients: 5, values: 5, lost: [0, 0.05, 0.2][seed % 3]! })),
    );
    return path;
  });
  const each = logs / rounds;
  return measured(
    `a log of a register, ${logs} of them`,
    (round) => paths.slice(round * each, (round + 1) * each).map((path) => [main, "check", path]),
    { says: "on 1 key", limit: 2 },
  );
}

function run({ what, words, status, says, cpuMs, wallMs }: Case, round: number): void {
  for (const each of words(round)) {
    const startMs = performance.now();
    const {
      status: ended,
      stdout,
      stderr,
    } = spawnSync(process.execPath, ["--require", tellsCpu, ...each], { encoding: "utf8" });
    wallMs.push(performance.now() - startMs);
    cpuMs.push(Number(stderr));
    if (ended !== status || !stdout.includes(says))
      throw new Error(`${what} exited with ${ended} and printed ${stdout}${stderr}`);
  }
}

const main = join(folder, "dist/cli/main.js");
const tellsCpu = join(folder, "tells-cpu.cjs");
try {
  cpSync(join(root, "package.json"), join(folder, "package.json"));
  symlinkSync(join(root, "node_modules"), join(folder, "node_modules"));
  execFileSync(
    process.execPath,
    ["--disable-warning=ExperimentalWarning", join(root, "scripts/build.ts"), join(folder, "dist")],
    { stdio: "inherit" },
  );
  writeFileSync(
    tellsCpu,
    "process.on('exit', () => { const { user, system } = process.cpuUsage(); require('fs').writeSync(2, String((user + system) / 1000)); });\n",
  );
  const bare = measured("node -e 0", () => [["-e", "0"]]);
  const cases = [ofStore(50, true), ofStore(10, true), ofStore(50, false), ofRegisters()];
  // The first run of each fills the compile cache.
  for (const one of cases) run({ ...one, cpuMs: [], wallMs: [] }, 0);
  for (let round = 0; round < rounds; round += 1) for (const one of [bare, ...cases]) run(one, round);
  for (const { what, cpuMs, wallMs } of [bare, ...cases])
    process.stdout.write(
      `${what.padEnd(58)} ${median(cpuMs).toFixed(0).padStart(4)} ms CPU, ${median(wallMs).toFixed(0).padStart(4)} ms elapsed\n`,
    );
  printFigures(
    cases.map(({ what, cpuMs, limit }) => ({
      what,
      measured: median(cpuMs) / median(bare.cpuMs),
      limit,
      unit: "times node -e 0",
    })),
  );
} finally {
  rmSync(folder, { recursive: true });
}
