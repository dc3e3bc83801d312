/** A NetworkPolicy that a fault creates for its pods, and deletes again. */
import { z } from "zod";
import type { ByHandContext, FaultContext, FaultState, InjectContext, SavesState } from "../../../kinds/index.ts";
import { isPassing, kubectl, resources, type V1NetworkPolicy, type V1Pod } from "../../../platform/index.ts";
import { annotationMarks, ifUnchanged, isOwn, type TagContext } from "../../../undoing/index.ts";
import { objectName, requireAdmitted } from "../../undo-records.ts";
import { createOwned } from "../objects/create.ts";
import { preflightMarks, type DryRunContext } from "../objects/dry-runs.ts";
import { podRefSchema } from "../objects/pods.ts";

/** The pods' entries are loose, because a fault may record more about each. */
const record = z.strictObject({ types: z.array(z.string()), pods: z.array(podRefSchema.loose()) });
export type PolicyState = z.output<typeof record>;

/** Each policy lists the pods of its namespace too, because they may be gone by the time of the undo. */
export const policyMarks = annotationMarks({
  record,
  mark: record.extend({ pods: z.array(podRefSchema) }),
  changes: { list: "pods", resource: resources.pods },
  creates: resources.networkpolicies,
});

/** The label that our policy selects on. The pods' own labels may also match pods that were not picked. */
const cutOff = "firedrill.dev/cut-off";

export type Egress = NonNullable<NonNullable<V1NetworkPolicy["spec"]>["egress"]>;
/** What the pods of a namespace may still reach; without it, nothing. */
type EgressOf = (namespace: string) => Egress;

export async function preflightPolicy(
  context: DryRunContext & FaultState<PolicyState>,
  egress?: EgressOf,
): Promise<void> {
  const client = await context.world.kubernetes();
  await preflightMarks({}, context, { labels: { [cutOff]: objectName(context.fault, context) } });
  const options = { signal: context.signal, dryRun: true };
  for (const namespace of namespacesOf(context.state.pods)) {
    const policy = policyFor(context.state.pods, context, egress?.(namespace));
    await requireAdmitted("it", () => client.create(resources.networkpolicies, namespace, policy, options), context);
  }
}

/**
 * Labels the pods of the state, and creates a policy for them in each of their namespaces.
 *
 * @returns the pods that still existed
 */
export async function createPolicy<State extends PolicyState>(
  context: InjectContext & FaultState<State> & SavesState<State>,
  egress?: EgressOf,
): Promise<State["pods"][number][]> {
  const name = objectName(context.fault, context);
  const pods = await policyMarks.annotatePods(context, { labels: { [cutOff]: name } });
  for (const namespace of namespacesOf(pods)) {
    const selected = pods.filter((pod) => pod.namespace === namespace);
    const policy = policyFor(selected, context, egress?.(namespace));
    const uids = selected.map(({ uid }) => uid);
    const strike = (create: () => Promise<unknown>) => context.strike(uids, create);
    await createOwned({ resource: resources.networkpolicies, namespace, name }, policy, context, strike);
  }
  return pods;
}

export async function deletePolicy(context: FaultContext & FaultState<PolicyState>): Promise<string> {
  const { fault, signal } = context;
  const { pods } = context.state;
  const client = await context.world.kubernetes();
  const name = objectName(fault, context);
  const marked = await policyMarks.findMarked<V1Pod>(context, ({ metadata }) => metadata?.labels?.[cutOff] === name);
  const unlabel = async (): Promise<void> => {
    for (const { ref, object } of marked) {
      await client.merge(ref, policyMarks.removal(ifUnchanged(object), { labels: { [cutOff]: null } }), { signal });
      context.progress?.done(ref.uid);
    }
  };
  const said: string[] = [];
  for (const namespace of namespacesOf(pods)) {
    const ref = { resource: resources.networkpolicies, namespace, name };
    const policy = await client.find<V1NetworkPolicy>(ref, { signal });
    if (!policy) {
      context.progress?.done(namespace);
      if (marked.length > 0) context.hadEnded?.(`network policy ${name} in ${namespace} was deleted by someone else`);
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
      if (!isPassing(error) && !signal.aborted) await unlabel();
      throw error;
    }
    const left = await client.find(ref, { signal });
    if (left) {
      const { finalizers = [] } = left.metadata ?? {};
      const why =
        finalizers.length > 0 ? `, and can't be deleted until its finalizer ${finalizers.join(", ")} is removed` : "";
      throw new Error(`network policy ${name} in ${namespace} still exists${why}`);
    }
    context.progress?.done(namespace);
    said.push(`deleted network policy ${name} in ${namespace}`);
  }
  // Remove the labels last: they tell the next undo that there may be a policy.
  await unlabel();
  return said.length > 0 ? said.join("; ") : "nothing to delete: this run has no network policy";
}

export function deletePolicyByHand(
  { pods }: PolicyState,
  { fault, run, environment, isPending }: ByHandContext,
): string[] {
  const name = objectName(fault, { run });
  return namespacesOf(pods).flatMap((namespace) => [
    ...(isPending(namespace) ? [kubectl(environment, "-n", namespace, "delete", "networkpolicy", name)] : []),
    ...(pods.some((pod) => pod.namespace === namespace && isPending(pod.uid))
      ? [kubectl(environment, "-n", namespace, "label", "pods", "-l", `${cutOff}=${name}`, `${cutOff}-`)]
      : []),
  ]);
}

export function namespacesOf(pods: readonly { readonly namespace: string }[]): string[] {
  return [...new Set(pods.map(({ namespace }) => namespace))].sort();
}

function policyFor(pods: PolicyState["pods"], context: TagContext & FaultState<PolicyState>, egress?: Egress): object {
  const name = objectName(context.fault, context);
  const { types } = context.state;
  const annotations = policyMarks.annotations({ ...context, state: { types, pods } });
  return {
    apiVersion: "networking.k8s.io/v1",
    kind: "NetworkPolicy",
    metadata: { name, annotations, labels: { "app.kubernetes.io/managed-by": "firedrill" } },
    spec: { podSelector: { matchLabels: { [cutOff]: name } }, policyTypes: types, ...(egress && { egress }) },
  };
}
