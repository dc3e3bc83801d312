/** What a kind of campaign tells the engine, and what the engine needs from the program around it. */
import type { Scenario } from "../../../scenarios/schema.ts";
import type { Clock, Inventory, Plan } from "../../core/index.ts";
import type { Environment } from "../../environment/index.ts";
import type { Entry } from "../../journal/index.ts";
import type { JudgedRun } from "../../judging/index.ts";
import type { CampaignLock } from "../../recovery/index.ts";
import type { HealthState } from "../health-coverage.ts";
import type { HealthProblem, Unhealthy } from "../health.ts";

/** A drill as `firedrill run` takes it, and where it runs. */
export interface DrillCall {
  /** A name from the catalogue, or a path. */
  readonly drill: string;
  readonly set: readonly string[];
  readonly undoEarly?: false | undefined;
  readonly requireRequests?: boolean | undefined;
  readonly seed?: number | undefined;
  /** A key of the host's environments; by default null, the one from the command line. */
  readonly environment?: string | null;
  /** The hash of the only plan that may run. */
  readonly plan?: string | undefined;
}

export interface RunRequest<Item = unknown> extends DrillCall {
  /** The campaign's own description of the run, which reporters and results get. */
  readonly item: Item;
  /** The drill's name, for the run's id. */
  readonly name: string;
  /** What messages call it. */
  readonly label: string;
  /** How long the environment may take to be healthy again. */
  readonly healthyWithinMs: number;
}

/** What a run reports when it has ended. */
export interface RunReport {
  readonly exitCode: number;
  readonly killedBy?: string;
  /** Null when it left no journal that could be judged: it was refused, or crashed during start-up. */
  readonly judged: JudgedRun | null;
  /** It ended with an error after it had started, so it may have changed the platform even if `judged` is null. */
  readonly failedAfterStart?: boolean;
  /** Why it was refused or failed, in one line; empty if its verdict says it all. */
  readonly error: string;
}

export interface RunResult extends RunReport {
  /** Its id, which is the name of its folder. */
  readonly run: string;
  /** From 1; absent for the first attempt. */
  readonly retry?: number | undefined;
  /** UTC. */
  readonly startedAt: string;
  readonly tookMs: number;
  /** It is inconclusive only because firedrill itself stalled. */
  readonly stalled?: true | undefined;
  /** Set if the campaign's time limit, of this length, cut it short. */
  readonly cutShortAfterMs?: number;
}

/** Runs a drill, and resolves even if it went wrong. Aborting `signal` ends it early and undoes everything. */
export type Launcher<Item = unknown> = (
  request: RunRequest<Item>,
  options: {
    readonly id: string;
    readonly signal: AbortSignal;
    readonly onEntry?: ((entry: Entry) => void) | undefined;
  },
) => Promise<RunReport>;

export interface PlanReport extends Pick<RunReport, "exitCode" | "error"> {
  /** Absent if no plan could be made. A plan may still be refused. */
  readonly planned?: {
    readonly scenario: Scenario;
    readonly hash: string;
    readonly plan: Plan;
    readonly lagMs?: number;
    readonly refusals: readonly string[];
    readonly warnings: readonly string[];
  };
}

export interface ApprovalState {
  /** The approver; undefined when there is none, or none is required. */
  readonly by?: string;
  /** Why it would be refused for lack of an approval; empty when it would not. */
  readonly lacks: readonly string[];
  /** The same, each with its remedy: the second person runs `command`, and its result goes to `file`. */
  readonly refusals: readonly string[];
  readonly command: string;
  readonly file: string;
}

export interface CampaignHost {
  readonly clock: Clock;
  readonly environments: ReadonlyMap<string | null, Environment>;
  /** @throws as `takeCampaignLock` does */
  lock(environment: Environment, wait: { timeoutMs: number; interrupt: AbortSignal }): Promise<CampaignLock>;
  readonly launch: Launcher;
  /** Read-only. */
  plan(call: DrillCall, signal: AbortSignal): Promise<PlanReport>;
  approval(call: DrillCall): Promise<ApprovalState>;
  /**
   * @returns `unchecked` says in words what nothing vouches for. That stops no campaign, but rules out "healthy".
   * @throws if the environment can't be checked
   */
  checkHealth(
    environment: string | null,
    signal: AbortSignal,
  ): Promise<{ problems: HealthProblem[]; unchecked: readonly string[]; inventory?: Inventory }>;
  /** What runs have left to undo there, each with what to do. */
  leftovers(environment: string | null): Promise<readonly string[]>;
  /** Tells the environment's receivers that a drill has left it unhealthy. */
  notify(request: RunRequest, stop: Stop): Promise<void>;
}

