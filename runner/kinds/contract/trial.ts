/** One contract test's calls of a plugin, in processes like those of a run, and the clean-up after them. */
import assert, { AssertionError } from "node:assert/strict";
import { inspect, isDeepStrictEqual } from "node:util";
import { createMask, ExpectedError, listed, messageOf, pauseMs, realClock, withDeadline } from "../../core/index.ts";
import { runId } from "../../journal/index.ts";
import { readAnswer } from "../lifecycle/check.ts";
import type { FaultTarget, OwnTarget } from "../plugin.ts";
import { RemoteFault, type CallContext } from "../plugins/faults/remote.ts";
import { Secrets } from "../plugins/faults/secrets.ts";
import type { FaultMethod } from "../plugins/protocol.ts";
import type { Subject } from "./definition.ts";

export type Check = (trial: Trial) => Promise<void>;

export class NotRestored extends Error {}

const drill = "contract";
const callMs = 30_000;
const defaultWithinMs = 10_000;
const stopSignals = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/** Runs a check and cleans up. A signal such as Ctrl-C only ends the process after that. */
export async function runTrial(subject: Subject, check: Check): Promise<void> {
  const stop = new AbortController();
  const onSignal = (signal: NodeJS.Signals): void => stop.abort(signal);
  const trial = new Trial(subject, stop.signal);
  for (const signal of stopSignals) process.on(signal, onSignal);
  const [checked] = await Promise.allSettled([trial.start().then(() => check(trial))]);
  const [cleaned] = await Promise.allSettled([trial.cleanUp()]);
  for (const signal of stopSignals) process.off(signal, onSignal);

  const errors = [checked, cleaned].flatMap((one): unknown[] => (one.status === "rejected" ? [one.reason] : []));
  if (cleaned.status === "rejected") {
    const byHand = `restore it by hand; the state of ${trial.target.name} is ${JSON.stringify(trial.state)}`;
    errors.unshift(new NotRestored([...new Set(errors.map(messageOf)), byHand].join("\n")));
    if (stop.signal.aborted) process.stderr.write(`${messageOf(errors[0])}\n`);
  }
  if (stop.signal.aborted) process.kill(process.pid, stop.signal.reason as NodeJS.Signals);
  if (errors.length > 0) throw errors[0];
}

export class Trial {
  targets: readonly FaultTarget[] = [];
  /** The one that is broken. */
  target!: FaultTarget;
  readonly #subject: Subject;
  readonly #remote: RemoteFault;
  readonly #originals = new Map<FaultTarget, unknown>();
  readonly #states = new Map<FaultTarget, unknown>();
  readonly #runId = runId(drill, realClock.wall());
  #stop: AbortSignal | undefined;
  #phase: "planning" | "changed" | "restored" = "planning";

