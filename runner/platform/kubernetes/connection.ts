import { randomUUID } from "node:crypto";
import type { Response } from "undici";
import type { ConfigSnapshot } from "../../../scenarios/config-snapshot.ts";
import { exitCodes, ExpectedError, jsonOf, withDeadline, type Clock, type Mask } from "../../core/index.ts";
import { asChange, done, presentAct, type Change } from "../changes.ts";
import type { Variables } from "../proxy.ts";
import type { SeenCertificate } from "../tls.ts";
import { loadKubeconfig, whyUnverified, type KubernetesEnvironment, type LoadedKubeconfig } from "./config.ts";
import { runInContainer, socketFailure, type ExecResult, type ExecTarget } from "./exec.ts";
import {
  clockAhead,
  inFewWords,
  isTlsFailure,
  KubernetesFailure,
  notAccepted,
  refusal,
  silence,
  wrongAnswer,
  type KubernetesCall,
} from "./failure.ts";
import { readItems, type ItemsOptions } from "./items.ts";
import { getForwarded, type PodUrl } from "./port-forward.ts";
import { handshake, pacedFetch, type ServerAddress } from "./transport.ts";

export interface KubernetesRequest extends KubernetesCall {
  readonly method?: "GET" | "POST" | "PUT" | "PATCH" | "DELETE";
  /** From the root: `/api/v1/namespaces/shop/pods`. */
  readonly path: string;
  readonly query?: Readonly<Record<string, string | number | boolean>>;
  readonly body?: object;
  /** Of the body; `application/json` when left out, and a patch must say which kind it is. */
  readonly contentType?: string;
  readonly accept?: string;
  /** A probe's request that happens to be a write. There are many, so they aren't reported as changes. */
  readonly isProbing?: true;
  /** Sends it to this server, once {@link KubernetesConnection.whyUnreachable} has found no objection. */
  readonly via?: ServerAddress | undefined;
}

export interface CallOptions {
  readonly signal?: AbortSignal | undefined;
  /** Overrides the default; milliseconds. */
  readonly deadlineMs?: number;
}

export interface RequestOptions extends CallOptions, ItemsOptions {
  /** Gets each item of a list as it arrives; the response may then omit them. */
  readonly eachItem?: (item: unknown) => void;
}

/** The API server, one request at a time: no retries, no hidden waiting. */
export interface KubernetesConnection {
  readonly environment: KubernetesEnvironment;
  readonly server: string;
  /**
   * Why the server's identity isn't verified, as a phrase that follows the kubeconfig's name; omitted if TLS is
   * verified.
   */
  readonly unverified?: string;
  /** The environment's namespaces, if nothing outside them is visible; undefined if the whole cluster is. */
  limitedTo?(options?: CallOptions): Promise<readonly string[] | undefined>;
  /**
   * Makes one request and reads its JSON.
   *
   * @throws KubernetesFailure for a refusal, a broken connection, no answer in time; the signal's reason
   */
  request<T>(request: KubernetesRequest, options?: RequestOptions): Promise<T>;
  /**
   * The same for a streaming response, such as a watch: resolves with its bytes once the server has accepted the
   * request. The deadline only covers that; afterwards only the signal ends it.
   */
  stream(request: KubernetesRequest, options?: CallOptions): Promise<AsyncIterable<Uint8Array>>;
  /**
   * Runs a command in a container.
   *
   * @returns its exit code, and its output
   * @throws KubernetesFailure when it could not be run at all
   */
  exec(target: ExecTarget, options?: CallOptions): Promise<ExecResult>;
  /**
   * The body of a GET through a forwarded port, as with `kubectl port-forward`.
   *
   * @throws KubernetesFailure
   */
  getForwarded(url: PodUrl, options?: CallOptions): Promise<string>;
  /**
   * The certificates of the API server and of the kubeconfig's user; none without TLS.
   *
   * @throws KubernetesFailure when there is no connection
   */
  certificates(options?: CallOptions): Promise<SeenCertificate[]>;
  /** Why requests can't go directly to one of the servers behind the address; undefined if they can. */
  whyUnreachable?(address: ServerAddress): Promise<string | undefined>;
  /**
   * How far the API server's clock is ahead of this machine's, going by its latest response: milliseconds, 0 if
   * unknown.
   */
  clockAheadMs(): number;
  close(): Promise<void>;
}

export interface KubernetesOptions {
  readonly userAgent: string;
  readonly clock: Clock;
  readonly mask: Mask;
  changed(change: Change): void;
  /** This process's variables: passed to plugins, and used for proxies and the in-cluster address. */
  readonly variables?: Variables;
  readonly snapshot?: ConfigSnapshot | undefined;
  /** In place of reading the kubeconfig. */
  readonly load?: (() => Promise<LoadedKubeconfig>) | undefined;
}

const usualDeadlineMs = 10_000;
/** For an extra connection that only tests TLS. */
const lookDeadlineMs = 2_000;