export type StopReason =
  | {
      readonly code: "unhealthy";
      /** The drill that left it so; null if none did. */
      readonly after: string | null;
      /** The drill that was next, if others had run. */
      readonly before?: string;
      readonly found: readonly Unhealthy[];
    }
  | { readonly code: "not-undone" | "left-broken"; readonly run: string }
  | { readonly code: "fail-fast"; readonly drill: string; readonly exitCode: number }
  /** It failed before anything was broken. */
  | { readonly code: "entry-url"; readonly name: string; readonly why: string }
  | { readonly code: "out-of-time"; readonly withinMs: number }
  | { readonly code: "no-lock" | "unapproved"; readonly why: string }
  /** `why`: unless it was by a signal. */
  | { readonly code: "interrupted"; readonly why?: string };

/** Why the engine ended a campaign early, and what that counts as. */
export type Stop = StopReason & { readonly exitCode: number };

/**
 * Follows a campaign's runs, to record or to show them. The engine calls its reporters in order and waits for each, so
 * what one records is on disk before anything else happens. `done` counts the runs that have ended, without those that
 * a retry replaced.
 */
export interface Reporter<Item = unknown> {
  onBegin?(run: Item & Pick<RunResult, "run" | "retry">, done: number): void | Promise<void>;
  /** Gets the journal of a run as it is written. */
  onEntry?(entry: Entry): void;
  onEnd?(run: Item & RunResult, done: number): void | Promise<void>;
  onRetry?(spoiled: Item & RunResult, count: { readonly retry: number; readonly of: number }): void;
  /** The environment isn't healthy yet. */
  onWait?(found: readonly Unhealthy[], environment: string | null): void;
  /** Called last, however the campaign ends. */
  onClose?(): void;
}

interface Preflight extends PlanReport {
  /** Set if the plan may run: the request for exactly that plan, and the longest that it can take. */
  readonly ready?: { readonly request: Omit<RunRequest, "item">; readonly takesMs: number };
}

/** Checks health and makes a plan, for a source that decides on it. Throws to end `runs` if the campaign must stop. */
export type Planner = (call: DrillCall, label: string) => Promise<Preflight>;

export interface Policy {
  /** The limit for the whole campaign; none by default. */
  readonly withinMs?: number | undefined;
  /** How often each run may be retried if only a stall of firedrill spoiled it; never by default. */
  readonly retries?: number | undefined;
  /** Stops after the first run that doesn't hold. */
  readonly failFast?: boolean | undefined;
  /** Why no further run makes sense after this one, if so. */
  stopAfter?(run: RunResult): Stop | undefined;
  /** It continues an earlier campaign, from whose last run the platform may still be recovering. */
  readonly isResumed?: boolean;
  /** The labels of the resources that an earlier campaign left unhealthy. Their problems are never intentional. */
  readonly unresolved?: readonly string[] | undefined;
  /** Whether runs may go on despite this problem, given those that were there before the first. */
  tolerates?(problem: HealthProblem, atStart: readonly HealthProblem[]): boolean;
}

export interface Source<Item> extends Policy {
  /** Says what runs next. It is resumed once that run has ended and the platform is healthy, or not at all. */
  runs(plan: Planner): Iterator<RunRequest<Item>> | AsyncIterator<RunRequest<Item>>;
  /** With this, `runs` is resumed at once, and its next run begins as soon as this allows. */
  mayBegin?(next: Item, running: readonly Item[]): boolean;
  /** In place of the host's. */
  readonly launch?: Launcher<Item>;
  /** Another way to interrupt the campaign. */
  readonly interrupt?: AbortSignal;
}

/** How a campaign has left its environments. */
export interface FinalHealth {
  readonly state: HealthState;
  /** What the last checks couldn't vouch for. The state is also unknown if no check followed a run. */
  readonly unchecked: readonly string[];
}

export interface Outcome<Item> {
  /** In the order in which they ended. */
  readonly runs: readonly (Item & RunResult)[];
  /** Replaced by a retry, and not among `runs`. */
  readonly retried: readonly (Item & RunResult)[];
  readonly unhealthy: readonly Unhealthy[];
  readonly health: FinalHealth;
  /** The worst of its runs and its stops. */
  readonly exitCode: number;
  /** Null if its source had nothing more to run. */
  readonly stopped: Stop | null;
}
