import { z } from "zod";
import { duration } from "../../../../scenarios/values.ts";
import { defineProbe } from "../../../kinds/index.ts";
import { compared, comparisonSchema, expectedSeries, missingSeriesSchema, monitoring } from "../queries/monitoring.ts";
import { watchAlert } from "./alert.ts";
import { samplingOf } from "./sampling.ts";
import { keys } from "../../../environment/index.ts";

const schema = z
  .strictObject({
    query: z
      .string()
      .min(1)
      .optional()
      .describe("A PromQL expression, evaluated at the time of each check")
      .register(keys, { is: "plain" }),
    is: comparisonSchema.optional(),
    alert: z.string().min(1).optional().describe("The name of an alerting rule, instead of a query"),
    labels: z
      .record(z.string(), z.string())
      .optional()
      .describe("With `alert`: only alerts with all of these labels count"),
    delay: duration
      .optional()
      .describe(
        "How long data takes to reach Prometheus; defaults to one scrape interval plus up to 10s for the scrape. For the result of a rule, the default is one scrape interval longer",
      ),
    missingSeries: missingSeriesSchema.describe(
      `${missingSeriesSchema.description}. \`ignore\` also accepts stale samples`,
    ),
  })
  .refine(({ alert, labels, query, is }) => (alert ? !query && !is : query && is && !labels), {
    error: "give either query and is, or alert with optional labels",
  });
type Spec = z.output<typeof schema>;

const emptyQuery = 'no data; check the names in the query, or add "or vector(0)" if it is empty while all is well';

export default defineProbe<Spec>({
  summary: "watches a Prometheus alert, or compares a PromQL query",
  description:
    "The result is good while every value satisfies `is`, or while the alert is not firing. By default, the result is unknown instead of good if some of the data is missing or stale.",
  notes: [
    "Just after a fault, Prometheus still answers from older samples, which could hide an outage. Before the run ends, firedrill therefore waits for `delay`, plus the longest range in the query, such as `[1m]`. A range counts for at most 5m.",
    "If the query uses recording rules or `ALERTS`, set `delay` to cover their ranges and their `for`, because firedrill doesn't read those.",
    "A pending alert is not firing, but the steady state and the recovery wait for it to clear.",
  ],
  example: { query: 'sum(up{job="shop"})', is: ">= 3" },
  schema,
  needs: ["prometheus"],
  defaults: { everyMs: 1000, timeoutMs: 2000 },
  alertKey: "alert",
  address: (_spec, { prometheus }) => prometheus?.url,
  traits: { provesEffect: true },
  ...monitoring<Spec>("Prometheus", async ({ alert, labels, query, is, ...rest }, asking, setUp) => {
    const { world, clock } = asking;
    const prometheus = await world.prometheus();
    if (alert !== undefined) return watchAlert(prometheus, { ...rest, alert, labels }, asking, setUp);
    const spec = { ...rest, query: query!, is: is! };
    const { stale, ...limits } = await samplingOf(prometheus, spec, clock);
    const series = expectedSeries(spec.missingSeries);
    let hadData = false;
    return {
      ...limits,
      endBaseline: series.endBaseline,
      async check(signal) {
        const { samples, partial } = await prometheus.query(spec.query, signal);
        const answer = series.check(samples, compared(samples, spec.is));
        if (partial !== undefined && (answer.value !== "bad" || needsAllData(spec)))
          return {
            value: "unknown",
            why: "partial response",
            ...(partial && { detail: { warning: partial.slice(0, 200) } }),
          };
        hadData ||= samples.length > 0;
        if (!hadData) return { value: "unknown", why: emptyQuery };
        if (answer.value !== "good" || spec.missingSeries === "ignore") return answer;
        const [selector] = await stale(signal);
        return selector === undefined ? answer : { value: "unknown", why: `stale samples of ${selector}` };
      },
    };
  }),
});

/** A total that has to reach some number also falls short when part of the data can't be read. */
function needsAllData({ query, is }: { readonly query: string; readonly is: string }): boolean {
  return (
    /^[\s(]*(sum|count)\b/i.test(query) &&
    !/\)\s*\//.test(query) &&
    compared([{ labels: "", value: 0 }], is).value === "bad"
  );
}