/**
 * The one way to the API server. Requests are raw JSON: the typed calls of `@kubernetes/client-node` drop query
 * parameters if there is a body, ignore signals, and turn ten thousand pods into classes.
 */
export async function openKubernetes(
  environment: KubernetesEnvironment,
  { userAgent, clock, mask, changed, variables = {}, snapshot, load }: KubernetesOptions,
): Promise<KubernetesConnection> {
  const config = await (load?.() ?? loadKubeconfig(environment, { mask, clock, variables, snapshot }));
  const { cluster, user, credentials, transport } = config;
  const { server } = cluster;
  const unverified = whyUnverified(cluster);
  const closed = new AbortController();
  let aheadMs = 0;

  const send = async (
    {
      method = "GET",
      path,
      query = {},
      body,
      contentType = "application/json",
      accept: form = "application/json",
      via,
    }: KubernetesRequest,
    signal: AbortSignal,
    audit?: AuditId,
  ): Promise<Response> => {
    const url = new URL(`${server}${path}`);
    for (const [key, value] of Object.entries(query)) url.searchParams.set(key, String(value));
    const { headers, tls } = await config.authenticate();
    closed.signal.throwIfAborted();
    const askedMs = clock.wall();
    const response = await pacedFetch(url, {
      method,
      headers: {
        Accept: form,
        "User-Agent": userAgent,
        ...(audit && { [auditHeader]: audit.id }),
        ...(body && { "Content-Type": contentType }),
        ...headers,
      },
      body: body ? JSON.stringify(body) : null,
      dispatcher: transport.dispatcher(tls, via),
      signal,
    });
    aheadMs = clockAhead(response.headers.get("date") ?? undefined, askedMs, clock.wall());
    if (audit) audit.id = response.headers.get(auditHeader) ?? audit.id;
    return response;
  };

  /**
   * A request refused with 401 had no effect, so it is retried once with newer credentials, or fresh ones from a
   * plugin.
   */
  const withValidCredentials = async <T>(ask: () => Promise<T>): Promise<T> => {
    const generation = credentials?.generation() ?? 0;
    try {
      return await ask();
    } catch (error) {
      const isRefused = error instanceof KubernetesFailure && error.status === 401;
      if (!isRefused || !credentials?.refused(Math.max(generation, 1))) throw error;
      return ask();
    }
  };

  const calling = async <T>(
    call: KubernetesCall,
    { signal, deadlineMs = usualDeadlineMs }: CallOptions,
    work: (signal: AbortSignal) => Promise<T>,
  ): Promise<T> => {
    try {
      return await withDeadline(
        clock,
        deadlineMs,
        "Kubernetes",
        (ended) => withValidCredentials(() => work(ended)),
        signal,
      );
    } catch (error) {
      signal?.throwIfAborted();
      closed.signal.throwIfAborted();
      if (error instanceof KubernetesFailure && error.status === 401) throw await explained(error);
      if (error instanceof Error && "exitCode" in error) throw error;
      throw silence(error, call, server, isTlsFailure(error) ? await untrusted() : undefined);
    }
  };
  const explained = async (failure: KubernetesFailure): Promise<KubernetesFailure> => {
    const why =
      (user.certData ?? user.certFile) &&
      (await (await import("./certificates.ts")).whyUserRefused(config, clock.wall()));
    return why ? new KubernetesFailure(notAccepted(environment.context, why), failure) : failure;
  };
  const untrusted = (): Promise<string | undefined> =>
    withDeadline(clock, lookDeadlineMs, "Kubernetes", async (ended) =>
      (await import("./certificates.ts")).whyServerUntrusted(config, clock.wall(), ended),
    ).catch(() => undefined);

  const accept = async (response: Response, call: KubernetesCall): Promise<Response> => {
    if (response.status < 300) return response;
    // Masked before it is truncated: half a token is still a secret.
    throw refusal(
      response.status,
      mask.text(await response.text()),
      call,
      environment.context,
      aheadMs,
      response.headers.get("retry-after") ?? undefined,
    );
  };

  return {
    environment,
    server,
    ...(unverified === undefined ? {} : { unverified }),
    request: <T>(request: KubernetesRequest, { eachItem, head, unread, ...options }: RequestOptions = {}) => {
      const make = (audit?: AuditId): Promise<T> =>
        calling(request, options, async (signal) => {
          const response = await accept(await send(request, signal, audit), request);
          const body = eachItem && response.body;
          const answer = body ? await readItems(body, eachItem, { head, unread }) : jsonOf(await response.text());
          if (answer === undefined) throw wrongAnswer("it is not JSON", request, server);
          // Every API response has a kind, except the version.
          if (
            typeof (answer as Record<string, unknown> | null)?.[request.path === "/version" ? "gitVersion" : "kind"] !==
            "string"
          )
            throw wrongAnswer("it has no kind", request, server);
          return answer as T;
        });
      return isChange(request) ? toldOf(request, { clock, changed }, make) : make();
    },
    async stream(request, options = {}) {
      // The body outlives the deadline for the head, so it has its own signal.
      const ended = new AbortController();
      const signal = AbortSignal.any([ended.signal, closed.signal, ...(options.signal ? [options.signal] : [])]);
      try {
        const response = await calling(request, options, async () => accept(await send(request, signal), request));
        return bytesOf(response, request, server, signal);
      } catch (error) {
        ended.abort(error);
        throw error;
      }
    },
    async exec(target, options = {}) {
      // Loading doesn't count towards the deadline.
      const { execClient } = await import("./library.ts");
      const call = { verb: "create", resource: "pods/exec", namespace: target.namespace, name: target.pod };
      return toldOf(call, { clock, changed: target.isLook ? undefined : changed }, (audit) =>
        calling(call, options, async (signal) => {
          const { headers: login, tls } = await config.authenticate();
          signal.throwIfAborted();
          // The answer comes from the kubelet, which knows nothing of the id.
          const headers = { ...login, "User-Agent": userAgent, [auditHeader]: audit.id };
          // Without the signal, a command that timed out while connecting would still run, perhaps after its undo.
          const client = execClient(cluster, { ...tls, headers, signal });
          return runInContainer(client, { ...target, call, context: environment.context, mask }, signal);
        }),
      );
    },
    async getForwarded(url, options = {}) {
      const { forwardClient } = await import("./library.ts");
      const call = { verb: "get", resource: "pods/portforward", namespace: url.namespace, name: url.name };
      return calling(call, options, async (signal) => {
        const { headers, tls } = await config.authenticate();
        const client = forwardClient(cluster, { ...tls, headers: { ...headers, "User-Agent": userAgent } });
        return getForwarded(client, url, signal).catch((error: unknown) => {
          throw socketFailure(error, call, environment.context);
        });
      });
    },
    certificates: (options = {}) =>
      calling({ verb: "get", resource: "version" }, options, async (signal) => {
        const { certificatesOf } = await import("./certificates.ts");
        return certificatesOf(config, signal);
      }),
    async whyUnreachable(address) {
      if (cluster.proxyUrl !== undefined) return "the API is reached through a proxy";
      if (cluster.skipTLSVerify) return "the kubeconfig doesn't verify TLS";
      const { tls } = await config.authenticate();
      try {
        const shake = (signal: AbortSignal): Promise<void> => handshake(cluster, tls, address, signal);
        await withDeadline(clock, lookDeadlineMs, "Kubernetes", shake, closed.signal);
        return undefined;
      } catch (error) {
        if (isTlsFailure(error)) return "its certificate doesn't match the kubeconfig";
        return inFewWords(silence(error, { verb: "get", resource: "version" }, server));
      }
    },
    clockAheadMs: () => aheadMs,
    async close() {
      closed.abort(
        new ExpectedError("Kubernetes: a request was made after the connection was closed", exitCodes.inconclusive),
      );
      await transport.close();
    },
  };
}

