/** The objects that only the forecast of a change needs. What can't be read of them fails no other forecast. */
import { ExpectedError } from "../../core/index.ts";
import { linkedObjectOf, type LinkedObject } from "../../kubernetes-model/index.ts";
import { resources, routeResource, unlessGone, type KubernetesObject, type Resource } from "../../platform/index.ts";
import type { Snapshot } from "../snapshot.ts";

type List = <Raw, T>(resource: Resource, keep: (raw: Raw) => T | undefined) => Promise<T[]>;

const readForLinks = new Map<Resource, string>([
  [resources.networkpolicies, "NetworkPolicy"],
  [resources.ingresses, "Ingress"],
  [routeResource("httproutes.gateway.networking.k8s.io"), "HTTPRoute"],
  [{ ...resources.jobs, name: "cronjobs" }, "CronJob"],
]);

/** The items of a list don't name their kind. */
const kinds = new Map<Resource, string>([
  ...readForLinks,
  [resources.deployments, "Deployment"],
  [resources.statefulsets, "StatefulSet"],
  [resources.daemonsets, "DaemonSet"],
  [resources.services, "Service"],
  [resources.horizontalpodautoscalers, "HorizontalPodAutoscaler"],
]);

/** Its `list` also keeps the links of what passes through it, so that nothing is listed twice. */
export function linkReader(plainList: List): { list: List; finish(): Promise<NonNullable<Snapshot["links"]>> } {
  const found = new Map<Resource, LinkedObject[]>();
  const list: List = async <Raw, T>(resource: Resource, keep: (raw: Raw) => T | undefined) => {
    const kind = kinds.get(resource);
    if (kind === undefined) return plainList(resource, keep);
    const apiVersion = resource.base.replace(/^\/apis?\//, "");
    const items = await plainList(resource, (raw: Raw & KubernetesObject) => ({
      kept: keep(raw),
      linked: linkedObjectOf({ ...raw, apiVersion, kind }),
    }));
    found.set(
      resource,
      items.map(({ linked }) => linked),
    );
    return items.map(({ kept }) => kept).filter((kept) => kept !== undefined);
  };
  const kindIfUnread = async ([resource, kind]: [Resource, string]): Promise<string[]> => {
    try {
      await unlessGone(list(resource, () => undefined));
      return [];
    } catch (error) {
      if (error instanceof ExpectedError) return [kind];
      throw error;
    }
  };
  return {
    list,
    async finish() {
      const unread = (await Promise.all([...readForLinks].map(kindIfUnread))).flat();
      return { objects: [...kinds.keys()].flatMap((resource) => found.get(resource) ?? []), unread };
    },
  };
}
