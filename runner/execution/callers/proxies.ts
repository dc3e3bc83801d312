import { forEachConcurrently, messageOf, type Clock, type MeshKind } from "../../core/index.ts";
import type { EntryBodies, UnreadCallers } from "../../journal/index.ts";
import { isOwnPod } from "../../kinds/index.ts";
import {
  callsBetween,
  mayWe,
  MetricsForbidden,
  outboundSeries,
  podMeshOf,
  ProxyMetrics,
  proxyMetricsOf,
  resources,
  type KubernetesClient,
  type MetricsEndpoint,
  type Series,
  type V1Pod,
  type V1Service,
} from "../../platform/index.ts";
import { isControlPlane, type Scope } from "./scope.ts";

type Row = EntryBodies["callers"]["calls"][number] & { readonly to: number };

interface MeshedPod {
  readonly uid: string;
  readonly namespace: string;
  readonly name: string;
  readonly node: string | undefined;
  readonly owner: string;
  readonly mesh: MeshKind;
  readonly metrics: MetricsEndpoint;
  readonly isRunning: boolean;
  readonly isEnding: boolean;
}

interface Followed {
  last?: { readonly atMs: number; readonly series: readonly Series[] };
  /** It has called a Service that matters. */
  isCaller?: boolean;
  sizeBytes?: number;
  /** Of its latest reading. */
  error?: unknown;
  /** Why it wasn't read until after the first fault. */
  missed?: unknown;
}

/** Further pods are not read. The calls that a pod makes between its last reading and its end are missed too. */
const maxProxies = 100;
const maxAtOnce = 8;
const minPauseMs = 2_000;
/** Linkerd prints about 50 KB for each Service that a pod calls. */
const maxPerSecond = { reads: 10, bytes: 2_000_000 };
/** The pause between two listings: at least, and for each pod in them. */
const listPauseMs = { min: 10_000, perPod: 20 };

/** The proxies that a run reads, and what each had counted when it was last read. */
export class Proxies {
  readonly #client: KubernetesClient;
  readonly #scope: Scope;
  readonly #clock: Clock;
  readonly #metrics: ProxyMetrics;
  readonly #followed = new Map<string, Followed>();
  readonly #services = new Map<string, string>();
  readonly #unread: { reason: UnreadCallers["reason"]; name: string; detail?: string }[] = [];
  /** The pods that weren't chosen. */
  readonly #leftOut = new Set<string>();
  /** Where Services were listed; undefined for the whole cluster. */
  readonly #serviceScopes = new Set<string | undefined>();
  #places: readonly (string | undefined)[] = [undefined];
  #pods: readonly MeshedPod[] = [];
  #listed: { readonly atMs: number; readonly pods: number } | undefined;

  constructor(client: KubernetesClient, scope: Scope, clock: Clock) {
    this.#client = client;
    this.#scope = scope;
    this.#clock = clock;
    this.#metrics = new ProxyMetrics(client.connection, clock);
  }

  /** How many are read in every round. */
  get callers(): number {
    return this.#pods.filter(({ uid }) => this.#followed.get(uid)!.isCaller).length;
  }

