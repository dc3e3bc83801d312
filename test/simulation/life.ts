import type { DrawnPolicy } from "./policy.ts";

/** As the file of a drill has it. */
export type DrawnDrill = Readonly<Record<string, unknown>> & { readonly faults: readonly DrawnFault[] };
export type DrawnFault = Readonly<Record<string, unknown>> & { readonly kind: string };

/** All that a seed decides: plain data, so that a life can be told and lived again. Times in milliseconds. */
export interface DrawnLife {
  readonly seed: number;
  readonly platform: DrawnPlatform;
  readonly drill: DrawnDrill;
  readonly weather: Weather;
  /** Whether somebody watches over the harness. */
  readonly hasWatchdog: boolean;
  /** Whether its processes reach the platform through the SDKs, and not by clients in memory. */
  readonly hasRealClients?: boolean;
  readonly accidents: readonly Accident[];
  /** What the environment file allows; all, where it is left out. */
  readonly policy?: DrawnPolicy;
}

export interface DrawnPlatform {
  /** How many etcd members each of the three zones has. */
  readonly membersByZone: readonly number[];
  /** Whether the last of them has no vote. */
  readonly hasLearner: boolean;
  readonly electionMs: number;
  readonly bootMs: number;
  readonly launchMs: number;
  /** After which a group takes a machine that was stopped for dead. */
  readonly healthCheckMs: number;
  /**
   * Groups for which people have switched off that they replace what is unhealthy: by the number of their machine, from
   * 1.
   */
  readonly unhealed: readonly number[];
  /** Machines whose disk AWS deletes with them. */
  readonly deletesDisks: readonly number[];
  /** In which ways it is wrong, as the lab calls them; none when left out. */
  readonly sabotage?: readonly string[];
  /** What a drill has to mind of it, by the names in `oddities`. */
  readonly oddities?: readonly string[];
  /** How late AWS tells of what was changed: tags alone, or all. */
  readonly late: { readonly ms: number; readonly only?: "tags" } | undefined;
  /** The machines are its nodes; undefined: there is no Kubernetes. */
  readonly cluster: DrawnCluster | undefined;
}

export interface DrawnCluster {
  /** From a pod's start until it is ready. */
  readonly startMs: number;
  /** After which a node that says nothing isn't ready, and one whose machine is gone is given up. */
  readonly silentMs: number;
  /** After which the pods of a silent node are given up. */
  readonly evictAfterMs: number;
  /** How many pods of Deployment web its disruption budget lets be down; undefined: it has none. */
  readonly mayBeDown: number | undefined;
  readonly enforcesPolicies: boolean;
  readonly resizes: "done" | "Infeasible" | "Deferred";
  /** Whether kubelets restart what is frozen. */
  readonly restartsFrozen: boolean;
  /** A linkerd on each node, and services of a bank that call each other through it. */
  readonly hasMesh?: boolean;
  /** Machines that the nodes may not reach. */
  readonly hasVault?: boolean;
  /** Brokers that keep events, and services that consume them; only with a mesh. */
  readonly hasEvents?: boolean;
}

/** What becomes of the calls to the platform. */
export interface Weather {
  /** How long an answer takes at most, mostly; and how many take seconds. */
  readonly answersWithinMs: number;
  readonly slowShare: number;
  /** Refused for being too many: AWS's client tries again. */
  readonly throttledShare: number;
  /** Done, and the answer never comes: AWS's client asks for it again. */
  readonly lostShare: number;
  /** A right that is missing: the name of a method that changes something. */
  readonly denied: string | undefined;
  /** When the credentials expire, and how long it takes until there are new ones. */
  readonly expiresAtMs: number;
  readonly expiredForMs: number;
  /** Whether they have told of it. */
  readonly tellsExpiry?: boolean;
}

/** Whether every call is answered soon, and by what is so now. */
export function isFair({ weather, platform }: Pick<DrawnLife, "weather" | "platform">): boolean {
  const { slowShare, throttledShare, lostShare, denied, expiresAtMs } = weather;
  return (
    slowShare + throttledShare + lostShare === 0 && denied === undefined && expiresAtMs === Infinity && !platform.late
  );
}

export type Moment = "before" | "sent" | "meanwhile" | "after";
export const momentInWords: Readonly<Record<Moment, string>> = {
  before: "before",
  sent: "having just sent",
  meanwhile: "during",
  after: "after",
};

/**
 * At a time, or with the harness's n-th call that changes something, from 0: before it is sent, on its way, done and
 * not answered, or right after the answer.
 */
export type Trigger = { readonly atMs: number } | { readonly atChange: number; readonly when: Moment };

export type Accident = Trigger &
  (
    | { readonly what: "killed"; readonly withItsMachine: boolean }
    /** Who recovers for the harness dies, at a change of its own. */
    | { readonly what: "recovery killed" }
    | { readonly what: "watchdog killed" }
    /** Somebody presses Ctrl-C. */
    | { readonly what: "interrupted" }
    /** A machine dies by itself: by its number, from 1. */
    | { readonly what: "machine lost"; readonly machine: number }
    /** A pod dies by itself: one of an app. */
    | { readonly what: "pod lost"; readonly app: string }
    /** The harness stands still; so does its machine when it sleeps, or its disk takes nothing more. */
    | { readonly what: "stalled" | "asleep" | "disk full"; readonly forMs: number }
    | { readonly what: "clock set"; readonly byMs: number }
    /** Other people change something, by its name in `edits`. */
    | { readonly what: "edited"; readonly edit: string; readonly machine: number }
    /** Other people end a fault of this kind before its time. */
    | { readonly what: "ended early"; readonly kind: string }
  );
