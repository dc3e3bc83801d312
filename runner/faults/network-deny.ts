import { z } from "zod";
import type { FaultPlan, Pod, Target } from "../core/index.ts";
import {
  defineFault,
  inNamespaces,
  inventoryRules,
  pickPods,
  podSelects,
  podTarget,
  type PlanContext,
  type EffectCheck,
} from "../kinds/index.ts";
import { isConflict, isGone, isPassing, resources, type V1NetworkPolicy, type V1Pod } from "../platform/index.ts";
import {
  alreadyAnnotated,
  annotationsFor,
  forgetPods,
  isOwn,
  kubectl,
  noAnnotations,
  ownAmong,
  patiently,
  readLeft,
  type TagContext,
} from "../undoing/index.ts";
import {
  checksSchema,
  findCheck,
  neighboursOf,
  seenCut,
  whyNothingIsCut,
  type ConnectionCheck,
  type PolicyType,
} from "./shared/kubernetes/network-policies.ts";
import { claimsPods, objectName, requireAdmitted } from "./shared/undo-records.ts";
import { podNames, readPod } from "./shared/kubernetes/pods.ts";
import { preflightMarks } from "./shared/kubernetes/dry-runs.ts";

type Direction = "both" | "ingress" | "egress";
const typesOf: Readonly<Record<Direction, readonly PolicyType[]>> = {
  both: ["Ingress", "Egress"],
  ingress: ["Ingress"],
  egress: ["Egress"],
};

/**
 * Stored on each pod, and on each policy created afterwards: a policy is in the namespace of its pods, which may be
 * gone by the undo.
 */
const left = z.strictObject({
  types: z.array(z.string()),
  pods: z.array(z.strictObject({ namespace: z.string(), name: z.string(), uid: z.string() })),
});
const record = left.extend({ fault: z.string(), lastsMs: z.number() });

/** The label that our policy selects on. The pods' own labels may also match pods that were not picked. */
const cutOff = "firedrill.dev/cut-off";

