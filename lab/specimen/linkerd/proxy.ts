import { randomBytes } from "node:crypto";
import { Resolver } from "node:dns/promises";
import { once } from "node:events";
import {
  createServer,
  type IncomingHttpHeaders,
  type IncomingMessage,
  type Server,
  type ServerResponse,
} from "node:http";
import { pipeline } from "node:stream";
import { setTimeout as wait } from "node:timers/promises";
import { attempt, Ended, type AttemptTimeouts, type Outgoing, type Outcome } from "./attempt.ts";
import { logicalName, targetOf, type Balancer, type Directory, type Endpoint, type Target } from "./directory.ts";
import { headersForNextHop } from "../../hop-by-hop-headers.ts";
import type { Metrics } from "./admin.ts";
import { createRetryBudget, type RetryBudget, type RetryBudgetOptions } from "./retry-budget.ts";

export interface ProxyOptions extends AttemptTimeouts {
  readonly directory: Directory;
  readonly metrics: Metrics;
  readonly namespace: string;
  readonly budget: RetryBudgetOptions;
  /** The time limit from a request's arrival to the end of its response, unless its deadline is earlier. */
  readonly totalTimeoutMs: number;
  readonly isWithoutRetries: () => boolean;
  readonly needsDns: () => boolean;
  readonly isOneLine: () => boolean;
  readonly delayOf: (service: string) => number;
}

/** What may be sent twice: as with linkerd's `io.l5d.http.retryableRead5XX`, which is not linkerd's default. */
const reads = new Set(["GET", "HEAD", "OPTIONS", "TRACE"]);
/** However much budget there is. */
const mostAttempts = 6;
const rt = "outgoing";

/** Forwards each request from this node's services to an endpoint of the service that it names. */
export function createProxy(options: ProxyOptions): Server {
  const budgets = new Map<string, RetryBudget>();
  const budgetOf = (service: string): RetryBudget => {
    const budget = budgets.get(service) ?? createRetryBudget(options.budget);
    budgets.set(service, budget);
    return budget;
  };

  /** Resolves when the last queued request has been sent on. */
  let line = Promise.resolve();
  const holdBack = (delayMs: number): Promise<void> => {
    if (!options.isOneLine()) return wait(delayMs);
    line = line.then(() => (delayMs > 0 ? wait(delayMs) : undefined));
    return line;
  };

  const server = createServer({ keepAliveTimeout: 60_000, requestTimeout: 0 }, (incoming, response) => {
    options.metrics.count("rt:server:requests", { rt });
    if (!server.listening) response.setHeader("connection", "close");
    const target = targetOf(incoming.url ?? "", incoming.headers.host, options.namespace);
    if (!target)
      return refuse(response, 400, `no service is named by ${JSON.stringify(incoming.headers.host ?? incoming.url)}`);
    const balancer = options.directory.balancerOf(target.destination);
    if (balancer.endpoints.length === 0) {
      options.metrics.count("rt:server:no_hosts", { rt });
      return refuse(response, 502, `No hosts are available for ${logicalName(target.destination)}`);
    }
    const service = `${target.destination.service}.${target.destination.namespace}`;
    route({ incoming, response, target, balancer, service, budget: budgetOf(service), options, holdBack }).catch(
      (error: unknown) => response.destroy(error as Error),
    );
  });
  return server;
}

interface Routing {
  readonly incoming: IncomingMessage;
  readonly response: ServerResponse;
  readonly target: Target;
  readonly balancer: Balancer;
  readonly service: string;
  readonly budget: RetryBudget;
  readonly options: ProxyOptions;
  readonly holdBack: (delayMs: number) => Promise<void>;
}

