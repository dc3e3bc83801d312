import { z } from "zod";
import type { Select } from "../../../../scenarios/select.ts";
import { machineOfNode, type WatchedNode } from "../../../core/index.ts";
import {
  nodeOfTarget,
  defineProbe,
  heartbeatRule,
  inCluster,
  labelSelectorOf,
  matchesNode,
} from "../../../kinds/index.ts";
import { scaledInNodes } from "../../../kubernetes-model/index.ts";
import { atLeastSchema, wantedOfThoseThere, type AtLeast } from "../../counts.ts";
import { answerOf, countOf, Standings } from "../watching/standing.ts";
import { eachPrediction } from "../../predictions.ts";
import { matchingNodes, requireKubernetes, watchedStream } from "../watching/watches.ts";
import { needsEach } from "../../affected-by.ts";

export default defineProbe<{ atLeast?: AtLeast }>({
  summary: "checks that as many nodes are ready as at the start",
  description:
    "Killed nodes never count, but their replacements do. If Cluster Autoscaler or Karpenter removes a working node, that node doesn't count as missing, unless `atLeast` is a number.",
  example: { atLeast: "80%" },
  schema: z.strictObject({
    atLeast: atLeastSchema
      .optional()
      .describe("How many nodes must be ready, such as `5` or `80%`; defaults to as many as at the start"),
  }),
  traits: {
    wording: { failed: "nodes were missing", still: "nodes were still missing" },
    layer: "nodes",
    recoverySteps: ["node ready"],
  },
  countsOtherZones: true,
  affectedBy({ select = {} }, { inventory }) {
    const nodes = inventory.kubernetes?.nodes.filter((node) => matchesNode(node, select));
    return (target) => (nodeOfTarget(target, nodes) ? "yes" : "unknown");
  },
  needsTargets: needsEach,
  selects: ["names", "labels", "zone", "notZone"],
  permissions: { iam: [], rbac: [inCluster("", ["nodes"], ["list", "watch"])], optionalRbac: [heartbeatRule] },
  needs: ["kubernetes"],
  checksPodsDirectly: true,
  defaults: { everyMs: 500, timeoutMs: 3000 },

  preflight({ select = {} }, { name, inventory }) {
    matchingNodes(inventory.kubernetes!.nodes, select, name);
  },

  predict: ({ select = {} }, input) =>
    eachPrediction(
      new Set(
        input.inventory.kubernetes?.nodes
          .filter((node) => matchesNode(node, select))
          .flatMap((node) => [
            node.uid,
            machineOfNode(node, input.inventory.machines)?.id ?? node.instanceId ?? node.uid,
          ]),
      ),
      input,
      ({ silenced, kind }) => silenced === true && kind !== "process",
    ),

  async open(spec, context) {
    const { name, clock, timeoutMs, hit } = context;
    const select: Select = spec.select ?? {};
    const nodes = await requireKubernetes(context).open({
      collection: "nodes",
      labelSelector: labelSelectorOf(select.labels),
    });
    const isMeant = (node: WatchedNode): boolean => matchesNode(node, select);
    const meant = matchingNodes([...nodes.items.values()], select, name);
    const atFirst = meant.filter(({ ready }) => ready).length;
    const { heartbeats } = context;
    const standings = new Standings(context, nodes.items);

    let scaledIn: ReadonlySet<string> = new Set();
    /** Those of them that have not been replaced. */
    let excused: string[] = [];

    const judge = () => {
      standings.takeHits();
      const all = [...nodes.items.values()].filter(isMeant);
      const before = scaledIn;
      if (typeof spec.atLeast !== "number")
        scaledIn = scaledInNodes(before, all, (node) => standings.node(node) === "ready");
      const count = countOf(all.filter(({ uid }) => !scaledIn.has(uid)).map((node) => standings.node(node)));
      excused = [...excused.filter((uid) => scaledIn.has(uid)), ...[...scaledIn].filter((uid) => !before.has(uid))];
      excused = excused.slice(0, Math.max(0, atFirst - count.good));
      const left = atFirst - excused.length;
      const wanted = atFirst > 0 && left === 0 ? 0 : wantedOfThoseThere(spec.atLeast, left);
      return answerOf(count, wanted, "ready", standings.why, left);
    };
    return {
      streams: [
        watchedStream({
          name,
          clock,
          timeoutMs,
          collections: [nodes, ...(heartbeats ? [heartbeats] : [])],
          judge,
          hit,
        }),
      ],
      close: async () => {},
    };
  },
});
