import { connect as connectTcp, isIP, type LookupFunction, type TcpNetConnectOpts } from "node:net";
import { connect as connectTls, createSecureContext } from "node:tls";
import { isSecretHeader } from "../../../scenarios/headers.ts";
import { placeholdersIn } from "../../../scenarios/placeholders.ts";
import { isReadOnly, readsBody } from "../../../scenarios/traffic.ts";
import { maskForEchoes, messageOf, quoteFor, withDeadline, type Clock, type Mask } from "../../core/index.ts";
import type { Credentials, Login, LoginHeaders } from "../credentials/index.ts";
import { hostOf, lookupBy, portOf, workingFamilies, type DnsClient } from "../network.ts";
import type { Patterns } from "../patterns.ts";
import { acrossAddresses, inTurn } from "./addresses.ts";
import { bodyOf, maxBodyBytes, tooLarge } from "./body.ts";
import { openConnections } from "./connections.ts";
import { explainFailure } from "./errors.ts";
import { expectationOf, type Checked } from "./expectation.ts";
import { openSessions } from "./http2.ts";
import { requestBuilder, serializer, uuidOf } from "./message.ts";
import { openPerPod } from "./per-pod.ts";
import {
  mostHeard,
  repeatedKeys,
  type FollowUp,
  type HeardAnswer,
  type Outcome,
  type PodAddress,
  type Reply,
  type Requester,
  type RequestSpec,
  type Sender,
  type SentTo,
} from "./request.ts";
import {
  headerOf,
  type Connect,
  type Connections,
  type Failure,
  type HttpRequest,
  type HttpResponse,
  type OnResult,
} from "./transport.ts";
import { partsOf } from "../../../scenarios/private-values.ts";

export interface HttpClient {
  /**
   * A sender for requests of this kind, with its own connections. The caller closes it.
   *
   * @param hears whether it reports each response, not just its outcome
   * @param seed senders with the same seed give their n-th requests the same `{{uuid}}`
   * @throws ExpectedError if the request could expose its host's credentials, or certificates can't be read
   */
  sender(spec: RequestSpec, hears?: boolean, seed?: string): Sender;
  /** Likewise, for requests that differ in their path, headers or body. */
  requester(spec: RequestSpec): Requester;
}

interface SharedOptions {
  readonly clock: Clock;
  readonly userAgent: string;
  readonly patterns: Pick<Patterns, "matches">;
  readonly mask: Pick<Mask, "text">;
  readonly credentials: Pick<Credentials, "for">;
}

/** Sends requests only to hosts that the environment lists: the guard has already refused any others. */
export function connectHttp(dns: DnsClient, options: SharedOptions): HttpClient {
  const lookup = lookupBy(dns, options.clock);
  const uncachedLookup = lookupBy(dns, options.clock, 0);
  return {
    sender: (spec, hears, seed) => httpSender(spec, { ...options, lookup, uncachedLookup, hears, seed }),
    requester: (spec) => httpRequester(spec, { ...options, lookup }),
  };
}

export interface SenderOptions extends SharedOptions {
  readonly lookup: LookupFunction;
  /** For the name of a pod, which disappears before the pod stops answering. A cache would shorten its outage. */
  readonly uncachedLookup?: LookupFunction;
  readonly hears?: boolean | undefined;
  readonly seed?: string | undefined;
}

/** Enough of a response with an unexpected status to quote its error. */
const maxErrorBytes = 16_384;
const noLogin = { outcome: "unknown", why: "no valid login" } as const;

