// The forms of SLO. Generic code asks a form's definition, and keeps no list of forms.
import { z } from "zod";
import { duration, percentage, positiveDuration } from "./values.ts";

/** The failures that an SLO allows. Planning, early undo and the limits of a Service's callers go by this. */
interface Tolerance {
  /** The share of answers that may be bad. */
  readonly failedShare?: number;
  /** How long one outage may last. */
  readonly outageMs?: number;
  /** How long all outages together may last. */
  readonly totalOutageMs?: number;
  /** How long after a fault answers may still be bad. */
  readonly recoveryMs?: number;
}

interface Definition<Schema extends z.ZodType = z.ZodType> {
  /** The limit that a drill gives under the form's key. */
  readonly schema: Schema;
  readonly help: string;
  /** What `firedrill during` calls such an SLO; by default the form's key, in separate words. */
  readonly defaultName?: string;
  /** What the probe has to record besides its answers. Events count as writes. */
  readonly needs?: "history" | "writes" | "events";
  /** Every form that an outage can break has this. The result is empty if no field expresses the limit. */
  tolerates?(limit: z.output<Schema>): Tolerance;
  /** The form takes `from` instead of `during`. */
  readonly countsFromFault?: true;
  /** The form limits a share or a percentile, which more good answers can dilute. */
  readonly isAggregate?: true;
  /** Bad answers are what the form asks for, so its probe is not expected to recover. */
  readonly expectsBadAnswers?: true;
  readonly brokenByGoodAnswers?: true;
  /** The SLO is copied to the probes that the parameter `entry-urls` adds. */
  readonly coversEntryUrls?: true;
  /** A broken SLO of such a form leads the verdict. */
  readonly detects?: "data-loss" | "inconsistency";
  /** Whatever held up the recovery is not reported as the cause of its result. */
  readonly ignoresRecovery?: true;
}

const define = <Schema extends z.ZodType>(definition: Definition<Schema>): Definition<Schema> => definition;

const definitions = {
  always: define({
    schema: z.literal(true),
    help: "Every answer is good",
    tolerates: () => ({ failedShare: 0 }),
    coversEntryUrls: true,
  }),
  never: define({
    schema: z.literal(true),
    help: "No answer is good",
    expectsBadAnswers: true,
    brokenByGoodAnswers: true,
  }),
  availability: define({
    schema: percentage,
    help: "At least this share of the answers is good",
    tolerates: (share) => ({ failedShare: 1 - share }),
    isAggregate: true,
    coversEntryUrls: true,
  }),
  longestOutage: define({
    schema: duration,
    help: "The longest allowed gap between two good answers",
    defaultName: "downtime",
    tolerates: (outageMs) => ({ outageMs }),
    coversEntryUrls: true,
  }),
  recoversWithin: define({
    schema: duration,
    help: "How long it may take after each fault until the probe is good again and stays good for at least recovery.stableFor",
    tolerates: (recoveryMs) => ({ recoveryMs }),
    countsFromFault: true,
    coversEntryUrls: true,
  }),
  firesWithin: define({
    schema: positiveDuration,
    help: "How long after the first fault the probe's alert, alarm or monitor may take to fire",
    countsFromFault: true,
    expectsBadAnswers: true,
    ignoresRecovery: true,
  }),
  latency: define({
    schema: z
      .strictObject({
        p50: duration.optional(),
        p99: duration.optional(),
        "p99.9": duration.optional(),
        max: duration.optional(),
      })
      .refine((value) => Object.keys(value).length > 0, { error: "give at least one of p50, p99, p99.9, max" }),
    help: "How long good answers may take",
    tolerates: () => ({}),
    isAggregate: true,
    brokenByGoodAnswers: true,
  }),
  errorBudget: define({
    schema: z.strictObject({
      slo: percentage.describe("The SLO over the window, such as 99.95%"),
      window: positiveDuration.describe("The window of the SLO, such as 30d"),
      spend: percentage.describe("The share of the window's error budget that this drill may use up"),
    }),
    help: "How much of an error budget the outages may use up",
    tolerates: ({ slo, window, spend }) => ({ totalOutageMs: spend * (1 - slo) * window }),
  }),
  consistent: define({
    schema: z.literal(true),
    help: "The history recorded over the whole run is consistent; for an etcd-consistency probe",
    needs: "history",
    detects: "inconsistency",
  }),
  lossless: define({
    schema: z.literal(true),
    help: "No acknowledged write or event is lost",
    needs: "writes",
    detects: "data-loss",
  }),
  duplicates: define({
    schema: z.int().min(0),
    help: "At most this many extra copies of writes or events",
    needs: "writes",
  }),
  rpo: define({
    schema: duration,
    help: "The longest stretch of time whose acknowledged writes or events may be lost",
    needs: "writes",
    detects: "data-loss",
    ignoresRecovery: true,
  }),
  ordered: define({
    schema: z.literal(true),
    help: "Events with the same key arrived in the order they were published; for an events probe",
    needs: "events",
  }),
};

export type SloForm = keyof typeof definitions;
export const sloForms = Object.keys(definitions) as readonly SloForm[];
export const formDefinitions: Readonly<Record<SloForm, Definition>> = definitions;

/** The key of each form in the schema of an SLO. */
export const formKeys = Object.fromEntries(
  sloForms.map((form) => [form, formDefinitions[form].schema.optional().describe(formDefinitions[form].help)]),
) as { [Form in SloForm]: z.ZodOptional<(typeof definitions)[Form]["schema"]> };

type Limits = { readonly [Form in SloForm]?: unknown };

/** An SLO that was loaded has exactly one form. */
export function formOf(slo: Limits): SloForm {
  return sloForms.find((form) => slo[form] !== undefined)!;
}

/** The result is empty for a form that only a later version of firedrill knows. */
export function definitionOf(slo: Limits): Partial<Definition> {
  return formDefinitions[formOf(slo)] ?? {};
}

export function toleranceOf(slo: Limits): Tolerance {
  return definitionOf(slo).tolerates?.(slo[formOf(slo)]) ?? {};
}

/** How long a probe may be down in one stretch, if the SLO limits that. */
export function downtimeLimitMs(slo: Limits): number | undefined {
  const { outageMs, recoveryMs } = toleranceOf(slo);
  return outageMs ?? recoveryMs;
}

/** The SLO's limit, if that is a single number: milliseconds, a share or a count. */
export function numericLimit(slo: Limits): number | undefined {
  const limit = slo[formOf(slo)];
  return typeof limit === "number" ? limit : undefined;
}
