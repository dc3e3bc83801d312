/** `firedrill/plugin`: the public contract for probes and faults. Everything here is a released interface. */
import type { LookupFunction } from "node:net";
import { z } from "zod";

export { z };

/**
 * `unknown` says that the service's state could not be determined, and never counts as good. Reasons are counted, so
 * give the same `why` for the same cause.
 */
export type CheckResult =
  | { readonly value: "good" }
  | {
      readonly value: "bad" | "unknown";
      readonly why: string;
      /** The service rejected the credentials: a token is then renewed. */
      readonly unauthenticated?: boolean;
      /** The service, or a proxy in front of it, does not permit this call. */
      readonly denied?: boolean;
    };

/** What the environment file has for one address. */
export interface Credentials {
  /** With lower-case names, and a token that is valid now. */
  readonly headers: Readonly<Record<string, string>>;
  /** From basic authentication. */
  readonly username?: string;
  readonly password?: string;
  /** Options for `tls.connect`. */
  readonly tls: { readonly ca?: string; readonly cert?: string; readonly key?: string; readonly servername?: string };
}

export interface ConnectContext {
  /** Aborts when the check has timed out, or the run ends during it. */
  readonly signal: AbortSignal;
  /** For the `lookup` option of `net.connect`: resolves names with the environment's resolver. */
  readonly lookup: LookupFunction;
  /** The environment's `dns.server`, if it has one. */
  readonly dnsServer: string | undefined;
  /**
   * @param address one of the probe's `addresses`
   * @param options with `tls: false`, gives what is listed for `http://host:port`, which may be sent in clear text
   * @throws when the login fails; the check is then unknown, whatever it returns
   */
  credentials(address: string, options?: { readonly tls?: boolean }): Promise<Credentials>;
  /** The service's own words, for a reason. If they may not be recorded, it returns a note that says so. */
  quote(text: string): string;
}

export interface CheckContext<Connection> extends ConnectContext {
  /** What `connect` returned. No other check uses it at the same time. */
  readonly connection: Connection;
}

export interface ProbePlugin<Schema extends z.ZodObject = z.ZodObject, Connection = unknown> {
  /** Its `kind` in a drill: lower-case letters, digits and hyphens. */
  readonly name: string;
  /** Its own keys in a drill. */
  readonly schema: Schema;
  /**
   * Checks once. A timeout, or an error of the network or TLS, is a bad answer. Any other error is taken for a bug in
   * the probe. The next check starts even if this one is still running. Blocking the event loop makes the answer
   * unknown, and can fail the plugin after 5 s.
   */
  check(settings: z.output<Schema>, context: CheckContext<Connection>): CheckResult | Promise<CheckResult>;

  /**
   * Called when a check finds no free connection. A connection is reused for as long as its answers are good.
   * Its errors count like those of `check`. To catch a client library's own errors, connect in `check` instead.
   */
  connect?(settings: z.output<Schema>, context: ConnectContext): Connection | Promise<Connection>;
  close?(connection: Connection): unknown;
  /** The `host:port`s that it contacts, which the environment's `traffic` must then allow. */
  addresses?(settings: z.output<Schema>): readonly string[];
  /** The HTTP requests that it sends with credentials. It has to list them to use a login that has `allow`. */
  requests?(settings: z.output<Schema>): readonly { readonly method: string; readonly url: string }[] | undefined;
  /** Whether it changes anything. If so, `plan` doesn't try it, and a drill with it is guarded like one with faults. */
  readonly writes?: boolean | ((settings: z.output<Schema>) => boolean);
  /** What it can't see with these settings, completing "probe <name> …". `plan` and a held verdict say it. */
  caveat?(settings: z.output<Schema>): string | undefined;

  /** For `firedrill list probes`; it completes the sentence "It …". */
  readonly summary?: string;
  /** For `firedrill explain`. */
  readonly description?: string;
  readonly example?: z.input<Schema>;
  /** Its phrases in headlines. By default they use its name: `redis checks failed`. */
  readonly wording?: {
    /** Followed by a duration: `cache reads failed`. */
    readonly failed: string;
    /** Followed by the time since the fault: `cache reads were still failing`. */
    readonly still: string;
    /** Says that nothing went wrong: `no cache read failed`. */
    readonly fine: string;
    /** Replaces `failed` if answers were only late: `cache reads stalled`. */
    readonly stalled?: string;
  };
  /** Used if the drill gives no `every` or `timeout`; otherwise 200 ms and 1 s. */
  readonly defaults?: { readonly everyMs?: number; readonly timeoutMs?: number };
}

/** Gives a probe's functions their types. A plugin file exports the result as its default. */
export function defineProbe<Schema extends z.ZodObject, Connection = undefined>(
  probe: ProbePlugin<Schema, Connection>,
): ProbePlugin<Schema, Connection> {
  return probe;
}

