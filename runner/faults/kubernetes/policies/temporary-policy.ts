/** A NetworkPolicy that a fault creates for its pods, and deletes again. */
import { z } from "zod";
import type { FaultPlan, UndoRecord } from "../../../core/index.ts";
import type { Fault, FaultPreflightContext, InjectContext } from "../../../kinds/index.ts";
import {
  isConflict,
  isGone,
  isPassing,
  kubectl,
  resources,
  type V1NetworkPolicy,
  type V1Pod,
} from "../../../platform/index.ts";
import {
  annotationsFor,
  forgetPods,
  isOwn,
  noAnnotations,
  ownAmong,
  patiently,
  readLeft,
  type TagContext,
} from "../../../undoing/index.ts";
import { objectName, requireAdmitted } from "../../undo-records.ts";
import { preflightMarks } from "../objects/dry-runs.ts";

/**
 * Stored on each pod, and on each policy created afterwards: a policy is in the namespace of its pods, which may be
 * gone by the undo.
 */
const left = z.strictObject({
  types: z.array(z.string()),
  pods: z.array(z.strictObject({ namespace: z.string(), name: z.string(), uid: z.string() })),
});
export const policyRecord = left.extend({
  fault: z.string(),
  lastsMs: z.number(),
  /** A fault may keep more about each pod. */
  pods: z.array(left.shape.pods.element.loose()),
});

/** The label that our policy selects on. The pods' own labels may also match pods that were not picked. */
const cutOff = "firedrill.dev/cut-off";

export type Egress = NonNullable<NonNullable<V1NetworkPolicy["spec"]>["egress"]>;
/** What the pods of a namespace may still reach; without it, nothing. */
type EgressOf = (namespace: string) => Egress;

export async function preflightPolicy(
  plan: FaultPlan,
  context: FaultPreflightContext,
  egress?: EgressOf,
): Promise<void> {
  const known = policyRecord.parse(plan.undo);
  const client = await context.world.kubernetes();
  await preflightMarks(plan, context, { labels: { [cutOff]: objectName(known.fault, context) } });
  const options = { signal: context.signal, dryRun: true };
  for (const namespace of namespacesOf(known.pods)) {
    const policy = policyFor(known, context, egress?.(namespace));
    await requireAdmitted("it", () => client.create(resources.networkpolicies, namespace, policy, options), context);
  }
}

/** Labels the pods of the record, and creates a policy for them in each of their namespaces. */
export async function createPolicy(undo: UndoRecord | null, context: InjectContext, egress?: EgressOf): Promise<void> {
  const known = policyRecord.parse(undo);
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
    const policy = policyFor({ ...known, pods: inIt }, context, egress?.(namespace));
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
}

export const undoesPolicy = {
  async undo(undoRecord, context) {
    const { fault, pods } = policyRecord.parse(undoRecord);
    const { signal } = context;
    const client = await context.world.kubernetes();
    const name = objectName(fault, context);
    const own = await ownAmong<V1Pod>(
      client,
      pods.map(({ namespace, name: pod, uid }) => ({ resource: resources.pods, namespace, name: pod, uid })),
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
        context.progress?.done(ref.uid);
      }
    };
    const said: string[] = [];
    for (const namespace of namespacesOf(pods)) {
      const ref = { resource: resources.networkpolicies, namespace, name };
      const policy = await client.find<V1NetworkPolicy>(ref, { signal });
      if (!policy) {
        context.progress?.done(namespace);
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
      context.progress?.done(namespace);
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

  byHand(undoRecord, environment, run, isPending) {
    const { fault, pods } = policyRecord.parse(undoRecord);
    const name = objectName(fault, { run });
    return namespacesOf(pods).flatMap((namespace) => [
      ...(isPending(namespace) ? [kubectl(environment, "-n", namespace, "delete", "networkpolicy", name)] : []),
      ...(pods.some((pod) => pod.namespace === namespace && isPending(pod.uid))
        ? [kubectl(environment, "-n", namespace, "label", "pods", "-l", `${cutOff}=${name}`, `${cutOff}-`)]
        : []),
    ]);
  },
} satisfies Partial<Fault>;

export function namespacesOf(pods: readonly { readonly namespace: string }[]): string[] {
  return [...new Set(pods.map(({ namespace }) => namespace))].sort();
}

function policyFor(
  { fault, lastsMs, types, pods }: z.output<typeof policyRecord>,
  context: TagContext,
  egress?: Egress,
): object {
  const name = objectName(fault, context);
  const annotations = annotationsFor(
    fault,
    lastsMs,
    { types, pods: pods.map(({ namespace, name: pod, uid }) => ({ namespace, name: pod, uid })) },
    context,
  );
  return {
    apiVersion: "networking.k8s.io/v1",
    kind: "NetworkPolicy",
    metadata: { name, annotations, labels: { "app.kubernetes.io/managed-by": "firedrill" } },
    spec: { podSelector: { matchLabels: { [cutOff]: name } }, policyTypes: types, ...(egress && { egress }) },
  };
}
