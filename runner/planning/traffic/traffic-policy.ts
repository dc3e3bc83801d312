import { formatRate } from "../../../scenarios/values.ts";
import { matchesPattern, time } from "../../core/index.ts";
import type { Environment } from "../../environment/index.ts";
import type { TrafficDemand } from "../../kinds/index.ts";

const lessOr = "send less, or raise the limit";

/**
 * Why these requests must not be sent.
 *
 * @param takesMs the longest the drill may take; undefined if unknown, in which case any count is too many
 */
export function trafficRefusals(
  demands: readonly TrafficDemand[],
  { name, traffic }: Pick<Environment, "name" | "traffic">,
  takesMs: number | undefined,
): string[] {
  if (demands.length === 0) return [];
  if (!traffic) {
    return demands.map(
      ({ who, hosts }) =>
        `${who} would send requests to ${hosts.join(", ")}, but environment ${name} allows no requests; list the allowed hosts in its traffic.hosts, with traffic.maxRate and traffic.maxRequests`,
    );
  }
  const notListed = demands.flatMap(({ who, hosts }) =>
    hosts
      .filter((host) => !traffic.hosts.some((pattern) => matchesHost(host, pattern)))
      .map(
        (host) =>
          `${who} would send requests to ${host}, which is not among the traffic.hosts of environment ${name} (${traffic.hosts.join(", ")}); add it there, or use another host`,
      ),
  );
  const perSecond = demands.reduce((sum, demand) => sum + demand.perSecond, 0);
  const who = demands.map((demand) => demand.who).join(", ");
  const tooFast =
    perSecond > traffic.maxRate
      ? [
          `${who} would send ${formatRate(perSecond)} together, but traffic.maxRate of environment ${name} is ${formatRate(traffic.maxRate)}; ${lessOr}`,
        ]
      : [];
  return [...notListed, ...tooFast, ...tooMany(who, perSecond, traffic.maxRequests, name, takesMs)];
}

function tooMany(who: string, perSecond: number, most: number, name: string, takesMs: number | undefined): string[] {
  if (takesMs === undefined)
    return [
      `cannot tell how many requests ${who} would send, and traffic.maxRequests of environment ${name} is ${most}; look again: firedrill plan`,
    ];
  const count = Math.ceil((perSecond * takesMs) / 1_000);
  if (count <= most) return [];
  const longest = `${time(takesMs, "up")}, with every wait as long as the drill allows`;
  return [
    `${who} would send up to ${count} requests in ${longest}, but traffic.maxRequests of environment ${name} is ${most}; send less, shorten baseline.within and recovery.timeout, or raise the limit`,
  ];
}

/** A pattern without a port matches any port. */
function matchesHost(host: string, pattern: string): boolean {
  return matchesPattern(/:\d+$/.test(pattern) ? host : host.replace(/:\d+$/, ""), pattern);
}