/** Retries until there is a response to pass to the client. */
async function route(routing: Routing): Promise<void> {
  const { incoming, response, target, balancer, service, budget, options, holdBack } = routing;
  const { metrics } = options;
  const startedMs = performance.now();
  const { leftMs, header } = deadlineOf(firstOf(incoming.headers[deadlineHeader]), Date.now(), options.totalTimeoutMs);
  const ending = new AbortController();
  const deadline = setTimeout(() => ending.abort(new Ended("deadline")), leftMs);
  response.on("close", () => {
    clearTimeout(deadline);
    if (!response.writableFinished) ending.abort(new Ended("cancelled"));
    metrics.observe("rt:service:request_latency_ms", performance.now() - startedMs, { rt, service });
  });
  metrics.count("rt:service:requests", { rt, service });
  budget.deposit(startedMs);
  const delayMs = options.delayOf(service);
  if (delayMs > 0 || options.isOneLine()) await Promise.race([holdBack(delayMs), once(ending.signal, "abort")]);

  const silence = options.needsDns() ? await silenceOfNameServer(service) : undefined;
  if (silence !== undefined)
    return refuse(response, 502, `${logicalName(target.destination)} can't be looked up: ${silence}`);

  const outgoing = outgoingOf(incoming, target, header);
  const mayRepeat = reads.has(outgoing.method) && outgoing.body === undefined;
  const tried = new Set<Endpoint>();
  for (let attempts = 1; ; attempts++) {
    const endpoint = balancer.pick(tried, performance.now());
    if (!endpoint) return refuse(response, 502, `No hosts are available for ${logicalName(target.destination)}`);
    tried.add(endpoint);
    const outcome = await ask(endpoint, outgoing, options, ending.signal);
    const isSafe = "failure" in outcome ? !outcome.sent || mayRepeat : mayRepeat;
    const isGood = "answer" in outcome && outcome.answer.statusCode! < 500;
    if (!isGood && isSafe && !ending.signal.aborted && attempts < mostAttempts && maySpend(routing)) {
      metrics.count("rt:service:retries:total", { rt, service });
      if ("answer" in outcome) outcome.answer.resume();
      endpoint.load--;
      continue;
    }
    whenClosed(response, () => endpoint.load--);
    if ("answer" in outcome) return pass(outcome.answer, routing, endpoint);
    metrics.count("rt:service:failures", { rt, service, exception: outcome.failure });
    if (outcome.failure === "cancelled") return;
    if (outcome.failure === "deadline" || outcome.failure === "attempt_timeout")
      return refuse(response, 504, `${logicalName(target.destination)} did not answer in time`);
    return refuse(
      response,
      502,
      `${logicalName(target.destination)} at ${endpoint.address}: ${outcome.message}`,
      !outcome.sent,
    );
  }
}

function maySpend({ budget, service, options }: Routing): boolean {
  if (options.isWithoutRetries()) return false;
  if (budget.withdraw(performance.now())) return true;
  options.metrics.count("rt:service:retries:budget_exhausted", { rt, service });
  return false;
}

/** Sends to an endpoint once. Its load stays counted. The result is reported to its circuit breaker. */
async function ask(
  endpoint: Endpoint,
  outgoing: Outgoing,
  options: ProxyOptions,
  signal: AbortSignal,
): Promise<Outcome> {
  const { metrics } = options;
  const { accrual, address } = endpoint;
  accrual.begin(performance.now());
  endpoint.load++;
  const outcome = await attempt(endpoint, outgoing, options, signal);
  if ("answer" in outcome) {
    const { statusCode = 0 } = outcome.answer;
    metrics.count("rt:client:status", { rt, endpoint: address, status: String(statusCode) });
    if (statusCode < 500) accrual.succeeded();
    else accrual.failed(performance.now());
    return outcome;
  }
  metrics.count("rt:client:failures", { rt, endpoint: address, exception: outcome.failure });
  if (outcome.failure === "cancelled") accrual.abandoned();
  else accrual.failed(performance.now());
  return outcome;
}

/**
 * Passes a response to the client. A truncated one closes the client's connection: half a response must not look
 * complete.
 */
function pass(
  answer: IncomingMessage,
  { response, service, options: { metrics } }: Routing,
  { accrual }: Endpoint,
): void {
  const { statusCode = 502, statusMessage = "" } = answer;
  metrics.count(statusCode < 500 ? "rt:service:success" : "rt:service:failures", {
    rt,
    service,
    ...(statusCode < 500 ? {} : { exception: "status_5xx" }),
  });
  response.writeHead(statusCode, statusMessage, headersForNextHop(answer.rawHeaders, answer.headers));
  pipeline(answer, response, (error) => {
    // A client that went away says nothing about the endpoint.
    if (!error || !answer.errored) return;
    metrics.count("rt:service:failures", { rt, service, exception: "broken_off" });
    accrual.failed(performance.now());
  });
}

function outgoingOf(incoming: IncomingMessage, { authority, path, destination }: Target, deadline: string): Outgoing {
  const { headers, rawHeaders, method = "GET" } = incoming;
  const isChunked = headers["transfer-encoding"] !== undefined;
  const hasBody = isChunked || Number(headers["content-length"] ?? 0) > 0;
  const added = {
    host: authority,
    [deadlineHeader]: deadline,
    ...traceHeaders(headers),
    "l5d-dst-service": logicalName(destination),
    via: `${headers.via === undefined ? "" : `${headers.via}, `}1.1 linkerd`,
    ...(isChunked ? { "transfer-encoding": "chunked" } : {}),
  };
  const kept = headersForNextHop(rawHeaders, headers, Object.keys(added));
  return { method, path, headers: [...kept, ...Object.entries(added).flat()], body: hasBody ? incoming : undefined };
}

