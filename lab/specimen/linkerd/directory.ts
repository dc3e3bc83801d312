import { Agent } from "node:http";
import { keyOf, type Informer } from "../../kubernetes/client/index.ts";
import type { EndpointSubset, Endpoints } from "../../kubernetes/workloads.ts";
import {
  createFailureAccrual,
  type AccrualEvents,
  type FailureAccrual,
  type FailureAccrualOptions,
} from "./failure-accrual.ts";

export interface Directory {
  /** A service that isn't there has a balancer without endpoints. */
  balancerOf(destination: Destination): Balancer;
  balancers(): ReadonlyMap<string, Balancer>;
}

/** More than there are services and ports; made-up names must not fill the memory. */
const mostBalancers = 1_000;

/** @param endpoints while the API is down, the last known state */
export function createDirectory(
  endpoints: Informer<Endpoints>,
  make: (service: string, address: string) => Endpoint,
): Directory {
  const balancers = new Map<
    string,
    { readonly key: string; readonly port: string | undefined; readonly balancer: Balancer }
  >();

  const refresh = (changed: Endpoints, gone = false): void => {
    for (const { key, port, balancer } of balancers.values()) {
      if (key === keyOf(changed)) balancer.update(gone ? [] : addressesOf(changed, port));
    }
  };
  endpoints.on({
    added: (object) => refresh(object),
    changed: (object) => refresh(object),
    deleted: (object) => refresh(object, true),
  });
  return {
    balancerOf({ namespace, service, port }) {
      const key = `${namespace}/${service}`;
      const name = `${service}.${namespace}${port === undefined ? "" : `:${port}`}`;
      const found = balancers.get(name);
      if (found) return found.balancer;
      const balancer = createBalancer((address) => make(name, address));
      const known = endpoints.store.get(key);
      if (known) balancer.update(addressesOf(known, port));
      if (known && balancers.size < mostBalancers) balancers.set(name, { key, port, balancer });
      return balancer;
    },
    balancers: () => new Map([...balancers].map(([name, { balancer }]) => [name, balancer])),
  };
}

/**
 * The ready addresses.
 * @param port by name or number; none, or 80, means the port named http or else the first
 */
export function addressesOf({ subsets }: Endpoints, port: string | undefined): string[] {
  return (subsets ?? []).flatMap((subset) => {
    const number = portOf(subset, port);
    return number === undefined ? [] : (subset.addresses ?? []).map(({ ip }) => `${ip}:${number}`);
  });
}

function portOf({ ports = [] }: EndpointSubset, wanted: string | undefined): number | undefined {
  const exact = ports.find(({ name, port }) => name === wanted || String(port) === wanted);
  if (exact || (wanted !== undefined && wanted !== "80")) return exact?.port;
  return (ports.find(({ name }) => name === "http") ?? ports[0])?.port;
}

interface Destination {
  readonly namespace: string;
  readonly service: string;
  /** A port's name or number, as it was asked for; undefined when it wasn't. */
  readonly port: string | undefined;
}

export interface Target {
  readonly destination: Destination;
  readonly authority: string;
  /** The origin form of the address: path and query. */
  readonly path: string;
}

