import type { ProbeSpec } from "../../../scenarios/schema.ts";
import type { TimedSurge } from "../../core/index.ts";
import type { Environment } from "../../environment/index.ts";
import type { EntryBodies } from "../../journal/index.ts";
import type { LoginProblem } from "../../platform/index.ts";
import type { Part } from "../ask-probe.ts";

// firedrill calls, and the observer answers: it needs no route to firedrill, and no credentials.

export const ordersFile = "orders.json";

/** Without a call for this long, an observer stops its load and only checks once a second. */
export const aloneAfterMs = 10_000;

/** What all observers of a group find in their folder. */
export interface Orders {
  readonly run: { readonly id: string; readonly drill: string };
  readonly version: string;
  /** Anybody in the cluster may be able to reach an observer's port. */
  readonly token: string;
  /** For the grants in calls. */
  readonly key: string;
  readonly lastsMs: number;
  /** Only what these probes need. Its files are in the same folder. */
  readonly environment: Pick<Environment, "name" | "traffic" | "credentials" | "etcd">;
  readonly probes: Readonly<Record<string, ProbeSpec & { readonly every: number; readonly timeout: number }>>;
}

export interface Call {
  readonly token: string;
  /** The process that the rest is meant for; a replacement ignores it. */
  readonly boot: string;
  /** With a new offset, it drops what it has kept and begins again. */
  readonly begin?: Begin | undefined;
  /** The last batch that has arrived. */
  readonly after: number;
  readonly mostBytes: number;
  /** The share of its requests to send. */
  readonly share: number;
  /** All so far, on the run's clock. */
  readonly surges?: readonly TimedSurge[] | undefined;
  readonly end: boolean;
  /** The current tokens, sealed. */
  readonly grants?: string | undefined;
}

export interface Begin {
  /** From its own clock to the run's. */
  readonly offsetMs: number;
  /** The run's deadline, on the run's clock. */
  readonly untilMs: number;
  readonly parts: Readonly<Record<string, Part>>;
}

/** Entries for the journal, with times on the run's clock as far as the observer knows it. */
export type Batch = { readonly n: number } & (
  | { readonly type: "observations"; readonly body: EntryBodies["observations"] }
  | { readonly type: "blind"; readonly body: EntryBodies["blind"] }
);

export interface Handover {
  /** Like every answer of the API server, which may relay it. */
  readonly kind: "Handover";
  /** Different for each process. */
  readonly boot: string;
  /** Its own clock when the call arrived. */
  readonly nowMs: number;
  /** The one it started with. */
  readonly offsetMs?: number | undefined;
  /** Why it couldn't begin. */
  readonly failure?: string | undefined;
  /** The oldest that haven't been acknowledged. */
  readonly batches: readonly Batch[];
  readonly hasMore: boolean;
  readonly logins?: { readonly problems: readonly LoginProblem[]; readonly rejecting: readonly string[] };
}
