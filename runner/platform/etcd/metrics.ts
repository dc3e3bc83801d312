import { withDeadline, type Clock } from "../../core/index.ts";
import type { Environment } from "../../environment/index.ts";
import { getText } from "../get-text.ts";
import { lookupBy, type DnsClient } from "../network.ts";
import { readTls } from "./connection.ts";
import { EtcdFailure, failureOf } from "./failure.ts";

interface MetricsInput {
  readonly etcd: Pick<NonNullable<Environment["etcd"]>, "tls">;
  readonly dns: DnsClient;
  readonly clock: Clock;
}

/**
 * Reads `/metrics` at a member's client URL, which needs no login.
 *
 * @returns the values by series, written as etcd prints them: `name{label="value"}`
 * @throws EtcdFailure
 */
export async function readMetrics(
  endpoint: URL,
  { etcd, dns, clock }: MetricsInput,
  timeoutMs: number,
): Promise<ReadonlyMap<string, number>> {
  const options = { ...(await readTls(etcd)), lookup: lookupBy(dns, clock), agent: false };
  const { status, text } = await withDeadline(clock, timeoutMs, "metrics", (signal) =>
    getText(new URL("/metrics", endpoint), { ...options, signal }),
  ).catch((error: unknown) => {
    throw failureOf(error);
  });
  if (status !== 200) throw new EtcdFailure("answered", `/metrics answers with status ${status}`);
  return new Map([...text.matchAll(/^(\w.*) (\S+)$/gm)].map(([, series, value]) => [series!, Number(value)]));
}
