import {
  DeadlineExceeded,
  ExpectedError,
  messageOf,
  realClock,
  time,
  truncated,
  withDeadline,
} from "../../../core/index.ts";
import { eachValue } from "../../../environment/index.ts";
import type { World } from "../../../platform/index.ts";
import type { FaultTarget, InjectContext, OwnTarget, PrepareContext } from "../../plugin.ts";
import { startPlugin, type PluginSession } from "../plugin-process.ts";
import type { FaultDescription, FaultMethod, FaultReply, PluginFile } from "../protocol.ts";
import type { Settings } from "../session.ts";
import type { Secrets } from "./secrets.ts";

/** Whatever a function's context may have. */
export type CallContext = Partial<InjectContext<unknown> & PrepareContext> & {
  readonly target?: FaultTarget;
  readonly targets?: readonly FaultTarget[];
  readonly states?: readonly unknown[];
  readonly isUndoing?: boolean;
};

type Job = "read" | "inject" | "undo";

const defaultReadMs = 20_000;
const idleMs = 30_000;
const maxUndoProcesses = 8;
const maxMessageLength = 500;

/**
 * The processes of one fault of a drill. One reads, one injects, and the undo of each target has its own as far as
 * possible, so that a call which blocks or exits keeps nothing else broken.
 */
export class RemoteFault {
  readonly description: FaultDescription;
  readonly secrets: Secrets;
  /** What new processes load. */
  plugin: PluginFile;
  /** The ids that `targets` last returned. */
  listed: ReadonlySet<string> = new Set();
  readonly #processes: Record<Job, Map<number, Promise<PluginSession>>> = {
    read: new Map(),
    inject: new Map(),
    undo: new Map(),
  };
  readonly #ending = new Set<Promise<unknown>>();
  readonly #programs: World["programs"] | undefined;
  #undos = 0;
  #reads = 0;
  #idle: AbortSignal | undefined;

  constructor(plugin: PluginFile, description: FaultDescription, secrets: Secrets, programs?: World["programs"]) {
    this.#programs = programs;
    this.plugin = plugin;
    this.description = description;
    this.secrets = secrets;
  }

  /** Undos take turns among several processes. Each other job has one. */
  start(job: Job): Promise<PluginSession> {
    const processes = this.#processes[job];
    const slot = job === "undo" ? this.#undos++ % maxUndoProcesses : 0;
    const known = processes.get(slot);
    if (known) return known;
    const forget = (): void => void (processes.get(slot) === started && processes.delete(slot));
    const launch = async () =>
      startPlugin(this.plugin, {
        access: await this.#programs?.(),
        clock: realClock,
        name: this.description.name,
        isFault: true,
        timeoutMs: 0,
        settings: {},
        dnsServer: undefined,
        isPrivate: false,
        // A second injector would not be in the marker.
        onFailure: job === "inject" ? () => {} : forget,
      });
    const started = launch();
    processes.set(slot, started);
    started.catch(forget);
    return started;
  }

  /** Kills the processes of a job, with what they have started. Resolves once all that were ever killed have exited. */
  async end(job: Job): Promise<void> {
    this.#kill(job);
    await Promise.all(this.#ending);
  }

  #kill(job: Job): void {
    for (const [slot, started] of this.#processes[job]) {
      this.#processes[job].delete(slot);
      const ending: Promise<unknown> = Promise.allSettled([started.then((one) => one.kill())]).then(() =>
        this.#ending.delete(ending),
      );
      this.#ending.add(ending);
    }
  }

  /** @throws ExpectedError, which names the plugin and its function */
  async call(method: FaultMethod, settings: Settings, context: CallContext): Promise<unknown> {
    const { name, timeouts } = this.description;
    const { signal = new AbortController().signal } = context;
    const limitMs = Math.max(defaultReadMs, timeouts?.checkMs ?? 0);
    const send = (job: Job, until: AbortSignal) => this.#send(job, method, settings, { ...context, signal: until });
    try {
      if (method === "inject" || method === "undo") return await send(method, signal);
      return await this.#read(() => withDeadline(realClock, limitMs, method, (until) => send("read", until), signal));
    } catch (error) {
      signal.throwIfAborted();
      const why = error instanceof DeadlineExceeded ? `it did not return within ${time(limitMs)}` : messageOf(error);
      throw new ExpectedError(`${method} of plugin ${name} failed: ${this.#shown(why)}`);
    }
  }

  async #read(read: () => Promise<unknown>): Promise<unknown> {
    this.#reads += 1;
    try {
      return await read();
    } finally {
      this.#reads -= 1;
      // Unlike the clock's timers, this one keeps no program from exiting.
      const idle = (this.#idle = AbortSignal.timeout(idleMs));
      idle.addEventListener("abort", () => {
        if (this.#idle === idle && this.#reads === 0) this.#kill("read");
      });
    }
  }

  #shown(text: unknown): string {
    return truncated(this.secrets.text(String(text)).replaceAll(/\s+/g, " ").trim(), maxMessageLength);
  }

  async #send(
    job: Job,
    method: FaultMethod,
    settings: Settings,
    given: CallContext & { readonly signal: AbortSignal },
  ): Promise<unknown> {
    const { secrets } = this;
    const { signal, fault, run, state, states, isUndoing, target, targets } = given;
    const isForAll = this.description.together === true || method === "describe";
    const hit = isForAll ? { targets: targets?.map(publicPart) } : { target: target && publicPart(target) };
    const call = secrets.open({ method, settings, context: { fault, run, state, states, isUndoing, ...hit } });
    const sealState = (value: unknown) => secrets.seal(value, `state of ${isForAll ? fault : target?.id}`);
    signal.throwIfAborted();
    const session = await this.start(job);
    signal.throwIfAborted();
    // It may be in a loop, and must change nothing once the engine has given up on it.
    const onAbort = (): void => this.#kill(job);
    signal.addEventListener("abort", onAbort);
    const services = {
      note: async (text: unknown) => given.note!(this.#shown(text)),
      spare: async (why: unknown) => given.spare!(this.#shown(why)),
      refuse: async (why: unknown) => given.refuse!(this.#shown(why)),
      save: async (value: unknown) => given.save!(sealState(value)),
    };
    const reply = await session
      .request(signal, services, call)
      .finally(() => signal.removeEventListener("abort", onAbort));
    signal.throwIfAborted();
    const { returned } = reply as FaultReply;
    if (method === "prepare") return sealState(returned);
    if (method !== "targets") return eachValue(returned, (one) => (typeof one === "string" ? this.#shown(one) : one));
    this.listed = new Set((returned as OwnTarget[]).map(({ name, id = name }) => id));
    return (returned as OwnTarget[]).map((one) => {
      secrets.requirePublic([one.name, one.id], "the name of a target");
      return { ...one, address: secrets.seal(one.address, `address of ${one.id ?? one.name}`) };
    });
  }
}

function publicPart({ name, id, labels, zone, address, namespace }: FaultTarget): FaultTarget {
  return { name, id, labels, zone, address, namespace };
}
