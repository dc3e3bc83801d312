import type { LookupFunction } from "node:net";
import { z } from "zod";
import { parseDuration } from "../../../scenarios/duration.ts";
import { ascending, jsonOf, quoteFor, type Quote } from "../../core/index.ts";
import type { Environment } from "../../environment/index.ts";
import type { Credentials } from "../credentials/index.ts";
import { getText } from "../get-text.ts";
import { parseAlertRules, type AlertRule } from "./prometheus-rules.ts";
import type { Sample } from "./query.ts";
import { QueryRefused } from "../network.ts";
import { agentFor, type Variables } from "../proxy.ts";

interface QueryResult {
  /** Those of a vector, or the one of a scalar. */
  readonly samples: readonly Sample[];
  /** Set if the server couldn't read all of its data: what it warns of, which may be empty. */
  readonly partial?: string;
}

export interface PrometheusClient {
  /**
   * Asks for the value of a PromQL expression at this moment (`/api/v1/query`).
   *
   * @throws QueryRefused when the expression is wrong or gives no vector, or if we aren't authorized; another error if
   *   Prometheus can't be reached
   */
  query(promql: string, signal: AbortSignal): Promise<QueryResult>;
  /** The time between a selector's samples, in its slowest job; undefined if a job has too few samples to tell. */
  sampleIntervalMs(selector: string, signal: AbortSignal): Promise<number | undefined>;
  /** The longest scrape interval of any job; undefined if the server scrapes nothing, or doesn't show its settings. */
  scrapeIntervalMs(signal: AbortSignal): Promise<number | undefined>;
  /** How many of a selector's series have a sample of at most this age, and how many have only an older one. */
  freshness(selector: string, maxAgeMs: number, signal: AbortSignal): Promise<{ fresh: number; stale: number }>;
  /** The alerting rules with this name, or all of them. */
  alertRules(name: string | undefined, signal: AbortSignal): Promise<AlertRule[]>;
  /** For any text of a rule that goes into a message. */
  readonly quote: Quote;
  close(): void;
}

const checkUrl = "check prometheus.url, which ends before /api/v1";
const unauthorized: ReadonlySet<number> = new Set([401, 403]);

const errorTypes = /^(?:timeout|canceled|execution|internal|unavailable|not_found|not_acceptable)$/;

const point = z.tuple([z.number(), z.string()]);
const configSchema = z.object({ data: z.object({ yaml: z.string() }) });
const answerSchema = z.discriminatedUnion("status", [
  z.object({
    status: z.literal("success"),
    warnings: z.array(z.string()).nullish(),
    isPartial: z.boolean().nullish(),
    data: z.discriminatedUnion("resultType", [
      z.object({
        resultType: z.literal("vector"),
        result: z.array(z.object({ metric: z.record(z.string(), z.string()), value: point.optional() })),
      }),
      z.object({ resultType: z.literal("scalar"), result: point }),
      z.object({ resultType: z.literal("matrix"), result: z.array(z.object({ values: z.array(point).default([]) })) }),
      z.object({ resultType: z.literal("string") }),
    ]),
  }),
  z.object({ status: z.literal("error"), errorType: z.string(), error: z.string() }),
]);
type Success = Extract<z.output<typeof answerSchema>, { status: "success" }>;

