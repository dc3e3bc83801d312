/** What Kubernetes says is wrong with the pods of a namespace, and with the workloads that should create them. */
import type { V1ReplicaSet } from "@kubernetes/client-node";
import { formatRef, type ClusterWarning, type ReadWarnings } from "../../core/index.ts";
import { resources, type Resource, type Scope } from "./api.ts";
import { inFewWords, isForbidden } from "./failure.ts";
import { listAll } from "./list.ts";
import { replicaSetRef } from "./owners.ts";
import type { WatchesInput } from "./watches.ts";

interface RawEvent {
  readonly involvedObject: { readonly kind?: string; readonly name?: string; readonly uid?: string };
  readonly reason?: string;
  readonly message?: string;
  readonly lastTimestamp?: string | null;
  readonly eventTime?: string | null;
  readonly series?: { readonly lastObservedTime?: string };
}

const deadlineMs = 5_000;

/**
 * Reads warning events, and the conditions of ReplicaSets. Those need no right that a drill on pods lacks, and aren't
 * rate-limited as events are. It never throws: what is forbidden is left out, and the first other failure is noted.
 */
export function warningReader({ api, clock, note }: Omit<WatchesInput, "namespaces">): ReadWarnings {
  const forbidden = new Set<string>();
  let hasFailed = false;
  return async ({ namespace, lacksPods }, signal) => {
    const list = async <Raw>(resource: Resource, scope: Scope, keep: (raw: Raw, nowMs: number) => ClusterWarning[]) => {
      const key = `${namespace} ${resource.name}`;
      if (forbidden.has(key)) return [];
      try {
        const connection = await api();
        const read = (raw: Raw) => keep(raw, clock.wall() + connection.clockAheadMs());
        return (await listAll(connection, resource, scope, read, { signal, deadlineMs })).items.flat();
      } catch (error) {
        if (isForbidden(error)) forbidden.add(key);
        else if (!signal.aborted && !hasFailed) {
          hasFailed = true;
          note(`Kubernetes: could not read why pods in ${namespace} are waiting: ${inFewWords(error)}`);
        }
        return [];
      }
    };
    const lists = await Promise.all([
      list(resources.events, { namespace, fieldSelector: "type=Warning" }, ofEvent),
      lacksPods ? list(resources.replicasets, { namespace }, ofReplicaSet) : [],
    ]);
    return lists.flat();
  };
}

function ofEvent(event: RawEvent, nowMs: number): ClusterWarning[] {
  const { involvedObject, reason = "", message = "", series, lastTimestamp, eventTime } = event;
  const { kind = "", name = "", uid = "" } = involvedObject;
  const object = formatRef({ kind, name });
  const ageMs = nowMs - Date.parse(series?.lastObservedTime ?? lastTimestamp ?? eventTime ?? "");
  return Number.isNaN(ageMs) ? [] : [{ object, about: kind === "Pod" ? uid : object, reason, message, ageMs }];
}

function ofReplicaSet(raw: V1ReplicaSet): ClusterWarning[] {
  return (raw.status?.conditions ?? [])
    .filter(({ type, status }) => type === "ReplicaFailure" && status === "True")
    .map(({ type, reason = type, message = "" }) => ({
      object: `replicaset/${raw.metadata?.name}`,
      about: replicaSetRef(raw),
      reason,
      message,
      ageMs: 0,
    }));
}
