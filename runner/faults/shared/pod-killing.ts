import { listed, type Pod, type Target } from '../../core/index.ts';
import { inNamespaces, inventoryRules, type InjectContext } from '../../kinds/index.ts';
import { isConflict, isGone, KubernetesFailure, type PodRef } from '../../platform/index.ts';
import { patiently } from '../../recovery/index.ts';

/** What the faults have in common that delete pods. A kill: what keeps the pods alive makes new ones. */
export const podKilling = {
  permissions: { iam: [], rbac: [...inventoryRules, inNamespaces('', ['pods'], ['delete'])] },

  says(pods: readonly Pod[], graceSeconds: number | undefined): string {
    const grace = graceSeconds === undefined ? `with ${pods.length === 1 ? 'its' : 'their'} own grace` : `with a grace of ${graceSeconds} s`;
    return `delete ${podNames(pods)} ${grace} (not undone: ${replacedBy(pods)})`;
  },

  /** Each very pod and no other; one that is gone already, or whose name is another's by now, counts as spared. */
  async inject(targets: readonly Target[], graceSeconds: number | undefined, context: InjectContext): Promise<void> {
    const client = await context.world.kubernetes();
    await Promise.all(
      targets.map(async (target) => {
        try {
          await ending(target, context, () => client.deletePod(podRef(target), { graceSeconds, signal: context.signal }));
        } catch (error) {
          if (!isGone(error) && !isConflict(error)) throw error;
          context.spare([target.id], 'it had gone before');
          context.note(`pod ${target.name} in ${target.namespace} had gone before it was deleted`);
        }
      }),
    );
  },
} as const;

/**
 * Makes the call that ends a pod, again while there is no answer. A try whose answer was lost may have done it: a pod that is
 * gone by the next one was ended by us.
 *
 * @throws KubernetesFailure for what the API refuses, also for a pod that was gone before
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

export function podRef({ namespace = '', name, id }: Target): PodRef {
  return { namespace, name, uid: id };
}

/** `web-1, web-2 in shop`; the first few of many. */
export function podNames(pods: readonly { readonly name: string; readonly namespace: string }[]): string {
  const namespaces = [...new Set(pods.map(({ namespace }) => namespace))].join(', ');
  return `${listed(pods.map(({ name }) => name), 7)} in ${namespaces}`;
}

/** What brings the pods back, or that nothing does. */
export function replacedBy(pods: readonly Pod[]): string {
  const refs = [...new Set(pods.flatMap(({ workload }) => workload ?? []))];
  const alone = pods.filter(({ workload }) => workload === undefined).map(({ name }) => name);
  return [
    ...(refs.length > 0 ? [`${refs.join(', ')} ${refs.length === 1 ? 'makes' : 'make'} ${pods.length - alone.length === 1 ? 'a new one' : 'new ones'}`] : []),
    ...(refs.some((ref) => ref.startsWith('job/')) ? ['a Job fails for good once it is over its backoffLimit'] : []),
    ...(alone.length > 0 ? [`nothing replaces ${alone.join(', ')}`] : []),
  ].join('; ');
}

/** Deleting the API's picture of a static pod does nothing to the pod. */
export function mirrorObjections(pods: readonly Pod[]): string[] {
  return pods
    .filter(({ mirror }) => mirror)
    .map(({ name, node }) => `${name} is a static pod of node ${node}: the API can't end it; use node-loss, or etcd-member-kill for a member of etcd`);
}