const absoluteForm = /^http:\/\/(?:[^/?#@]*@)?([^/?#]+)([^#]*)/i;
/** `service`, `service.namespace`, `service.namespace.svc` and what may follow that, each with a port or without. */
const name = /^([a-z0-9-]+)(?:\.([a-z0-9-]+)(?:\.svc(?:\.[a-z0-9.-]+)?)?)?(?::([a-z0-9-]+))?$/;

/**
 * From the absolute URL that a proxy gets (RFC 9112, 3.2.2), or from the Host header; undefined if it names no service.
 */
export function targetOf(url: string, host: string | undefined, usualNamespace: string): Target | undefined {
  const absolute = absoluteForm.exec(url);
  const authority = (absolute ? absolute[1] : host)?.toLowerCase();
  const rest = absolute ? absolute[2]! : url;
  const found = authority === undefined ? null : name.exec(authority);
  if (authority === undefined || !found) return undefined;
  const [, service = "", namespace = usualNamespace, port] = found;
  return {
    destination: { namespace, service, port },
    authority,
    path: rest.startsWith("/") || rest === "*" ? rest : `/${rest}`,
  };
}

/** As linkerd 1.x writes the name of what was asked for, such as `/svc/accounts.bank`. */
export const logicalName = ({ namespace, service, port }: Destination): string =>
  `/svc/${service}.${namespace}${port === undefined ? "" : `:${port}`}`;

export interface Balancer {
  readonly endpoints: readonly Endpoint[];
  /** The service's current addresses: those that stay keep their state. */
  update(addresses: readonly string[]): void;
  /**
   * @param tried picked only if there is no other
   * @returns undefined if there is none at all
   */
  pick(tried: ReadonlySet<Endpoint>, nowMs: number): Endpoint | undefined;
}

/** Of two random endpoints, picks the less loaded: power of two choices, or `p2c`, the default of linkerd 1.x. */
function createBalancer(make: (address: string) => Endpoint): Balancer {
  let endpoints: Endpoint[] = [];
  return {
    get endpoints() {
      return endpoints;
    },
    update(addresses) {
      const before = new Map(endpoints.map((endpoint) => [endpoint.address, endpoint]));
      endpoints = [...new Set(addresses)].map((address) => before.get(address) ?? make(address));
      for (const endpoint of before.values()) if (!endpoints.includes(endpoint)) endpoint.close();
    },
    pick(tried, nowMs) {
      const untried = endpoints.filter((endpoint) => !tried.has(endpoint));
      const candidates = untried.length > 0 ? untried : endpoints;
      // One on probation comes first: without a request it would never be found healthy again.
      const probation = candidates.find(({ accrual }) => accrual.state(nowMs) === "probation" && accrual.isOpen(nowMs));
      if (probation) return probation;
      const open = candidates.filter(({ accrual }) => accrual.isOpen(nowMs));
      // When all are marked dead, requests go to them anyway: a guess is better than no answer.
      return lessLoaded(open.length > 0 ? open : candidates);
    },
  };
}

function lessLoaded(endpoints: readonly Endpoint[]): Endpoint | undefined {
  if (endpoints.length < 2) return endpoints[0];
  const first = Math.floor(Math.random() * endpoints.length);
  const second = (first + 1 + Math.floor(Math.random() * (endpoints.length - 1))) % endpoints.length;
  const [a, b] = [endpoints[first]!, endpoints[second]!];
  return b.load < a.load ? b : a;
}

/** One address of a service: its connections, its requests in flight, and its circuit breaker. */
export interface Endpoint {
  readonly address: string;
  readonly host: string;
  readonly port: number;
  readonly pool: Agent;
  readonly accrual: FailureAccrual;
  load: number;
  /** Closes idle connections; those in use stay until their responses arrive. */
  close(): void;
}

export interface EndpointOptions {
  readonly accrual: FailureAccrualOptions;
  readonly mostIdle: number;
  /** After this time an idle connection is closed: before the service does so itself. */
  readonly idleMs: number;
}

export function createEndpoint(
  address: string,
  { accrual, mostIdle, idleMs }: EndpointOptions,
  events: AccrualEvents,
): Endpoint {
  const colon = address.lastIndexOf(":");
  const pool = new Agent({ keepAlive: true, maxFreeSockets: mostIdle, timeout: idleMs, scheduling: "lifo" });
  return {
    address,
    host: address.slice(0, colon),
    port: Number(address.slice(colon + 1)),
    pool,
    accrual: createFailureAccrual(accrual, events),
    load: 0,
    close() {
      pool.maxFreeSockets = 0;
      for (const idle of Object.values(pool.freeSockets)) for (const socket of idle ?? []) socket.destroy();
    },
  };
}
