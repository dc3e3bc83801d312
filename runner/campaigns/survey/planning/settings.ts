/** What can be set for one service: by annotations or tags, and by `--set`. */
import { z } from "zod";
import { maskHeaderList } from "../../../../scenarios/headers.ts";
import { meant, suggest, suggestOne } from "../../../../scenarios/nearest.ts";
import { isSecretName, shownUrl } from "../../../../scenarios/passwords.ts";
import { parseHeaders, requestShape } from "../../../../scenarios/traffic.ts";
import { percentage, positiveDuration, rate } from "../../../../scenarios/values.ts";
import { ExpectedError, type Labels } from "../../../core/index.ts";
import { ownershipTagKeys } from "../../../undoing/index.ts";
import { parseList } from "../dependencies/list.ts";
import { failuresOf } from "../result.ts";
import { misplacedExempt, type Place } from "./exemptions.ts";

const failures = [...new Set(Object.values(failuresOf).flat())];
const exemptions = ["all", "none", "dependencies", "starting-without", ...failures, "zone-outage", "surge"];
const itemsOf = (text: string): string[] => text.split(",").map((item) => item.trim());
const name = (error: string) => z.string().regex(/^[a-z0-9]([a-z0-9-]*[a-z0-9])?$/, { error });

const hasSecret = (headers: string): boolean =>
  Object.entries(parseHeaders(headers)).some(([header, value]) => isSecretName(header || value));

const schemas = {
  path: z.string().regex(/^\/\S*$/, { error: "give a path such as /cart" }),
  host: z.string().regex(/^[\w.-]+(:\d+)?$/, { error: "give a host name such as shop.example.com" }),
  method: requestShape.method,
  headers: z
    .string()
    .refine((text) => !hasSecret(text), { error: "a login goes under credentials in the environment file" })
    .refine((text) => requestShape.headers.safeParse(parseHeaders(text)).success, {
      error: "give headers such as x-tenant: drills, accept: text/html",
    }),
  service: name("give the name of a Service, or none"),
  port: name("give the number or name of a port"),
  container: name("give the name of a container"),
  url: z.url({ protocol: /^https?$/, error: "give a URL such as https://shop.example.com/cart" }),
  "target-group": z.string().min(1, { error: "give the name of a target group" }),
  rate,
  timeout: positiveDuration,
  availability: percentage,
  "failover-within": positiveDuration,
  "frozen-failover-within": positiveDuration,
  "recovers-within": positiveDuration,
  "stable-for": positiveDuration,
  surge: z.string().refine((text) => /^\d+(\.\d+)?x$/.test(text) && Number.parseFloat(text) > 1, {
    error: "give a multiple above 1, such as 3x",
  }),
  "carried-within": positiveDuration,
  exempt: z.string().superRefine((text, context) => {
    const unknown = itemsOf(text).find((item) => !exemptions.includes(item));
    if (unknown !== undefined) context.addIssue(suggestOne(unknown, exemptions));
  }),
  dependencies: z.string().refine((text) => parseList(text).every(({ to }) => to), {
    error: "give Services, hosts or ranges, such as payments,db.example.com:5432,10.0.0.0/24",
  }),
};
const keys = Object.keys(schemas);
type Key = keyof typeof schemas;

export type Settings = { readonly [K in Key]?: string };

function problemOf(source: string, key: string, value: string): string | undefined {
  if (!keys.includes(key)) return `${source} is not a setting; ${suggestOne(key, keys)}`;
  const [issue] = schemas[key as Key].safeParse(value).error?.issues ?? [];
  if (issue && key === "headers" && hasSecret(value)) return `${source} has a secret; ${issue.message}`;
  // A connection string may have a password.
  const isConnection = key === "dependencies" && /[@=]/.test(value);
  const shown = isConnection
    ? "a connection string"
    : `"${key === "headers" ? maskHeaderList(value) : shownUrl(value)}"`;
  return issue && `${source} is ${shown}; ${issue.message}`;
}

/**
 * The values of `--set` by service; those for all are under `""`.
 *
 * @throws ExpectedError for an unknown service or key, or a bad value
 */
export function parseOverrides(set: Labels, services: readonly string[]): Map<string, Settings> {
  const overrides = new Map<string, Settings>();
  for (const [written, value] of Object.entries(set)) {
    const dot = written.lastIndexOf(".");
    const [service, key] = [written.slice(0, Math.max(0, dot)), written.slice(dot + 1)];
    if (dot >= 0 && !services.includes(service))
      throw new ExpectedError(`--set ${written} names no service; ${suggest(service, services, "services")}`);
    const problem = problemOf(`--set ${written}`, key, value);
    if (problem !== undefined) throw new ExpectedError(problem);
    overrides.set(service, { ...overrides.get(service), [key]: value });
  }
  return overrides;
}

/**
 * A service's valid settings. A bad annotation is only that service's `problem`, so that one team's typo doesn't stop
 * everyone's survey.
 */
export function settingsOf(
  service: string,
  { marks, nearby = [] }: { readonly marks: Labels; readonly nearby?: readonly Place[] },
  overrides: ReadonlyMap<string, Settings>,
): { settings: Settings; problem: string | undefined } {
  const [forAll = {}, own = {}] = [overrides.get(""), overrides.get(service)];
  const marked: Record<string, string> = {};
  const problems: string[] = [];
  for (const [mark, value] of Object.entries(marks)) {
    const key = /^firedrill(?:\.dev\/|:)(.+)/.exec(mark)?.[1];
    // Runs leave marks with the same prefix.
    if (key === undefined || key in own || key in ownershipTagKeys) continue;
    if (!keys.includes(key) && !meant(key, keys)) continue;
    const problem = problemOf(mark, key, value);
    if (problem === undefined) marked[key] = value;
    else problems.push(problem);
  }
  const misplaced = "exempt" in own ? undefined : misplacedExempt(nearby, marked["exempt"]);
  const exempt = [forAll.exempt, own.exempt ?? marked["exempt"]].filter(Boolean).join(",");
  return { settings: { ...forAll, ...marked, ...own, ...(exempt && { exempt }) }, problem: problems[0] ?? misplaced };
}

export function isExempt({ exempt = "" }: Settings, failure: string): boolean {
  // An outage kills the same replicas, and more besides.
  const covering = ["all", failure, failure === "zone-outage" && "zone-lost"];
  return itemsOf(exempt).some((item) => covering.includes(item));
}
