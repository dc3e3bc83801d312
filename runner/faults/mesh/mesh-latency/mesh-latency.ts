import { z } from "zod";
import { formatDuration } from "../../../../scenarios/duration.ts";
import { duration } from "../../../../scenarios/schema.ts";
import { share } from "../../../../scenarios/select.ts";
import {
  defineFault,
  inNamespaces,
  inventoryRules,
  podSelects,
  podTarget,
  type FaultContext,
} from "../../../kinds/index.ts";
import { kubectl, resources, type PodRef, type V1Pod } from "../../../platform/index.ts";
import { annotationMarks, ifUnchanged, waitUntil } from "../../../undoing/index.ts";
import {
  pickDaemons,
  podNames,
  podRefSchema,
  readPod,
  readPodWithRetry,
  refOfPod,
} from "../../kubernetes/objects/pods.ts";
import { preflightMarks } from "../../kubernetes/objects/dry-runs.ts";

/**
 * The annotations on a proxy's pod that request a delay and confirm it. There is no standard for this; docs/reference/fault-behaviour.md
 * describes what the proxy, or a sidecar, has to do.
 */
export const delayKeys = {
  /** Set to `true` in the template of pods that support delays. */
  takes: "firedrill.dev/takes-delay",
  /** The requested delay: {@link delayText}. If absent, nothing should be delayed. */
  delay: "firedrill.dev/delay",
  /** The proxy's confirmation: the same text once the delay applies, absent once it has stopped. */
  inForce: "firedrill.dev/delay-in-force",
} as const;

interface Delay {
  /** Milliseconds. */
  readonly delay: number;
  /** Services as `service.namespace`; empty means all. */
  readonly of: readonly string[];
  /** The share of requests, such as `50%`. */
  readonly share: string;
}

function delayText({ delay, of, share }: Delay): string {
  return JSON.stringify({ ms: delay, services: of, percent: Number.parseFloat(share) });
}

function asksFor({ metadata }: V1Pod): string | undefined {
  return metadata?.annotations?.[delayKeys.delay];
}

/** Waits until the proxy confirms this delay (undefined: no delay), or the pod is gone; throws after {@link proxyMs}. */
async function untilInForce(ref: PodRef, delay: string | undefined, context: FaultContext): Promise<void> {
  const otherwise = `${ref.name}: its proxy has not confirmed that it ${delay === undefined ? "has stopped delaying requests" : "is delaying requests"} (annotation ${delayKeys.inForce})`;
  await waitUntil(context, proxyMs, otherwise, async () => {
    const pod = await readPodWithRetry(ref, context);
    return !pod || pod.metadata?.annotations?.[delayKeys.inForce] === delay;
  });
}

const marks = annotationMarks({
  record: z.strictObject({ delay: z.string(), pods: z.array(podRefSchema) }),
  mark: z.strictObject({ delay: z.string() }),
  changes: { list: "pods", resource: resources.pods },
  conflicts: { delay: "set conflicting delays" },
});

const proxyMs = 30_000;