/** @param url without `/api/v1` */
export function connectPrometheus(
  { url: base, token }: NonNullable<Environment["prometheus"]>,
  {
    credentials,
    lookup,
    userAgent,
    variables,
  }: {
    readonly credentials: Credentials;
    readonly lookup: LookupFunction;
    readonly userAgent: string;
    readonly variables: Variables;
  },
): PrometheusClient {
  const login = credentials.forSection(base, { setting: "prometheus.token", token });
  const agent = agentFor("prometheus.url", base, variables, { keepAlive: true, lookup, ...login.tls });
  const quote = quoteFor(login);
  const numbers = new Map<string, number>();

  /** Private labels are numbered, so that a series can still be told from the others. */
  function named({ labels, value }: Sample): Sample {
    if (!login.isPrivate || labels === "") return { labels, value };
    if (!numbers.has(labels)) numbers.set(labels, numbers.size + 1);
    return { labels: `series ${numbers.get(labels)!}`, value };
  }

  async function get(path: string, signal: AbortSignal): Promise<string> {
    const url = new URL(`${base.replace(/\/$/, "")}/api/v1/${path}`);
    const request = { method: "GET", path: url.pathname + url.search };
    const refusal = login.whyNotAllowed(request);
    if (refusal !== undefined) throw new QueryRefused(`${url.pathname}: ${refusal}`);
    const sent = login.headers() ?? (await login.ready().then(() => login.headers()));
    if (!sent) throw new Error("there is no valid login");
    const signature = await login.sign?.(request);
    const headers = { "user-agent": userAgent, ...sent, ...signature };
    const { status, text, headers: received } = await getText(url, { agent, signal, headers });
    login.answered(status, sent);
    if (unauthorized.has(status)) {
      const said = /^[^<\n]{1,200}$/.exec(login.redact(text).trim())?.[0];
      const advice = login.setting === undefined ? `list ${url.origin} under credentials` : `check ${login.setting}`;
      throw new QueryRefused(
        `Prometheus answers ${status}${said ? ` (${quote(said)})` : ""}; ${advice} in the environment file`,
      );
    }
    if (status >= 300 && !answerSchema.safeParse(jsonOf(text)).success)
      throw new Error(notPrometheus(status, received.location, quote));
    return text;
  }

  async function evaluate(query: string, signal: AbortSignal): Promise<Success> {
    const answer = parse(
      await get(`query?${new URLSearchParams({ query }).toString().replaceAll("+", "%20")}`, signal),
    );
    if (answer.status === "success") return answer;
    if (answer.errorType === "bad_data") throw new QueryRefused(`Prometheus refuses ${query}: ${quote(answer.error)}`);
    throw new Error(
      `${errorTypes.test(answer.errorType) ? answer.errorType : quote(answer.errorType)}: ${quote(answer.error)}`,
    );
  }

  async function vector(query: string, signal: AbortSignal) {
    const { data } = await evaluate(query, signal);
    return data.resultType === "vector" ? data.result : [];
  }

  return {
    async query(promql, signal) {
      const answer = await evaluate(promql, signal);
      // Thanos and remote reads warn of stores they can't reach. The engine's own remarks are about the expression.
      const warning = answer.warnings?.find((text) => !/^PromQL (info|warning):/.test(text));
      const isPartial = answer.isPartial === true || warning !== undefined;
      return { samples: samplesOf(answer, promql).map(named), ...(isPartial && { partial: quote(warning ?? "") }) };
    },
    async sampleIntervalMs(selector, signal) {
      let longestMs: number | undefined;
      // One series of each job: a selector may match a million.
      for (const { metric, value } of await vector(`topk by (job) (1, ${selector})`, signal)) {
        const matchers = Object.entries(metric).map(([name, text]) => `${name}=${JSON.stringify(text)}`);
        const { data } = await evaluate(`{${matchers.join(",")}}[15m]`, signal);
        const times = data.resultType === "matrix" ? (data.result[0]?.values ?? []).map(([at]) => at) : [];
        if (!value || times.length < 2) return undefined;
        const gaps = times
          .slice(1)
          .map((at, index) => at - times[index]!)
          .slice(-9)
          .sort(ascending);
        // The median leaves out failed scrapes. Samples that are forwarded can be older than one interval.
        const seconds = Math.max(gaps[gaps.length >> 1]!, value[0] - times.at(-1)!);
        longestMs = Math.max(longestMs ?? 100, 100 * Math.round(10 * seconds));
      }
      return longestMs;
    },
    async scrapeIntervalMs(signal) {
      const yaml = configSchema.safeParse(jsonOf(await get("status/config", signal))).data?.data.yaml ?? "";
      // The server fills in the global interval for each job that has none of its own.
      const jobs = yaml.split(/^scrape_configs:/m)[1] ?? "";
      const intervals = [...jobs.matchAll(/^ +scrape_interval: (\w+)/gm)].flatMap(
        ([, text]) => parseDuration(text!) ?? [],
      );
      return intervals.length > 0 ? Math.max(...intervals) : undefined;
    },
    async freshness(selector, maxAgeMs, signal) {
      const counts = await vector(
        `count_values("fresh", time() - timestamp(${selector}) <= bool ${maxAgeMs / 1_000})`,
        signal,
      );
      const countOf = (label: string): number =>
        Number(counts.find(({ metric }) => metric["fresh"] === label)?.value?.[1] ?? 0);
      return { fresh: countOf("1"), stale: countOf("0") };
    },
    async alertRules(name, signal) {
      const filter = name === undefined ? "" : `&rule_name%5B%5D=${encodeURIComponent(name)}`;
      // Older servers ignore the filter.
      return parseAlertRules(await get(`rules?type=alert${filter}`, signal), quote).filter(
        (rule) => rule.name === (name ?? rule.name),
      );
    },
    quote,
    close: () => agent.destroy(),
  };
}

function notPrometheus(status: number, location: string | undefined, quote: Quote): string {
  // A login page's query string differs each time, and may hold a token.
  if (location !== undefined)
    return `it redirects to ${quote(location.replace(/[?#].*/, ""))} (HTTP ${status}); use the API's own address, or give credentials if that is a login`;
  return status === 404 ? `HTTP 404; ${checkUrl}` : `HTTP ${status}`;
}

function parse(text: string): z.output<typeof answerSchema> {
  try {
    return answerSchema.parse(JSON.parse(text));
  } catch (error) {
    throw new Error(`the response is not from Prometheus; ${checkUrl}`, { cause: error });
  }
}

function samplesOf({ data }: Success, promql: string): Sample[] {
  if (data.resultType === "scalar") return [{ labels: "", value: numberOf(data.result[1]) }];
  if (data.resultType !== "vector")
    throw new QueryRefused(`${promql} gives a ${data.resultType}; ask for one value at one moment`);
  // A native histogram has no single value.
  if (data.result.some(({ value }) => value === undefined))
    throw new QueryRefused(`${promql} gives a histogram; ask for one value, as histogram_quantile does`);
  return data.result.map(({ metric, value }) => ({ labels: labelsText(metric), value: numberOf(value![1]) }));
}

function labelsText({ __name__: name = "", ...labels }: Readonly<Record<string, string>>): string {
  return `${name}{${Object.entries(labels)
    .map(([key, value]) => `${key}="${value}"`)
    .join(",")}}`;
}

function numberOf(text: string): number {
  return text === "+Inf" ? Infinity : text === "-Inf" ? -Infinity : Number(text);
}
