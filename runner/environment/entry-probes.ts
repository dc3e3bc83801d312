/** From the entry URLs of an environment to the probes that request them. */
import { formatDuration } from "../../scenarios/duration.ts";
import { suggest } from "../../scenarios/nearest.ts";
import { pathAndQuery } from "../../scenarios/placeholders.ts";
import { formatRate } from "../../scenarios/values.ts";
import { ExpectedError } from "../core/index.ts";
import type { Environment } from "./environment.ts";
import type { EntryUrl } from "./survey-settings.ts";

/** The probes of an entry URL: on new connections, and on kept ones. */
export const probesOfEntryUrl = (name: string) => [`entry-${name}`, `entry-${name}-kept`] as const;

/**
 * The probes as a drill would write them, by name.
 *
 * @param names such as `pay,cart`
 * @throws ExpectedError if the environment lacks one of them
 */
export function entryProbesOf(names: string, environment: Environment): Record<string, Record<string, unknown>> {
  const all = environment.survey?.entryUrls ?? {};
  const probes = names.split(",").flatMap((name) => {
    if (!Object.hasOwn(all, name))
      throw new ExpectedError(
        `environment ${environment.name} has no entry URL ${name} under survey.entryUrls; ${suggest(name, Object.keys(all), "entry URLs")}`,
      );
    const { url: _url, rate, timeout, ...request } = all[name]!;
    const probe = {
      kind: "http",
      ...request,
      ...addressOf(all[name]!, environment),
      rate: formatRate(rate / 2),
      ...(timeout !== undefined && { timeout: formatDuration(timeout) }),
    };
    const [onNew, onKept] = probesOfEntryUrl(name);
    return [
      [onNew, { ...probe, connection: "close" }],
      [onKept, { ...probe, connection: "keep-alive" }],
    ];
  });
  return Object.fromEntries(probes);
}

/** A Service's name only resolves in the cluster, so the run has to find a way there. */
function addressOf({ url, observers }: EntryUrl, environment: Environment): object {
  const { protocol, hostname, port } = new URL(url);
  const [, name, namespace = ""] = /^([^.]+)\.([^.]+)\.svc(?:\.cluster\.local)?$/.exec(hostname) ?? [];
  const { kubernetes } = environment;
  if (!name || !kubernetes) return { url };
  // With `service`, the run picks the scheme and the host's spelling, on which certificates and logins depend.
  const isPlain = protocol === "http:" && (hostname.endsWith(".svc") || !environment.credentials);
  if (isPlain && (kubernetes.namespaces?.includes(namespace) ?? true))
    return { service: { namespace, name, port: Number(port || 80) }, path: pathAndQuery(url) };
  return { url, ...(environment.observers && { observers: observers ?? { pods: 1 } }) };
}
