import { tmpdir } from "node:os";
import { z } from "zod";
import { journalWords } from "../../reports/words/endings.ts";
import type { Beyond } from "../../runner/execution/index.ts";
import { createMask, type Answer } from "../../runner/core/index.ts";
import { openCredentials } from "../../runner/platform/credentials/client.ts";
import { Teardown } from "../../runner/core/teardown.ts";
import { closeError, noteFact } from "../../runner/execution/record.ts";
import { run } from "../../runner/execution/run.ts";
import { openJournal, parseJournal, type JournalSink } from "../../runner/journal/index.ts";
import type { Entry, EntryType, Outcome } from "../../runner/journal/entries.ts";
import {
  defineFault,
  type ActiveCheck,
  type Fault,
  type FaultState,
  type Kinds,
  type ObserveContext,
  type PlanDetails,
  type Probe,
} from "../../runner/kinds/index.ts";
import { prepare } from "../../runner/planning/prepare.ts";
import type { World } from "../../runner/platform/world.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import { nothingWritten, sampleEnvironment, sampleTarget } from "./sample-platform.ts";
import { sampleScenario } from "./sample-scenario.ts";
import { simulatedClock, type SimulatedClock } from "./simulated-clock.ts";
import { memorySink } from "./journals.ts";

/** A service that tests break and fix: the whole platform of the engine's tests. */
export class Service {
  broken = new Set<string>();
  /** Everything that was done to it, in order. */
  readonly log: string[] = [];
  /** Thrown by the next injections or undos, one each. */
  readonly injectErrors: Error[] = [];
  readonly undoErrors: Error[] = [];
  injectTakesMs = 0;
  undoTakesMs = 0;
  /** The injection stops waiting when the run is stopping. */
  heedsStop = false;
  /** The injection calls `allMarked` before it waits. */
  marksFirst = false;
  undoAwaits: string | undefined;
  /** An injection finds its target gone. */
  spares = false;
  /** The machine that a fault stops, by fault id. */
  machineOf = (_fault: string): string => "i-1";
  /** What the undo can no longer find. */
  undoMisses: string | undefined;
  /** What the undo finds already restored. */
  undoFindsEnded: string | undefined;
  /** Targets that the undo finds alive, though the plan counted them as lost. */
  undoFindsAlive: readonly string[] = [];
  /** What the injection adds to its undo record. */
  learns: string | undefined;
  /** By default, the effect is seen at once. */
  isActive: (context: ObserveContext & FaultState<unknown>) => Promise<readonly ActiveCheck[]> = async ({ targets }) =>
    targets.map(({ id, name }) => ({ id, active: true, says: `${name} is hit` }));
  /** Its effect can be seen after the undo, too. */
  leavesTrace = false;
  answer: () => Answer = () => (this.broken.size > 0 ? { value: "bad", why: "broken" } : { value: "good" });
}

/** A fault with an undo, one that kills the service for a while, and a probe. */
export function serviceKinds(service: Service): Kinds {
  const targets = [sampleTarget("instance", "svc", { id: "i-1", zone: "z" })];
  const base = { summary: "", example: {}, schema: z.strictObject({}), selects: [], permissions: { iam: [] } };
  const stop = defineFault({
    ...base,
    name: "stop",
    together: true,
    isSelfVerifying: true,
    ...(service.leavesTrace ? { leavesTrace: true } : {}),
    record: z.object({ service: z.string(), learned: z.string().optional() }),
    // Without this, the fault would count as untagged, and be listed in the lock.
    fromTags: (_resources, fault) => ({ service: fault }),
    pick: ({ id }) => ({
      targets: targets.map((target) => ({ ...target, id: service.machineOf(id), survives: true })),
      says: "stop it",
    }),
    prepare: ({ id }) => ({ service: id }),
    async inject(_settings, { state, clock, save, stopping, allMarked, spare }) {
      service.log.push(`inject ${state.service}`);
      if (service.learns !== undefined) await save({ ...state, learned: service.learns });
      if (service.spares) spare("it is gone");
      if (service.marksFirst) allMarked?.();
      await clock.sleep(service.injectTakesMs, service.heedsStop ? stopping : undefined);
      const error = service.injectErrors.shift();
      service.broken.add(state.service);
      if (error) throw error;
    },
    isActive: (_settings, context) => service.isActive(context),
    async undo(_settings, { state, clock, awaits, notAsBefore, hadEnded, aws }) {
      service.log.push(["undo", state.service, state.learned ?? []].flat().join(" "));
      awaits?.(service.undoAwaits);
      if (service.undoMisses !== undefined) notAsBefore?.(service.undoMisses);
      if (service.undoFindsEnded !== undefined) hadEnded?.(service.undoFindsEnded);
      aws?.markRestarted?.(service.undoFindsAlive);
      await clock.sleep(service.undoTakesMs);
      const error = service.undoErrors.shift();
      if (error) throw error;
      service.broken.delete(state.service);
      return "started it again";
    },
  });
  const kill = defineFault({
    ...base,
    name: "kill",
    together: true,
    isSelfVerifying: true,
    pick: ({ id }) => ({ targets, says: "kill it", objections: id === "bad" ? ["it must not be"] : [] }),
    inject: () => void service.log.push("kill"),
    isActive: (_settings, context) => service.isActive(context),
  });
  const ping: Probe = {
    ...base,
    defaults: { everyMs: 100, timeoutMs: 1_000 },
    open: async (_, { name }) => ({
      streams: [{ name, check: async () => service.answer() }],
      close: async () => void service.log.push("close"),
    }),
  };
  return { faults: { stop, kill }, probes: { ping } };
}

