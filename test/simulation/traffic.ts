import { createStatements, type Statements } from "../../lab/specimen/services/statements.ts";
import type { Clock } from "../../runner/core/clock.ts";
import type { Rng } from "../../runner/core/rng.ts";
import { delayKeys } from "../../runner/faults/mesh/mesh-latency/mesh-latency.ts";
import type { HttpClient } from "../../runner/platform/http/client.ts";
import type { Outcome } from "../../runner/platform/http/request.ts";
import type { FakeKubernetes } from "../runner/faults/kubernetes/fake-kubernetes.ts";
import type { Raw } from "../raw.ts";
import { note, type SentRequest, type Truth } from "./truth.ts";
import type { SimulatedProcess } from "./process.ts";
import type { Sabotage } from "./sabotage.ts";
import { containerOf, isRunning } from "./workloads.ts";

interface TrafficInput {
  readonly fake: FakeKubernetes;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly sabotage: Pick<Sabotage, "has">;
  /** Whether a node's machine runs and is reachable. */
  isUp(node: string): boolean;
  isFrozen(pod: Raw): boolean;
  /** Whether a node's machine resolves names. */
  hasNames(node: string): boolean;
  /** Whether the load balancer refuses requests with such headers. */
  refuses(headers: Readonly<Record<string, string>>): boolean;
  /** Whether its callers are losing their connections to an old pod. */
  dropsRequests(service: string): boolean;
  /** The zone that traffic is shifted away from. */
  shiftedFrom(): string | undefined;
}

/** A request's service, such as `accounts.bank`, and whether it may be retried. */
interface Request {
  readonly service: string;
  readonly path: string;
  readonly isRead: boolean;
}

/** The service behind an address: customers know the gateway by the name of its load balancer. */
export function serviceAt(url: string): string {
  const { hostname } = new URL(url);
  if (hostname.startsWith("api.bank.")) return "api-gateway.bank";
  return hostname.includes(".") ? hostname.replace(/\.svc$/, "") : `${hostname}.${meshNamespace}`;
}

/** @param sent whether the pod may have seen the request */
type Told = (outcome: Outcome, sent?: boolean) => void;

interface Endpoint {
  readonly name: string;
  readonly namespace: string;
  readonly uid: string;
}

/** A node's linkerd, or the load balancer in front of the cluster. */
interface Proxy {
  /** Undefined for the load balancer, which is always up. */
  readonly pod: Raw;
  readonly underWay: Map<string, number>;
  /** Its last known endpoints, while it gets no updates. */
  readonly heard: Map<string, readonly Endpoint[]> | undefined;
  /** When the last queued request is sent on. */
  freeMs?: number;
}

const legMs = 0.5;
/** The connect and attempt timeouts of the lab's linkerd. */
const connectMs = 1_000;
const attemptMs = 2_000;
/** For a proxy to hear of a change of endpoints. */
const heardAfterMs = 20;
/** The CPU time of one request. */
const processorMs = 1;
/** With fewer millicores, a pod may not keep up. */
const littleProcessor = 100;
/** With this many queued ahead, as after a stall, a request may be answered too late. */
const manyWaiting = 20;
const meshNamespace = "bank";

/** The gateway serves these itself, and they may fail long after their cause is gone. */
const isStatement = ({ path }: Request): boolean => path.startsWith("/statements/");

/** The services that a service calls. */
function askedBy(service: string, path: string): readonly string[] {
  if (service === "api-gateway.bank") return [`${path.split("/")[1]}.bank`];
  return service === "payments.bank" ? ["accounts.bank"] : [];
}

/**
 * Routes requests through a node's linkerd to a service's pods, and on to other services. Knows exactly when they could
 * not succeed.
 */
