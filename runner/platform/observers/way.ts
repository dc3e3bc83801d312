import { createHash } from "node:crypto";

/** The kubelet's port: firewalls that shield pods from the control plane, as on EKS and GKE, leave it open. */
export const observerPort = 10_250;
export const programFile = "observer.cjs";
/** The default of `observers.startWithin`. */
export const startWithinMs = 120_000;

/** Names a run's Jobs and folders. */
export const keyOf = (run: string): string => createHash("sha256").update(run).digest("hex").slice(0, 12);

/** What a group of observers is started with. */
export interface Delivery {
  readonly run: string;
  /** Another environment may use the same namespace. */
  readonly environment: string;
  /** The contents of its folder, by file name. */
  readonly files: Readonly<Record<string, string>>;
  /** They end by themselves after this time. */
  readonly lastsMs: number;
  readonly signal: AbortSignal;
  /** For pods that belong to a campaign: its id, and a hash of what a run needs to reuse them. */
  readonly pool?: { readonly id: string; readonly shape: string };
}

/** The observer pods that the runs of a campaign share. */
export interface ObserverPool {
  /** The campaign's. It marks the pods as a run's id would. */
  readonly id: string;
  /** Seals each run's orders: 32 bytes, in hex. */
  readonly key: string;
  /** Where it may have pods. */
  namespaces(): readonly string[];
  /** Called before a Job is created, so that it is found whatever happens next. */
  addNamespace(namespace: string): void;
  /** This machine's lookups of Services get no answer. Once that has led to an observer, later runs are told. */
  lookupsTimeOut: boolean;
}

/** The way to one observer, and to whichever replaces it. */
export interface ObserverLine {
  /** Sends a request and returns the answer, both as JSON. */
  call(request: object, signal: AbortSignal): Promise<unknown>;
  /** Where the one that was last called runs. */
  place(): { readonly zone?: string; readonly node?: string; readonly machine?: string };
  /** Whether it is known to have ended, with no replacement running yet. */
  isGone?(): boolean;
  /** What to do if it never answers. */
  readonly remedy?: string;
  /** How long a call may take, and how many bytes its answer may have. */
  readonly deadlineMs: number;
  readonly mostBytes: number;
}

/** The pods of a run or a campaign that are still in the cluster. */
export interface LeftObservers {
  readonly run: string;
  readonly environment: string;
  readonly namespace: string;
  /** When Kubernetes ends them, in UTC. */
  readonly until: string;
}
