import { z } from "zod";
import { formatDuration } from "../../../../scenarios/duration.ts";
import { duration } from "../../../../scenarios/schema.ts";
import { share } from "../../../../scenarios/select.ts";
import {
  definePlatformFault,
  inNamespaces,
  inventoryRules,
  podSelects,
  podTarget,
  type FaultContext,
} from "../../../kinds/index.ts";
import {
  isConflict,
  isGone,
  kubectl,
  resources,
  type KubernetesClient,
  type PodRef,
  type V1Pod,
} from "../../../platform/index.ts";
import {
  alreadyAnnotated,
  annotationsFor,
  forgetPods,
  noAnnotations,
  ownAmong,
  retry,
  readLeft,
  waitUntil,
} from "../../../undoing/index.ts";
import { pickDaemons, podNames, readPod } from "../../kubernetes/objects/pods.ts";
import { preflightMarks } from "../../kubernetes/objects/dry-runs.ts";
import { claimsPods } from "../../undo-records.ts";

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

/** Waits until the proxy confirms this delay (undefined: no delay), or the pod is gone; throws after `forMs`. */
async function untilInForce(
  client: KubernetesClient,
  { namespace, name, uid }: PodRef,
  delay: string | undefined,
  forMs: number,
  context: FaultContext,
): Promise<void> {
  const otherwise = `${name}: its proxy has not confirmed that it ${delay === undefined ? "has stopped delaying requests" : "is delaying requests"} (annotation ${delayKeys.inForce})`;
  await waitUntil(context, forMs, otherwise, async () => {
    const pod = await retry(context, () =>
      client.find<V1Pod>({ resource: resources.pods, namespace, name }, { signal: context.signal }),
    );
    return pod?.metadata?.uid !== uid || pod.metadata.annotations?.[delayKeys.inForce] === delay;
  });
}

/** Stored on each pod by the patch that requests the delay. */
const left = z.strictObject({ delay: z.string() });
const record = z.strictObject({
  fault: z.string(),
  lastsMs: z.number(),
  delay: z.string(),
  pods: z.array(z.strictObject({ namespace: z.string(), name: z.string(), uid: z.string() })),
});

const proxyMs = 30_000;

