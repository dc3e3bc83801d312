import { isIP } from "node:net";
import { messageOf, realClock, withDeadline } from "../../runner/core/index.ts";
import type { Kinds } from "../../runner/kinds/index.ts";
import { hostsToConnectTo } from "../../runner/planning/index.ts";
import { parseAddresses, type World } from "../../runner/platform/index.ts";
import type { Scenario } from "../../scenarios/schema.ts";

export interface ResolvedName {
  readonly name: string;
  readonly addresses: readonly string[];
  /** Why the lookup failed. */
  readonly error?: string;
}

const timeoutMs = 5000;

/** Where a drill's requests would go now. Addresses change with every failover, so they aren't in the plan's hash. */
export async function resolveNames(scenario: Scenario, kinds: Kinds, world: World): Promise<ResolvedName[]> {
  const { etcd, prometheus } = world.environment;
  const usesPrometheus = Object.values(scenario.probes).some(({ kind }) =>
    kinds.probes[kind]?.needs?.includes("prometheus"),
  );
  const urls = [
    ...hostsToConnectTo(scenario, kinds, world.environment).map((host) => `http://${host}`),
    ...(prometheus && usesPrometheus ? [prometheus.url] : []),
    ...(etcd?.endpoints ?? []),
  ];
  const names = new Set(parseAddresses(urls).flatMap(({ host }) => (isIP(host) ? [] : [host])));
  const dns = await world.dns();
  return Promise.all(
    [...names].map((name) =>
      withDeadline(realClock, timeoutMs, "DNS", (signal) => dns.addresses(name, signal)).then(
        (addresses) => ({ name, addresses }),
        (error: unknown) => ({ name, addresses: [], error: messageOf((error as Error).cause ?? error) }),
      ),
    ),
  );
}

export function addressLines(names: readonly ResolvedName[], hasObservers: boolean): string[] {
  const lines = names.map(({ name, addresses, error }) => {
    if (error !== undefined) return `${name} can't be resolved: ${error}`;
    return addresses.length === 0 ? `${name} is unknown to this machine's DNS` : `${name} is ${addresses.join(", ")}`;
  });
  return hasObservers && lines.length > 0 ? [...lines, "observers resolve names themselves, where they run"] : lines;
}