export default defineFault<{ direction: Direction }>({
  summary: "cuts Kubernetes pods off with a NetworkPolicy",
  undoneBy: "deleting the policy",
  notes: [
    "Policies add up, so the drill is refused if another policy allows the traffic. Cutting one `direction` may still work. Open connections may survive, depending on the network plugin.",
    "Enforcement is verified by connecting from and to the pod. That needs `pods/exec` and `nc`, `bash` or `curl` in the image, or else `reach` to the node. Without either, a probed service has to notice the fault.",
  ],
  example: { direction: "ingress", for: "1m", select: { namespace: "shop", owner: "deployment/web", pick: 1 } },
  schema: z.strictObject({
    direction: z
      .enum(["both", "ingress", "egress"])
      .default("both")
      .describe("`ingress` blocks traffic to the pods, `egress` blocks traffic from them"),
  }),
  selects: podSelects,
  needs: ["kubernetes"],
  traits: { wording: { participle: "cut off" } },
  observesFromNodes: true,
  permissions: {
    iam: [],
    rbac: [
      ...inventoryRules,
      inNamespaces("", ["pods"], ["get", "patch"]),
      inNamespaces("networking.k8s.io", ["networkpolicies"], ["get", "list", "create", "delete"]),
    ],
    optionalRbac: [inNamespaces("", ["pods/exec"], ["create", "get"])],
  },

  async plan(spec, context) {
    const { inventory, world } = context;
    const picked = pickPods(spec, context);
    const client = await world.kubernetes();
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
      ...picked.flatMap(({ name }, index) => alreadyAnnotated(`pod ${name}`, live[index]?.metadata?.annotations) ?? []),
    ];
    return {
      // A pod with only its egress blocked still answers.
      targets: picked.map((pod) => ({
        ...podTarget(pod),
        survives: true as const,
        ...(types.includes("Ingress") && { silenced: true as const, isCutOff: true as const }),
      })),
      says: `cut ${podNames(picked)} off (${types.join(" and ")}) with a temporary NetworkPolicy (undone by deleting it); replacement pods are not cut off`,
      undo: {
        fault: spec.id,
        lastsMs: context.lastsMs,
        types,
        pods: picked.map(({ namespace, name, uid }) => ({ namespace, name, uid })),
      },
      objections,
      ...(objections.length > 0 ? {} : await planLooks(picked, types, { inventory, world })),
    };
  },

  claims: claimsPods,

  async preflight(plan, context) {
    const known = record.parse(plan.undo);
    const client = await context.world.kubernetes();
    await preflightMarks(plan, context, { labels: { [cutOff]: objectName(known.fault, context) } });
    const options = { signal: context.signal, dryRun: true };
    for (const namespace of namespacesOf(known.pods)) {
      const policy = policyFor(known, context);
      await requireAdmitted("it", () => client.create(resources.networkpolicies, namespace, policy, options), context);
    }
  },

  async inject({ undo }, context) {
    const known = record.parse(undo);
    const { fault, lastsMs, types } = known;
    const { signal } = context;
    const gone: string[] = [];
    const client = await context.world.kubernetes();
    const name = objectName(fault, context);
    for (const { namespace, name: pod, uid } of known.pods) {
      try {
        const annotations = annotationsFor(fault, lastsMs, { types, pods: [{ namespace, name: pod, uid }] }, context);
        const patch = { metadata: { uid, annotations, labels: { [cutOff]: name } } };
        await patiently(context, () =>
          client.merge({ resource: resources.pods, namespace, name: pod }, patch, { signal }),
        );
      } catch (error) {
        if (!isGone(error) && !isConflict(error)) throw error;
        gone.push(uid);
        context.spare([uid], `${pod} is gone`);
      }
    }
    await forgetPods(known, gone, context);
    const pods = known.pods.filter(({ uid }) => !gone.includes(uid));
    for (const namespace of namespacesOf(pods)) {
      const inIt = pods.filter((pod) => pod.namespace === namespace);
      const policy = policyFor({ ...known, pods: inIt }, context);
      try {
        await context.strike(
          inIt.map(({ uid }) => uid),
          () => patiently(context, () => client.create(resources.networkpolicies, namespace, policy, { signal })),
        );
      } catch (error) {
        // An earlier attempt may have succeeded.
        const there = isConflict(error)
          ? await client.find<V1NetworkPolicy>({ resource: resources.networkpolicies, namespace, name }, { signal })
          : undefined;
        if (!there || !isOwn(there, fault, context)) throw error;
      }
    }
  },

  /**
   * Connections that worked must now fail. A pod that can't be checked is judged by the others, since the policy is the
   * same.
   */
  async observe({ targets, before, undo }, context) {
    const { types } = record.parse(undo);
    const checks = checksSchema.parse(before);
    const look = async (target: Target, its: ConnectionCheck[]): Promise<Omit<EffectCheck, "id">> => {
      const seen = await seenCut(its, target.name, types, context);
      // A new pod with the same name was never cut off.
      return seen.took || (await readPod(target, context))
        ? seen
        : { took: false, inForce: true, says: `${target.name} is gone` };
    };
    const looks = new Map(
      await Promise.all(
        targets.flatMap((target) =>
          checks[target.id] ? [look(target, checks[target.id]!).then((seen) => [target.id, seen] as const)] : [],
        ),
      ),
    );
    const others = [...looks.values()];
    const isInForce = others.every(({ took, inForce = took }) => inForce);
    return targets.map(({ id, name }) => {
      const all = others.length > 0 && others.every(({ took }) => took);
      return {
        id,
        ...(looks.get(id) ?? {
          took: all,
          inForce: isInForce,
          says: `${name} can't be checked; ${all ? "the others are" : "not all others are"} cut off`,
        }),
      };
    });
  },

  async undo(undoRecord, context) {
    const { fault, pods } = record.parse(undoRecord);
    const { signal } = context;
    const client = await context.world.kubernetes();
    const name = objectName(fault, context);
    const own = await ownAmong<V1Pod>(
      client,
      pods.map((pod) => ({ resource: resources.pods, ...pod })),
      fault,
      context,
      ({ metadata }) => metadata?.labels?.[cutOff] === name,
    );
    const unlabel = async (some: typeof own): Promise<void> => {
      for (const { ref, object } of some) {
        const { uid, resourceVersion } = object.metadata!;
        await client.merge(
          ref,
          { metadata: { uid, resourceVersion, annotations: noAnnotations, labels: { [cutOff]: null } } },
          { signal },
        );
      }
    };
    const said: string[] = [];
    for (const namespace of namespacesOf(pods)) {
      const ref = { resource: resources.networkpolicies, namespace, name };
      const policy = await client.find<V1NetworkPolicy>(ref, { signal });
      if (!policy) {
        if (own.length > 0) context.hadEnded?.(`network policy ${name} in ${namespace} was deleted by someone else`);
        continue;
      }
      if (!isOwn(policy, fault, context)) {
        context.notAsBefore?.(`network policy ${name} in ${namespace} no longer has our tags: left unchanged`);
        continue;
      }
      try {
        await client.remove(ref, policy.metadata?.uid ?? "", { signal });
      } catch (error) {
        // Some clusters forbid deleting policies. Without the label, ours selects no pod.
        if (!isPassing(error) && !signal.aborted) await unlabel(own);
        throw error;
      }
      if (await client.find(ref, { signal })) throw new Error(`network policy ${name} in ${namespace} still exists`);
      said.push(`deleted network policy ${name} in ${namespace}`);
    }
    // Remove the labels last: they tell the next undo that there may be a policy.
    await unlabel(own);
    return said.length > 0 ? said.join("; ") : "nothing to delete: this run has no network policy";
  },

  fromTags(fault, things) {
    const found = things.flatMap((thing) =>
      readLeft([thing], thing.type === "pods" ? "pods" : "networkpolicies", left),
    );
    const pods = new Map(found.flatMap(({ left: one }) => one.pods).map((pod) => [pod.uid, pod]));
    return { fault, lastsMs: 0, types: found[0]?.left.types ?? [], pods: [...pods.values()] };
  },

  byHand(undoRecord, environment, run) {
    const { fault, pods } = record.parse(undoRecord);
    const name = objectName(fault, { run });
    return namespacesOf(pods).flatMap((namespace) => [
      kubectl(environment, "-n", namespace, "delete", "networkpolicy", name),
      kubectl(environment, "-n", namespace, "label", "pods", "-l", `${cutOff}=${name}`, `${cutOff}-`),
    ]);
  },
});

