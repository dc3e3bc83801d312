/** What Kubernetes knows of a machine: whether its kubelet reports, and its boot id. */
import { readyConditionOf } from "../../../kubernetes-model/index.ts";
import { resources, type V1Node } from "../../../platform/index.ts";
import type { ReadContext, Reading, Source, Survey } from "./source.ts";

export interface NodesBaseline {
  readonly source: "nodes";
  readonly nodes: readonly { readonly id: string; readonly name: string; readonly boot: string }[];
  /** The names of some nodes that aren't hit. If none of them reports either, the control plane is at fault. */
  readonly controls: readonly string[];
}

function summarize({ metadata, spec, status }: V1Node) {
  return {
    id: spec?.providerID?.split("/").at(-1) ?? "",
    name: metadata?.name ?? "",
    boot: status?.nodeInfo?.bootID ?? "",
    // `False` comes from a kubelet that still gets through; `Unknown` is set once its heartbeats have stopped.
    ready: readyConditionOf({ status })?.status,
  };
}

/** Undefined if none of the machines is a ready node. */
export async function surveyNodes({
  machines,
  effect,
  world,
  signal,
}: Survey): Promise<Source<NodesBaseline> | undefined> {
  if (!world.environment.kubernetes) return undefined;
  const all = await (await world.kubernetes()).all(resources.nodes, {}, summarize, { signal });
  const ready = all.filter((node) => node.ready === "True");
  const ids = new Set(machines.map(({ id }) => id));
  const nodes = ready.filter(({ id, boot }) => ids.has(id) && (effect !== "rebooted" || boot !== ""));
  const controls = ready.flatMap(({ id, name }) => (ids.has(id) ? [] : [name])).slice(0, 3);
  if (nodes.length === 0) return undefined;
  const found = { baseline: { source: "nodes" as const, nodes, controls }, covers: nodes.map(({ id }) => id) };
  // A kubelet may keep an open connection, or use an API server in its own zone, and the grace period is unknown.
  return effect === "rebooted"
    ? { ...found, says: "the boot ids of their Kubernetes nodes", showsWithinMs: 0 }
    : { ...found, says: "the heartbeats of their Kubernetes nodes" };
}

export async function readNodes(
  { nodes, controls }: NodesBaseline,
  { effect, world, signal }: ReadContext,
): Promise<Reading[]> {
  const all = await (await world.kubernetes()).all(resources.nodes, {}, summarize, { signal });
  const byName = new Map(all.map((node) => [node.name, node]));
  const othersReport = controls.length === 0 || controls.some((name) => byName.get(name)?.ready === "True");
  return nodes.map(({ id, name, boot }): Reading => {
    const now = byName.get(name);
    if (now?.id !== id) return { id, isHit: undefined, isUp: false, says: "is no longer a Kubernetes node" };
    const isUp = now.ready === "True";
    const notReady = isUp ? "" : ", and its node is not ready";
    if (effect === "rebooted")
      return { id, isHit: now.boot !== boot, isUp, says: `has ${now.boot === boot ? "not " : ""}restarted${notReady}` };
    if (now.ready !== "Unknown") return { id, isHit: false, isUp, says: `still reports to Kubernetes${notReady}` };
    return othersReport
      ? { id, isHit: true, isUp, says: "no longer reports to Kubernetes" }
      : { id, isHit: undefined, isUp, says: "doesn't report to Kubernetes, but nor do the nodes that were not hit" };
  });
}
