import { z } from "zod";
import { jsonOf, type Quote } from "../../core/index.ts";

type Labels = Readonly<Record<string, string>>;

export interface AlertRule {
  readonly name: string;
  readonly query: string;
  readonly labels: Labels;
  /** The longer of its `for` and its `keep_firing_for`. */
  readonly holdMs: number;
  readonly intervalMs: number;
  /** The Unix time of its last evaluation; not positive if there was none. */
  readonly evaluatedMs: number;
  /** `ok`, `err` or `unknown`. */
  readonly health: string;
  readonly error: string;
  /** Those that are `pending` or `firing`. */
  readonly alerts: readonly { readonly labels: Labels; readonly state: string }[];
}

const labels = z.record(z.string(), z.string());
const ruleSchema = z.object({
  type: z.string(),
  name: z.string(),
  query: z.string(),
  labels: labels.nullish(),
  duration: z.number().default(0),
  keepFiringFor: z.number().default(0),
  lastEvaluation: z.string().default(""),
  health: z.string(),
  lastError: z.string().default(""),
  alerts: z.array(z.object({ labels, state: z.string() })).nullish(),
});
const responseSchema = z.object({
  warnings: z.array(z.string()).nullish(),
  data: z.object({
    groups: z.array(z.object({ interval: z.number(), rules: z.array(ruleSchema).nullish() })).nullish(),
  }),
});

/** The alerting rules in a response of `/api/v1/rules`. Throws if it is something else, or incomplete. */
export function parseAlertRules(text: string, quote: Quote): AlertRule[] {
  const { data: response, error } = responseSchema.safeParse(jsonOf(text));
  if (error) throw new Error("the response is not a list of rules; check prometheus.url", { cause: error });
  if (response.warnings?.length) throw new Error(`partial response: ${quote(response.warnings[0]!.slice(0, 200))}`);
  return (response.data.groups ?? []).flatMap(({ interval, rules }) =>
    (rules ?? [])
      .filter(({ type }) => type === "alerting")
      .map((rule) => ({
        name: rule.name,
        query: rule.query,
        labels: rule.labels ?? {},
        holdMs: 1_000 * Math.max(rule.duration, rule.keepFiringFor),
        intervalMs: 1_000 * interval,
        evaluatedMs: Date.parse(rule.lastEvaluation) || 0,
        health: rule.health,
        error: quote(rule.lastError),
        alerts: rule.alerts ?? [],
      })),
  );
}