async function planLooks(
  picked: readonly Pod[],
  types: readonly PolicyType[],
  { inventory, world }: Pick<PlanContext, "inventory" | "world">,
): Promise<Pick<FaultPlan, "before" | "unobservable">> {
  const others = neighboursOf(picked, inventory);
  const found = await Promise.all(
    picked.map((pod) =>
      Promise.all(types.toReversed().map((type) => findCheck(pod, type, { others, inventory, world }))),
    ),
  );
  const checks = found.map((ways) => ways.filter((way) => typeof way !== "string"));
  if (checks.some((ways) => ways.length > 0))
    return {
      before: Object.fromEntries(
        checks.flatMap((ways, index) => (ways.length > 0 ? [[picked[index]!.uid, ways]] : [])),
      ),
    };
  return {
    unobservable: `firedrill cannot check whether the network plugin enforces the policy: ${[...new Set(found[0])].join("; ")}`,
  };
}

function namespacesOf(pods: readonly { readonly namespace: string }[]): string[] {
  return [...new Set(pods.map(({ namespace }) => namespace))].sort();
}

function policyFor({ fault, lastsMs, types, pods }: z.output<typeof record>, context: TagContext): object {
  const name = objectName(fault, context);
  const annotations = annotationsFor(fault, lastsMs, { types, pods }, context);
  return {
    apiVersion: "networking.k8s.io/v1",
    kind: "NetworkPolicy",
    metadata: { name, annotations, labels: { "app.kubernetes.io/managed-by": "firedrill" } },
    spec: { podSelector: { matchLabels: { [cutOff]: name } }, policyTypes: types },
  };
}
