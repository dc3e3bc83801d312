// For `Fault.preflight`: whether the cluster's admission policies let a fault do to its pods what it is going to.
import type { FaultPlan, Labels, Target } from "../../../core/index.ts";
import type { FaultPreflightContext } from "../../../kinds/index.ts";
import { hasTwoBudgets, KubernetesFailure, resources, type PodRef } from "../../../platform/index.ts";
import { annotationsFor } from "../../../undoing/index.ts";
import { requireAdmitted } from "../../undo-records.ts";

/** One pod of each workload stands for the others, which come from the same template. */
function samplePods(targets: readonly Target[]): PodRef[] {
  const pods = targets.filter(({ kind }) => kind === "pod");
  const alike = Map.groupBy(pods, ({ namespace, workload, id }) => `${namespace}/${workload ?? id}`);
  return [...alike.values()].map(([one]) => ({ namespace: one!.namespace!, name: one!.name, uid: one!.id }));
}

export async function preflightDeletions({ targets }: FaultPlan, context: FaultPreflightContext): Promise<void> {
  const { world, signal } = context;
  for (const pod of samplePods(targets))
    await requireAdmitted(
      "it",
      async () => (await world.kubernetes()).deletePod(pod, { signal, dryRun: true }),
      context,
    );
}

/** The plan has asked the disruption budgets, and one that refuses now may yet let the pod go. */
export async function preflightEvictions({ targets }: FaultPlan, context: FaultPreflightContext): Promise<void> {
  const client = await context.world.kubernetes();
  for (const pod of samplePods(targets)) {
    const dryRun = () =>
      client.evictPod(pod, { signal: context.signal, dryRun: true }).catch((error: unknown) => {
        const isBudget = error instanceof KubernetesFailure && error.reason === "DisruptionBudget";
        if (!isBudget && !hasTwoBudgets(error)) throw error;
      });
    await requireAdmitted("it", dryRun, context);
  }
}

/** For a fault that puts its ownership annotations on its pods, and maybe more. */
export async function preflightMarks(
  { targets, undo }: FaultPlan,
  context: FaultPreflightContext,
  more: { readonly annotations?: Labels; readonly labels?: Labels } = {},
): Promise<void> {
  if (!undo) return;
  const client = await context.world.kubernetes();
  const annotations = { ...annotationsFor(String(undo["fault"]), 0, {}, context), ...more.annotations };
  for (const { namespace, name, uid } of samplePods(targets)) {
    const [ref, metadata] = [
      { resource: resources.pods, namespace, name },
      { ...more, uid, annotations },
    ];
    await requireAdmitted(
      "it",
      () => client.merge(ref, { metadata }, { signal: context.signal, dryRun: true }),
      context,
    );
  }
}
