/** What `http`, `tcp` and `grpc` probes ask a Service. */
import { isDeepStrictEqual } from "node:util";
import { z } from "zod";
import type { ProbeSpec } from "../../scenarios/schema.ts";
import { ExpectedError } from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import type { PodAddress, ServicePort } from "../platform/index.ts";
import type { FoundService } from "./services.ts";

export interface ServiceSupport {
  /** The key that `service` stands in for. */
  readonly key: "url" | "address";
  /** Further keys that only apply with `service`. */
  readonly shape?: z.ZodRawShape;
  /** Checks the probe as it is written, and returns the key at fault with a remedy. */
  validate?(written: Readonly<Record<string, unknown>>): readonly [key: string, remedy: string] | undefined;
  /** Which of several ports it would rather ask. */
  prefers?(port: ServicePort): boolean;
  /**
   * The probe that asks this Service, and a phrase on what it asks and why.
   *
   * @param spec without `service`
   * @throws ExpectedError if it can't ask it
   */
  aim(spec: ProbeSpec, service: FoundService, environment: Environment): Aimed;
}

interface Aimed {
  readonly spec: ProbeSpec;
  readonly asks: string;
  readonly onlyAsks?: string;
  readonly caveat?: string;
  /** To be asked at their own addresses. */
  readonly pods?: readonly PodAddress[];
}

/** Nothing that firedrill could send to a Service would show whether its pods answer. */
export class UnknownProtocol extends ExpectedError {}

const tcpService: ServiceSupport = {
  key: "address",
  aim(spec, { name, host, port, mesh }) {
    if (mesh && !spec["tls"] && !spec["expect"])
      throw new ExpectedError(
        `the mesh accepts connections to Service ${name} even while its pods are down; use a tcp probe with expect, or an http probe with path`,
      );
    return { spec: { ...spec, address: `${host}:${port}` }, asks: `TCP connections to ${host}:${port}` };
  },
};

const grpcService: ServiceSupport = {
  key: "address",
  prefers: ({ protocol }) => protocol === "grpc",
  aim: (spec, { host, port, readiness: { service } = {} }) => ({
    spec: { ...spec, address: `${host}:${port}`, ...(service && { service }) },
    asks: `gRPC health checks of ${host}:${port}${service ? ` for ${service}, like its readiness probe` : ""}`,
  }),
};

/** By protocol, for the probes that are written against the public contract, which knows nothing of Kubernetes. */
export const protocolServices: Readonly<Record<string, ServiceSupport>> = { tcp: tcpService, grpc: grpcService };

export const httpService: ServiceSupport = {
  key: "url",
  shape: {
    path: z
      .string()
      .regex(/^\/\S*$/, { error: "give a path such as /health" })
      .optional()
      .describe(
        "With `service`: the path and query. The default is the path of the port's readiness probe, and a redirect from that path counts as good. Without a readiness probe, the default is `/`, and the key `anyStatus` is turned on",
      ),
    perPod: z
      .boolean()
      .optional()
      .describe(
        "With `service`: keeps connections open, as a proxy's pool does. Outside a mesh, it sends requests to each pod that is ready at the start. If those requests go to the readiness path, every response counts as good, even a 503. The reason is that a pod may fail its readiness check on purpose while it shuts down. To count a 503 as bad, name the exact status, as in `expect: { status: 200 }`",
      ),
    anyStatus: z
      .boolean()
      .optional()
      .describe(
        "With `service`: use it instead of `expect.status` if you don't know whether `path` exists. Statuses 2xx and 3xx are always good. As long as the probe has seen neither, it also accepts 400, 401, 404, 405, 406, 415 and 422. Outside a mesh, it accepts 403 in the same way",
      ),
    tcpFallback: z
      .boolean()
      .optional()
      .describe(
        "Makes a plain TCP check if the port might not speak HTTP. firedrill recognises an HTTP port by its `appProtocol`, its name or its number. It also makes a TCP check on an HTTPS port if the environment has no `traffic.ca`. It applies outside a mesh, to a probe with `service` and no `path`. It is on by default for an `optional` probe",
      ),
  },
  validate(written) {
    const detour = written["via"] === "node-local" ? "via" : "proxy";
    if (detour in written) return [detour, "firedrill finds the route to a Service itself; remove it, or give url"];
    const clash = written["perPod"] === true && ["observers", "connection"].find((key) => key in written);
    if (clash) return [clash, "perPod keeps its connections, and asks from one place; remove one of the two"];
    const specific = ["method", "body", "expect"].find((key) => key in written);
    return specific && !("path" in written) ? [specific, "give path as well, such as path: /health"] : undefined;
  },
  prefers: ({ protocol }) => protocol === "http" || protocol === "h2c",

  aim({ perPod, ...written }, service, environment) {
    if (perPod === true) return aimPerPod(written, service, environment);
    const { path, anyStatus, tcpFallback, ...spec } = written;
    const { name, host, port, protocol, readiness } = service;
    const origin = `${protocol === "https" ? "https" : "http"}://${host}:${port}`;
    const request = {
      ...spec,
      // kube-proxy balances connections, so one that is reused would only ever ask one pod.
      ...(spec["connection"] === "mixed" && { connection: "close" }),
      ...(protocol === "h2c" && { http2: spec["http2"] ?? true }),
    };
    if (typeof path === "string")
      return {
        spec: {
          ...request,
          url: origin + path,
          ...(anyStatus === true && { expect: { ...(spec["expect"] as object), ...anyStatusOf(service) } }),
        },
        asks: `${spec["method"] as string} ${origin}${path}${anyStatus ? " (even a 404 is good)" : ""}`,
      };
    // Without a readiness probe it may lack the health service, so that is only tried if the drill needs requests.
    if (protocol === "grpc" && (readiness || (service.mesh && !(tcpFallback ?? spec.optional))))
      return {
        ...grpcService.aim(asKind("grpc", spec), service, environment),
        caveat: "sends gRPC health checks, not the calls that clients make",
      };

    if (protocol === "tcp" && service.mesh && !(tcpFallback ?? spec.optional)) return greet(spec, service, environment);

    const isOther = protocol === "grpc" || protocol === "tcp";
    const doubt =
      protocol === "https" && !environment.traffic?.ca
        ? "traffic.ca names no CA for its certificate"
        : (isOther || protocol === undefined) && "nothing shows that it speaks HTTP";
    if (doubt && (tcpFallback ?? spec.optional)) {
      const fallback = tcpService.aim(asKind("tcp", spec), service, environment);
      return { ...fallback, asks: `${fallback.asks} (${doubt})`, onlyAsks: "a TCP connection" };
    }
    if (isOther)
      throw new ExpectedError(
        `port ${port} of Service ${name} doesn't seem to speak HTTP; use kind: ${protocol}, name another port, or give path`,
      );
    return defaultRequest(request, origin, service);
  },
};

