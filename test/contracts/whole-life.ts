import { tmpdir } from "node:os";
import { z } from "zod";
import { journalWords } from "../../reports/words/endings.ts";
import { createMask } from "../../runner/core/index.ts";
import { HealthChecker, TargetRecords } from "../../runner/targets/index.ts";
import { Injector } from "../../runner/execution/inject.ts";
import { traitsToRecord } from "../../runner/execution/record.ts";
import {
  journalVersion,
  judgingRules,
  openJournal,
  parseJournal,
  recordChanges,
  type Entry,
  type RawObservation,
} from "../../runner/journal/index.ts";
import type { JudgedFault, JudgedRun } from "../../runner/judging/judged-run.ts";
import { defineFault, undoFromRecord, type Fault, type Kinds } from "../../runner/kinds/index.ts";
import { makePlan } from "../../runner/planning/plan.ts";
import type { World } from "../../runner/platform/world.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import { judge } from "../judged.ts";
import type { FakeAws } from "../runner/faults/aws/fake-aws.ts";
import { sampleScenario } from "../runner/sample-scenario.ts";
import { simulatedClock, type SimulatedClock } from "../runner/simulated-clock.ts";
import { fakeEtcd } from "./fake-etcd.ts";
import { runStarted } from "../runner/journal-builder.ts";
import { platformFor } from "../runner/faults/fault-under-test.ts";
import { memorySink } from "../runner/journals.ts";

interface LifeInput {
  readonly fault: Fault;
  /** The fault's keys in the drill, besides its kind. */
  readonly spec: Record<string, unknown>;
  /** How long a fault with an undo lasts; five minutes by default. */
  readonly lastsMs?: number;
  readonly recovery?: Scenario["recovery"];
  /** Changes the platform before planning. */
  before?(aws: FakeAws, clock: SimulatedClock): void;
  /** Changes the platform after all checks, just before the injection's first call. */
  atLast?(aws: FakeAws, clock: SimulatedClock): void;
  /** Runs between the injection and the undo. */
  meanwhile?(aws: FakeAws, clock: SimulatedClock): void;
  /** Someone else reverts the fault before its undo. */
  readonly endedMeanwhile?: boolean;
  /** Runs just before the undo's first call. */
  beforeUndo?(aws: FakeAws, clock: SimulatedClock): void;
}

export interface Life {
  readonly run: JudgedRun;
  /** What the kind did, as a fault or as a response. */
  readonly done: JudgedFault | undefined;
  readonly aws: FakeAws;
  readonly entries: readonly Entry[];
}

/** Something for responses to respond to. */
const trouble = defineFault({
  name: "trouble",
  schema: z.strictObject({}),
  selects: [],
  together: true,
  isSelfVerifying: true,
  describe: () => "do nothing",
  inject: () => {},
  isActive: () => [{ id: "trouble", active: true, says: "there is trouble" }],
});

/**
 * Runs one fault on a fake platform through the real engine and judge. The only probe is always good and all targets
 * come back, so the verdict depends only on the fault and its undo.
 */
