import type { V1Pod } from "@kubernetes/client-node";
import type { Pod, WatchedPod } from "../../core/index.ts";
import { resources, type Scope } from "./api.ts";
import type { CallOptions, KubernetesConnection } from "./connection.ts";
import { listAll } from "./list.ts";
import { podOf } from "./objects.ts";
import { watchedPod } from "./watched.ts";

export interface ListingConnection extends KubernetesConnection {
  /** Only for a plan that is not run: see `listingPodsOnce`. */
  readonly podLists?: PodLists;
}

type PodList = readonly { readonly pod: Pod; readonly watched: WatchedPod }[];

/** `key` or `key=value`. Other selectors are left to the server. */
const simpleTerm = /^[\w./-]+(=[\w.-]*)?$/;

/** Lists the pods of each namespace once, for all who plan. It keeps only reduced pods, and never sees a change. */
export class PodLists {
  readonly #connection: Pick<KubernetesConnection, "request">;
  /** By namespace; undefined is the whole cluster. */
  readonly #lists = new Map<
    string | undefined,
    { readonly items: PodList; readonly annotationKeys: ReadonlySet<string> }
  >();

  constructor(connection: Pick<KubernetesConnection, "request">) {
    this.#connection = connection;
  }

  /** Without their zones. */
  async pods(namespace: string | undefined, options?: CallOptions): Promise<Pod[]> {
    return (this.#known(namespace) ?? (await this.#list(namespace, options))).map(({ pod }) => pod);
  }

  /** As probes see them; undefined if the server has to select. */
  async watched({ namespace, labelSelector }: Omit<Scope, "fieldSelector">): Promise<WatchedPod[] | undefined> {
    const terms = labelSelector?.split(",") ?? [];
    const list = this.#known(namespace) ?? (terms.length === 0 ? await this.#list(namespace) : undefined);
    if (!list || !terms.every((term) => simpleTerm.test(term))) return undefined;
    const wanted = terms.map((term) => term.split("="));
    const matches = ({ labels }: WatchedPod): boolean =>
      wanted.every(([key = "", value]) => (value === undefined ? Object.hasOwn(labels, key) : labels[key] === value));
    return list.map(({ watched }) => watched).filter(matches);
  }

  /** The listed namespaces in which no pod had any of these annotations; undefined is the whole cluster. */
  without(keys: readonly string[]): (string | undefined)[] {
    return [...this.#lists].flatMap(([namespace, { annotationKeys }]) =>
      keys.some((key) => annotationKeys.has(key)) ? [] : [namespace],
    );
  }

  #known(namespace: string | undefined): PodList | undefined {
    const all = this.#lists.get(undefined)?.items;
    return this.#lists.get(namespace)?.items ?? all?.filter(({ pod }) => pod.namespace === namespace);
  }

  async #list(namespace: string | undefined, options?: CallOptions): Promise<PodList> {
    const annotationKeys = new Set<string>();
    const keep = (raw: V1Pod) => {
      for (const key of Object.keys(raw.metadata?.annotations ?? {})) annotationKeys.add(key);
      const pod = podOf(raw, () => "");
      return { pod, watched: watchedPod(raw, pod) };
    };
    const { items } = await listAll(this.#connection, resources.pods, { namespace }, keep, options);
    this.#lists.set(namespace, { items, annotationKeys });
    return items;
  }
}