/** Sends one kind of request over connections of its own. Redirects are not followed. */
export function httpSender(spec: RequestSpec, options: SenderOptions): Sender {
  const { userAgent, hears = false, seed } = options;
  const { login, send, close } = openChannel(spec, options);
  const build = requestBuilder(spec, userAgent, seed);
  let count = 0;

  function hear(response: HttpResponse): HeardAnswer {
    const body = bodyOf(response);
    const text = "text" in body ? body.text : response.body;
    return {
      status: response.status,
      body: login.redact(text).slice(0, mostHeard),
      ...(login.isPrivate && { isPrivate: true }),
    };
  }

  const followUpOf =
    (n: number, uuid: string | undefined): FollowUp =>
    async (timeoutMs, stop) => {
      const ask = (signal: AbortSignal) =>
        new Promise<Outcome>((resolve) => {
          let isAnswered = false;
          const cancel = send(
            (headers) => build(n, headers, uuid),
            ({ outcome }) => ((isAnswered = true), resolve(outcome)),
          );
          signal.addEventListener("abort", () => void (isAnswered || cancel()));
        });
      const outcome = await withDeadline(options.clock, timeoutMs, "a follow-up", ask, stop).catch(() => "timeout");
      return outcome === "ok" ? "served" : outcome === "unknown" ? "unknown" : "failed";
    };
  const inUrl = placeholdersIn(spec.url);
  const hasUuid = [spec.url, spec.body ?? "", ...Object.values(spec.headers)].flatMap(placeholdersIn).includes("uuid");

  return {
    // Only a read is known to be safe to repeat.
    ...(inUrl.length > 0 && isReadOnly(spec.method) && !spec.perPod && { keys: repeatedKeys }),
    ready: () => login.ready(),
    send(done, isBehind, sentTo, n = count++, onKey) {
      const uuid = onKey && hasUuid ? uuidOf(seed, n) : undefined;
      onKey?.(followUpOf(n, uuid));
      const onChecked: OnChecked = (checked, response) =>
        done(
          checked.outcome,
          hears && response ? hear(response) : undefined,
          response ? { ...checked, status: response.status } : checked,
        );
      return send((headers) => build(n, headers, uuid), onChecked, isBehind, sentTo);
    },
    close,
  };
}

function httpRequester(spec: RequestSpec, options: SenderOptions): Requester {
  const { login, send, close } = openChannel(spec, { ...options, hears: true });
  const replyOf = (response: HttpResponse): Reply => ({
    status: response.status,
    header: (name) => headerOf({ head: login.redact(response.head) }, name),
    text() {
      const body = bodyOf(response);
      if ("error" in body || body.isTruncated) throw new Error("error" in body ? body.error : tooLarge);
      return login.redact(body.text);
    },
  });
  return {
    ready: () => login.ready(),
    async send(request, n, signal) {
      signal.throwIfAborted();
      const build = requestBuilder({ ...spec, ...request }, options.userAgent);
      const { promise, resolve, reject } = Promise.withResolvers<Parameters<OnChecked>>();
      const cancel = send(
        (headers) => build(n, headers),
        (...result) => resolve(result),
      );
      const onAbort = (): void => (cancel(), reject(signal.reason));
      signal.addEventListener("abort", onAbort);
      const [checked, response] = await promise.finally(() => signal.removeEventListener("abort", onAbort));
      const outcome = await checked.outcome;
      return {
        outcome,
        reply: response && replyOf(response),
        explain: () => checked.explain?.() ?? checked.why ?? outcome,
      };
    },
    close,
  };
}

type OnChecked = (checked: Checked, response?: HttpResponse) => void;

/** Logs in, signs and sends requests to one host, and checks their responses. */
function openChannel(spec: RequestSpec, options: SenderOptions) {
  const { patterns, hears = false } = options;
  const secrets = Object.entries(spec.headers).flatMap(([name, value]) => (isSecretHeader(name, value) ? [value] : []));
  const mask = maskForEchoes(
    [...secrets, ...partsOf(spec.url), spec.body ?? "", ...partsOf(spec.body ?? "")],
    options.mask,
  );
  const login = options.credentials.for(spec);
  const expectation = expectationOf(spec, patterns, mask, login);
  const isRead = readsBody(spec.expect) || hears;
  const connections = connectionsFor(spec, options, login.tls, (status) =>
    isRead ? maxBodyBytes : expectation.allows(status) ? 0 : maxErrorBytes,
  );
  let isClosed = false;
  /** Most senders repeat one request, which then needs only one check. */
  let allowed: HttpRequest | undefined;

  function check(result: HttpResponse | Failure, sent: LoginHeaders): Checked {
    if (!("outcome" in result))
      return login.answered(expectation.allows(result.status) ? 200 : result.status, sent)
        ? expectation.check(result)
        : noLogin;
    const { outcome, error } = result;
    if (!error) return { outcome };
    return {
      outcome,
      explain: () => explainFailure(result, spec, mask, quoteFor(login)),
      ...(outcome === "unknown" && { why: "not sent" }),
    };
  }

  return {
    login,
    send(
      build: (login: LoginHeaders) => HttpRequest,
      done: OnChecked,
      isBehind?: boolean,
      sentTo?: SentTo,
    ): () => void {
      const sent = login.headers();
      if (!sent) return (done(noLogin), () => {});
      const request = build(sent);
      // The login's own headers come from the environment file.
      const refusal = request === allowed ? undefined : login.whyNotAllowed({ ...request, headers: spec.headers });
      if (refusal !== undefined)
        return (done({ outcome: "unknown", why: "the login is not allowed", explain: () => refusal }), () => {});
      allowed = request;
      const onResult: OnResult = (result, wasResent) => {
        const checked = check(result, sent);
        const response = "status" in result && checked !== noLogin ? result : undefined;
        done(wasResent ? { ...checked, wasResent } : checked, response);
      };
      if (!login.sign) return connections.send(request, onResult, isBehind, sentTo);

      let isCancelled = false;
      let cancel = (): void => void (isCancelled = true);
      const onSigned = (signature: LoginHeaders): void => {
        if (isCancelled || isClosed) return;
        const signed = { ...request, headers: { ...request.headers, ...signature } };
        cancel = connections.send(signed, onResult, isBehind, sentTo);
      };
      const onError = (error: unknown): void => {
        if (!isCancelled) done({ outcome: "unknown", why: "not signed", explain: () => mask.text(messageOf(error)) });
      };
      login.sign({ ...request, body: Buffer.from(request.body, "latin1") }).then(onSigned, onError);
      return () => cancel();
    },
    close() {
      isClosed = true;
      connections.close();
    },
  };
}