async function* bytesOf(
  response: Response,
  call: KubernetesCall,
  server: string,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const { body } = response;
  if (!body) return;
  try {
    yield* body;
  } catch (error) {
    signal.throwIfAborted();
    throw silence(error, call, server);
  }
}

const auditHeader = "Audit-ID";

/** A call's id in the audit log: ours, which the API server adopts unless something in between replaced it. */
interface AuditId {
  id: string;
}

interface MaybeChange extends KubernetesCall {
  readonly method?: string;
  readonly query?: Readonly<Record<string, unknown>>;
  readonly isProbing?: true;
}

/** Reviews are queries with a body, and dry runs store nothing. */
function isChange({ method = "GET", resource, query, isProbing }: MaybeChange): boolean {
  return method !== "GET" && !/^selfsubject\w*reviews$/.test(resource) && query?.["dryRun"] === undefined && !isProbing;
}

/**
 * Makes a mutating call with its own audit id, and reports the outcome.
 *
 * @param changed undefined for a command that only reads
 * @param make makes the call; replaces the id if the response names a different one
 */
async function toldOf<T>(
  { verb, resource, namespace, name }: KubernetesCall,
  { clock, changed }: { readonly clock: Clock; readonly changed: ((change: Change) => void) | undefined },
  make: (audit: AuditId) => Promise<T>,
): Promise<T> {
  const audit: AuditId = { id: randomUUID() };
  if (!changed) return make(audit);
  const sentMs = clock.now();
  const tell = (outcome: string): void => {
    const target = [namespace, name].filter((part) => part !== undefined).join("/");
    changed({
      service: "kubernetes",
      action: `${verb} ${resource}`,
      target,
      requestId: audit.id,
      outcome,
      sentMs,
      endedMs: clock.now(),
      act: presentAct(),
    });
  };
  try {
    const answer = await asChange(
      () => make(audit),
      (error) => error instanceof KubernetesFailure && error.status >= 400 && error.status < 500,
    );
    tell(done);
    return answer;
  } catch (error) {
    const wasAnswered = error instanceof KubernetesFailure && error.status > 0;
    tell(wasAnswered ? inFewWords(error) : "no answer");
    throw error;
  }
}
