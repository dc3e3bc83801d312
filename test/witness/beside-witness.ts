import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { labExec, labStatus } from "../../lab/index.ts";
import type { JudgedRun } from "../../runner/judging/judged-run.ts";
import { collect } from "../e2e/firedrill.ts";
import { contradictions, readTestimony, type Question, type Testimony } from "./contradictions.ts";
import { customersOf } from "./customers.ts";
import type { Witness } from "./witnessed.ts";

/** The witness writes its file once a second. */
const recentMs = 3_000;

/**
 * Starts `witness.ts`. To it, the platform is at rest while every fixed address answers.
 * @param lab where it probes; this machine by default
 */
async function startAsking(questions: readonly Question[], lab?: string): Promise<Witness<Testimony>> {
  const folder = mkdtempSync(join(tmpdir(), "firedrill-witness-"));
  const file = join(folder, "testimony.ndjson");
  const words = [process.execPath, join(import.meta.dirname, "witness.ts"), file, JSON.stringify(questions)];
  const { program, args, env } =
    lab === undefined ? { program: words[0]!, args: words.slice(1), env: process.env } : await labExec(lab, words);
  const witness = collect(spawn(program, args, { stdio: ["ignore", "pipe", "pipe"], env }));
  await witness.says(/asking/);
  const read = async (): Promise<Testimony> => {
    const text = await readFile(file, "utf8");
    // The last line may be half written.
    return readTestimony(text.slice(0, text.lastIndexOf("\n")));
  };
  return {
    async unsettled() {
      const recent = (await read()).asked.filter(({ sentMs }) => sentMs > Date.now() - recentMs);
      return questions.flatMap(({ about, at, by }, index) => {
        const last = recent.findLast(({ question }) => question === index);
        // A pod, or the node of a proxy, may have been replaced.
        if (about.mayMove || by !== undefined || last?.said !== undefined) return [];
        return [`${at.join(" or ")}: ${last?.why ?? "silent"}`];
      });
    },
    async stop() {
      witness.child.kill("SIGTERM");
      try {
        assert.equal((await witness.ended).stderr, "", "the witness has nothing to complain of");
        return await read();
      } finally {
        rmSync(folder, { recursive: true });
      }
    },
    contradictions,
  };
}

/** Acts as the lab's customers, until they are served and the lab has all its members, nodes and pods. */
export async function labWitness(lab: string, drill: string): Promise<Witness<Testimony>> {
  const customers = await startAsking(await customersOf(lab, drill), lab);
  return {
    ...customers,
    mayStayBroken: true,
    async unsettled() {
      const { whole, kubernetes } = await labStatus(lab);
      return whole ? customers.unsettled() : [kubernetes?.trouble ?? "etcd lacks a member or a leader"];
    },
  };
}

/** Only records what the witness sees during `work`, to compare measurements. A drill runs under `witnessed`. */
export async function besideWitness<T>(
  questions: readonly Question[],
  work: () => Promise<T>,
  lab?: string,
): Promise<{ ended: T; testimony: Testimony }> {
  const witness = await startAsking(questions, lab);
  const [ended] = await Promise.allSettled([work()]);
  const testimony = await witness.stop();
  if (ended.status === "rejected") throw ended.reason;
  return { ended: ended.value, testimony };
}

/**
 * A report may look neither better than what its witness saw nor worse: while a probe was certainly down for long,
 * the witness must have had no good answer either.
 */
export function expectAgreement(report: JudgedRun, probe: string, testimony: Testimony): void {
  assert.deepEqual(contradictions(report, testimony), [], "the report says better than its witness");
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