  constructor(subject: Subject, stop: AbortSignal) {
    this.#subject = subject;
    this.#stop = stop;
    this.#remote = new RemoteFault(
      subject.plugin,
      subject.description,
      new Secrets({ mask: createMask(), variables: {} }),
    );
  }

  get state(): unknown {
    return this.#states.get(this.target);
  }

  async start(): Promise<void> {
    const wanted = this.#subject.options.target;
    this.targets = await this.list();
    const ids = this.targets.map(({ id }) => id);
    const twice = ids.find((id, index) => id === ids[index + 1]);
    assert.ok(twice === undefined, `${twice} is listed twice; give each target its own id`);
    const found = this.targets.filter(({ id, name }) => id === wanted || name === wanted);
    if (found.length !== 1)
      throw new ExpectedError(
        `target ${wanted} matches ${found.length} targets; they are: ${listed(ids, 10) || "none"}`,
      );
    this.target = found[0]!;
    for (const one of this.targets) this.#originals.set(one, await this.#snapshot(one));
  }

  /** Sorted by id. */
  async list(): Promise<FaultTarget[]> {
    const all = this.#subject.options.targets ?? ((await this.#call("targets", {})) as OwnTarget[]);
    return all
      .map(({ name, id = name, labels = {}, zone = "", ...rest }) => ({ ...rest, name, id, labels, zone }))
      .sort((a, b) => (a.id < b.id ? -1 : 1));
  }

  /** @returns whether the plugin accepts the target, which it has to for the one that is broken */
  async prepare(target = this.target): Promise<boolean> {
    const refusals: string[] = [];
    const context = { target, targets: [target], refuse: (why: string) => void refusals.push(why) };
    this.#states.set(target, this.#has("prepare") ? await this.#call("prepare", context) : undefined);
    if (target === this.target) assert.ok(refusals.length === 0, `prepare refused ${target.name}: ${refusals[0]}`);
    return refusals.length === 0;
  }

  async status(target = this.target, more: CallContext = {}): Promise<"active" | "partly" | "inactive"> {
    const { name, together } = this.#subject.description;
    const given = await this.#call("isActive", { ...this.#about(target), isUndoing: false, ...more });
    const { active, partly } = readAnswer(
      name,
      together && Array.isArray(given) && given.length === 1 ? given[0] : given,
    );
    return active ? "active" : partly ? "partly" : "inactive";
  }

  async inject({ killAtSave = false } = {}): Promise<void> {
    this.#stop?.throwIfAborted();
    this.#phase = "changed";
    const reasons: string[] = [];
    let wasKilled = false;
    try {
      await this.#call("inject", {
        ...this.#about(this.target),
        spare: (why) => void reasons.push(why),
        save: async (state) => {
          this.#states.set(this.target, state);
          wasKilled = killAtSave;
          if (killAtSave) await this.#remote.end("inject");
        },
      });
    } catch (error) {
      if (!wasKilled) throw error;
    } finally {
      await this.#remote.end("inject");
    }
    assert.ok(reasons.length === 0, `inject spared ${this.target.name}: ${reasons[0]}`);
  }

  /** Undoes it as `recover` would, after all its processes have died, and requires that all is as before. */
  async undo(more: Pick<CallContext, "state"> = {}): Promise<void> {
    this.#phase = "changed";
    await this.#endProcesses();
    await this.#call("undo", { ...this.#about(this.target), ...more });
    await this.eventually("undoMs", async () => {
      const status = await this.status(this.target, { ...more, isUndoing: true });
      // Last, as a faulty isActive may change something too.
      await this.assertUnchanged("undo");
      assert.ok(status === "inactive", `isActive is still true for ${this.target.name} after undo`);
    });
    this.#phase = "restored";
  }

  /** A line for each target whose snapshot isn't as it was at the start. */
  async changes(targets = this.targets): Promise<string[]> {
    const show = (value: unknown): string => inspect(value, { depth: null });
    const lines = [];
    for (const target of targets) {
      const [before, now] = [this.#originals.get(target), await this.#snapshot(target)];
      if (!isDeepStrictEqual(before, now)) lines.push(`${target.name} is ${show(now)}, but was ${show(before)}`);
    }
    return lines;
  }

  async assertUnchanged(after: string, targets = this.targets): Promise<void> {
    const changes = await this.changes(targets);
    assert.ok(changes.length === 0, `after ${after}, ${changes.join("; ")}`);
  }

  /** Repeats an assertion until it holds. An error of the plugin isn't retried. */
  async eventually(limit: "effectMs" | "undoMs", assertion: () => Promise<void>): Promise<void> {
    const { options, description } = this.#subject;
    const withinMs = options.withinMs ?? description.timeouts?.[limit] ?? defaultWithinMs;
    for (const sinceMs = realClock.now(); ; await realClock.sleep(pauseMs(sinceMs, realClock), this.#stop)) {
      try {
        return await assertion();
      } catch (error) {
        if (!(error instanceof AssertionError) || realClock.now() - sinceMs >= withinMs) throw error;
      }
    }
  }

  /** A fault that was there before the test is somebody else's, and stays. @throws if something may be left broken */
  async cleanUp(): Promise<void> {
    this.#stop = undefined;
    try {
      if (!this.#has("undo") || !this.#states.has(this.target) || this.#phase === "restored") return;
      if (this.#phase === "planning" && (await this.changes([this.target])).length === 0) return;
      await this.undo().catch(async (error: unknown) => {
        const isRestored = (await this.status()) === "inactive" && (await this.changes()).length === 0;
        if (!isRestored) throw error;
      });
    } finally {
      await this.#endProcesses();
    }
  }

  async #endProcesses(): Promise<void> {
    for (const job of ["inject", "undo", "read"] as const) await this.#remote.end(job);
  }

  #has(method: FaultMethod): boolean {
    return this.#subject.description.methods.includes(method);
  }

  #about(target: FaultTarget): CallContext {
    const run = { id: this.#phase === "planning" ? "plan" : this.#runId, drill };
    return { target, targets: [target], state: this.#states.get(target), run, note: () => {} };
  }

  #snapshot(target: FaultTarget): Promise<unknown> {
    const read = async (): Promise<unknown> => structuredClone(await this.#subject.options.snapshot(target));
    return withDeadline(realClock, callMs, `the snapshot of ${target.name}`, read, this.#stop);
  }

  #call(method: FaultMethod, context: CallContext): Promise<unknown> {
    const { options, description } = this.#subject;
    const { injectMs = 0, undoMs = 2 * callMs, checkMs = 0 } = description.timeouts ?? {};
    const limitMs = method === "undo" ? undoMs : callMs + (method === "inject" ? injectMs : checkMs);
    const call = (signal: AbortSignal) =>
      this.#remote.call(method, options.settings ?? {}, { ...context, fault: drill, signal });
    return withDeadline(realClock, limitMs, method, call, this.#stop);
  }
}
