import { z } from "zod";
import type { Pod } from "../../../core/index.ts";
import {
  defineFault,
  inNamespaces,
  inventoryRules,
  pickPods,
  podSelects,
  podTarget,
  type ActiveCheck,
  type PrepareContext,
} from "../../../kinds/index.ts";
import type { PolicyType } from "../../../kubernetes-model/index.ts";
import { resources, type V1NetworkPolicy, type V1Pod } from "../../../platform/index.ts";
import {
  findCheck,
  neighboursOf,
  seenCut,
  whyNothingIsCut,
  type ConnectionCheck,
} from "../policies/network-policies.ts";
import { podNames, readPod, refOfPod } from "../objects/pods.ts";
import {
  createPolicy,
  deletePolicy,
  deletePolicyByHand,
  namespacesOf,
  policyMarks,
  preflightPolicy,
} from "../policies/temporary-policy.ts";
import { judgeByOthers } from "../../unchecked-targets.ts";

type Direction = "both" | "ingress" | "egress";
const typesOf: Readonly<Record<Direction, readonly PolicyType[]>> = {
  both: ["Ingress", "Egress"],
  ingress: ["Ingress"],
  egress: ["Egress"],
};

export default defineFault({
  name: "network-deny",
  summary: "cuts Kubernetes pods off with a NetworkPolicy",
  undoneBy: "deleting the policy",
  notes: [
    "NetworkPolicies are additive, so the drill is refused if another policy allows the traffic. Cutting one `direction` may still work. Open connections may survive, depending on the network plugin.",
    "To verify that the policy is enforced, firedrill connects from the pod, or from another pod to a port that the target declares. That needs `pods/exec` and `nc`, `bash` or `curl` in the connecting pod, or else a way to run commands on its node (`reach` in the environment file). Without either, the drill can only pass if a probe that calls a service, such as `http`, notices the fault.",
  ],
  example: { direction: "ingress", for: "1m", select: { namespace: "shop", owner: "deployment/web", pick: 1 } },
  schema: z.strictObject({
    direction: z
      .enum(["both", "ingress", "egress"])
      .default("both")
      .describe("`ingress` blocks traffic to the pods, `egress` from them; traffic with their own node may still pass"),
  }),
  selects: podSelects,
  needs: ["kubernetes"],
  wording: { participle: "cut off" },
  traits: { cutsOffPeers: true },
  observesFromNodes: true,
  permissions: {
    rbac: [
      ...inventoryRules,
      inNamespaces("", ["pods"], ["get", "patch"]),
      inNamespaces("networking.k8s.io", ["networkpolicies"], ["get", "list", "create", "delete"]),
    ],
    optionalRbac: [inNamespaces("", ["pods/exec"], ["create", "get"])],
  },
  isSelfVerifying: true,
  ...policyMarks.recovery,

  async prepare(spec, context) {
    const picked = pickPods(spec, context);
    const client = await context.world.kubernetes();
    const live = await Promise.all(
      picked.map(({ namespace, name }) => client.find<V1Pod>({ resource: resources.pods, namespace, name })),
    );
    const policies = await Promise.all(
      namespacesOf(picked).map((namespace) =>
        client.all<V1NetworkPolicy, V1NetworkPolicy>(resources.networkpolicies, { namespace }, (policy) => policy),
      ),
    );
    const types = typesOf[spec.direction];
    const objections = [
      ...picked
        .filter(({ hostNetwork }) => hostNetwork)
        .map(({ name }) => `${name} uses the host network, which policies don't apply to`),
      ...picked
        .filter(({ hostNetwork }) => !hostNetwork)
        .flatMap((pod) => whyNothingIsCut(pod, types, policies.flat()) ?? []),
      ...picked.flatMap(({ name }, index) => policyMarks.objection(`pod ${name}`, live[index]?.metadata) ?? []),
    ];
    context.plan({
      // A pod with only its egress blocked still answers.
      targets: picked.map((pod) => ({
        ...podTarget(pod),
        survives: true as const,
        ...(types.includes("Ingress") && { silenced: true as const, isCutOff: true as const }),
      })),
      says: `cut ${podNames(picked)} off (${types.join(" and ")}) with a temporary NetworkPolicy (undone by deleting it); replacement pods are not cut off`,
      objections,
    });
    const checks = objections.length > 0 ? {} : await planChecks(picked, types, context);
    return { types: [...types], pods: picked.map(refOfPod), checks };
  },

  preflight: (_settings, context) => preflightPolicy(context),
  inject: (_settings, context) => createPolicy(context),

  /** Connections that worked must now fail. */
  async isActive(_settings, context) {
    const { targets } = context;
    const { types, checks } = context.state;
    const looks = targets
      .filter(({ id }) => id in checks)
      .map(async (target): Promise<ActiveCheck> => {
        const { id, name } = target;
        const seen = await seenCut(checks[id]!, name, types, context);
        // A new pod with the same name was never cut off.
        return seen.active || (await readPod(target, context))
          ? { id, ...seen }
          : { id, active: false, inForce: true, says: `${name} is gone` };
      });
    return judgeByOthers(targets, await Promise.all(looks), "are cut off");
  },

  undo: (_settings, context) => deletePolicy(context),
  byHand: deletePolicyByHand,
});

/** By pod uid: one check for each direction that can be verified. Without any, the plan says that it is unobservable. */
async function planChecks(
  picked: readonly Pod[],
  types: readonly PolicyType[],
  { inventory, world, plan }: PrepareContext,
): Promise<Record<string, ConnectionCheck[]>> {
  const others = neighboursOf(picked, inventory);
  const found = await Promise.all(
    picked.map((pod) =>
      Promise.all(types.toReversed().map((type) => findCheck(pod, type, { others, inventory, world }))),
    ),
  );
  const checks = found.map((ways) => ways.filter((way) => typeof way !== "string"));
  if (checks.every((ways) => ways.length === 0))
    plan({
      unobservable: `firedrill cannot check whether the network plugin enforces the policy: ${[...new Set(found[0])].join("; ")}`,
    });
  return Object.fromEntries(checks.flatMap((ways, index) => (ways.length > 0 ? [[picked[index]!.uid, ways]] : [])));
}
