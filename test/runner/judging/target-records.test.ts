import assert from "node:assert/strict";
import page from "../../../reports/html.ts";
import { criticalPath, recoveryTime } from "../../../reports/words/recoveries.ts";
import type { Target } from "../../../runner/core/index.ts";
import type { Absence, Milestone, TargetCheck, TargetRecord } from "../../../runner/journal/index.ts";
import { judge } from "../../judged.ts";
import { answers, drill, faultAtMs, JournalBuilder } from "../journal-builder.ts";
import { sampleTarget } from "../sample-platform.ts";
import { verdictText } from "../../verdict-text.ts";

const web = { namespace: "shop", workload: "deployment/web" };
const machine = sampleTarget("instance", "app", { id: "i-1", group: "app" });
const pod = (name: string, more: Partial<Target> = {}): Target =>
  sampleTarget("pod", name, { id: name, ...web, ...more });

type Seen = Pick<Milestone, "facet" | "subject" | "state" | "detail" | "seen">;
const ofMachine = (id: string, state: string, seen: number): Seen => ({
  facet: "instance",
  subject: "app",
  state,
  seen,
  detail: { id, group: "app" },
});
const ofPod = (uid: string, state: string, seen: number): Seen => ({
  facet: "pod",
  subject: uid,
  state,
  seen,
  detail: { uid, ...web },
});

interface Given {
  readonly seen?: readonly Seen[];
  readonly record?: Partial<TargetRecord>;
  /** The last check of each target; none is made without it. */
  readonly check?: Partial<TargetCheck>;
  readonly undoneAfterMs?: number;
}

/** One fault, beside a probe that is always good. */
function judged(targets: readonly Target[], { seen = [], record, check, undoneAfterMs }: Given) {
  const lasts = undoneAfterMs === undefined ? {} : { for: `${undoneAfterMs}ms` };
  const journal = new JournalBuilder(drill({ faults: [{ id: "f", kind: "k", ...lasts }] }), { rules: 3 });
  const records = targets.map(({ id }) => ({ id, requires: [], ...record }));
  journal.intent(0, "f", { targets, records, observed: true, undo: undoneAfterMs === undefined ? null : {} });
  journal.add(0, "fault.injected", { fault: "f" });
  for (const { id } of targets)
    journal.add(50, "fault.effect", {
      fault: "f",
      id,
      took: true,
      says: "hit",
      notYet: faultAtMs,
      seen: faultAtMs + 50,
    });
  if (undoneAfterMs !== undefined) journal.undone(undoneAfterMs + 100, "f", "resumed");
  for (const one of seen) journal.milestone({ ...one, notYet: one.seen - 100, source: "api" });
  const { absent = [] } = check ?? {};
  const [notYet, at] = [check?.notYet, check?.seen].map((ms) => ms && ms + faultAtMs);
  if (check)
    journal.add(19_000, "targets.checked", {
      checks: targets.map(({ id }) => ({ fault: "f", id, absent, ...check, notYet, seen: at })),
    });
  journal.observe("writes", answers(-5_000, 20_000));
  return judge(
    journal.end(
      undoneAfterMs ?? 100,
      20_000,
      "finished",
      "",
      absent.map(({ code }) => code),
    ).entries,
  );
}

