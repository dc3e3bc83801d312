// The annotations with which Linkerd hides failed and slow HTTP requests from callers.
import type { Labels, Remedy } from "../../../core/index.ts";
import type { Environment } from "../../../environment/index.ts";
import { kubectl } from "../../../platform/index.ts";
import type { RouteRecord } from "./record.ts";

/** The annotations of a Service and of its routes, by the name that kubectl takes, the Service's first. */
export type Annotated = ReadonlyMap<string, Labels>;

/** Beside it, no timeout is advised: under load the two eject every pod, and keep them out. */
export const circuitBreakerAnnotation = "balancer.linkerd.io/failure-accrual";
const prefix = "retry.linkerd.io/";
/** Of a fifth of the requests, fewer than two in a thousand are then hit every time. */
const limit = 3;
/** So that all attempts together take little more than a second. */
const timeoutMs = 300;

/** Whether the conditions include 500, which `gateway-error` doesn't. */
export function retriesErrors(annotations: Labels): boolean {
  return /(^|,)(5xx|500|(500|[1-4]\d\d)-5\d\d)(,|$)/i.test(annotations[`${prefix}http`] ?? "");
}

/** For failed requests, or with `delayMs` for slow ones. */
export function retryRemedies(
  { namespace, service, delayMs }: Pick<RouteRecord, "namespace" | "service" | "delayMs">,
  annotated: Annotated,
  environment: Environment,
): Omit<Remedy, "symptom">[] {
  if (delayMs !== undefined && [...annotated.values()].some((own) => circuitBreakerAnnotation in own)) return [];
  // A route with any retry setting of its own inherits none from the Service.
  const deciding = [...annotated].filter(
    ([, own], index) => index === 0 || Object.keys(own).some((key) => key.startsWith(prefix)),
  );
  const commands = deciding.flatMap(([name, own]) => {
    const [, amount, unit] = /^(\d+)(ms|s)$/.exec(own[`${prefix}timeout`] ?? "") ?? [];
    const wantedMs = Math.min(timeoutMs, Math.floor((delayMs ?? 0) / 2));
    const isQuick = Number(amount) * (unit === "s" ? 1_000 : 1) <= wantedMs;
    const missing = [
      delayMs === undefined && !retriesErrors(own) && `http=${[own[`${prefix}http`] ?? [], "5xx"].flat().join()}`,
      delayMs !== undefined && !isQuick && `timeout=${wantedMs}ms`,
      Number(own[`${prefix}limit`] ?? 1) < limit && `limit=${limit}`,
    ].flatMap((one) => (one ? prefix + one : []));
    return missing.length > 0 ? kubectl(environment, "-n", namespace, "annotate", "--overwrite", name, ...missing) : [];
  });
  if (commands.length === 0) return [];
  const remedy = {
    retries: delayMs === undefined ? ("failed" as const) : ("slow" as const),
    cause: `Linkerd doesn't retry ${delayMs === undefined ? "failed" : "slow"} requests to Service ${service}, or not enough`,
    change:
      delayMs === undefined
        ? "retries after a 5xx, if its requests are safe to repeat"
        : "retries with a timeout for each attempt, if its requests are safe to repeat and take far less even under load: otherwise the retries overload it",
    command: commands.join("\n"),
  };
  return [remedy];
}