export class SimulatedTraffic {
  readonly #input: TrafficInput;
  /** The ready endpoints of each service, as an up-to-date proxy knows them. */
  readonly #endpoints = new Map<string, readonly Endpoint[]>();
  /** By the uid of their pods. */
  readonly #proxies = new Map<string, Proxy>();
  readonly #balancer: Proxy = { pod: undefined, underWay: new Map(), heard: undefined };
  /** Including dead ones, which a sabotaged load balancer keeps using. */
  readonly #everEndpoints = new Map<string, Map<string, Endpoint>>();
  /** Those of the probes. */
  readonly requests: SentRequest[] = [];
  #turn = 0;
  /** By the container that they run in. */
  readonly #statements = new Map<string, Statements>();
  /** Work that waits for paused processes. */
  #held: (() => void)[] = [];
  /** Each pod's work queue, by uid. */
  readonly #queues = new Map<string, (() => void)[]>();
  /** By origin and service. */
  readonly #truths = new Map<string, Truth & { readonly node: string | undefined; readonly request: Request }>();

  constructor(input: TrafficInput) {
    this.#input = input;
  }

  react(): void {
    const { fake, clock } = this.#input;
    for (const { metadata, endpoints } of fake.all("endpointslices")) {
      const service = `${metadata.name}.${metadata.namespace}`;
      const ready: Endpoint[] = endpoints.flatMap((one: Raw) => (one.conditions.ready ? [one.targetRef] : []));
      const ever = this.#everEndpoints.get(service) ?? new Map<string, Endpoint>();
      for (const endpoint of ready) ever.set(endpoint.uid, endpoint);
      this.#everEndpoints.set(service, ever);
      const isKnown = this.#endpoints.has(service);
      const hear = (): void => void this.#endpoints.set(service, ready);
      if (isKnown) clock.schedule(clock.now() + heardAfterMs, () => (hear(), this.#noteTruths()));
      else hear();
    }
    for (const again of this.#held.splice(0)) again();
    this.#noteTruths();
  }

  /** The pods of a service that take requests now, by their uids. */
  served(service: string): string[] {
    return (this.#endpoints.get(service) ?? []).flatMap((endpoint) => {
      const pod = this.#now(endpoint);
      return pod && isRunning(pod) && this.#isReached(pod) && !this.#input.isFrozen(pod) ? [endpoint.uid] : [];
    });
  }

  /** Undefined for a pod that calls no other service. */
  reachesOthers({ metadata: { labels, namespace }, spec: { nodeName } }: Raw): boolean | undefined {
    const path = "/accounts/acc_1";
    const asked = askedBy(`${labels.app}.${namespace}`, path);
    return asked.length === 0
      ? undefined
      : asked.every((service) => this.#worksFrom(nodeName, { service, path, isRead: true }) !== "no");
  }

  /** When requests could not succeed: by the node whose linkerd they go through, or `outside`, and the service. */
  truths(): ReadonlyMap<string, Truth> {
    return this.#truths;
  }

  clientFor(process: SimulatedProcess): Pick<HttpClient, "sender"> {
    return {
      sender: ({ url, proxy, method, headers, expect }) => {
        const { pathname, search } = new URL(url);
        const request = { service: serviceAt(url), path: `${pathname}${search}`, isRead: method === "GET" };
        const node = proxy === undefined ? undefined : this.#nodeAt(proxy.split(":")[0]!);
        // Also for nodes that should have been probed but aren't.
        for (const from of node === undefined
          ? [undefined]
          : this.#input.fake.all("nodes").map(({ metadata }) => metadata.name as string)) {
          const key = `${from ?? "outside"} ${request.service}`;
          if (!this.#truths.has(key)) this.#truths.set(key, { fails: [], mayFail: [], node: from, request });
        }
        this.#noteTruths();
        return {
          send: (done) => {
            let isOver = false;
            const isRefusalWanted = expect.status === 403;
            const sent: SentRequest = { fromMs: process.clock.now(), toMs: Infinity };
            this.requests.push(sent);
            const tell: Told = (outcome) =>
              void process.clock.schedule(process.clock.now() + legMs, () => {
                if (isOver) return;
                Object.assign(sent, { toMs: process.clock.now(), outcome });
                done(outcome);
              });
            if (node === undefined && this.#input.refuses(headers)) tell(isRefusalWanted ? "ok" : "403, expected 2xx");
            else
              this.#ask(node, request, (outcome) =>
                tell(outcome === "ok" && isRefusalWanted ? "200, expected 403" : outcome),
              );
            return () => {
              isOver = true;
              sent.toMs = Math.min(sent.toMs, process.clock.now());
            };
          },
          close: () => {},
        };
      },
    };
  }

  /** @param node undefined: from outside */
  #ask(node: string | undefined, request: Request, told: Told): void {
    if (node !== undefined && !this.#input.isUp(node)) return;
    const proxy = this.#proxyOf(node);
    if (!proxy) return this.#later(legMs, () => told("refused", false));
    if (this.#input.dropsRequests(request.service)) return told("reset");
    if (!this.#isTold(node)) return this.#later(connectMs, () => told("5xx"));
    this.#within(
      proxy.pod,
      legMs + this.#heldFor(proxy, this.#delayOf(proxy, request)),
      () => this.#route(proxy, request, new Set(), told),
      () => told("reset", true),
    );
  }

  #route(proxy: Proxy, request: Request, tried: Set<string>, told: Told): void {
    const { rng, sabotage } = this.#input;
    const others = this.#known(proxy, request.service).filter(({ uid }) => !tried.has(uid));
    const load = ({ uid }: Endpoint): number => proxy.underWay.get(uid) ?? 0;
    // The less loaded of two random endpoints; round robin for a balancer that keeps dead ones.
    const endpoint = this.#keepsDead(proxy)
      ? others[(this.#turn += 1) % others.length]
      : rng.sample(others, 2).toSorted((a, b) => load(a) - load(b))[0];
    if (!endpoint) return told("5xx", true);
    tried.add(endpoint.uid);
    proxy.underWay.set(endpoint.uid, load(endpoint) + 1);
    let isOver = false;
    const settle: Told = (outcome, sent = true) => {
      if (isOver) return;
      isOver = true;
      proxy.underWay.set(endpoint.uid, load(endpoint) - 1);
      const mayRepeat =
        ((request.isRead && !isStatement(request)) || !sent) &&
        !sabotage.has("mesh-no-retries") &&
        !this.#keepsDead(proxy) &&
        tried.size < this.#known(proxy, request.service).length;
      const then = (): void =>
        outcome === "ok" || !mayRepeat
          ? told(outcome === "ok" ? "ok" : "5xx", true)
          : this.#route(proxy, request, tried, told);
      this.#within(proxy.pod, legMs, then, () => told("reset", true));
    };
    this.#later(attemptMs, () => settle("timeout"));
    this.#askPod(endpoint, request, settle);
  }

  #askPod(endpoint: Endpoint, request: Request, told: Told): void {
    const pod = this.#now(endpoint);
    if (!pod || !this.#isReached(pod)) return this.#later(connectMs, () => told("unreachable", false));
    if (!isRunning(pod)) return this.#later(legMs, () => told("refused", false));
    const lost = (): void => told("reset", true);
    if (isStatement(request)) {
      const hasBudget = request.path.endsWith("?budget") && !this.#input.sabotage.has("no-retry-budget");
      return void this.#statementsOf(pod)("acc_1", hasBudget).then((isOk) =>
        this.#within(pod, 0, () => told(isOk ? "ok" : "5xx"), lost),
      );
    }
    const calls = [...askedBy(request.service, request.path)];
    const next = (): void => {
      const service = calls.shift();
      if (service === undefined) return told("ok");
      this.#ask(pod.spec.nodeName, { ...request, service, isRead: true }, (outcome) =>
        this.#within(pod, 0, () => (outcome === "ok" ? next() : told("5xx")), lost),
      );
    };
    this.#work(pod, next, lost);
  }

  /** The lab's own service, in simulated time. */
  #statementsOf(pod: Raw): Statements {
    const { clock } = this.#input;
    const key = `${pod.metadata.uid} ${containerOf(pod)}`;
    const accounts = { service: "accounts.bank", path: "/accounts/acc_1", isRead: true };
    const statements =
      this.#statements.get(key) ??
      createStatements({
        now: () => clock.now(),
        sleep: (ms) => clock.sleep(ms),
        readAccount: () =>
          new Promise((done) => {
            this.#later(attemptMs, () => done(false));
            this.#ask(pod.spec.nodeName, accounts, (outcome) => done(outcome === "ok"));
          }),
      });
    this.#statements.set(key, statements);
    return statements;
  }

  /** A pod works sequentially, as fast as its CPU limit allows. */
  #work(pod: Raw, then: () => void, lost: () => void): void {
    const { uid } = pod.metadata;
    const waiting = this.#queues.get(uid) ?? [];
    const begin = (): void => {
      const next = (): void => {
        waiting.shift();
        if (waiting.length === manyWaiting - 1) this.#noteTruths();
        waiting[0]?.();
      };
      const [limit] = [processorOf(this.#now(pod.metadata) ?? pod)];
      this.#within(
        pod,
        (processorMs * 1_000) / Math.min(1_000, limit),
        () => (next(), then()),
        () => (next(), lost()),
      );
    };
    this.#queues.set(uid, waiting);
    const length = waiting.push(begin);
    if (length === manyWaiting) this.#noteTruths();
    if (length === 1) begin();
  }

  /**
   * Runs `then` after a delay: later if the pod is paused, never if its machine is gone. Calls `lost` if the pod has
   * ended.
   */
  #within(pod: Raw, afterMs: number, then: () => void, lost: () => void): void {
    const go = (): void => {
      if (pod === undefined) return then();
      if (!this.#input.isUp(pod.spec.nodeName)) return;
      const now = this.#now(pod.metadata);
      if (!now || containerOf(now) !== containerOf(pod)) lost();
      else if (this.#input.isFrozen(now)) this.#held.push(go);
      else then();
    };
    this.#later(afterMs, go);
  }

  #later(afterMs: number, then: () => void): void {
    this.#input.clock.schedule(this.#input.clock.now() + afterMs, then);
  }

  #now({ name, namespace, uid }: Endpoint): Raw {
    const pod = this.#input.fake.get("pods", name, namespace);
    return pod?.metadata.uid === uid && pod.metadata.deletionTimestamp === undefined ? pod : undefined;
  }

  #isReached(pod: Raw): boolean {
    return this.#input.isUp(pod.spec.nodeName) && !this.#input.fake.isCutOff(pod);
  }

  #nodeAt(address: string): string | undefined {
    return this.#input.fake.all("nodes").find(({ status }) => status.addresses[0].address === address)?.metadata.name;
  }

