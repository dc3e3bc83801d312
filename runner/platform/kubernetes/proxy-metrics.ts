/** Reading the metrics of a mesh's proxies. */
import { ExpectedError, realClock, withDeadline, type Clock, type Labels } from "../../core/index.ts";
import { mayWe } from "./api.ts";
import type { KubernetesConnection } from "./connection.ts";
import { isForbidden } from "./failure.ts";
import type { MetricsEndpoint } from "./mesh.ts";
import { podMetrics } from "./pod-metrics.ts";

const ways = ["pods/proxy", "pods/portforward"] as const;
type Way = (typeof ways)[number];
const timeoutMs = 5_000;

export class MetricsForbidden extends ExpectedError {
  /** The right that is missing. */
  readonly right: string;
  constructor(way: Way, namespace: string) {
    super(`these credentials may not get ${way} in namespace ${namespace}`);
    this.right = `get ${way}`;
  }
}

/**
 * Reads through the API server's proxy or, like `linkerd diagnostics proxy-metrics`, through a forwarded port: under a
 * default policy of `deny`, Linkerd only serves its metrics to localhost.
 */
export class ProxyMetrics {
  readonly #connection: KubernetesConnection;
  readonly #clock: Clock;
  readonly #allowed = new Map<string, boolean>();
  /** What has worked, by namespace and by pod. */
  readonly #worked = new Map<string, Way>();

  constructor(connection: KubernetesConnection, clock: Clock = realClock) {
    this.#connection = connection;
    this.#clock = clock;
  }

  /** Whether these credentials have one of the two rights there. */
  async mayRead(namespace: string, signal?: AbortSignal): Promise<boolean> {
    return (await this.#may(ways[0], namespace, signal)) || this.#may(ways[1], namespace, signal);
  }

  /**
   * @returns the text format of Prometheus
   * @throws MetricsForbidden, or the error of the last attempt
   */
  async read(
    { namespace, name }: { readonly namespace: string; readonly name: string },
    endpoint: MetricsEndpoint,
    signal?: AbortSignal,
  ): Promise<string> {
    const url = { namespace, name, ...endpoint };
    const known = this.#worked.get(`${namespace}/${name}`) ?? this.#worked.get(namespace);
    let failure: unknown = new MetricsForbidden("pods/proxy", namespace);
    for (const way of known === "pods/portforward" ? [known] : ways) {
      if (!(await this.#may(way, namespace, signal))) continue;
      // Loading must not count towards the deadline.
      if (way === "pods/portforward") await import("./library.ts");
      const get = (ended: AbortSignal): Promise<string> =>
        way === "pods/proxy"
          ? podMetrics(this.#connection, url, url, ended)
          : this.#connection.getForwarded(url, { signal: ended });
      try {
        const text = await withDeadline(this.#clock, timeoutMs, "its proxy", get, signal);
        this.#worked.set(namespace, way).set(`${namespace}/${name}`, way);
        return text;
      } catch (error) {
        // The way is open, so the proxy itself is down.
        if (known && !isForbidden(error)) throw error;
        failure = isForbidden(error) ? new MetricsForbidden("pods/portforward", namespace) : error;
      }
    }
    throw failure;
  }

  /** Asks instead of trying: a refusal would look like an attack in the audit log. */
  async #may(resource: Way, namespace: string, signal: AbortSignal | undefined): Promise<boolean> {
    const key = `${resource} ${namespace}`;
    const access = { apiGroup: "", resource, verb: "get", namespace };
    if (!this.#allowed.has(key)) this.#allowed.set(key, await mayWe(access, this.#connection, { signal }));
    return this.#allowed.get(key)!;
  }
}

export interface Series {
  /** Its name and labels, as printed. */
  readonly id: string;
  readonly name: string;
  readonly labels: Labels;
  readonly value: number;
}

/** @param names regular expressions without capturing groups */
export function seriesIn(metrics: string, names: readonly string[]): Series[] {
  const lines = new RegExp(`^((${names.join("|")})(?:\\{.*\\})?) (\\d\\S*)`, "gm");
  return [...metrics.matchAll(lines)].map(([, id = "", name = "", value]) => ({
    id,
    name,
    labels: Object.fromEntries(
      [...id.matchAll(/(\w+)="((?:\\.|[^"\\])*)"/g)].map(([, key = "", text = ""]) => [key, text]),
    ),
    value: Number(value),
  }));
}

/** A proxy that is being called has counted something, unless its metrics are switched off. */
export function hasTrafficMetrics(metrics: string): boolean {
  return /^(# \w+ )?(tcp_open|request|istio_\w+)_total\b/m.test(metrics);
}
