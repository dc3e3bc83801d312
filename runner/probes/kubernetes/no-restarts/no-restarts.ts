import { z } from "zod";
import { ExpectedError, isOwnedBy, podStreamName, type Answer, type WatchedPod } from "../../../core/index.ts";
import {
  defineProbe,
  describeSelect,
  inNamespaces,
  isOwnPod,
  matchPods,
  type ProbeContext,
} from "../../../kinds/index.ts";
import { resources, type KubernetesObject } from "../../../platform/index.ts";
import { requireKubernetes, watchedStream } from "../watching/watches.ts";
import { selectedPods } from "../../affected-by.ts";

/** How long a restart keeps its pod's stream bad, so that checks see it. */
const badForMs = 1_000;

export default defineProbe({
  summary: "checks that no container is restarted",
  description:
    "It watches each pod that exists at the start. Each restart makes its pod count as bad for one second. If the kubelet stops a container because of its liveness probe, the pod counts as bad from that moment.",
  example: { select: { namespace: "shop", owner: "deployment/web" } },
  schema: z.strictObject({}),
  traits: { wording: { failed: "containers were restarting", still: "containers were still restarting" } },
  selects: ["namespace", "owner"],
  permissions: {
    iam: [],
    rbac: [inNamespaces("", ["pods"], ["list", "watch"]), inNamespaces("", ["events"], ["list"])],
  },
  affectedBy: selectedPods,
  needs: ["kubernetes"],
  defaults: { everyMs: 500, timeoutMs: 3000 },

  preflight({ select = {} }, { name, inventory }) {
    if (inventory.kubernetes && matchPods(inventory.kubernetes, select).length === 0)
      throw ExpectedError.ofProbe(name, `select ${describeSelect(select)} matches no pod`);
  },

  async open({ select: { namespace, owner } = {} }, context) {
    const { name, clock, timeoutMs } = context;
    const pods = await requireKubernetes(context).open({ collection: "pods", namespace });
    const killsAtFirst = await livenessKills(context, namespace);
    let kills = killsAtFirst;
    let reading: Promise<unknown> | undefined;
    // The streams share one request.
    const readKills = (signal: AbortSignal) =>
      (reading ??= livenessKills(context, namespace, signal)
        .then((found) => (kills = found))
        .finally(() => (reading = undefined)));

    const streamOf = (first: WatchedPod) => {
      let last = { restarts: restartsOf(first), atMs: -Infinity };
      const judge = (): Answer => {
        const pod = pods.items.get(first.uid);
        if (!pod) return { value: "good" };
        if (restartsOf(pod) > last.restarts) last = { restarts: restartsOf(pod), atMs: clock.now() };
        // The count only goes up after the grace period, by when the run might be over.
        const stopped = (kills.get(pod.uid) ?? 0) - (killsAtFirst.get(pod.uid) ?? 0);
        if (stopped > last.restarts - restartsOf(first)) return { value: "bad", why: "its liveness probe failed" };
        return clock.now() - last.atMs < badForMs ? { value: "bad", why: "a container restarted" } : { value: "good" };
      };
      const streamName = podStreamName(name, first.name);
      const stream = watchedStream({ name: streamName, clock, timeoutMs, collections: [pods], judge });
      return {
        ...stream,
        check: (signal: AbortSignal) =>
          readKills(signal).then(
            () => stream.check(signal),
            (): Answer => ({ value: "unknown", why: "the events could not be read" }),
          ),
      };
    };
    const meant = [...pods.items.values()].filter((pod) => isOwnedBy(pod, owner) && !pod.terminating && !isOwnPod(pod));
    return { streams: meant.map(streamOf), close: async () => {} };
  },
});

function restartsOf({ restarts = {} }: WatchedPod): number {
  return Object.values(restarts).reduce((sum, count) => sum + count, 0);
}

interface KillingEvent extends KubernetesObject {
  readonly involvedObject: { readonly uid: string };
  readonly message?: string;
  readonly count?: number;
}

/** By the pod's uid. */
async function livenessKills({ world, timeoutMs }: ProbeContext, namespace?: string, signal?: AbortSignal) {
  const events = await (
    await world.kubernetes()
  ).all(
    resources.events,
    { namespace, fieldSelector: "reason=Killing" },
    (event: KillingEvent) => (event.message?.includes("failed liveness probe") ? event : undefined),
    // Before the check's own timeout, which would count as a restart.
    { signal, deadlineMs: timeoutMs / 2 },
  );
  const kills = new Map<string, number>();
  for (const { involvedObject, count = 1 } of events)
    kills.set(involvedObject.uid, (kills.get(involvedObject.uid) ?? 0) + count);
  return kills;
}
