import { meant } from "../../../../scenarios/nearest.ts";
import { listed, type Answer } from "../../../core/index.ts";
import { QueryRefused, type AlertRule, type PrometheusClient } from "../../../platform/index.ts";
import { notEvaluated, type Asking, type Question } from "../queries/monitoring.ts";
import { samplingOf } from "./sampling.ts";

interface AlertSpec {
  readonly alert: string;
  readonly labels?: Readonly<Record<string, string>> | undefined;
  readonly delay?: number | undefined;
}

/** Reads the rule's own state. In the series `ALERTS`, a quiet rule looks the same as one that doesn't exist. */
export async function watchAlert(
  prometheus: PrometheusClient,
  spec: AlertSpec,
  asking: Asking,
  signal: AbortSignal,
): Promise<Question> {
  let evaluatedMs = NaN;
  const watch: Question = {
    async check(stop) {
      const rules = await rulesFor(prometheus, spec, stop);
      evaluatedMs = Math.min(...rules.map((rule) => rule.evaluatedMs));
      return answerOf(rules, spec, asking);
    },
    dataAgeMs: async () => (evaluatedMs > 0 ? asking.clock.wall() - evaluatedMs : undefined),
  };
  if (asking.expectsAlert) return watch;
  const lags = await Promise.all(
    (await rulesFor(prometheus, spec, signal)).map(async ({ query, holdMs, intervalMs }) => {
      const {
        delayMs = 0,
        settleMs = 0,
        caveats = [],
      } = await samplingOf(prometheus, { query, delay: spec.delay }, asking.clock);
      // One evaluation makes it pending, and another one firing.
      return { delayMs: delayMs + settleMs + holdMs + 2 * intervalMs, caveats };
    }),
  );
  return {
    ...watch,
    delayMs: Math.max(...lags.map(({ delayMs }) => delayMs)),
    caveats: [
      `relies on alert ${spec.alert}, which can stay quiet without data`,
      ...new Set(lags.flatMap(({ caveats }) => caveats)),
    ],
  };
}

/** Rules may share a name, such as one for each severity. Throws QueryRefused if none can raise this alert. */
async function rulesFor(
  prometheus: PrometheusClient,
  { alert, labels = {} }: AlertSpec,
  signal: AbortSignal,
): Promise<AlertRule[]> {
  const named = await prometheus.alertRules(alert, signal);
  if (named.length === 0) {
    const names = [...new Set((await prometheus.alertRules(undefined, signal)).map(({ name }) => name))];
    const known =
      names.length > 0
        ? prometheus.quote(meant(alert, names) ?? `it has ${listed(names, 5)}`)
        : "it has none at all, so check that prometheus.url is the server that evaluates them";
    throw new QueryRefused(`Prometheus has no alerting rule named ${alert}; ${known}`);
  }
  // Labels that a rule doesn't set, or sets from a template, are only known once it is active.
  const conflictsOf = (rule: AlertRule): string[] =>
    Object.entries(rule.labels).flatMap(([key, value]) =>
      (labels[key] ?? value) === value || value.includes("{{") ? [] : [`${key}: ${value}`],
    );
  const rules = named.filter((rule) => conflictsOf(rule).length === 0);
  if (rules.length === 0)
    throw new QueryRefused(
      `alert ${alert} never has these labels, as its rule sets ${prometheus.quote(listed(named.flatMap(conflictsOf), 5))}; change labels`,
    );
  return rules;
}

function answerOf(rules: readonly AlertRule[], { alert, labels = {} }: AlertSpec, asking: Asking): Answer {
  const all = rules.flatMap(({ alerts }) => alerts);
  const states = all
    .filter((one) => Object.entries(labels).every(([key, value]) => (one.labels[key] ?? "") === value))
    .map(({ state }) => state);
  if (states.includes("firing")) return { value: "bad", why: `alert ${alert} is firing` };
  const failing = rules.find(({ health }) => health === "err");
  if (failing) return notEvaluated(`the rule of alert ${alert} fails: ${failing.error.slice(0, 200)}`, asking);
  if (rules.some(({ health }) => health === "unknown"))
    return { value: "unknown", why: `alert ${alert} has not been evaluated yet` };
  if (states.includes("pending")) return { value: "good", inProgress: true, why: `alert ${alert} is pending` };
  return all.some(({ state }) => state === "firing")
    ? { value: "good", why: `alert ${alert} is firing only with other labels` }
    : { value: "good" };
}
