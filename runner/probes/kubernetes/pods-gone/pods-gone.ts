import { z } from "zod";
import { defineProbe, inNamespaces, isOwnPod, podNodesRule } from "../../../kinds/index.ts";
import { Standings } from "../watching/standing.ts";
import { requireKubernetes, requireNamespace, watchedStream } from "../watching/watches.ts";
import { needsEach, selectedPods } from "../../affected-by.ts";

/** A pod stuck in Terminating keeps its volumes, its name and its place on the node. */
export default defineProbe({
  summary: "checks that killed pods are gone, not stuck Terminating",
  example: { select: { namespace: "shop" } },
  schema: z.strictObject({}),
  traits: {
    wording: { failed: "pods were stuck terminating", still: "pods were still stuck terminating" },
    waitsForDeletion: true,
  },
  affectedBy: selectedPods,
  needsTargets: needsEach,
  followsTargets: true,
  selects: ["namespace"],
  permissions: {
    iam: [],
    rbac: [inNamespaces("", ["pods"], ["list", "watch"]), podNodesRule],
  },
  needs: ["kubernetes"],
  defaults: { everyMs: 500, timeoutMs: 3000 },

  preflight({ select }, { name, inventory }) {
    // A missing namespace would always pass.
    if (select?.namespace !== undefined) requireNamespace(inventory, select.namespace, name);
  },

  async open(spec, context) {
    const { name, clock, timeoutMs, hit } = context;
    const cluster = requireKubernetes(context);
    const pods = await cluster.open({ collection: "pods", namespace: spec.select?.namespace });
    const nodes = await cluster.open({ collection: "nodes" });
    // Whether they answer doesn't matter here.
    const standings = new Standings({ clock, hit }, nodes.items, (node) =>
      [...pods.items.values()].flatMap((pod) => (pod.node === node ? [pod.uid] : [])),
    );

    const judge = () => {
      standings.takeHits();
      const all = [...pods.items.values()]
        .filter((pod) => !isOwnPod(pod))
        .map((pod) => ({ pod, standing: standings.pod(pod) }));
      const still = all.flatMap(({ pod, standing }) => (standing === "killed" ? [pod.name] : [])).sort();
      if (still.length > 0) return { value: "bad" as const, why: `not gone yet: ${still.join(", ")}` };
      return all.some(({ standing }) => standing === "unknown")
        ? { value: "unknown" as const, why: standings.why }
        : { value: "good" as const };
    };
    return {
      streams: [watchedStream({ name, clock, timeoutMs, collections: [pods, nodes], judge, hit })],
      close: async () => {},
    };
  },
});
