import { pathAndQuery } from "../../scenarios/placeholders.ts";
import { writtenIn, type ProbeSpec, type Scenario } from "../../scenarios/schema.ts";
import { pathText } from "../../scenarios/yaml-tree.ts";
import { Refused, type Plan } from "../core/index.ts";
import { approvalRule, hasLogin, originOf, type Environment, type HostCredentials } from "../environment/index.ts";
import type { Kinds } from "../kinds/index.ts";
import { anyRequest, isAllowed, overrideIn, type Destination, type World } from "../platform/index.ts";
import { demandsOf, partsOf } from "./traffic.ts";

type Senders = Pick<Scenario, "probes" | "load">;

export function sendsTo(origin: string, senders: Senders, kinds: Kinds): boolean {
  const scheme = new URL(origin).protocol;
  return (
    demandsOf(senders, kinds).some(({ hosts }) => hosts.some((host) => originOf(`${scheme}//${host}`) === origin)) ||
    // A Service's demand has its name, even if it is asked by its address.
    requestsOf(senders, kinds).some(([, { url }]) => URL.parse(url)?.origin === origin)
  );
}

/** The entries under `credentials` that these probes and loads use. */
export function credentialsUsed(
  senders: Senders,
  kinds: Kinds,
  { credentials = {} }: Pick<Environment, "credentials">,
): [origin: string, settings: HostCredentials][] {
  return Object.entries(credentials).flatMap(([name, settings]) =>
    sendsTo(originOf(name)!, senders, kinds) ? [[originOf(name)!, settings] as const] : [],
  );
}

function requestsOf({ probes, load = {} }: Senders, kinds: Kinds): [who: string, request: Destination][] {
  const by =
    (who: string) =>
    (request: Destination): [string, Destination] => [who, request];
  return [
    ...Object.entries(probes).flatMap(([name, spec]) =>
      (kinds.probes[spec.kind]?.requests?.(spec) ?? []).map(by(`probe ${name}`)),
    ),
    ...Object.entries(load).flatMap(([name, one]) =>
      partsOf(name, one).flatMap(({ spec, copy }) => (copy ? [spec, copy] : [spec]).map(by(`load ${name}`))),
    ),
  ];
}

/** The origins at which a probe uses a login of the environment. */
export function loginsOf(spec: ProbeSpec, kinds: Kinds, environment: Environment): string[] {
  const { prometheus, credentials = {} } = environment;
  if (!prometheus || !kinds.probes[spec.kind]?.needs?.includes("prometheus"))
    return credentialsUsed({ probes: { spec } }, kinds, environment).flatMap(([origin, settings]) =>
      hasLogin(settings) ? [origin] : [],
    );
  const { origin } = new URL(prometheus.url);
  const isListed = Object.entries(credentials).some(([name, one]) => originOf(name) === origin && hasLogin(one));
  return isListed || prometheus.token !== undefined ? [origin] : [];
}

/** Whether a probe has to wait for an approval before it sends anything, even as a trial. */
export function needsApproval(spec: ProbeSpec, kinds: Kinds, environment: Environment): boolean {
  return approvalRule(environment) !== undefined && loginsOf(spec, kinds, environment).length > 0;
}

/** One phrase for each probe with a login: `probe pay logs in to https://pay.example.com`. */
export function loginsByProbes({ probes }: Senders, kinds: Kinds, environment: Environment): string[] {
  return Object.entries(probes).flatMap(([name, spec]) => {
    const origins = loginsOf(spec, kinds, environment);
    return origins.length > 0 ? [`probe ${name} logs in to ${origins.join(", ")}`] : [];
  });
}

/** For whoever approves the plan: what is done with each login, one line each. */
export function loginsInWords(scenario: Senders, kinds: Kinds, environment: Environment): string[] {
  const origins = credentialsUsed(scenario, kinds, environment).flatMap(([origin, one]) =>
    hasLogin(one) ? origin : [],
  );
  const requests = requestsOf(scenario, kinds).filter(([, { url }]) => origins.includes(new URL(url).origin));
  const others = Object.entries(scenario.probes).filter(([name]) => !requests.some(([who]) => who === `probe ${name}`));
  return [
    ...requests.map(([who, { method = "GET", url }]) => `${who} sends ${method} ${url}`),
    ...loginsByProbes({ probes: Object.fromEntries(others) }, kinds, environment),
  ];
}

/** The narrowest rule under `allow` for a request, whatever its placeholders stand for. */
function ruleFor(request: Parameters<typeof isAllowed>[0]): string {
  const rule = `${request.method} ${request.path.replace(/\?.*/s, "").replaceAll(/(?:\{\{.*?\}\}|\*)+/g, "*")}`;
  return isAllowed(request, [rule]) ? rule : anyRequest;
}

/**
 * The requests that their hosts' `allow` leaves out, and the probes that don't say which they send. A login without
 * `allow` is for none.
 */
