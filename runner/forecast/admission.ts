import { formatWorkloadId } from "../core/index.ts";
import { isLost, unknownPlace, type Place, type Thing } from "./places.ts";
import type { Room } from "./room.ts";
import type { SeenPod, SeenWebhook } from "./snapshot.ts";

/** An admission webhook that is served from inside the cluster. */
export interface Webhook extends Omit<SeenWebhook, "covers"> {
  readonly covers: ReadonlySet<string>;
  /** The workloads that serve it: `linkerd/deployment/linkerd-proxy-injector`. */
  readonly servedBy: readonly string[];
  /** The place of each of their ready pods; undefined if its Service was not read. */
  readonly replicas: readonly Place[] | undefined;
}

const idOf = ({ namespace, workload }: SeenPod): string => formatWorkloadId(namespace, workload);

export function webhooksIn({ snapshot: { webhooks = [], services, pods }, byName }: Room): Webhook[] {
  const podsOf = Map.groupBy(webhooks.length > 0 ? pods : [], idOf);
  return webhooks
    .filter(({ service }) => service !== undefined)
    .map((webhook) => {
      const service = services.find(({ namespace, name }) => `${namespace}/${name}` === webhook.service);
      const servedBy = service?.workloads.map((ref) => formatWorkloadId(service.namespace, ref)) ?? [];
      const replicas = servedBy
        .flatMap((id) => podsOf.get(id) ?? [])
        .filter(({ ready, name }) => ready && (service?.only?.includes(name) ?? true))
        .map(({ node = "" }) => byName.get(node)?.place ?? unknownPlace(node));
      const isKnown = service !== undefined && (replicas.length > 0 || service.ready === 0);
      return { ...webhook, covers: new Set(webhook.covers), servedBy, replicas: isKnown ? replicas : undefined };
    });
}

/** Whether none of its pods is left when these fail together. */
export function isDownWith({ replicas }: Webhook, things: readonly Thing[]): boolean {
  return replicas?.every((place) => isLost(place, things) === true) ?? false;
}

/** Those that never come back if all of these are down: each is blocked by itself, or by another that is stuck. */
export function deadlocked(down: readonly Webhook[]): readonly Webhook[] {
  const blocking = down.filter(({ failurePolicy, conditional }) => failurePolicy === "Fail" && !conditional);
  const stuck = blocking.filter(
    ({ servedBy }) => servedBy.length > 0 && servedBy.every((id) => blocking.some(({ covers }) => covers.has(id))),
  );
  return stuck.length === down.length ? stuck : deadlocked(stuck);
}

/** How webhooks delay or prevent the replacement of a pod after a failure; undefined if they don't. */
export function admissionOf(
  pod: SeenPod,
  things: readonly Thing[],
  webhooks: readonly Webhook[],
): { readonly back: "stays" | "unknown"; readonly why: string } | undefined {
  const id = idOf(pod);
  const missing = webhooks.find(
    ({ failurePolicy, covers, replicas = [] }) =>
      failurePolicy === "Fail" && covers.has(id) && replicas.every((place) => isLost(place, things) !== false),
  );
  if (!missing) return undefined;
  const stuck = deadlocked(webhooks.filter((one) => isDownWith(one, things))).find(({ covers }) => covers.has(id));
  if (stuck)
    return {
      back: "stays",
      why: `the admission webhook ${stuck.name} is down, and no pod that it covers can be created, nor can its own`,
    };
  return {
    back: "unknown",
    why: `its new pods ${missing.conditional ? "may need" : "need"} the admission webhook ${missing.name}, which ${isDownWith(missing, things) ? "is" : "may be"} down too`,
  };
}