/** Say `refused` only if the write certainly had no effect, and `unanswered` if it may have been applied. */
export type WriteResult =
  | { readonly outcome: "acknowledged" }
  | {
      readonly outcome: "refused" | "unanswered";
      readonly why: string;
      /** The service rejected the credentials: a token is then renewed. */
      readonly unauthenticated?: boolean;
    };

export interface WriteContext<Connection> extends CheckContext<Connection> {
  /** A UUID. A retry has the same one. */
  readonly id: string;
}

export interface ReadBackContext<Connection> extends CheckContext<Connection> {
  /** Up to 1000. */
  readonly ids: readonly string[];
}

/** A probe that writes unique ids and reads them back, for the SLOs `lossless`, `duplicates` and `rpo`. */
export interface WritesPlugin<Schema extends z.ZodObject = z.ZodObject, Connection = unknown> extends Omit<
  ProbePlugin<Schema, Connection>,
  "check" | "writes"
> {
  /**
   * Makes one attempt to store an id. A timeout, or an error of the network or TLS, leaves it unanswered. Any other error
   * is taken for a bug in the probe.
   */
  write(settings: z.output<Schema>, context: WriteContext<Connection>): WriteResult | Promise<WriteResult>;
  /** Returns the ids that are stored, each once for each copy. It must throw if it can't tell. */
  readBack(
    settings: z.output<Schema>,
    context: ReadBackContext<Connection>,
  ): readonly string[] | Promise<readonly string[]>;
  /** Whether `readBack` would show a write that was applied twice. Without it, `duplicates` is never held. */
  readonly seesDuplicates?: boolean;
}

/** Like {@link defineProbe}, with `write` and `readBack` in place of `check`. */
export function defineWritesProbe<Schema extends z.ZodObject, Connection = undefined>(
  probe: WritesPlugin<Schema, Connection>,
): WritesPlugin<Schema, Connection> {
  return probe;
}

/** A target that a fault lists itself, such as a container. A drill selects it by `names`, `labels` and `zone`. */
export interface OwnTarget {
  readonly name: string;
  /**
   * Unique among the fault's targets; by default the name. For a kill, use what changes when the target is replaced,
   * such as a pid: it has recovered once its name is listed with a new id, for which `isActive` is false.
   */
  readonly id?: string | undefined;
  readonly labels?: Readonly<Record<string, string>> | undefined;
  readonly zone?: string | undefined;
  readonly address?: string | undefined;
}

/** One of the fault's own targets, a machine or a pod. */
export interface FaultTarget extends OwnTarget {
  readonly id: string;
  /** For a machine, its tags. */
  readonly labels: Readonly<Record<string, string>>;
  /** Empty if it is in none. */
  readonly zone: string;
  /** Only a pod has one. */
  readonly namespace?: string | undefined;
}

export interface FaultContext {
  /** The fault's `id` in the drill. A step of a fault that rolls or repeats has `<id>/<target>` or `<id>/<number>`. */
  readonly fault: string;
  /** Aborts when the call has timed out. The plugin's process is then killed. */
  readonly signal: AbortSignal;
}

type Targeted<Together> = Together extends true
  ? { readonly targets: readonly FaultTarget[] }
  : { readonly target: FaultTarget };

export interface PrepareContext extends FaultContext {
  /**
   * Refuses the drill before anything is injected. The reason should name the target, and say what to do. It doesn't
   * throw, so `prepare` still has to return a state.
   */
  refuse(why: string): void;
}

export interface DescribeContext<State> extends FaultContext {
  readonly targets: readonly FaultTarget[];
  /** What each call of `prepare` returned. */
  readonly states: readonly State[];
}

export interface StateContext<State> extends FaultContext {
  /** What `prepare` returned, or `inject` last saved. */
  readonly state: State;
  /** While a drill is being planned, the id is `plan`. */
  readonly run: { readonly id: string; readonly drill: string };
}

export interface IsActiveContext<State> extends StateContext<State> {
  /** True for the checks right before and after `undo`. */
  readonly isUndoing: boolean;
}

export interface UndoContext<State> extends StateContext<State> {
  /** Adds a line to the run's journal. */
  note(text: string): void;
}

export interface InjectContext<State> extends UndoContext<State> {
  /** Replaces the state, as with the id of what was just created. Resolves once `undo` would get it after a crash. */
  save(state: State): Promise<void>;
  /** Says that nothing was changed after all, as when the target is gone. It counts as not hit, and isn't undone. */
  spare(why: string): void;
}

export type ActiveResult =
  | boolean
  | {
      readonly active: boolean;
      /** What was seen, with the target's name: `web-1 is paused`. */
      readonly says?: string | undefined;
      /** Only a part of the fault is in place. With `active: false`, that proves neither its effect nor its undo. */
      readonly partly?: boolean | undefined;
    };

type Awaitable<T> = T | Promise<T>;

