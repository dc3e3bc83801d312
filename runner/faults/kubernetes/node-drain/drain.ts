/** Empties cordoned nodes by the rules of `kubectl drain`: it is complete once every pod is gone, or it has failed. */
import type { Target } from "../../../core/index.ts";
import { inNamespaces, type InjectContext } from "../../../kinds/index.ts";
import { budgetSelects } from "../../../kubernetes-model/index.ts";
import { resources, unlessForbidden, type V1PodDisruptionBudget } from "../../../platform/index.ts";
import { retry } from "../../../undoing/index.ts";
import { evict } from "../objects/eviction.ts";
import { readPod } from "../objects/pods.ts";

/** To name the budget that refuses an eviction. The API's answer only has it in a sentence. */
export const budgetRule = inNamespaces("policy", ["poddisruptionbudgets"], ["list"]);

/** As often as kubectl looks whether a pod is gone. */
const lookEveryMs = 1_000;

interface DrainTimes {
  /** For a budget to allow an eviction. */
  readonly withinMs: number;
  /** For an evicted pod to go away. */
  readonly goneWithinMs: number;
}

/** @param targets the nodes and their pods */
export async function drain(
  targets: readonly Target[],
  { withinMs, goneWithinMs }: DrainTimes,
  context: InjectContext,
): Promise<void> {
  const pods = targets.filter(({ kind }) => kind === "pod");
  const tested = new Set<string | undefined>();
  await evict(pods, { withinMs }, context, async (pod, outcome) => {
    const { id } = pod;
    if (outcome === "evicted" || outcome === "refused") tested.add(pod.node);
    if (outcome === "refused")
      context.blockedBy?.({ id, by: "budget", names: await budgetsOf(pod, context), afterMs: withinMs });
    const finalizers = outcome === "evicted" ? await waitUntilGone(pod, goneWithinMs, context) : undefined;
    if (finalizers) context.blockedBy?.({ id, by: "termination", names: finalizers, afterMs: goneWithinMs });
  });
  // A cordon alone proves nothing, as when others have removed the node's pods first.
  for (const { kind, id, name } of targets)
    if (kind === "node" && !tested.has(name) && pods.some(({ node }) => node === name))
      context.spareTargets([id], `no pod was evicted from ${name}`);
}

/** Empty if the credentials may not list them. */
async function budgetsOf(target: Target, context: InjectContext): Promise<string[]> {
  const client = await context.world.kubernetes();
  return retry(context, async () => {
    const labels = (await readPod(target, context))?.metadata?.labels ?? {};
    const nameIfCovering = ({ metadata, spec }: V1PodDisruptionBudget) =>
      budgetSelects(spec, labels) ? metadata?.name : undefined;
    const scope = { namespace: target.namespace };
    const listing = client.all(resources.poddisruptionbudgets, scope, nameIfCovering, { signal: context.signal });
    return [...((await unlessForbidden(listing)) ?? [])];
  });
}

/** @returns the finalizers of a pod that is still there when the time is up; undefined if it went, or the run stopped */
async function waitUntilGone(target: Target, withinMs: number, context: InjectContext): Promise<string[] | undefined> {
  const { clock, signal, stopping = signal } = context;
  const untilMs = clock.now() + withinMs;
  while (!stopping.aborted) {
    const pod = await retry(context, () => readPod(target, context));
    if (!pod) return undefined;
    if (clock.now() >= untilMs) return pod.metadata?.finalizers ?? [];
    await clock.sleep(lookEveryMs, AbortSignal.any([signal, stopping])).catch(() => signal.throwIfAborted());
  }
  return undefined;
}