  /** How long to wait between two rounds, to go easy on the API server. */
  get pauseMs(): number {
    const sizes = this.#pods
      .map(({ uid }) => this.#followed.get(uid)!)
      .map(({ isCaller, sizeBytes = 0 }) => (isCaller ? sizeBytes : 0));
    const sizeBytes = sizes.reduce((all, one) => all + one, 0);
    return Math.max(minPauseMs, (1_000 * this.callers) / maxPerSecond.reads, (1_000 * sizeBytes) / maxPerSecond.bytes);
  }

  get isListDue(): boolean {
    const { atMs, pods } = this.#listed!;
    return this.#clock.now() - atMs >= Math.max(listPauseMs.min, pods * listPauseMs.perPod);
  }

  /** Finds out where it may look, and lists the pods there. */
  async open(signal: AbortSignal): Promise<void> {
    const { connection } = this.#client;
    const mayList = (resource: string, namespace?: string) =>
      mayWe({ apiGroup: "", resource, verb: "list", namespace }, connection, { signal });
    const near = [...new Set([...this.#scope.namespaces, ...(connection.environment?.namespaces ?? [])])];
    if (!(await mayList("pods"))) {
      this.#places = [];
      for (const name of near) {
        if (!(await mayList("pods", name))) continue;
        this.#places = [...this.#places, name];
        this.#unread.push({ reason: "other-namespaces", name, detail: "list pods" });
      }
    }
    for (const namespace of (await mayList("services")) ? [undefined] : near) {
      if (namespace !== undefined && !(await mayList("services", namespace))) continue;
      this.#serviceScopes.add(namespace);
      const keep = ({ metadata, spec }: V1Service) =>
        spec?.clusterIPs?.map((address) => [address, `${metadata?.namespace}/${metadata?.name}`] as const);
      for (const entry of (await this.#client.all(resources.services, { namespace }, keep, { signal })).flat())
        this.#services.set(...entry);
    }
    await this.list(signal);
  }

  /** Drops the pods that are gone, and takes on new ones while there is room. */
  async list(signal: AbortSignal): Promise<void> {
    const listed = { atMs: this.#clock.now(), pods: 0 };
    const keep = (pod: V1Pod): MeshedPod | undefined => {
      listed.pods += 1;
      return meshedPodOf(pod);
    };
    const lists = this.#places.map((namespace) => this.#client.all(resources.pods, { namespace }, keep, { signal }));
    const all = (await Promise.all(lists)).flat().filter(({ isRunning, uid }) => isRunning && !this.#leftOut.has(uid));
    const pods = all.filter(({ uid }) => this.#followed.has(uid));
    for (const pod of this.#inOrder(all.filter(({ uid }) => !this.#followed.has(uid)))) {
      const { uid, namespace, name, mesh } = pod;
      if (mesh === "istio-ambient") this.#unread.push({ reason: "ambient", name: namespace });
      else if (pods.length >= maxProxies) this.#unread.push({ reason: "too-many", name: `${namespace}/${name}` });
      else if (!(await this.#metrics.mayRead(namespace, signal)))
        this.#unread.push({ reason: "forbidden", name: namespace, detail: "get pods/proxy" });
      else {
        // All that a new pod has counted belongs to this run.
        this.#followed.set(uid, this.#listed ? { last: { atMs: this.#listed.atMs, series: [] } } : {});
        pods.push(pod);
        continue;
      }
      this.#leftOut.add(uid);
    }
    [this.#pods, this.#listed] = [pods, listed];
  }

  /** The drill's own namespaces first, and there one pod of each workload before the second of any. */
  #inOrder(pods: readonly MeshedPod[]): MeshedPod[] {
    return [...Map.groupBy(pods, ({ owner }) => owner).values()]
      .flatMap((own) => own.map((pod, turn) => ({ pod, turn, isFar: !this.#scope.namespaces.includes(pod.namespace) })))
      .sort((a, b) => Number(a.isFar) - Number(b.isFar) || a.turn - b.turn)
      .map(({ pod }) => pod);
  }

  /** The calls since each pod's last reading. A proxy that doesn't answer now still has its counts next time. */
  async read(which: "all" | "callers", signal: AbortSignal): Promise<Row[]> {
    const rows: Row[] = [];
    await forEachConcurrently(this.#pods, maxAtOnce, async (pod) => {
      const state = this.#followed.get(pod.uid)!;
      const { last, isCaller, error } = state;
      if (error instanceof MetricsForbidden || (which === "callers" && !isCaller)) return;
      try {
        const atMs = this.#clock.now();
        const metrics = await this.#metrics.read(pod, pod.metrics, signal);
        const times = { ...(last && { from: last.atMs }), to: this.#clock.now() };
        const series = outboundSeries(metrics);
        state.sizeBytes = metrics.length;
        const about = { pod: `${pod.namespace}/${pod.name}`, node: pod.node, ...times };
        const own = [...callsBetween(last?.series ?? [], series, this.#services)].flatMap(([service, calls]) =>
          this.#scope.matters(service) ? { ...about, service, ...calls } : [],
        );
        rows.push(...own);
        Object.assign(state, { last: { atMs, series }, isCaller: isCaller || own.length > 0, error: undefined });
      } catch (failure) {
        state.error = failure;
      }
    });
    return rows;
  }

  /** For a proxy that hasn't answered by now, the run's failures can't be told from earlier ones. */
  endBaseline(): void {
    for (const state of this.#followed.values()) if (!state.last) state.missed = state.error;
  }

  summary(): EntryBodies["callers.ended"] {
    const all = [...this.#unread];
    for (const { uid, namespace, name, mesh, isEnding } of this.#pods) {
      // A connection to a Service that its proxy has forgotten hangs in front of every counter.
      if (mesh === "linkerd" && this.#scope.mayBlockDiscovery) all.push({ reason: "discovery", name: namespace });
      // Linkerd knows a connection without a route only by its address.
      if (mesh === "linkerd" && !this.#serviceScopes.has(undefined) && !this.#serviceScopes.has(namespace))
        all.push({ reason: "forbidden", name: namespace, detail: "list services" });
      const { missed, error = missed } = this.#followed.get(uid)!;
      if (error instanceof MetricsForbidden) all.push({ reason: "forbidden", name: namespace, detail: error.right });
      else if (error !== undefined && !isEnding)
        all.push({ reason: "no-answer", name: `${namespace}/${name}`, detail: messageOf(error) });
    }
    const groups = Map.groupBy(all, ({ reason, detail }) => (reason === "forbidden" ? detail : reason));
    return {
      proxies: [...this.#followed.values()].filter(({ last }) => last?.series.length).length,
      unread: [...groups.values()].map((same) => {
        const { name: _name, ...first } = same[0]!;
        return { ...first, names: [...new Set(same.map(({ name }) => name))] };
      }),
    };
  }
}

function meshedPodOf(pod: V1Pod): MeshedPod | undefined {
  const { uid = "", namespace = "", name = "", labels, ownerReferences, deletionTimestamp } = pod.metadata ?? {};
  const mesh = podMeshOf(pod)?.kind;
  if (!mesh || isOwnPod({ labels }) || isControlPlane(labels)) return undefined;
  return {
    uid,
    namespace,
    name,
    mesh,
    metrics: proxyMetricsOf(pod, mesh),
    node: pod.spec?.nodeName,
    owner: ownerReferences?.[0]?.uid ?? uid,
    isRunning: pod.status?.phase === "Running",
    isEnding: deletionTimestamp !== undefined,
  };
}
