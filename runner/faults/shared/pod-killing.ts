import { listed, type Pod, type Target } from "../../core/index.ts";
import { inNamespaces, inventoryRules, type InjectContext } from "../../kinds/index.ts";
import { isConflict, isGone, KubernetesFailure, type PodRef } from "../../platform/index.ts";
import { patiently } from "../../recovery/index.ts";

/** Shared by the faults that delete pods. There is no undo: their controllers create new ones. */
export const podKilling = {
  permissions: { iam: [], rbac: [...inventoryRules, inNamespaces("", ["pods"], ["delete"])] },

  says(pods: readonly Pod[], graceSeconds: number | undefined): string {
    const grace =
      graceSeconds === undefined
        ? `with ${pods.length === 1 ? "its" : "their"} own grace period`
        : `with a grace period of ${graceSeconds} s`;
    return `delete ${podNames(pods)} ${grace} (not undone: ${replacedBy(pods)})`;
  },

  /** Deletes exactly these pods. One that is already gone, or was replaced under the same name, counts as spared. */
  async inject(targets: readonly Target[], graceSeconds: number | undefined, context: InjectContext): Promise<void> {
    const client = await context.world.kubernetes();
    await Promise.all(
      targets.map(async (target) => {
        try {
          await ending(target, context, () =>
            client.deletePod(podRef(target), { graceSeconds, signal: context.signal }),
          );
        } catch (error) {
          if (!isGone(error) && !isConflict(error)) throw error;
          context.spare([target.id], "it was already gone");
          context.note(`pod ${target.name} in ${target.namespace} disappeared before it could be deleted`);
        }
      }),
    );
  },
} as const;

/**
 * Makes the call that ends a pod, retrying while there is no answer. An attempt whose answer was lost may have
 * succeeded, so a pod that is gone by the next attempt counts as ended by us.
 *
 * @throws KubernetesFailure for what the API refuses, including a pod that was already gone
 */
export function ending({ id }: Target, context: InjectContext, call: () => Promise<void>): Promise<void> {
  let unanswered = false;
  return context.strike([id], () =>
    patiently(context, async () => {
      try {
        await call();
      } catch (error) {
        if (unanswered && (isGone(error) || isConflict(error))) return;
        unanswered ||= !(error instanceof KubernetesFailure) || error.status === 0 || error.status >= 500;
        throw error;
      }
    }),
  );
}

export function podRef({ namespace = "", name, id }: Target): PodRef {
  return { namespace, name, uid: id };
}

/** `web-1, web-2 in shop`; the first few of many. */
export function podNames(pods: readonly { readonly name: string; readonly namespace: string }[]): string {
  const namespaces = [...new Set(pods.map(({ namespace }) => namespace))].join(", ");
  return `${listed(
    pods.map(({ name }) => name),
    7,
  )} in ${namespaces}`;
}

/** What brings the pods back, or that nothing does. */
export function replacedBy(pods: readonly Pod[]): string {
  const refs = [...new Set(pods.flatMap(({ workload }) => workload ?? []))];
  const alone = pods.filter(({ workload }) => workload === undefined).map(({ name }) => name);
  return [
    ...(refs.length > 0
      ? [
          `${refs.join(", ")} ${refs.length === 1 ? "creates" : "create"} ${pods.length - alone.length === 1 ? "a new one" : "new ones"}`,
        ]
      : []),
    ...(refs.some((ref) => ref.startsWith("job/")) ? ["a Job fails permanently once it exceeds its backoffLimit"] : []),
    ...(alone.length > 0 ? [`nothing replaces ${alone.join(", ")}`] : []),
  ].join("; ");
}

/** Deleting the mirror pod of a static pod does nothing to the real one. */
export function mirrorObjections(pods: readonly Pod[]): string[] {
  return pods
    .filter(({ mirror }) => mirror)
    .map(
      ({ name, node }) =>
        `${name} is a static pod on node ${node}: the API can't stop it; use node-loss, or etcd-member-kill for an etcd member`,
    );
}