  /** Undefined where none runs. */
  #proxyOf(node: string | undefined): Proxy | undefined {
    if (node === undefined) return this.#balancer;
    const pod = this.#input.fake
      .all("pods")
      .find(
        ({ metadata, spec }) =>
          metadata.labels.app === "linkerd" && spec.nodeName === node && metadata.deletionTimestamp === undefined,
      );
    if (!pod || !isRunning(pod)) return undefined;
    const key = `${pod.metadata.uid} ${containerOf(pod)}`;
    const known = this.#proxies.get(key);
    if (known) return known;
    const proxy: Proxy = {
      pod,
      underWay: new Map(),
      heard: this.#input.sabotage.has("mesh-stale-endpoints") ? new Map(this.#endpoints) : undefined,
    };
    this.#proxies.set(key, proxy);
    return proxy;
  }

  /** Whether a node's linkerd gets endpoint updates. */
  #isTold(node: string | undefined): boolean {
    return node === undefined || !this.#input.sabotage.has("mesh-needs-dns") || this.#input.hasNames(node);
  }

  /** The delay itself, or the wait behind all earlier requests. */
  #heldFor(proxy: Proxy, delayMs: number): number {
    if (!this.#input.sabotage.has("mesh-one-line")) return delayMs;
    const nowMs = this.#input.clock.now();
    proxy.freeMs = Math.max(nowMs, proxy.freeMs ?? 0) + delayMs;
    return proxy.freeMs - nowMs;
  }

  /** The delay that a linkerd was told to add to such a request. */
  #delayOf({ pod }: Proxy, { service }: Request): number {
    const text = pod && this.#now(pod.metadata)?.metadata.annotations[delayKeys.inForce];
    if (text === undefined) return 0;
    const { ms, services, percent } = JSON.parse(text) as { ms: number; services: string[]; percent: number };
    return (services.length === 0 || services.includes(service)) && this.#input.rng.next() * 100 < percent ? ms : 0;
  }

  #keepsDead({ pod }: Proxy): boolean {
    return pod === undefined && this.#input.sabotage.has("balancer-keeps-dead-targets");
  }

  #known(proxy: Proxy, service: string): readonly Endpoint[] {
    const { heard } = proxy;
    const all = this.#keepsDead(proxy)
      ? [...(this.#everEndpoints.get(service)?.values() ?? [])]
      : ((heard ?? this.#endpoints).get(service) ?? []);
    const awayFrom = proxy.pod === undefined ? this.#input.shiftedFrom() : undefined;
    if (awayFrom === undefined) return all;
    const elsewhere = all.filter((endpoint) => this.#zoneOf(endpoint) !== awayFrom);
    return elsewhere.length > 0 ? elsewhere : all;
  }

  #zoneOf(endpoint: Endpoint): string | undefined {
    const node = this.#now(endpoint)?.spec.nodeName;
    return node && this.#input.fake.get("nodes", node)?.metadata.labels["topology.kubernetes.io/zone"];
  }

  #noteTruths(): void {
    const nowMs = this.#input.clock.now();
    for (const { node, request, fails, mayFail } of this.#truths.values()) {
      const works = this.#worksFrom(node, request);
      note(fails, works === "no", nowMs);
      note(mayFail, works !== "yes", nowMs);
    }
  }

  /** Whether a request sent now succeeds; `maybe` if only some routes work. */
  #worksFrom(node: string | undefined, request: Request): "yes" | "no" | "maybe" {
    if (isStatement(request)) return "maybe";
    if (this.#input.dropsRequests(request.service)) return "no";
    // The client may go elsewhere.
    if (node !== undefined && !this.#input.isUp(node)) return "maybe";
    const proxy = this.#proxyOf(node);
    if (!proxy || (proxy.pod && this.#input.isFrozen(proxy.pod)) || !this.#isTold(node)) return "no";
    const ways = new Set(
      this.#known(proxy, request.service).map((endpoint) => {
        const pod = this.#now(endpoint);
        if (!pod || !isRunning(pod) || !this.#isReached(pod) || this.#input.isFrozen(pod)) return "no";
        const further = askedBy(request.service, request.path).map((service) =>
          this.#worksFrom(pod.spec.nodeName, { ...request, service }),
        );
        if (further.includes("no")) return "no";
        const isSlow =
          processorOf(pod) < littleProcessor || (this.#queues.get(pod.metadata.uid)?.length ?? 0) >= manyWaiting;
        return further.includes("maybe") || isSlow ? "maybe" : "yes";
      }),
    );
    if (ways.size === 0) return "no";
    return ways.size === 1 ? [...ways][0]! : "maybe";
  }
}

/** In millicores. */
function processorOf({ spec }: Raw): number {
  return Number.parseInt(spec.containers[0].resources.limits.cpu, 10);
}
