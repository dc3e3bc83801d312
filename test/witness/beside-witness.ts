import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { labExec } from "../../lab/index.ts";
import type { JudgedRun } from "../../runner/judging/judged-run.ts";
import { collect, type RunsFolder } from "../e2e/firedrill.ts";
import { contradictions, readTestimony, type Question, type Testimony } from "./contradictions.ts";
import { customersOf } from "./customers.ts";

/**
 * Runs something while an independent witness probes.
 * @param lab where it probes; this machine by default
 */
export async function besideWitness<T>(
  questions: readonly Question[],
  work: () => Promise<T>,
  lab?: string,
): Promise<{ ended: T; testimony: Testimony }> {
  const folder = mkdtempSync(join(tmpdir(), "firedrill-witness-"));
  const file = join(folder, "testimony.ndjson");
  try {
    const words = [
      process.execPath,
      "--disable-warning=ExperimentalWarning",
      join(import.meta.dirname, "witness.ts"),
      file,
      JSON.stringify(questions),
    ];
    const { program, args, env } =
      lab === undefined ? { program: words[0]!, args: words.slice(1), env: process.env } : await labExec(lab, words);
    const witness = collect(spawn(program, args, { stdio: ["ignore", "pipe", "pipe"], env }));
    await witness.says(/asking/);
    const [ended] = await Promise.allSettled([work()]);
    witness.child.kill("SIGTERM");
    const { stderr } = await witness.ended;
    if (ended.status === "rejected") throw ended.reason;
    assert.equal(stderr, "", "the witness has nothing to complain of");
    return { ended: ended.value, testimony: readTestimony(readFileSync(file, "utf8")) };
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/**
 * Runs a drill next to a witness that acts as the lab's customers, and fails if the report looks better than what the
 * witness saw.
 */
export async function witnessed<T>(
  { lab, runs, drill }: { readonly lab: string; readonly runs: RunsFolder; readonly drill: string },
  work: () => Promise<T>,
): Promise<T> {
  const { ended, testimony } = await besideWitness(await customersOf(lab, drill), work, lab);
  if (!runs.isEmpty()) expectTrue(runs.report(), testimony);
  return ended;
}

function expectTrue(report: JudgedRun, testimony: Testimony): void {
  assert.deepEqual(contradictions(report, testimony), [], "the report says better than its witness");
}

/**
 * Nor may it look worse: while a probe was certainly down for long, the witness must have had no good answer either.
 */
export function expectAgreement(report: JudgedRun, probe: string, testimony: Testimony): void {
  expectTrue(report, testimony);
  const zeroMs = Date.parse(report.run.firstFaultAt!);
  const good = testimony.asked
    .flatMap(({ sentMs, tookMs, said }) =>
      said === undefined ? [] : [{ sentMs: sentMs - zeroMs, heardMs: sentMs + tookMs - zeroMs }],
    )
    .sort((a, b) => a.heardMs - b.heardMs);
  const outages = report.probes
    .find(({ name }) => name === probe)!
    .streams.flatMap(({ outages: all }) => all)
    .filter(({ start, length }) => start.max >= 0 && length.min > 500);
  assert.ok(outages.length > 0, `${probe} was never down`);
  for (const { start, end, length } of outages) {
    const gapsMs = good.flatMap(({ sentMs }, index) => {
      const next = good[index + 1]?.heardMs ?? Infinity;
      return sentMs < (end?.max ?? Infinity) && next > start.min ? [next - sentMs] : [];
    });
    assert.ok(
      Math.max(...gapsMs) >= length.min,
      `${probe} was down for ${length.min} ms at least, says the report; its witness had answers after ${Math.max(...gapsMs)} ms`,
    );
  }
}
