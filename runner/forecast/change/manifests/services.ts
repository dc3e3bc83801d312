import { hashOf } from "../../../core/index.ts";
import { labelsOf, matchesSelector, workloadIdOf } from "../../../kubernetes-model/index.ts";
import type { V1Service } from "../../../platform/index.ts";
import { listedServiceOf, servicesOf } from "../../reading/services.ts";
import type { SeenPod, Snapshot } from "../../snapshot.ts";
import { addsPlainLabel, changedFields, type Change } from "./changes.ts";
import { findIn, replacing, type Draft } from "./draft.ts";
import { applyOther } from "./others.ts";
import { workloadsOf } from "./pods.ts";

type Service = Snapshot["services"][number];

export function applyService(change: Change<V1Service>, draft: Draft): void {
  const { before, after } = draft;
  const live = findIn(before.services, change);
  const [previous, next] = [change.previous, change.next].map((raw) => raw && listedServiceOf(raw));
  if ((change.next && !next) || (change.previous && !previous)) return applyOther(change, draft);
  const [served, selected] = [live ? podsBehind(live, before) : [], next ? podsBehind(next, after) : []];
  const { namespace, name } = change;
  const notes = draft.notesOn(
    change,
    [...workloadsOf([...served, ...selected]), `${namespace}/service/${name}`],
    [`${namespace}/${name}`],
  );
  if (!live && previous) return notes.unknown("not-on-platform", []);
  if (!next) notes.edit("", "is deleted", "delete");
  else if (!live?.spec) notes.edit("", "is created", "create");
  else {
    const hasMorePorts = onlyAddsPorts(change);
    if (hasMorePorts) notes.edit("spec.ports", "gets more ports");
    const fields = changedFields(live.spec, previous?.spec, next.spec);
    notes.notUnderstood(fields.filter((path) => !(hasMorePorts && path.startsWith("spec.ports"))));
    notes.notUnderstood(
      change.paths.filter((path) => path.startsWith("metadata.labels") && !addsPlainLabel(change, path)),
    );
    if (hashOf(live.spec.selector) === hashOf(next.spec.selector)) return;
    notes.edit(
      "spec.selector",
      selected.length > 0 ? "changes its selector" : "gets a selector that matches no running pod",
    );
    if (!podsBehind(next, before).some(({ ready }) => ready))
      for (const [workload, { length }] of Map.groupBy(served, workloadIdOf))
        notes.disrupt("spec.selector", "stops selecting the running pods before any other is ready", {
          workload,
          count: length,
        });
  }
  after.services = replacing(after.services, live, next && { ...next, ready: 0, workloads: [] });
}

/** A load balancer may check its targets on a new port, and Kubernetes refuses unnamed or repeated ones. */
function onlyAddsPorts({ previous, next }: Change<V1Service>): boolean {
  const [old, { ports = [], type = "ClusterIP" }] = [previous?.spec?.ports, next!.spec!];
  if (!old || type !== "ClusterIP" || ports.length <= old.length) return false;
  const names = new Set(ports.flatMap(({ name }) => name || []));
  const numbers = new Set(ports.map(({ port, protocol = "TCP" }) => `${port}/${protocol}`));
  const kept = new Set(ports.map((port) => hashOf(port)));
  return names.size === ports.length && numbers.size === ports.length && old.every((port) => kept.has(hashOf(port)));
}

export function podsBehind(
  { namespace, spec }: Pick<Service, "namespace" | "spec">,
  snapshot: Snapshot,
  pods = snapshot.pods,
): SeenPod[] {
  return pods.filter(
    (pod) =>
      spec &&
      pod.namespace === namespace &&
      pod.node !== undefined &&
      matchesSelector({ matchLabels: spec.selector }, labelsOf(pod, snapshot)),
  );
}

/** With the endpoints that its selector gives it. */
export function withEndpoints(service: Service, snapshot: Snapshot): Service {
  const { namespace, name, spec } = service;
  const pods = podsBehind(service, snapshot);
  const owners = new Set(pods.map(({ workload }) => workload));
  const slice = {
    metadata: { namespace, labels: { "kubernetes.io/service-name": name } },
    endpoints: pods.map((pod) => ({ addresses: [], conditions: { ready: pod.ready }, targetRef: { name: pod.name } })),
  };
  return servicesOf(
    [{ namespace, name, spec: spec! }],
    [slice],
    snapshot.pods.filter(({ workload }) => owners.has(workload)),
  )[0]!;
}
