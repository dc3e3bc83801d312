// A cluster usually has several API servers, and each client stays connected to one. A probe that only uses the
// kubeconfig's address may never reach the one that hangs.
import { isIPv4, isIPv6 } from "node:net";
import { withDeadline } from "../../../core/index.ts";
import type { ProbeContext } from "../../../kinds/index.ts";
import { isServingEndpoint } from "../../../kubernetes-model/index.ts";
import {
  hostOf,
  inFewWords,
  knock,
  mayWe,
  portOf,
  requestFor,
  resources,
  unlessGone,
  type KubernetesConnection,
  type ServerAddress,
  type V1EndpointSlice,
} from "../../../platform/index.ts";

export interface ApiServer extends ServerAddress {
  /** `10.0.1.5:6443`. */
  readonly name: string;
}

const refreshEveryMs = 2_000;
const listDeadlineMs = 2_000;
const knockTimeoutMs = 500;
/** Stands for the servers if their list can't be read. */
const allEndpoints = "the endpoints";

const serverAt = (ip: string, port: number): ApiServer => ({
  ip,
  port,
  name: `${isIPv6(ip) ? `[${ip}]` : ip}:${port}`,
});

/** The servers that clients are sent to now, by DNS or by the Service `default/kubernetes`. */
export class ApiServers {
  /** Why each server that was out of reach at the start isn't probed, by name. */
  readonly untested = new Map<string, string>();
  readonly #connection: KubernetesConnection;
  readonly #context: Pick<ProbeContext, "world" | "clock">;
  #mayReadEndpoints = false;
  #inDns: readonly ApiServer[] = [];
  #inService: readonly ApiServer[] = [];
  #usable: readonly ApiServer[] = [];
  #refreshedMs = 0;
  #isRefreshing = false;
  #turn = 0;

  private constructor(connection: KubernetesConnection, context: Pick<ProbeContext, "world" | "clock">) {
    this.#connection = connection;
    this.#context = context;
  }

  /** Never throws: what can't be found out is listed in `untested`. */
  static async find(
    connection: KubernetesConnection,
    context: Pick<ProbeContext, "world" | "clock">,
  ): Promise<ApiServers> {
    const servers = new ApiServers(connection, context);
    if (!connection.whyUnreachable) return servers;
    await servers.#start().catch((error: unknown) => servers.untested.set(allEndpoints, inFewWords(error)));
    servers.#refreshedMs = context.clock.now();
    return servers;
  }

  async #start(): Promise<void> {
    const access = { apiGroup: "discovery.k8s.io", resource: "endpointslices", verb: "get", namespace: "default" };
    // Asked instead of tried: a refusal would look like an attack in the audit log.
    this.#mayReadEndpoints = await mayWe(access, this.#connection, { deadlineMs: listDeadlineMs });
    if (!this.#mayReadEndpoints)
      this.untested.set(allEndpoints, "these credentials may not get endpointslices in namespace default");
    await this.#list();
    // With a single server, the kubeconfig's address leads there anyway.
    if (this.#inDns.length <= 1 && this.#inService.length <= 1) return;
    for (const [name, why] of await this.#connect()) this.untested.set(name, why);
  }

  get canBeProbed(): boolean {
    return this.#usable.length > 0;
  }

  /**
   * Sends a request through the next server. If its port is closed, the request goes to another, as a client's would.
   *
   * @param send gets undefined if no server is left, and then uses the kubeconfig's address
   */
  async takeTurn<T>(send: (server: ApiServer | undefined) => Promise<T>, signal: AbortSignal): Promise<T> {
    this.#refreshIfDue();
    const server = this.#usable[this.#turn++ % this.#usable.length];
    try {
      return await send(server);
    } catch (error) {
      if (!server || (await this.#isOpen(server))) throw error;
      this.#usable = this.#usable.filter(({ name }) => name !== server.name);
      signal.throwIfAborted();
      return this.takeTurn(send, signal);
    }
  }

  #isOpen({ ip, port }: ApiServer): Promise<boolean> {
    return withDeadline(this.#context.clock, knockTimeoutMs, ip, (signal) => knock(ip, port, signal)).then(
      () => true,
      () => false,
    );
  }

  #refreshIfDue(): void {
    const { clock } = this.#context;
    if (this.#isRefreshing || clock.now() - this.#refreshedMs < refreshEveryMs) return;
    this.#isRefreshing = true;
    const settled = (): void => {
      this.#isRefreshing = false;
      this.#refreshedMs = clock.now();
    };
    // If a list can't be read, the last one stays.
    const connect = (): Promise<unknown> => this.#connect();
    this.#list().then(connect, connect).then(settled, settled);
  }

  async #list(): Promise<void> {
    this.#inDns = await this.#readDns();
    if (this.#mayReadEndpoints) this.#inService = await this.#readService();
  }

  async #readDns(): Promise<readonly ApiServer[]> {
    const url = new URL(this.#connection.server);
    const dns = await this.#context.world.dns();
    // A name that only a proxy can resolve has no addresses here.
    const ips = await withDeadline(this.#context.clock, listDeadlineMs, "DNS", (signal) =>
      dns.addresses(hostOf(url), signal),
    ).catch(() => this.#inDns.map(({ ip }) => ip));
    // The IPv4 and IPv6 addresses of a name such as localhost are the same server.
    return (ips.some((ip) => isIPv4(ip)) ? ips.filter((ip) => isIPv4(ip)) : ips).map((ip) => serverAt(ip, portOf(url)));
  }

  async #readService(): Promise<readonly ApiServer[]> {
    const request = requestFor("get", { resource: resources.endpointslices, namespace: "default", name: "kubernetes" });
    // The kubeconfig's address may lead to the very server that hangs, so they take turns at this too.
    const via = this.#usable[this.#turn % this.#usable.length];
    const slice = await unlessGone(
      this.#connection.request<V1EndpointSlice>({ ...request, via }, { deadlineMs: listDeadlineMs }),
    );
    const port = slice?.ports?.[0]?.port;
    if (!slice || port === undefined) return [];
    const ready = (slice.endpoints ?? []).filter(isServingEndpoint);
    return ready.flatMap(({ addresses }) => addresses.slice(0, 1).map((ip) => serverAt(ip, port)));
  }

  /** Drops the servers that are no longer listed, and adds new ones. @returns why the others can't be used */
  async #connect(): Promise<Map<string, string>> {
    const listed = [...(this.#inDns.length > 1 ? this.#inDns : []), ...this.#inService];
    const wanted = new Map(listed.filter(({ name }) => !this.untested.has(name)).map((one) => [one.name, one]));
    this.#usable = this.#usable.filter(({ name }) => wanted.delete(name));
    const whys = new Map<string, string>();
    await Promise.all(
      [...wanted.values()].map(async (server) => {
        const why = await this.#connection.whyUnreachable!(server);
        if (why === undefined) this.#usable = [...this.#usable, server];
        else whys.set(server.name, why);
      }),
    );
    return whys;
  }
}