export default defineFault({
  name: "mesh-latency",
  summary: "makes node-local proxies delay requests",
  description:
    'The proxy has to support firedrill\'s delay annotations, and pods without `firedrill.dev/takes-delay: "true"` are refused. With Linkerd 2 or Istio, use `route-delay`.',
  undoneBy: "telling the proxies to stop",
  example: {
    delay: "300ms",
    of: ["web.shop"],
    for: "2m",
    select: { namespace: "shop", owner: "daemonset/agent", pick: 1 },
  },
  schema: z.strictObject({
    delay: duration.default(200).describe("How long each request is delayed"),
    of: z
      .array(
        z
          .string()
          .regex(/^[a-z0-9-]+\.[a-z0-9-]+$/, { error: "give a service and its namespace, such as accounts.bank" }),
      )
      .default([])
      .describe("The services to delay, such as `accounts.bank`; defaults to all"),
    share: share.default("100%").describe("The share of requests to delay"),
  }),
  selects: podSelects,
  needs: ["kubernetes"],
  permissions: { rbac: [...inventoryRules, inNamespaces("", ["pods"], ["get", "patch"])] },
  wording: { clause: "{targets} delayed requests" },
  isSelfVerifying: true,
  timeouts: { injectMs: proxyMs },
  ...marks.recovery,

  async prepare(spec, { inventory, rng, world, plan }) {
    const picked = pickDaemons(spec, { inventory, rng });
    const client = await world.kubernetes();
    const live = await Promise.all(
      picked.map(({ namespace, name }) => client.find<V1Pod>({ resource: resources.pods, namespace, name })),
    );
    const objections = live.map((pod, index): string | undefined => {
      const name = `pod ${picked[index]!.name}`;
      const annotations = pod?.metadata?.annotations ?? {};
      if (annotations[delayKeys.takes] !== "true")
        return `${name} does not support delays: it lacks the annotation ${delayKeys.takes}: "true"; with Linkerd 2 or Istio, use route-delay`;
      return (
        marks.objection(name, { annotations }) ??
        (annotations[delayKeys.delay] === undefined
          ? undefined
          : `${name} already has a delay set by someone else: ${annotations[delayKeys.delay]}`)
      );
    });
    const isEveryProxy = Object.keys(spec.select ?? {}).every((key) => key === "namespace" || key === "owner");
    const what = `${spec.share === "100%" ? "" : `${spec.share} of `}requests${spec.of.length > 0 ? ` for ${spec.of.join(", ")}` : ""}`;
    plan({
      targets: picked.map((pod) => ({ ...podTarget(pod), survives: true })),
      how: `${what === "requests" ? "" : `only ${what}, `}by ${formatDuration(spec.delay)}`,
      says: `delay ${what} by ${formatDuration(spec.delay)} in ${podNames(picked)} on ${picked.map(({ node }) => node).join(", ")} (undone by removing the delay)`,
      ...(isEveryProxy && { hitsWholeService: true }),
      objections: objections.flatMap((one) => one ?? []),
    });
    return { delay: delayText(spec), pods: picked.map(refOfPod) };
  },

  preflight: (settings, context) =>
    preflightMarks(settings, context, { annotations: { [delayKeys.delay]: context.state.delay } }),

  async inject(_settings, context) {
    const { delay } = context.state;
    const annotated = await marks.annotatePods(context, {
      annotations: { [delayKeys.delay]: delay },
      strikes: true,
      goneBefore: "the delay could be set",
    });
    context.allMarked?.();
    for (const pod of annotated) await untilInForce(pod, delay, context);
  },

  /** What the proxy itself reports; the drill's probes measure whether requests really take longer. */
  async isActive(_settings, context) {
    const { delay } = context.state;
    return Promise.all(
      context.targets.map(async (target) => {
        const pod = await readPod(target, context);
        const active = pod?.metadata?.annotations?.[delayKeys.inForce] === delay;
        return {
          id: target.id,
          active,
          inForce: active || !pod,
          says: pod
            ? `the proxy of ${target.name} reports that it ${active ? "is delaying requests" : "is not delaying requests"}`
            : `${target.name} is gone`,
        };
      }),
    );
  },

  async undo(_settings, context) {
    const { signal } = context;
    const { delay } = context.state;
    const client = await context.world.kubernetes();
    const own = await marks.findMarked<V1Pod>(context, (pod) => asksFor(pod) === delay);
    if (own.length === 0) return "nothing to undo: no pod has the annotations of this run";
    const said: string[] = [];
    // Tell all proxies before waiting for any, so that none delays longer than necessary.
    const ours = own.filter(({ object }) => [undefined, delay].includes(asksFor(object)));
    // A delay that is gone, or that someone else has set, is not for a person to remove either.
    context.progress?.done(...own.flatMap(({ ref, object }) => (asksFor(object) === delay ? [] : ref.uid)));
    for (const { ref, object } of ours) {
      if (asksFor(object) === undefined) {
        context.hadEnded?.(`the delay on ${ref.name} was removed by someone else`);
        continue;
      }
      const metadata = { ...ifUnchanged(object), annotations: { [delayKeys.delay]: null } };
      await client.merge(ref, { metadata }, { signal });
      context.progress?.done(ref.uid);
    }
    for (const one of own) {
      const { name, uid } = one.entry;
      const isOurs = ours.includes(one);
      if (isOurs) await untilInForce(one.entry, undefined, context);
      const stillThere = (await client.find<V1Pod>(one.ref, { signal }))?.metadata?.uid === uid;
      if (stillThere) await marks.remove(one, context);
      if (stillThere && !isOurs) context.notAsBefore?.(`${name} has a delay set by someone else`);
      if (!stillThere) said.push(`${name} is gone`);
      else
        said.push(
          isOurs ? `removed the delay from ${name}` : `${name} has a delay set by someone else: left unchanged`,
        );
    }
    return said.join("; ");
  },

  byHand: ({ pods }, { environment, isPending }) =>
    pods
      .filter(({ uid }) => isPending(uid))
      .map(({ namespace, name }) =>
        kubectl(environment, "-n", namespace, "annotate", "pod", name, `${delayKeys.delay}-`),
      ),
});