describe("the record of a target", () => {
  const replaced = [
    ofMachine("i-1", "running", -1_000),
    ofMachine("i-1", "terminated", 2_000),
    ofMachine("i-2", "running", 3_000),
  ];

  it("keeps a run from holding until a check has closed it", () => {
    assert.match(
      verdictText(judged([machine], { seen: replaced }).verdict),
      /^Inconclusive: .*not confirmed: the run ended without seeing app recover/s,
    );
    assert.equal(judged([machine], { seen: replaced, check: { seen: 5_000 } }).verdict.value, "held");
  });

  it("doesn't call a replacement back while a lifecycle hook holds it up", () => {
    const absent: Absence[] = [{ code: "group", name: "app", counts: "machines", has: 2, of: 3 }];
    const stuck = judged([machine], { seen: replaced, check: { absent } });
    assert.deepEqual([stuck.verdict.value, stuck.waterfall[0]!.whole], ["inconclusive", null]);
    const late = judged([machine], { seen: replaced, check: { notYet: 9_000, seen: 10_000 } });
    assert.deepEqual(late.waterfall[0]!.whole, { min: 9_000, max: 10_000 });
  });

  it("dates a replacement from when it was in service, though no check fell into the wait", () => {
    const inService: Seen = { ...ofMachine("i-2", "InService", 7_000), facet: "group" };
    const { waterfall } = judged([machine], { seen: [...replaced, inService], check: { seen: 8_000 } });
    assert.deepEqual(waterfall[0]!.whole, { min: 6_900, max: 7_000 });
  });

  it("doesn't have a paused process down until the undo if it was replaced meanwhile", () => {
    const paused = sampleTarget("process", "web on m1", { survives: true, silenced: true });
    const { waterfall } = judged([paused], { undoneAfterMs: 15_000, check: { seen: 15_400, wasRestarted: true } });
    assert.deepEqual(waterfall[0]!.whole, { min: 0, max: 15_400 });
  });

  it("takes a machine that is started from a warm pool for the replacement", () => {
    const { waterfall } = judged([machine], {
      seen: [ofMachine("i-2", "stopped", -1_000), ...replaced],
      check: { seen: 5_000 },
    });
    assert.deepEqual(waterfall[0]!.whole, { min: 2_900, max: 3_000 });
    assert.ok(waterfall[0]!.steps.every(({ at }) => at !== null));
  });

  it("draws a killed machine as down while EC2 still calls it running", () => {
    const { segments } = judged([machine], { seen: replaced, check: { seen: 5_000 } }).lives[0]!;
    assert.deepEqual(
      segments.map(({ state, fromMs }) => `${state} ${fromMs}`),
      ["running -1000", "down 0", "terminated 2000", "running 3000"],
    );
  });

  it("doesn't suggest that a machine stayed up if nothing watched it before its undo", () => {
    const host = sampleTarget("instance", "reviews", { survives: true });
    const run = judged([host], { undoneAfterMs: 15_000, check: { seen: 15_400 } });
    assert.equal(run.targets[0]!.down, null);
    assert.match(recoveryTime(run.waterfall[0]!)!, /^restored after 15/);
    assert.doesNotMatch(page.render(run), /seen to be down/);
  });

  it("doesn't name a step as the slowest that ended after the recovery", () => {
    const at = (ms: number) => ({ min: ms, max: ms });
    const step = (name: string, ms: number) => ({ step: name, at: at(ms), tookMs: ms, source: "ec2", note: "" });
    const steps = [step("fault", 0), step("old instance gone", 14_500)];
    const recovery = { target: "a", zone: "z", fault: "f", steps, slowest: "old instance gone" };
    assert.equal(criticalPath({ ...recovery, whole: at(5_400) }), null);
    assert.equal(criticalPath({ ...recovery, whole: at(15_000) }), "old instance gone (14.5 s)");
  });

  it("has a frozen pod down until the undo, though its kubelet never noticed", () => {
    const frozen = pod("web-1", { survives: true, silenced: true });
    const run = judged([frozen], {
      seen: [ofPod("web-1", "ready", -1_000)],
      undoneAfterMs: 15_000,
      check: { seen: 15_400 },
    });
    assert.equal(recoveryTime(run.waterfall[0]!), "recovered after 15.2 s ± 0.2 s");
    assert.deepEqual(
      run.lives[0]!.segments.map(({ state }) => state),
      ["ready", "down", "ready"],
    );
  });

  it("is not back while its process is still paused", () => {
    const paused = sampleTarget("process", "patroni on m1", { survives: true, silenced: true });
    assert.match(
      verdictText(judged([paused], { undoneAfterMs: 15_000, check: { seen: 15_400 } }).verdict),
      /everything had recovered 16 s after/,
    );
  });

  it("blames a workload's shortfall only on the pods without a replacement", () => {
    const absent: Absence[] = [{ code: "workload", namespace: "shop", name: "deployment/web", has: 2, of: 3 }];
    const seen = [ofPod("web-9", "created", 500), ofPod("web-9", "ready", 2_000)];
    const run = judged([pod("web-1"), pod("web-2")], { seen, check: { absent } });
    assert.deepEqual(
      [run.verdict.value, ...run.targets.map(({ state }) => state)],
      ["inconclusive", "back", "not-proven"],
    );
  });

  it("puts what is gone for good, and a lowered size, into a held headline", () => {
    const gone = judged([{ ...machine, group: undefined }], {
      record: { notReplaced: "no-group" },
      check: { seen: 500 },
    });
    assert.match(verdictText(gone.verdict), /^Held: .*^Recovery: app is gone for good, as expected/ms);
    const smaller = judged([machine], { check: { seen: 5_000, resized: [{ name: "app", from: 3, to: 2 }] } });
    assert.match(verdictText(smaller.verdict), /^Held: .*the size of app was lowered from 3 to 2 meanwhile/s);
    for (const { verdict } of [gone, smaller]) assert.doesNotMatch(verdictText(verdict), /everything had recovered/);
    assert.equal(smaller.waterfall[0]!.forGood, "its owner was scaled down meanwhile");
  });

  it("stays open for a reason that only a newer firedrill knows", () => {
    const absent = [{ code: "new-reason" } as unknown as Absence];
    assert.equal(judged([machine], { seen: replaced, check: { absent } }).targets[0]!.state, "not-proven");
  });
});

describe("a target whose fault was undone as the run was interrupted", () => {
  function stateOf(requires: TargetRecord["requires"]): string {
    const targets = [sampleTarget("process", "kafka", { id: "kafka", survives: true, silenced: true })];
    const journal = new JournalBuilder(drill({ faults: [{ id: "f", kind: "k", for: "1m" }] }), { rules: 5 });
    journal.intent(0, "f", { targets, records: [{ id: "kafka", requires }], observed: true, undo: {} });
    journal.add(0, "fault.injected", { fault: "f" });
    const seen = { notYet: faultAtMs, seen: faultAtMs + 50 };
    journal.add(50, "fault.effect", { fault: "f", id: "kafka", took: true, says: "stopped", ...seen });
    journal.undone(8_000, "f", "started");
    journal.observe("writes", answers(-5_000, 8_000));
    journal.add(8_050, "run.ended", { outcome: "interrupted", reason: "interrupted by SIGINT" });
    return judge(journal.entries).targets[0]!.state;
  }

  it("has recovered if nothing but the undo is required of it", () => {
    assert.equal(stateOf([{ code: "undo" }]), "back");
  });

  it("is not known to have recovered if it also has to catch up, or to pass a health check", () => {
    assert.equal(stateOf([{ code: "undo" }, { code: "in-sync", name: "Kafka" }]), "not-proven");
    assert.equal(stateOf([{ code: "undo" }, { code: "health-check", name: "db" }]), "not-proven");
  });
});
