import assert from "node:assert/strict";
import { appendFile, mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { howToRecover, remarkInWords } from "../../../reports/words/left-runs.ts";
import { createMask, ExpectedError, realClock, type UndoRecord } from "../../../runner/core/index.ts";
import { readJournal, type Journal } from "../../../runner/journal/index.ts";
import type { Probe } from "../../../runner/kinds/probe.ts";
import { refusal } from "../../../runner/platform/kubernetes/failure.ts";
import type { World } from "../../../runner/platform/world.ts";
import {
  deleteLeftovers,
  leftRuns,
  NotBegun,
  readLeftRun,
  recover,
  type RecoverInput,
} from "../../../runner/recovery/recover.ts";
import { judge } from "../../judged.ts";
import { Service, serviceKinds } from "../engine.ts";
import { sampleEnvironment } from "../sample-platform.ts";
import { simulatedClock } from "../simulated-clock.ts";
import { writeDeadRun } from "./dead-run.ts";
import { scratchFolder } from "../scratch.ts";

describe("what a dead run left behind", () => {
  let out: string;
  let service: Service;
  const environment = sampleEnvironment({ aws: undefined, etcd: undefined });
  const world = { environment, mask: createMask() } as World;
  beforeEach(() => {
    out = scratchFolder();
    service = new Service();
  });

  function deadRun({ id = "run-1", ...more }: { id?: string } & Parameters<typeof writeDeadRun>[1] = {}) {
    for (const fault of more.faults ?? ["a", "b"]) service.broken.add(fault);
    return writeDeadRun(join(out, id), { environment, ...more });
  }
  const recovered: string[] = [];
  const notes: string[] = [];
  const recoverNow = async (folder: string, more: Partial<RecoverInput> = {}, act = recover): Promise<string[]> => {
    recovered.length = 0;
    notes.length = 0;
    return act({
      run: await readLeftRun(folder),
      world,
      kinds: serviceKinds(service),
      clock: realClock,
      by: "firedrill recover",
      onUndone: ({ of, id }, { verified }) => recovered.push(`${of} ${id} ${verified}`),
      note: (fact) => notes.push(remarkInWords(fact)),
      ...more,
    });
  };

  it("is undone in reverse order, and recorded in its journal", async () => {
    const folder = await deadRun();
    assert.deepEqual(await recoverNow(folder), []);
    assert.deepEqual(service.log, ["undo b", "undo a"]);
    assert.deepEqual(recovered, ["fault b true", "fault a true"]);
    const entries = [...readJournal(folder).entries];
    assert.deepEqual(
      entries.map(({ seq }) => seq),
      entries.map((_, index) => index),
    );
    assert.ok(
      entries.every(({ t }, index) => index === 0 || t >= entries[index - 1]!.t),
      "the run's clock goes on",
    );
    assert.ok(judge(entries).faults.every(({ open }) => !open));
  });

  it("is undone if a starting API server forbids everything briefly, but not if that lasts", async () => {
    const recoverAfter = async (id: string, refusals: number): Promise<string[]> => {
      const clock = simulatedClock();
      let asked = 0;
      const clusterUid = async (): Promise<string> =>
        (asked += 1) <= refusals
          ? Promise.reject(refusal(403, "", { verb: "get", resource: "namespaces" }, "staging"))
          : "k";
      const kinds = serviceKinds(service);
      const starting = {
        ...world,
        environment: { ...environment, kubernetes: { clusterUid: "k" } },
        kubernetes: async () => ({ clusterUid }),
        onChange() {},
      } as unknown as World;
      // The journal is a real file, which takes real time.
      const quick = { ...realClock, now: clock.now, sleep: (ms: number) => clock.until(clock.sleep(ms)) };
      const faults = { stop: { ...kinds.faults["stop"]!, needs: ["kubernetes"] as const } };
      return recoverNow(await deadRun({ id, faults: ["a"] }), {
        world: starting,
        kinds: { ...kinds, faults },
        clock: quick,
      });
    };
    assert.deepEqual(await recoverAfter("run-1", 3), []);
    await assert.rejects(recoverAfter("run-2", Infinity), /is not allowed for these credentials \(403\)/);
  });

  it("is undone last if its injection was cut short, once its last call must have arrived", async () => {
    const folder = await deadRun({ underWay: ["b"] });
    const waits: { readonly ms: number; readonly after: readonly string[] }[] = [];
    const sleep = async (ms: number): Promise<void> => void (ms > 0 && waits.push({ ms, after: [...service.log] }));
    assert.deepEqual(await recoverNow(folder, { clock: { ...realClock, sleep } }), []);
    assert.deepEqual(service.log, ["undo a", "undo b"]);
    assert.deepEqual(
      waits.map(({ ms, after }) => [Math.ceil(ms / 5_000), after]),
      [[2, ["undo a"]]],
    );
    assert.deepEqual(notes, [
      "the run died while injecting b: the undo starts in 10 s, since its last call may still be in flight",
    ]);
  });

  it("is gone on a second recovery, which changes nothing", async () => {
    const folder = await deadRun();
    await recoverNow(folder);
    const before = await readFile(join(folder, "journal.ndjson"), "utf8");
    assert.deepEqual(await recoverNow(folder), []);
    assert.equal(await readFile(join(folder, "journal.ndjson"), "utf8"), before);
    assert.deepEqual(service.log, ["undo b", "undo a"]);
  });

  it("is left alone when AWS answers from the wrong region", async () => {
    const folder = await deadRun();
    const elsewhere = {
      environment: sampleEnvironment(),
      sts: async () => ({ accountId: async () => "123456789012" }),
      ec2: async () => ({ regions: async () => ["us-east-1"] }),
    } as unknown as World;
    await assert.rejects(recoverNow(folder, { world: elsewhere }), {
      message: /^refused: AWS answers from region us-east-1, but the environment file names eu-west-1/,
      exitCode: 3,
    });
    assert.deepEqual(service.log, []);
    assert.equal((await readLeftRun(folder)).open.length, 2);
  });

  it("is undone with what its injection learned", async () => {
    const last = (journal: Journal) =>
      journal.append("fault.amended", { fault: "a", undo: { fault: "a", service: "a", learned: "id-1" } });
    await recoverNow(await deadRun({ faults: ["a"], last }));
    assert.deepEqual(service.log, ["undo a id-1"]);
  });

  it("excludes what was verified as undone", async () => {
    const folder = await deadRun({ undone: ["b"] });
    await recoverNow(folder);
    assert.deepEqual(service.log, ["undo a"]);
  });

  it("is found despite a truncated last line", async () => {
    const folder = await deadRun();
    await appendFile(join(folder, "journal.ndjson"), '{"seq":99,"type":"obser');
    await recoverNow(folder);
    assert.deepEqual(service.log, ["undo b", "undo a"]);
    assert.equal((await readLeftRun(folder)).open.length, 0);
  });

  it("needs a human if this firedrill doesn't know its kind", async () => {
    const folder = await deadRun({ faults: ["a"], kind: "of-the-future" });
    assert.match((await recoverNow(folder)).join(), /fault a: this firedrill has no fault of kind of-the-future/);
    assert.equal((await readLeftRun(folder)).open.length, 1);
  });

  it("includes probe keys, which are deleted after the faults and block no run", async () => {
    const last = (journal: Journal): void => {
      for (const probe of ["lies", "clean"])
        journal.append("probe.leaves", { probe, kind: "keeps", says: "keys in etcd", undo: { prefix: `${probe}/` } });
      journal.append("probe.cleaned", { probe: "clean", verified: true, said: "deleted" });
    };
    const folder = await deadRun({ undone: ["b"], last });
    const deleted: unknown[] = [];
    const keeps = {
      undo: async (record: UndoRecord) => `deleted ${String(deleted.push(record["prefix"]))}`,
    } as unknown as Probe;
    const kinds = { ...serviceKinds(service), probes: { keeps } };
    assert.deepEqual([await recoverNow(folder, { kinds }), recovered, deleted], [[], ["fault a true"], []]);
    assert.deepEqual(await leftRuns(out, environment), []);
    assert.deepEqual(await recoverNow(folder, { kinds }, deleteLeftovers), []);
    assert.deepEqual([recovered, deleted], [["probe lies true"], ["lies/"]]);
    assert.deepEqual((await readLeftRun(folder)).leftovers, []);
  });

  it("blocks the next run, in the same environment only", async () => {
    const folder = await deadRun({ id: "2-second" });
    await deadRun({ id: "1-first", faults: ["a"] });
    await deadRun({ id: "3-clean", undone: ["a", "b"] });
    await deadRun({ id: "4-elsewhere", environment: { ...environment, name: "elsewhere" } });
    const leftIds = async () => (await leftRuns(out, environment)).map(({ started }) => started.run);
    const left = await leftRuns(out, environment);
    assert.deepEqual(await leftIds(), ["2-second", "1-first"]);
    assert.equal(
      howToRecover(left[0]!),
      `run 2-second did not undo faults a, b; recover with: firedrill recover 2-second --out ${out}`,
    );
    await recoverNow(folder);
    assert.deepEqual(await leftIds(), ["1-first"]);
    // A run that was clean when checked may have continued, and died later.
    await rm(join(out, "3-clean"), { recursive: true });
    await deadRun({ id: "3-clean", faults: ["a"] });
    assert.deepEqual(await leftIds(), ["3-clean", "1-first"]);
  });

  it("is nothing if the run died in its journal's first line, and unknown if that line is foreign", async () => {
    const folder = join(out, "1-early");
    await mkdir(folder);
    const says = async (text: string): Promise<unknown> => {
      await writeFile(join(folder, "journal.ndjson"), text);
      return readLeftRun(folder).catch((error: unknown) => error);
    };
    for (const text of ["", "{", '{"seq":1,"t":0,"type":"run.star']) {
      const error = await says(text);
      assert.ok(error instanceof NotBegun, text);
      assert.equal(error.message, "run 1-early has left nothing to undo: it crashed during start-up");
    }
    for (const text of ["hello", "hello\nworld\n", "\n", '{"seq":1,"t":0,"type":"phase"}\n']) {
      const error = await says(text);
      assert.ok(error instanceof ExpectedError && !(error instanceof NotBegun), text);
    }
  });

  it("is nothing in a missing folder", async () => {
    assert.deepEqual(await leftRuns(join(out, "nosuch")), []);
  });
});