export async function liveThrough({
  fault: kind,
  spec,
  lastsMs = 5 * 60_000,
  recovery,
  before,
  atLast,
  meanwhile,
  endedMeanwhile,
  beforeUndo,
}: LifeInput): Promise<Life> {
  const clock = simulatedClock();
  const aws = platformFor(kind);
  before?.(aws, clock);
  const fleet = aws.chores ? await aws.world().etcd() : fakeEtcd(aws);
  const world = { ...aws.world(), etcd: async () => fleet, mask: createMask(), onChange: () => {} } as World;
  const run = { id: "run-1", drill: "drill" };
  let isInjecting = false;

  const fault: Fault = {
    ...kind,
    inject(settings, context) {
      // A fault that doesn't hit its targets together is called for each of them.
      if (!isInjecting) atLast?.(aws, clock);
      isInjecting = true;
      return kind.inject(settings, context);
    },
    ...(kind.undo && {
      undo(settings, context) {
        beforeUndo?.(aws, clock);
        return kind.undo!(settings, context);
      },
    }),
  };
  const kinds: Kinds = { faults: { k: fault, trouble }, probes: {} };
  const { select, ...own } = spec;
  const one = {
    id: "f",
    kind: "k",
    at: 0,
    select,
    ...(fault.undo ? { for: lastsMs } : {}),
    ...fault.schema.parse(own),
  };
  const parts = (
    fault.responds
      ? { faults: [{ id: "trouble", kind: "trouble" }], respond: [{ ...one, after: "trouble" }] }
      : { faults: [one] }
  ) as Pick<Scenario, "faults" | "respond">;
  const scenario = sampleScenario({
    probes: { p: { kind: "any", every: 1_000, timeout: 2_000 } },
    ...parts,
    ...(recovery && { recovery }),
    limits: { quorumLoss: "expected", podsOfWorkload: "all", bystanders: ["etcd"] },
    slos: [{ name: "all is well", probe: "p", always: true }],
  });
  const inventory = aws.inventory();
  const plan = await makePlan({ scenario, world, kinds, inventory, seed: 1 });

  const written: string[] = [];
  const openSink = memorySink(written);
  const journal = await openJournal({ folder: tmpdir(), clock, mask: world.mask, openSink });
  journal.append(
    "run.started",
    runStarted({
      version: journalVersion,
      rules: judgingRules,
      scenario,
      environment: world.environment,
      kinds: traitsToRecord(scenario, world.environment, kinds),
    }),
  );
  journal.append("plan", { plan });
  recordChanges(world, journal);
  const stopping = new AbortController();
  const injector = new Injector({
    records: new TargetRecords({
      world,
      clock,
      kinds,
      journal,
      inventory,
      healthChecker: new HealthChecker(world),
      note: () => {},
    }),
    scenario,
    plan,
    inventory,
    world,
    kinds,
    seed: 1,
    journal,
    words: journalWords,
    clock,
    run,
    stopping: stopping.signal,
    whole: async () => {},
    notUndone: () => {},
  });

  if (meanwhile) clock.schedule(clock.now() + lastsMs / 2, () => meanwhile(aws, clock));
  const ended = Promise.withResolvers<void>();
  const end = async (): Promise<void> => {
    const records = [...parseJournal(written.join(""), "journal")].flatMap((entry) =>
      (entry.type === "fault.intent" || entry.type === "fault.amended") && entry.undo ? [entry.undo] : [],
    );
    const context = { world, clock, run, signal: stopping.signal, note: () => {}, spareTargets: () => {} };
    await undoFromRecord(kind, records.at(-1)!)!.attempt(context);
  };
  if (endedMeanwhile) clock.schedule(clock.now() + lastsMs / 2, () => void end().then(ended.resolve, ended.reject));
  journal.append("phase", { phase: "inject" });
  const broke = await clock.until(
    injector
      .injectAll()
      .then(() => injector.effectsSeen(stopping.signal))
      .then(
        () => undefined,
        (error: unknown) => String(error),
      ),
  );
  if (endedMeanwhile) await clock.until(ended.promise);
  await clock.until(injector.undoAll());
  journal.append("phase", { phase: "recover" });
  await clock.advance(5_000);
  await clock.until(injector.stopLooking());
  const endMs = journal.runTime(clock.now());
  const raw = Array.from({ length: Math.ceil(endMs / 1_000) }, (_, index): RawObservation => [
    index * 1_000,
    index * 1_000 + 1,
    "g",
  ]);
  journal.append("observations", { probe: "p", stream: "p", raw });
  // This platform replaces nothing; whether targets come back is tested in the simulation.
  const checks = injector.hit().map(({ id }) => ({ fault: scenario.faults[0]!.id, id, absent: [], seen: endMs }));
  journal.append("targets.checked", { checks });
  journal.append("returned", { missing: [] });
  journal.append("phase", { phase: "done" });
  const left = injector.leftBroken();
  journal.append(
    "run.ended",
    left.length > 0
      ? { outcome: "not-undone", reason: journalWords.ending({ code: "not-undone", faults: left }) }
      : broke === undefined
        ? { outcome: "finished", reason: "every probe was good again" }
        : { outcome: "failed", reason: broke },
  );
  await journal.close();
  const entries = [...parseJournal(written.join(""), "journal")];
  const judged = judge(entries);
  return { run: judged, done: fault.responds ? judged.responses?.given[0] : judged.faults[0], aws, entries };
}