/** The same fault, with these details in its plan. */
export function planning(fault: Fault, details: PlanDetails): Fault {
  return {
    ...fault,
    prepare(spec, context) {
      context.plan(details);
      return fault.prepare?.(spec, context);
    },
  };
}

export interface Ran {
  readonly outcome: Outcome;
  readonly entries: readonly Entry[];
  of<T extends EntryType>(type: T): Extract<Entry, { type: T }>[];
}

/**
 * Runs a drill on the service, on a simulated clock.
 *
 * @param during called once the run has begun, to schedule changes
 */
export async function runDrill(
  service: Service,
  overrides: Partial<Scenario>,
  options: {
    during?: (clock: SimulatedClock, interrupt: AbortController) => void;
    openSink?: (path: string) => Promise<JournalSink>;
    environment?: object;
    allowProtected?: string;
    faults?: Kinds["faults"];
    probes?: Kinds["probes"];
    world?: (clock: SimulatedClock) => Partial<World>;
    beyond?: (scenario: Scenario, clock: SimulatedClock) => Beyond;
  } = {},
): Promise<Ran> {
  const clock = simulatedClock();
  const interrupt = new AbortController();
  const own = serviceKinds(service);
  const kinds = { faults: { ...own.faults, ...options.faults }, probes: { ...own.probes, ...options.probes } };
  const scenario = sampleScenario({
    probes: { p: { kind: "ping" } },
    faults: [{ id: "f", kind: "stop", at: 0 }],
    ...overrides,
  });
  const world = {
    onNote: () => {},
    credentials: () => openCredentials({}, { clock, mask: createMask(), sourceOf: undefined }),
    written: nothingWritten,
    environment: sampleEnvironment({ aws: undefined, etcd: undefined, ...options.environment }),
    ...options.world?.(clock),
  } as World;
  const prepared = await prepare({ scenario, world, kinds, seed: 1, clock, allowProtected: options.allowProtected });

  const written: string[] = [];
  const beyond = options.beyond?.(scenario, clock);
  const journal = await openJournal({
    folder: tmpdir(),
    clock,
    mask: createMask(),
    openSink: options.openSink ?? memorySink(written),
  });
  options.during?.(clock, interrupt);
  const outcome = await clock.until(
    run({
      ...prepared,
      source: "drill",
      world,
      kinds,
      seed: 1,
      id: "run-1",
      journal,
      words: journalWords,
      clock,
      teardown: new Teardown(clock, (failure) => noteFact({ journal, words: journalWords }, closeError(failure))),
      versions: { firedrill: "0", node: "0" },
      command: "firedrill run drill",
      interrupt: interrupt.signal,
      beyond,
    }),
  );
  await journal.close();
  const entries = [...parseJournal(written.join(""), "journal"), ...journal.unwritten];
  return { outcome, entries, of: (type) => entries.filter((entry) => entry.type === type) as never };
}

/** Options for {@link runDrill} that send SIGINT after this time. */
export function interruptAfter(ms: number): NonNullable<Parameters<typeof runDrill>[2]> {
  return {
    during: (clock, interrupt) =>
      void clock.schedule(clock.now() + ms, () => interrupt.abort(new Error("interrupted by SIGINT"))),
  };
}