/**
 * A way to break something. `prepare`, `inject`, `isActive` and `undo` are called for each target, for all at the same
 * time. `Clients` is what the context of a built-in fault has in addition.
 */
export interface FaultPlugin<
  Schema extends z.ZodObject = z.ZodObject,
  State = unknown,
  Together extends boolean = false,
  Clients = unknown,
> {
  /** Its `kind` in a drill: lower-case letters, digits and hyphens. */
  readonly name: string;
  /** Its own keys in a drill. Their values have to be JSON. */
  readonly schema: Schema;
  /** Lists all that it could hit, and changes nothing. Without it, a drill selects machines or pods. */
  targets?(settings: z.output<Schema>, context: FaultContext & Clients): Awaitable<readonly OwnTarget[]>;
  /** What one of those is called: `container`. Plugins with the same noun are assumed to list the same targets. */
  readonly noun?: string;
  /**
   * Reads what the others need, such as the original of what `inject` changes, and returns it as JSON. It changes
   * nothing: it is called for every plan, and again right before the injection.
   */
  prepare?(settings: z.output<Schema>, context: PrepareContext & Targeted<Together> & Clients): Awaitable<State>;
  /**
   * Breaks the target. If it throws, `undo` is still called.
   * A program that has to outlive this call needs Node's `detached` option. A request from a killed call may take
   * effect after the undo, so `isActive` should report a pending change as `partly`.
   */
  inject(settings: z.output<Schema>, context: InjectContext<State> & Targeted<Together> & Clients): unknown;
  /**
   * Asks the target whether the fault is in effect, and throws if it can't tell. It has to be false before `inject`,
   * true from then on, and false once `undo` has left nothing to restore. For a kill, it has to be true once.
   */
  isActive(
    settings: z.output<Schema>,
    context: IsActiveContext<State> & Targeted<Together> & Clients,
  ): Awaitable<ActiveResult | (Together extends true ? readonly ActiveResult[] : never)>;
  /**
   * Restores the target, and may return a string that says what it did. A kill has none. It may be called in another
   * process, twice, or after an `inject` that didn't finish. It is retried if it throws, unless `isActive` was false
   * both before and after.
   */
  undo?(settings: z.output<Schema>, context: UndoContext<State> & Targeted<Together> & Clients): unknown;

  /**
   * For what can only be done to all targets in one step: each function is called once, with `targets` in place of
   * `target`. `isActive` may then return a list, with an answer for each.
   */
  readonly together?: Together;
  /** How many calls of `inject` may run at a time. No more are made once one has failed. */
  readonly concurrency?: number;
  readonly timeouts?: {
    /** For `inject` on all targets, on top of 30 s. */
    readonly injectMs?: number;
    /** For `isActive`; by default 10 s. */
    readonly checkMs?: number;
    /** Until `isActive` has to be true; by default 60 s. */
    readonly effectMs?: number;
    /** For all attempts of `undo`, until `isActive` is false; by default 60 s. */
    readonly undoMs?: number;
  };

  /** For `firedrill list faults`; it completes the sentence "It …". */
  readonly summary?: string;
  /** For `firedrill explain`. */
  readonly description?: string;
  readonly notes?: readonly string[];
  /** Its own keys, and common ones such as `select` and `for`. */
  readonly example?: Readonly<Record<string, unknown>>;
  /** Completes "It is undone by …": `removing the toxic`. */
  readonly undoneBy?: string;
  /** For headlines: `{ participle: "paused" }`, or `{ clause: "{targets} lost {its disk|their disks}" }`. */
  readonly wording?: { readonly participle: string } | { readonly clause: string };
  /** Its line in a plan: `pause web-1, web-2`. By default that has its name, settings and targets. */
  describe?(settings: z.output<Schema>, context: DescribeContext<State> & Clients): Awaitable<string>;
}

/** Gives a fault's functions their types. A plugin file exports the result as its default. */
export function defineFault<
  Schema extends z.ZodObject,
  State = undefined,
  Together extends boolean = false,
  Clients = unknown,
>(fault: FaultPlugin<Schema, State, Together, NoInfer<Clients>>): FaultPlugin<Schema, State, Together, Clients> {
  return fault;
}

const error = "give a host and a port, such as db.example.com:5432 or [::1]:5432";

/** The schema of an address, `host:port`. */
export const hostPort = z
  .string({ error })
  .regex(/^(?:[\w.-]+|\[[\da-fA-F:.]+\]):[1-9]\d*$/, { error, abort: true })
  .refine((address) => splitHostPort(address).port <= 65_535, { error: "give a port up to 65535" });

/** Splits a valid {@link hostPort} into the options of `net.connect`. */
export function splitHostPort(address: string): { host: string; port: number } {
  const colon = address.lastIndexOf(":");
  return { host: address.slice(0, colon).replace(/^\[(.*)\]$/, "$1"), port: Number(address.slice(colon + 1)) };
}