function connectionsFor(
  spec: RequestSpec,
  { lookup, uncachedLookup = lookup, clock }: SenderOptions,
  tls: Login["tls"],
  bodyLimit: (status: number) => number,
): Connections {
  const url = new URL(spec.url);
  const { perPod, waysIn, method } = spec;
  const serialize = serializer(spec);
  const openPool = (connect: Connect): Connections => {
    const pool = { connect, reuse: spec.connection, maxBodyBytes: bodyLimit, clock };
    return spec.http2
      ? openSessions({ ...pool, origin: url.origin })
      : openConnections({ ...pool, method, serialize, resendsUnread: perPod !== undefined });
  };
  const { port } = targetOf(url, spec.proxy);
  const usable = workingFamilies(port, clock);
  const byName = acrossAddresses(lookup, (own) => openPool(connector(spec, own, tls, clock)), usable);
  if (waysIn)
    return inTurn([
      [url.hostname, byName],
      ...waysIn.map((way) => [way.name, openPool(connector(spec, uncachedLookup, tls, clock, way))] as const),
    ]);
  if (!perPod) return byName;
  const connectors = new Map(perPod.pods.map((pod) => [pod, connector(spec, lookup, tls, clock, pod)]));
  return openPerPod({
    ...perPod,
    service: byName,
    origin: spec.http2 ? url.origin : undefined,
    serialize,
    clock,
    connect: (pod, onread) => connectors.get(pod)!(onread),
    openPool,
  });
}

/** A resumed TLS session shows no certificate, so it goes on working after new clients have begun to reject the server. */
const resumeForMs = 1_000;

function connector(
  { url: address, proxy, http2 }: RequestSpec,
  lookup: LookupFunction,
  { servername: serverName, ...certificates }: Login["tls"],
  clock: Clock,
  pod?: PodAddress,
): Connect {
  const url = new URL(address);
  const to: TcpNetConnectOpts = {
    ...(pod ? { host: pod.address, port: pod.port } : targetOf(url, proxy)),
    lookup,
    // One address per connection: silently trying the next one would hide that the first is dead.
    autoSelectFamily: false,
    noDelay: true,
    // So that idle connections to a machine that died are closed before a request uses them.
    keepAlive: true,
    keepAliveInitialDelay: 1_000,
  };
  if (url.protocol !== "https:") return (onread) => connectTcp({ ...to, onread });
  const secureContext = createSecureContext(certificates);
  const host = hostOf(url);
  // No server name is sent for an IP address; the certificate must then be for that address.
  const servername = serverName ?? (isIP(host) === 0 ? host : "");
  /** Lets the next connection skip a full handshake. */
  let session: Buffer | undefined;
  let verifiedMs = -Infinity;
  return (onread) => {
    const resumed = clock.now() < verifiedMs + resumeForMs ? session : undefined;
    // @types/node lacks some of these for TLS.
    const options = {
      ...to,
      onread,
      secureContext,
      servername,
      ...(http2 && { ALPNProtocols: ["h2"] }),
      ...(resumed && { session: resumed }),
    };
    return connectTls(options)
      .on("session", (next) => {
        session = next;
        if (!resumed) verifiedMs = clock.now();
      })
      .on("error", () => (session = undefined));
  };
}

function targetOf(url: URL, proxy: string | undefined): { host: string; port: number } {
  if (proxy === undefined) return { host: hostOf(url), port: portOf(url) };
  const colon = proxy.lastIndexOf(":");
  return { host: proxy.slice(0, colon).replace(/^\[|\]$/g, ""), port: Number(proxy.slice(colon + 1)) };
}