/** The proxy's own response, marked with `l5d-err`. */
function refuse(response: ServerResponse, status: number, why: string, retryable = false): void {
  if (response.headersSent || response.destroyed) return void response.destroy();
  const text = `${why}\n`;
  response.writeHead(status, {
    "content-type": "text/plain",
    "content-length": Buffer.byteLength(text),
    "l5d-err": encodeURIComponent(why),
    ...(retryable ? { "l5d-retryable": "true" } : {}),
  });
  response.end(text);
}

/** Also if it has already closed. */
function whenClosed(response: ServerResponse, action: () => void): void {
  if (response.closed) action();
  else response.once("close", action);
}

const firstOf = (value: string | string[] | undefined): string | undefined => (Array.isArray(value) ? value[0] : value);

/** In nanoseconds since 1970: when it was written, and the deadline. */
const form = /^(\d{1,19}) (\d{1,19})$/;

const deadlineHeader = "l5d-ctx-deadline";

interface Deadline {
  /** How much time is left; never more than the total timeout. */
  readonly leftMs: number;
  readonly header: string;
}

/**
 * The request's own deadline, capped by the total timeout.
 * @param nowMs milliseconds since 1970
 */
function deadlineOf(given: string | undefined, nowMs: number, longestMs: number): Deadline {
  const asked = form.exec(given ?? "")?.[2];
  const own = nowMs + longestMs;
  const untilMs = asked === undefined ? own : Math.min(own, Number(BigInt(asked) / 1_000n) / 1_000);
  return { leftMs: Math.max(0, untilMs - nowMs), header: `${nanoseconds(nowMs)} ${nanoseconds(untilMs)}` };
}

const nanoseconds = (ms: number): bigint => BigInt(Math.round(ms * 1_000)) * 1_000n;

/** The missing trace headers, in the three common forms and for the same trace if its id is known, and `l5d-reqid`. */
function traceHeaders(given: IncomingHttpHeaders): Record<string, string> {
  const trace = traceOf(given) ?? randomBytes(8).toString("hex");
  const span = randomBytes(8).toString("hex");
  const made: Record<string, string> = {};
  if (given["x-b3-traceid"] === undefined)
    Object.assign(made, { "x-b3-traceid": trace, "x-b3-spanid": span, "x-b3-sampled": "1" });
  if (given.traceparent === undefined) made.traceparent = `00-${trace.padStart(32, "0")}-${span}-01`;
  if (given["l5d-ctx-trace"] === undefined) made["l5d-ctx-trace"] = finagleTrace(trace.slice(-16), span);
  return { ...made, "l5d-reqid": trace.slice(-16) };
}

function traceOf(given: IncomingHttpHeaders): string | undefined {
  const { "x-b3-traceid": b3, traceparent, "l5d-ctx-trace": linkerd } = given;
  if (typeof b3 === "string" && /^(?:[0-9a-f]{16}|[0-9a-f]{32})$/.test(b3)) return b3;
  const parent = typeof traceparent === "string" ? /^[0-9a-f]{2}-([0-9a-f]{32})-/.exec(traceparent)?.[1] : undefined;
  if (parent !== undefined) return parent;
  const bytes = Buffer.from(typeof linkerd === "string" ? linkerd : "", "base64");
  return bytes.length >= 32 ? bytes.subarray(16, 24).toString("hex") : undefined;
}

/**
 * As Finagle writes it: span, parent, trace and flags, 64 bits each, in Base64. The root of a trace is its own parent.
 */
function finagleTrace(trace: string, span: string): string {
  const sampled = "0000000000000006";
  return Buffer.from([span, span, trace, sampled].join(""), "hex").toString("base64");
}

const resolver = new Resolver({ timeout: 1_000, tries: 1 });
/** A name server's replies for names that it doesn't know, or has no address for. */
const answers = new Set(["ENOTFOUND", "ENODATA"]);

/** @returns why the name server didn't answer, such as `ETIMEOUT`; undefined for any answer */
async function silenceOfNameServer(service: string): Promise<string | undefined> {
  try {
    await resolver.resolve4(`${service}.svc.cluster.local`);
    return undefined;
  } catch (error) {
    const { code = "ESERVFAIL" } = error as NodeJS.ErrnoException;
    return answers.has(code) ? undefined : code;
  }
}
