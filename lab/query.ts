import { askOnce } from "./ask-once.ts";
import { platformKey } from "./names.ts";

export class QueryError extends Error {
  override readonly name = "QueryError";
  readonly code: string;
  constructor(action: string, code: string, message: string) {
    super(`${action}: ${code}: ${message}`);
    this.code = code;
  }
}

export interface QueryApi {
  readonly endpoint: string;
  readonly service: string;
  readonly version: string;
  readonly region: string;
}

/** The versions of the APIs, which never change any more. */
export const apiVersions = {
  ec2: "2016-11-15",
  autoscaling: "2011-01-01",
  elasticloadbalancing: "2015-12-01",
} as const;

export function regionalApi(service: keyof typeof apiVersions, region: string): QueryApi {
  return { endpoint: `http://${service}.${region}.amazonaws.com`, service, version: apiVersions[service], region };
}

const answerWithinMs = 10_000;

/**
 * Calls AWS's query protocol without an SDK, so that machines boot in milliseconds. Returns the XML.
 *
 * @throws QueryError for an error response
 */
export async function query(
  api: QueryApi,
  action: string,
  params: Readonly<Record<string, string | number>> = {},
): Promise<string> {
  const body = new URLSearchParams({ Action: action, Version: api.version });
  for (const [key, value] of Object.entries(params)) body.set(key, String(value));
  const date = new Date().toISOString().replace(/[-:]|\.\d+/g, "");
  const { hostname: host, port } = new URL(api.endpoint);
  const { status, text } = await askOnce({
    host,
    ...(port === "" ? {} : { port: Number(port) }),
    method: "POST",
    path: "/",
    withinMs: answerWithinMs,
    headers: {
      "content-type": "application/x-www-form-urlencoded; charset=utf-8",
      "x-amz-date": date,
      // The lab's AWS checks no signature; the scope in it says which service and region are meant.
      authorization:
        `AWS4-HMAC-SHA256 Credential=${platformKey}/${date.slice(0, 8)}/${api.region}/${api.service}/aws4_request, ` +
        `SignedHeaders=host;x-amz-date, Signature=${"0".repeat(64)}`,
    },
    body: body.toString(),
  });
  if (status === 200) return text;
  throw new QueryError(
    action,
    firstText(text, "Code") ?? `HTTP ${status}`,
    firstText(text, "Message") ?? text.slice(0, 200),
  );
}

/** The text of the first element with this name. Enough for the few plain values that are read here. */
export function firstText(xml: string, element: string): string | undefined {
  return new RegExp(`<${element}>([^<]*)</${element}>`).exec(xml)?.[1];
}

export function allTexts(xml: string, element: string): string[] {
  return [...xml.matchAll(new RegExp(`<${element}>([^<]*)</${element}>`, "g"))].map((match) => match[1] ?? "");
}
