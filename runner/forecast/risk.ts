import type { Outlook, ServiceForecast } from "./forecast.ts";
import type { Service } from "./services.ts";
import type { Part, Snapshot } from "./snapshot.ts";

/** High: a service is down, or one failure away. Medium: it makes a failure worse. Low: worth fixing eventually. */
export const severities = ["high", "medium", "low"] as const;
export type Severity = (typeof severities)[number];

export interface Evidence {
  /** `Deployment bank/payments` */
  readonly object: string;
  /** The field in it: `spec.replicas`. */
  readonly field: string;
  readonly value: string;
}

/** A catalogue drill that shows whether a risk is real. */
export interface Proof {
  readonly drill: string;
  readonly set: Readonly<Record<string, string>>;
  /** The SLO that breaks if the risk is real; absent for a drill that shows the consequences but can't settle it. */
  readonly slo?: string;
}

export interface Identity {
  /** The same risk always has the same id: its kind, then its subject after a space. */
  readonly id: string;
  readonly kind: string;
  /** What is at risk. A kind of risk that a platform can have only once is its own subject. */
  readonly subject: string;
  /** The service or resource under which the edits of a change list the subject, if that has another name. */
  readonly listedAs?: string;
}

export function identify(kind: string, subject?: string, listedAs?: string): Identity {
  const id = subject === undefined ? kind : `${kind} ${subject}`;
  return { id, kind, subject: subject ?? kind, ...(listedAs !== undefined && { listedAs }) };
}

export interface Finding extends Identity {
  readonly severity: Severity;
  /** The id of the service that it takes down. */
  readonly service?: string;
  readonly says: string;
  /** The zone whose loss `says` ends with, so that a cause can refer to it as "there". */
  readonly lostZone?: string;
  readonly evidence: readonly Evidence[];
  readonly leads: string;
  readonly fix: string;
  readonly proof?: Proof;
  /** The part of the platform that reveals it, if some forecasts lack that part. */
  readonly part?: Part;
}

export interface Risk extends Finding {
  /** One failure takes a service down, or it is down now. */
  readonly takesDown: boolean;
  /** Nobody has accepted it. */
  readonly open: boolean;
  readonly accepted?: { readonly why: string; readonly until: string; readonly isOver: boolean };
  /** The result of the newest run of its proof; absent if it is unproven. */
  readonly proven?: { readonly as: "confirmed" | "refuted"; readonly run: string };
}

export interface Seen {
  readonly snapshot: Snapshot;
  readonly outlook: Outlook;
  readonly forecasts: readonly { readonly service: Service; readonly forecast: ServiceForecast }[];
}

export type Rule = (seen: Seen) => Finding[];