export function allowRefusals(
  scenario: Senders & Partial<Pick<Scenario, "faults">>,
  kinds: Kinds,
  environment: Environment,
): string[] {
  const { credentials = {}, limits } = environment;
  const ofFaults = (scenario.faults ?? []).flatMap((spec): [string, Destination][] =>
    "url" in spec ? [[`fault ${spec.id}`, { url: String(spec.url) }]] : [],
  );
  const file = writtenIn(limits) ?? `environment ${environment.name}`;
  const refusals = Object.entries(credentials).flatMap(([name, settings]) => {
    const { allow } = settings;
    if (!hasLogin(settings) || allow?.includes(anyRequest)) return [];
    const origin = originOf(name)!;
    const undeclared = Object.entries(scenario.probes).flatMap(([probe, spec]) =>
      sendsTo(origin, { probes: { spec } }, kinds) && !kinds.probes[spec.kind]?.requests?.(spec)
        ? `probe ${probe}`
        : [],
    );
    const requests = [...requestsOf(scenario, kinds), ...ofFaults].flatMap(([who, { url, method = "GET", headers }]) =>
      new URL(url).origin === origin ? { who, method, path: pathAndQuery(url), headers } : [],
    );
    if (!allow) {
      const users = new Set([...undeclared, ...requests.map(({ who }) => who)]);
      const rules = new Set(undeclared.length > 0 ? [anyRequest] : requests.map(ruleFor));
      return users.size === 0
        ? []
        : `${[...users].join(", ")} would use the login for ${origin}, but ${file} doesn't say which requests may; to allow ${rules.has(anyRequest) ? "any" : "these"}, add under ${pathText(["credentials", name])}: allow: [${[...rules].map((rule) => JSON.stringify(rule)).join(", ")}]`;
    }
    const limit = `${pathText(["credentials", name, "allow"])} in ${file} is ${allow.join(", ")}`;
    const unlisted = undeclared.map(
      (who) =>
        `${who} could send anything with the login for ${origin}, but ${limit}; use an http or grpc probe, or a plugin that lists its requests, or add "${anyRequest}" to that list`,
    );
    const excluded = requests.flatMap(({ who, ...request }) => {
      if (isAllowed(request, allow)) return [];
      const override = overrideIn(request);
      return override === undefined
        ? `${who} would send ${request.method} ${request.path} with the login for ${origin}, but ${limit}; change the request, or add it to that list`
        : `${who} has the ${override}, which may stand for another request, but ${limit}; remove the ${override}`;
    });
    return [...unlisted, ...excluded];
  });
  return [...new Set(refusals)];
}

/**
 * Logs in to each host that a drill sends to, so that a wrong secret is found before anything is broken.
 *
 * @returns why the drill must not have these credentials
 * @throws LoginFailed
 */
export async function logIn(scenario: Scenario, plan: Plan, kinds: Kinds, world: World): Promise<string[]> {
  const used = credentialsUsed(scenario, kinds, world.environment);
  if (used.length === 0) return [];
  const credentials = await world.credentials();
  const refusals = observerRefusals(scenario, plan, kinds, world.environment);
  for (const [who, request] of requestsOf(scenario, kinds)) {
    try {
      credentials.for(request);
    } catch (error) {
      if (!(error instanceof Refused)) throw error;
      refusals.push(...error.reasons.map((reason) => `${who}: ${reason}`));
    }
  }
  if (refusals.length === 0) await Promise.all(used.map(async ([url]) => credentials.for({ url }).ready()));
  return [...new Set(refusals)];
}

function observerRefusals(
  { probes }: Scenario,
  { observers = [] }: Plan,
  kinds: Kinds,
  environment: Environment,
): string[] {
  return observers.flatMap((group) => {
    if (group.in === "here") return [];
    const own = Object.fromEntries(group.probes.map((name) => [name, probes[name]!]));
    return credentialsUsed({ probes: own }, kinds, environment).flatMap(([origin, settings]) => {
      const { sigv4 } = settings;
      if (group.in === "machine" && environment.reach?.ssm && hasLogin(settings))
        return `observers on machines would need the credentials for ${origin}, and Systems Manager stores every command that it runs; use pods or ssh`;
      return sigv4 && sigv4.profile === undefined && !sigv4.credentials
        ? `observers would need firedrill's own AWS credentials to sign for ${origin}; give its sigv4 a profile or credentials with fewer permissions`
        : [];
    });
  });
}

/** Requests that get no credentials although their host has some, as the scheme or port differs. */
export function loginWarnings(
  scenario: Senders,
  kinds: Kinds,
  { credentials = {} }: Pick<Environment, "credentials">,
): string[] {
  const listed = Object.keys(credentials).map((name) => new URL(originOf(name)!));
  const warnings = requestsOf(scenario, kinds).flatMap(([who, { url }]) => {
    const to = URL.parse(url);
    const near = listed.find(({ hostname }) => hostname === to?.hostname);
    return to && near && !listed.some(({ origin }) => origin === to.origin)
      ? `${who} doesn't log in: the environment has credentials for ${near.origin}, but none for ${to.origin}`
      : [];
  });
  return [...new Set(warnings)];
}
