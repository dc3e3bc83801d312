import https from "node:https";
import type { LookupFunction } from "node:net";
import { z } from "zod";
import type { Environment } from "../../environment/index.ts";
import { getText } from "./get-text.ts";
import type { Sample } from "./query.ts";
import { QueryRefused } from "../network.ts";
import http from "../node-http.ts";

interface PrometheusClient {
  /**
   * Asks for the value of a PromQL expression at this moment (`/api/v1/query`).
   *
   * @returns the samples of a vector, or the one of a scalar
   * @throws QueryRefused when the expression is wrong or gives no vector, or if we aren't authorized; another error if
   *   Prometheus can't be reached
   */
  query(promql: string, signal: AbortSignal): Promise<readonly Sample[]>;
  close(): void;
}

const unauthorized: ReadonlySet<number> = new Set([401, 403]);

const point = z.tuple([z.number(), z.string()]);
const answerSchema = z.discriminatedUnion("status", [
  z.object({
    status: z.literal("success"),
    data: z.discriminatedUnion("resultType", [
      z.object({
        resultType: z.literal("vector"),
        result: z.array(z.object({ metric: z.record(z.string(), z.string()), value: point.optional() })),
      }),
      z.object({ resultType: z.literal("scalar"), result: point }),
      z.object({ resultType: z.enum(["matrix", "string"]) }),
    ]),
  }),
  z.object({ status: z.literal("error"), errorType: z.string(), error: z.string() }),
]);

/** @param url without `/api/v1` */
export function connectPrometheus(
  { url: base, token }: NonNullable<Environment["prometheus"]>,
  { lookup, userAgent }: { readonly lookup: LookupFunction; readonly userAgent: string },
): PrometheusClient {
  const headers = { "user-agent": userAgent, ...(token === undefined ? {} : { authorization: `Bearer ${token}` }) };
  const secure = base.startsWith("https:");
  const agent = secure ? new https.Agent({ keepAlive: true, lookup }) : new http.Agent({ keepAlive: true, lookup });

  return {
    async query(promql, signal) {
      const url = new URL(`${base.replace(/\/$/, "")}/api/v1/query`);
      url.searchParams.set("query", promql);
      const { status, text } = await getText(url, { agent, signal, headers });
      if (unauthorized.has(status))
        throw new QueryRefused(
          `Prometheus answers ${status}; ${token === undefined ? "give prometheus.token" : "check prometheus.token"} in the environment file`,
        );
      return samplesOf(parse(text), promql);
    },
    close: () => agent.destroy(),
  };
}

function parse(text: string): z.output<typeof answerSchema> {
  try {
    return answerSchema.parse(JSON.parse(text));
  } catch (error) {
    throw new Error("the response is not from Prometheus", { cause: error });
  }
}

function samplesOf(answer: z.output<typeof answerSchema>, promql: string): Sample[] {
  if (answer.status === "error") {
    if (answer.errorType === "bad_data") throw new QueryRefused(`Prometheus refuses ${promql}: ${answer.error}`);
    throw new Error(`${answer.errorType}: ${answer.error}`);
  }
  const { data } = answer;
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
