import { DeadlineExceeded, withDeadline, type Clock, type HealthCheck, type WayToPods } from "../../core/index.ts";
import { proxyFailureOf } from "../../kubernetes-model/index.ts";
import type { KubernetesConnection } from "./connection.ts";
import { mayWe, requestFor, resources } from "./api.ts";
import { KubernetesFailure } from "./failure.ts";
import { isLocalShortage, knock } from "../network.ts";
import http from "../node-http.ts";

export interface AskablePod {
  readonly namespace: string;
  readonly name: string;
  readonly address: string;
  readonly healthChecks: readonly HealthCheck[];
}

/**
 * `silent`: it refused the check, or failed it. `late`: nothing came back in time, which may be due to anything on the
 * way. `unsure`: this machine, the API server, or its tunnel to the pods failed to pass the request on.
 */
export type PodSays = "answers" | "silent" | "late" | "unsure";

/** The result of several checks of one pod. */
export function worstSaid(results: readonly PodSays[]): PodSays {
  return (["silent", "late", "unsure", "answers"] as const).find((worst) => results.includes(worst)) ?? "unsure";
}

/**
 * Checks whether pods answer, as their kubelets do: following no redirects, verifying no certificate, and with a new
 * connection each time, unless the API server keeps one.
 */
export interface PodsClient {
  /** It answers only if all the given checks pass, and is silent if any fails. */
  ask(pod: AskablePod, way: WayToPods): Promise<PodSays>;
  /** Whether the API server proxies to pods for these credentials. */
  hasProxy(namespace: string): Promise<boolean>;
}

interface PodsOptions {
  readonly clock: Clock;
  readonly userAgent: string;
  kubernetes(): Promise<{ readonly connection: Pick<KubernetesConnection, "request" | "stream"> }>;
}

/** Checks of a pod that hangs don't queue up. */
const maxTurnWaitMs = 250;

export function connectPods({ clock, userAgent, kubernetes }: PodsOptions): PodsClient {
  const directly = async ({ address }: AskablePod, check: HealthCheck): Promise<PodSays> => {
    try {
      return await withDeadline(clock, check.timeoutMs, address, async (signal) => {
        if (check.http) return get(address, check, { userAgent, signal });
        await knock(address, check.port, signal);
        return "answers";
      });
    } catch (error) {
      if (error instanceof DeadlineExceeded) return "late";
      return isLocalShortage(error) ? "unsure" : "silent";
    }
  };

  const byProxy = async ({ namespace, name, address }: AskablePod, check: HealthCheck): Promise<PodSays> => {
    const { port, http: asked, timeoutMs } = check;
    const pods = requestFor("get", { resource: resources.pods, namespace }).path;
    const path = `${pods}/${asked?.isTls ? "https:" : ""}${name}:${port}/proxy${asked?.path ?? "/"}`;
    const { connection } = await kubernetes();
    const enough = new AbortController();
    try {
      await connection.stream(
        { verb: "get", resource: "pods/proxy", namespace, name, path, accept: "*/*" },
        { signal: enough.signal, deadlineMs: timeoutMs },
      );
      return "answers";
    } catch (error) {
      if (!(error instanceof KubernetesFailure)) throw error;
      return proxySays(error, address, asked !== undefined);
    } finally {
      enough.abort(new Error("its answer has begun"));
    }
  };

  /**
   * For a second request at once, the API server opens a connection that it may then keep without ever using it. Node's
   * `server.close()` waits for such a one, and the pod is killed at the end of its grace period.
   */
  const latestChecks = new Map<string, Promise<void>>();
  const byProxyInTurn = async (pod: AskablePod, check: HealthCheck): Promise<PodSays> => {
    const key = `${pod.namespace}/${pod.name}:${check.port}`;
    const previous = latestChecks.get(key);
    const ended = Promise.withResolvers<void>();
    latestChecks.set(key, ended.promise);
    try {
      if (previous) await Promise.race([previous, clock.sleep(maxTurnWaitMs)]);
      return await byProxy(pod, check);
    } finally {
      ended.resolve();
      if (latestChecks.get(key) === ended.promise) latestChecks.delete(key);
    }
  };

  return {
    async ask(pod, way) {
      const results = await Promise.all(
        pod.healthChecks.map((check) => (way === "direct" ? directly : byProxyInTurn)(pod, check)),
      );
      return worstSaid(results);
    },
    hasProxy: async (namespace) =>
      mayWe({ apiGroup: "", resource: "pods/proxy", verb: "get", namespace }, (await kubernetes()).connection),
  };
}

/** Interprets the API server's error for a pod that it couldn't reach, or that didn't answer with 2xx. */
function proxySays({ status, reason, message, cause }: KubernetesFailure, address: string, isHttp: boolean): PodSays {
  if (status === 0) return cause instanceof DeadlineExceeded ? "late" : "unsure";
  const failure = proxyFailureOf(message, address);
  if (failure === "tunnel") return "unsure";
  if (failure) return !isHttp && failure === "not-http" ? "answers" : "silent";
  // The error is the API server's own: those always have a reason.
  if (reason !== "") return reason === "NotFound" ? "silent" : "unsure";
  return isHttp && status >= 400 ? "silent" : "answers";
}

function get(
  address: string,
  { port, http: asked }: HealthCheck,
  { userAgent, signal }: { readonly userAgent: string; readonly signal: AbortSignal },
): Promise<PodSays> {
  const { isTls, path, host, codes = "100-399" } = asked!;
  const { promise, resolve, reject } = Promise.withResolvers<PodSays>();
  const headers = { "User-Agent": userAgent, Connection: "close", ...(host === undefined ? {} : { Host: host }) };
  const { request } = isTls ? process.getBuiltinModule("node:https") : http;
  const sent = request(
    { host: address, port, path, headers, signal, agent: false, rejectUnauthorized: false },
    (answer) => {
      resolve(isAmong(answer.statusCode ?? 500, codes) ? "answers" : "silent");
      answer.destroy();
    },
  );
  sent.on("error", reject).end();
  return promise;
}

function isAmong(code: number, codes: string): boolean {
  return codes.split(",").some((range) => {
    const [from = 0, to = from] = range.split("-").map(Number);
    return from <= code && code <= to;
  });
}