export default definePlatformFault<{ delay: number; of: string[]; share: string }>({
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
  traits: { wording: { clause: "{targets} delayed requests" } },

  async plan(spec, { inventory, rng, world, lastsMs }) {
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
        alreadyAnnotated(name, annotations) ??
        (annotations[delayKeys.delay] === undefined
          ? undefined
          : `${name} already has a delay set by someone else: ${annotations[delayKeys.delay]}`)
      );
    });
    const isEveryProxy = Object.keys(spec.select ?? {}).every((key) => key === "namespace" || key === "owner");
    const what = `${spec.share === "100%" ? "" : `${spec.share} of `}requests${spec.of.length > 0 ? ` for ${spec.of.join(", ")}` : ""}`;
    return {
      targets: picked.map((pod) => ({ ...podTarget(pod), survives: true as const })),
      how: `by ${formatDuration(spec.delay)}`,
      says: `delay ${what} by ${formatDuration(spec.delay)} in ${podNames(picked)} on ${picked.map(({ node }) => node).join(", ")} (undone by removing the delay)`,
      undo: {
        fault: spec.id,
        lastsMs,
        delay: delayText(spec),
        pods: picked.map(({ namespace, name, uid }) => ({ namespace, name, uid })),
      },
      ...(isEveryProxy && { hitsWholeService: true as const }),
      waitsMs: proxyMs,
      objections: objections.flatMap((one) => one ?? []),
    };
  },

  claims: claimsPods,
  preflight: (plan, context) =>
    preflightMarks(plan, context, { annotations: { [delayKeys.delay]: record.parse(plan.undo).delay } }),

  async inject({ undo }, context) {
    const known = record.parse(undo);
    const { fault, lastsMs, delay, pods } = known;
    const { signal } = context;
    const client = await context.world.kubernetes();
    const told: typeof pods = [];
    for (const pod of pods) {
      const { namespace, name, uid } = pod;
      const annotations = { ...annotationsFor(fault, lastsMs, { delay }, context), [delayKeys.delay]: delay };
      try {
        await context.strike([uid], () =>
          retry(context, () =>
            client.merge({ resource: resources.pods, namespace, name }, { metadata: { uid, annotations } }, { signal }),
          ),
        );
        told.push(pod);
      } catch (error) {
        if (!isGone(error) && !isConflict(error)) throw error;
        context.spare([uid], `${name} is gone`);
        context.note(`pod ${name} in ${namespace} disappeared before the delay could be set`);
      }
    }
    await forgetPods(
      known,
      pods.filter((pod) => !told.includes(pod)).map(({ uid }) => uid),
      context,
    );
    context.allMarked?.();
    for (const pod of told) await untilInForce(client, pod, delay, proxyMs, context);
  },

  /** What the proxy itself reports; the drill's probes measure whether requests really take longer. */
  async observe({ targets, undo }, context) {
    const { delay } = record.parse(undo);
    return Promise.all(
      targets.map(async (target) => {
        const pod = await readPod(target, context);
        const took = pod?.metadata?.annotations?.[delayKeys.inForce] === delay;
        return {
          id: target.id,
          took,
          inForce: took || !pod,
          says: pod
            ? `the proxy of ${target.name} reports that it ${took ? "is delaying requests" : "is not delaying requests"}`
            : `${target.name} is gone`,
        };
      }),
    );
  },

  async undo(undoRecord, context) {
    const { fault, delay, pods } = record.parse(undoRecord);
    const { signal } = context;
    const client = await context.world.kubernetes();
    const own = await ownAmong<V1Pod>(
      client,
      pods.map((pod) => ({ resource: resources.pods, ...pod })),
      fault,
      context,
      (pod) => asksFor(pod) === delay,
    );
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
      const { uid, resourceVersion } = object.metadata!;
      await client.merge(
        ref,
        { metadata: { uid, resourceVersion, annotations: { [delayKeys.delay]: null } } },
        { signal },
      );
      context.progress?.done(ref.uid);
    }
    for (const one of own) {
      const { namespace, name, uid } = pods.find((pod) => pod.uid === one.ref.uid)!;
      const isOurs = ours.includes(one);
      if (isOurs) await untilInForce(client, { namespace, name, uid }, undefined, proxyMs, context);
      const stillThere = (await client.find<V1Pod>(one.ref, { signal }))?.metadata?.uid === uid;
      if (stillThere) await client.merge(one.ref, { metadata: { uid, annotations: noAnnotations } }, { signal });
      if (stillThere && !isOurs) context.notAsBefore?.(`${name} has a delay set by someone else`);
      if (!stillThere) said.push(`${name} is gone`);
      else
        said.push(
          isOurs ? `removed the delay from ${name}` : `${name} has a delay set by someone else: left unchanged`,
        );
    }
    return said.join("; ");
  },

  fromTags(fault, things) {
    const found = readLeft(things, "pods", left);
    const delays = new Set(found.map(({ left: { delay } }) => delay));
    if (delays.size > 1) throw new Error(`one fault set conflicting delays: ${[...delays].join(" and ")}`);
    return {
      fault,
      lastsMs: 0,
      delay: [...delays][0] ?? "",
      pods: found.map(({ namespace = "", name, id: uid }) => ({ namespace, name, uid })),
    };
  },

  byHand: (undoRecord, environment, _run, isPending) =>
    record
      .parse(undoRecord)
      .pods.filter(({ uid }) => isPending(uid))
      .map(({ namespace, name }) =>
        kubectl(environment, "-n", namespace, "annotate", "pod", name, `${delayKeys.delay}-`),
      ),
});
