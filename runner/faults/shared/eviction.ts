import type { Pod, Target } from '../../core/index.ts';
import { inNamespaces, type InjectContext } from '../../kinds/index.ts';
import { hasTwoBudgets, isConflict, isGone, KubernetesFailure, type KubernetesClient, type World } from '../../platform/index.ts';
import { patiently } from '../../recovery/index.ts';
import { ending, podNames, podRef } from './pod-killing.ts';

/** Besides those of an inventory. */
export const evictionRules = [inNamespaces('', ['pods'], ['get']), inNamespaces('', ['pods/eviction'], ['create'])];

/** After a refusal it is asked again, later each time, at last as seldom as `kubectl drain` does: a node may have a hundred pods. */
const againAfterMs = { first: 500, most: 5_000 };

/** What disruption budgets say to an eviction. */
export interface BudgetsSay {
  readonly objections: readonly string[];
  /** Goes on in a plan's sentence; empty where all pods may go. */
  readonly says: string;
}

/** Asks by dry runs which pods may be evicted. One with two budgets never is; what a budget refuses now may be allowed later, and is only told. */
export async function askBudgets(pods: readonly Pod[], world: World): Promise<BudgetsSay> {
  const client = await world.kubernetes();
  const held: Pod[] = [];
  const refused = await Promise.all(
    pods.map(async (pod) => {
      const { namespace, name, uid } = pod;
      try {
        await client.evictPod({ namespace, name, uid }, { dryRun: true });
        return [];
      } catch (error) {
        if (!(error instanceof KubernetesFailure)) throw error;
        if (error.reason === 'DisruptionBudget') held.push(pod);
        return hasTwoBudgets(error) ? [`${name} is selected by more than one disruption budget, and the API evicts no such pod: leave it one, or use pod-kill`] : [];
      }
    }),
  );
  const keeps = `${held.length === 1 ? 'its disruption budget keeps' : 'their disruption budgets keep'} ${podNames(held)}`;
  return { objections: refused.flat(), says: held.length === 0 ? '' : `; as it is now, ${held.length === pods.length ? 'nothing would be evicted: ' : ''}${keeps}` };
}

export interface EvictionOptions {
  readonly graceSeconds?: number | undefined;
  /** How long refusals are tried again; milliseconds. */
  readonly withinMs: number;
}

/**
 * Evicts pods as `kubectl drain` does: a disruption budget that forbids it now is asked again until the time is over. A
 * refusal is an answer: it goes into the journal, and the pod counts as spared. So does one that is still refused when the run is to end.
 *
 * @returns the ids of those that were evicted
 */
export async function evict(targets: readonly Target[], options: EvictionOptions, context: InjectContext): Promise<ReadonlySet<string>> {
  const client = await context.world.kubernetes();
  context.allMarked?.();
  const untilMs = context.clock.now() + options.withinMs;
  const evicted = await Promise.all(targets.map(async (target) => ((await evictOne(client, target, { ...options, untilMs }, context)) ? [target.id] : [])));
  return new Set(evicted.flat());
}

/** Whether it was; if not, it counts as spared and the journal says why. */
async function evictOne(
  client: KubernetesClient,
  target: Target,
  { graceSeconds, untilMs }: { graceSeconds?: number | undefined; untilMs: number },
  context: InjectContext,
): Promise<boolean> {
  const { clock, signal, note, stopping = signal } = context;
  const spare = (noted: string, why: string): false => {
    context.spare([target.id], why);
    note(noted);
    return false;
  };
  const pod = podRef(target);
  let refused = 0;
  let why = '';
  const stays = (): false => spare(`pod ${pod.name} in ${pod.namespace} was not evicted: refused ${refused} times, as its disruption budget asks`, why);
  for (let pauseMs = againAfterMs.first; ; pauseMs = Math.min(2 * pauseMs, againAfterMs.most)) {
    try {
      // An eviction that fails on the uid has used the budget up already: look before.
      if ((await patiently(context, () => client.podUid(pod, { signal }))) !== pod.uid) {
        return spare(`pod ${pod.name} in ${pod.namespace} had been replaced before it was evicted`, 'it had been replaced before');
      }
      // A pod counts as hit from the call on that evicts it: whether that would be refused is asked before.
      await patiently(context, () => client.evictPod(pod, { graceSeconds, signal, dryRun: true }));
      await ending(target, context, () => client.evictPod(pod, { graceSeconds, signal }));
      if (refused > 0) note(`pod ${pod.name} in ${pod.namespace} was evicted after ${refused} refusals`);
      return true;
    } catch (error) {
      if (isGone(error) || isConflict(error)) {
        return spare(`pod ${pod.name} in ${pod.namespace} had gone before it was evicted`, 'it had gone before');
      }
      if (!(error instanceof KubernetesFailure)) throw error;
      if (hasTwoBudgets(error)) {
        return spare(`pod ${pod.name} in ${pod.namespace} was not evicted: more than one disruption budget selects it, and the API evicts no such pod; leave it one, or use pod-kill`, error.said);
      }
      if (error.reason !== 'DisruptionBudget') throw error;
      refused += 1;
      why = error.said;
      if (refused === 1) note(`the eviction of ${pod.name} in ${pod.namespace} is refused, trying again: ${why}`);
      if (clock.now() + againAfterMs.first > untilMs) return stays();
    }
    // That the run is to end is no failure of the eviction.
    await clock.sleep(Math.min(pauseMs, untilMs - clock.now()), AbortSignal.any([signal, stopping])).catch(() => signal.throwIfAborted());
    if (stopping.aborted) return stays();
  }
}