/** A mesh accepts every connection, so only a reply shows that the server is reached. */
function greet(spec: ProbeSpec, service: FoundService, environment: Environment): Aimed {
  if (!service.greeting)
    throw new UnknownProtocol(
      `port ${service.port} of Service ${service.name} doesn't speak HTTP, and the mesh accepts connections even while its pods are down; to measure it, write a drill with a tcp probe that has expect`,
    );
  const { server, send, expect } = service.greeting;
  const aimed = tcpService.aim({ ...asKind("tcp", spec), ...(send && { send }), expect }, service, environment);
  return {
    ...aimed,
    asks: `${aimed.asks}, on which ${server} has to ${send ? `answer ${send.trim()}` : "send its greeting"}`,
    caveat: `checks that ${server} replies on a new connection, not the commands that clients send`,
  };
}

/** An empty `HealthCheckRequest`, which asks about the whole server. */
const grpcHealthCheck = {
  method: "POST",
  http2: true,
  headers: { "content-type": "application/grpc", te: "trailers" },
  body: "\0".repeat(5),
};

function aimPerPod(written: ProbeSpec, service: FoundService, environment: Environment): Aimed {
  const { name, host, port, mesh, pods, readiness } = service;
  const request = { ...written, connection: "keep-alive" };
  const aimed = httpService.aim(request, service, environment);
  // Not a kind: the protocol that the Service speaks.
  if (aimed.spec.kind === "tcp")
    throw new ExpectedError(`perPod needs requests, and nothing shows that Service ${name} speaks HTTP; give path`);
  // A mesh's proxy chooses the pods and keeps the connections to them, for its callers as for us.
  if (mesh) return { ...aimed, asks: `${aimed.asks}, on connections that are kept` };
  if (pods.length === 0) throw new ExpectedError(`Service ${name} has no ready pod to keep connections to`);
  // Not a kind: the protocol that the Service speaks.
  const isGrpc = aimed.spec.kind === "grpc";
  const spec: ProbeSpec = isGrpc
    ? { ...request, ...grpcHealthCheck, url: `http://${host}:${port}/grpc.health.v1.Health/Check` }
    : aimed.spec;
  // A pod may fail its readiness check on purpose while it drains, and go on serving its callers.
  const isHealthCheck =
    readiness?.path !== undefined &&
    (written["path"] ?? readiness.path) === readiness.path &&
    isDeepStrictEqual(written["expect"], { status: "2xx" });
  return {
    ...aimed,
    spec: { ...spec, ...(isHealthCheck && { expect: { status: ["2xx", "3xx", "4xx", "5xx"] } }) },
    asks: `${aimed.asks}, on connections that are kept to each pod`,
    pods,
  };
}

/** A mesh answers 403 by itself if its policy denies the request. */
function anyStatusOf({ mesh }: FoundService) {
  return { status: ["2xx", "3xx"], orSteady: [400, 401, ...(mesh ? [] : [403]), 404, 405, 406, 415, 422] };
}

function defaultRequest(spec: ProbeSpec, origin: string, service: FoundService) {
  const { readiness, mesh } = service;
  const url = origin + (readiness?.path ?? "/");
  // Other headers may be secrets, and a mesh routes by this one.
  const { host, ...others } = readiness?.headers ?? {};
  const headers = { ...(host && !mesh && { host }), ...(spec["headers"] as object) };
  if (readiness && Object.keys(others).length === 0 && !(host && mesh))
    return {
      spec: { ...spec, url, headers, expect: { status: ["2xx", "3xx"] } },
      asks: `GET ${url} (its readiness probe)`,
      onlyAsks: readiness.path ?? "/",
    };
  const why = readiness ? "without its readiness probe's headers" : "no readiness probe uses this port";
  return {
    spec: { ...spec, url, headers, expect: anyStatusOf(service) },
    asks: `GET ${url} (${why}, so even a 404 is good)`,
    onlyAsks: readiness?.path ?? "/",
  };
}

/** These kinds check once per interval, which therefore takes the place of the rate. */
function asKind(kind: string, { rate, timeout, observers }: ProbeSpec): ProbeSpec {
  return { kind, every: Math.ceil(1_000 / Number(rate)), timeout, ...(observers !== undefined && { observers }) };
}
