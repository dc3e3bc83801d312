import type { Application } from "./application.ts";
import type { Fleet } from "./fleet.ts";
import type { DrawnLateEffects } from "./late-effects/effects.ts";
import type { DrawnPolicy } from "./policy.ts";

export type DrawnDrill = Readonly<Record<string, unknown>> & { readonly faults: readonly DrawnFault[] };
export type DrawnFault = Readonly<Record<string, unknown>> & { readonly kind: string };

/** Everything that a seed decides, as plain data, so that a life can be printed and replayed. Times in milliseconds. */
export interface DrawnLife {
  readonly seed: number;
  readonly platform: DrawnPlatform;
  readonly drill: DrawnDrill;
  readonly weather: Weather;
  readonly hasWatchdog: boolean;
  /** Whether its processes use the SDKs instead of in-memory clients. */
  readonly hasRealClients?: boolean;
  /** Whether it runs with `--plan`. */
  readonly isApproved?: boolean;
  readonly accidents: readonly Accident[];
  /** What the environment file allows; everything by default. */
  readonly policy?: DrawnPolicy;
}

export interface DrawnPlatform {
  readonly membersByZone: readonly number[];
  /** Whether the last member has no vote. */
  readonly hasLearner: boolean;
  readonly electionMs: number;
  readonly bootMs: number;
  readonly launchMs: number;
  /** How long until a group treats a stopped machine as dead. */
  readonly healthCheckMs: number;
  /** The groups whose replacement of unhealthy machines is suspended, by machine number from 1. */
  readonly unhealed: readonly number[];
  /** Machines whose disk AWS deletes with them. */
  readonly deletesDisks: readonly number[];
  /** How the machines of one role are kept; by default all are in groups that notice a loss at once. */
  readonly fleet?: Fleet;
  /** By the lab's names, or those in `matrix/failures.ts`. */
  readonly sabotage?: readonly string[];
  /** By the names in `oddities`. */
  readonly oddities?: readonly string[];
  /** How far AWS's reads lag, for everything or only for tags. */
  readonly late: { readonly ms: number; readonly only?: "tags" } | undefined;
  readonly lateEffects?: DrawnLateEffects;
  /** Undefined without Kubernetes. */
  readonly cluster: DrawnCluster | undefined;
}

export interface DrawnCluster {
  /** From a pod's start until it is ready. */
  readonly startMs: number;
  /** How long until a silent node is unready, and a node without a machine is deleted. */
  readonly silentMs: number;
  /** How long until a silent node's pods are evicted. */
  readonly evictAfterMs: number;
  /** What Deployment web's disruption budget allows; undefined without one. */
  readonly mayBeDown: number | undefined;
  readonly enforcesPolicies: boolean;
  readonly resizes: "done" | "Infeasible" | "Deferred";
  /** Whether kubelets restart what is frozen. */
  readonly restartsFrozen: boolean;
  /** One more workload in namespace shop. */
  readonly application?: Application;
  /** A linkerd on each node, and services of a bank that call each other through it. */
  readonly hasMesh?: boolean;
  /** Machines that the nodes may not reach. */
  readonly hasVault?: boolean;
  /** Brokers that keep events, and services that consume them; only with a mesh. */
  readonly hasEvents?: boolean;
}

/** What happens to calls to the platform. */
export interface Weather {
  /** The usual maximum latency, and the share of calls that take seconds. */
  readonly answersWithinMs: number;
  readonly slowShare: number;
  /** AWS's client retries these. */
  readonly throttledShare: number;
  /** Carried out, but the answer is lost; AWS's client retries. */
  readonly lostShare: number;
  /** The name of a changing method that is denied. */
  readonly denied: string | undefined;
  /** When the credentials expire, and how long it takes to get new ones. */
  readonly expiresAtMs: number;
  readonly expiredForMs: number;
  /** Whether the credentials state their expiry. */
  readonly tellsExpiry?: boolean;
}

/** Whether every call is answered promptly, and without lag. */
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

/** At a time, or at a moment of the harness's n-th changing call, counted from 0. */
export type Trigger = { readonly atMs: number } | { readonly atChange: number; readonly when: Moment };

/** What leads to another platform after a switch: see `switches.ts`. */
export type Switched = "cluster" | "account" | "context";

export type Accident = Trigger &
  (
    | { readonly what: "killed"; readonly withItsMachine: boolean }
    /** The recovering process dies at one of its own changes. */
    | { readonly what: "recovery killed" }
    | { readonly what: "watchdog killed" }
    | { readonly what: "interrupted" }
    /** A machine dies by itself: by its number, from 1. */
    | { readonly what: "machine lost"; readonly machine: number }
    /** A pod dies by itself: one of an app. */
    | { readonly what: "pod lost"; readonly app: string }
    /** The harness stalls, its whole machine sleeps, or its disk is full. */
    | { readonly what: "stalled" | "asleep" | "disk full"; readonly forMs: number }
    | { readonly what: "clock set"; readonly byMs: number }
    /** Other people change something, by its name in `edits`. */
    | { readonly what: "edited"; readonly edit: string; readonly machine: number }
    /** Takes effect once a fault is in force, and is switched back after `forMs`. */
    | { readonly what: "switched"; readonly switched: Switched; readonly forMs: number }
    /** Other people end a fault of this kind before its time. */
    | { readonly what: "ended early"; readonly kind: string }
  );

/** As quick as the lab. */
export const quickCluster: DrawnCluster = {
  startMs: 1_200,
  silentMs: 4_000,
  evictAfterMs: 3_000,
  mayBeDown: 2,
  enforcesPolicies: true,
  resizes: "done",
  restartsFrozen: false,
};

export const quickPlatform: DrawnPlatform = {
  membersByZone: [3, 3, 3],
  hasLearner: false,
  electionMs: 300,
  bootMs: 2_000,
  launchMs: 1_000,
  healthCheckMs: 3_000,
  unhealed: [],
  deletesDisks: [],
  late: undefined,
  cluster: undefined,
};
