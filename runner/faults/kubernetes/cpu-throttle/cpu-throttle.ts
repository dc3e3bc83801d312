import { z } from "zod";
import { share } from "../../../../scenarios/select.ts";
import { ignoreError, messageOf, type Pod } from "../../../core/index.ts";
import { defineFault, inNamespaces, inventoryRules, pickPods, podSelects, podTarget } from "../../../kinds/index.ts";
import {
  applicationOf,
  isForbidden,
  isGone,
  isNotStarted,
  isPassing,
  kubectl,
  resources,
  type V1Pod,
  type World,
} from "../../../platform/index.ts";
import { annotationMarks } from "../../../undoing/index.ts";
import {
  isNativeSidecar,
  isSameCpu,
  isThrottled,
  limitInForce,
  lowerCpu,
  resizeFrom,
  untilInForce,
  type Resize,
} from "./cpu-limits.ts";
import { containerNames, containerOf, containerSchema, podRefSchema, readPod } from "../objects/pods.ts";
import { preflightMarks } from "../objects/dry-runs.ts";

const cpu = z.strictObject({ limit: z.string(), request: z.string().optional() });
const mark = z.strictObject({ container: z.string(), isSidecar: z.boolean().optional(), to: cpu, original: cpu });
const throttled = mark.extend(podRefSchema.shape);
type Throttled = z.output<typeof throttled>;
const marks = annotationMarks({
  record: z.strictObject({ pods: z.array(throttled) }),
  mark,
  changes: { list: "pods", resource: resources.pods },
});

const limitAdvice = "give millicores such as 100m, or a percentage of the current limit such as 10%";
const millicores = z.string().regex(/^[1-9]\d*m$/, { error: limitAdvice, abort: true });

const kubeletMs = 30_000;

/**
 * The pod is resized in place: changing the workload's template would replace it, and the drill would measure a
 * rollout. A running pod's limit can't be removed, so a container without one is refused: there would be no undo.
 */
export default defineFault({
  name: "cpu-throttle",
  summary: "lowers a container's CPU limit without a restart",
  undoneBy: "restoring the original limit",
  triesUndo: true,
  notes: [
    "It needs Kubernetes 1.33 or newer, and a container with a CPU limit. If you undo it by hand, your `kubectl` has to support `--subresource resize`.",
    "Put load on the container. If it needs less CPU than the new limit, it isn't throttled, and the run is inconclusive. To see the throttling, firedrill needs `pods/exec` and a shell in the image. Without them, it only checks that the limit was lowered. The CFS period can't be changed, as Kubernetes sets it for a whole node.",
    "The container's CPU request is lowered too if it would exceed the new limit, or if the pod's QoS class would otherwise change. If the scheduler gives the freed CPU to other pods, the undo has to wait until the node has enough CPU again.",
  ],
  example: { to: "10%", for: "2m", select: { namespace: "shop", owner: "deployment/web", pick: 2 } },
  schema: z.strictObject({
    to: z
      .union([millicores, share], { error: limitAdvice })
      .default("10%")
      .describe("The new CPU limit, at least `10m`: millicores such as `100m`, or a percentage of the current limit"),
    container: containerSchema,
  }),
  selects: podSelects,
  needs: ["kubernetes"],
  permissions: {
    rbac: [
      ...inventoryRules,
      inNamespaces("", ["pods"], ["get", "patch"]),
      inNamespaces("", ["pods/resize"], ["patch"]),
    ],
    optionalRbac: [inNamespaces("", ["pods/exec"], ["create", "get"])],
  },
  wording: { clause: "{targets} had {its|their} CPU throttled" },
  isSelfVerifying: true,
  ...marks.recovery,

  async prepare(spec, context) {
    const { world } = context;
    const picked = pickPods(spec, context).map((pod) => ({ ...pod, container: spec.container ?? applicationOf(pod) }));
    const looks = await Promise.all(picked.map((pod) => look(pod, pod.container, spec.to, world)));
    const to = spec.to.endsWith("%") ? `${spec.to} of the current limit` : spec.to;
    context.plan({
      targets: picked.map((pod) => ({ ...podTarget(pod), container: pod.container, survives: true as const })),
      how: `to a limit of ${to}`,
      says: `lower the CPU limit of ${containerNames(picked)} to ${to}, without a restart (undone by restoring the original limit)`,
      waitsMs: kubeletMs,
      objections: looks.flatMap((one) => ("refused" in one ? [one.refused] : [])),
    });
    return { pods: looks.flatMap((one) => ("refused" in one ? [] : [one])) };
  },

  preflight: preflightMarks,

  async inject(_settings, context) {
    const asked: Resize[] = [];
    const resize = async ({ namespace, name, uid, container, to, original }: Throttled): Promise<void> => {
      const done = await context.strike([uid], () =>
        resizeFrom({ namespace, name, uid, container }, original, to, context),
      );
      if ("gone" in done) context.spareTargets([uid], `${name} is gone`);
      if ("other" in done)
        throw new Error(
          `${name}: the CPU limit of ${container} was set to ${done.other} by someone else; the plan was to lower it from ${original.limit}`,
        );
      if ("resized" in done) asked.push(done.resized);
    };
    await marks.annotatePods(context, { goneBefore: "it could be throttled", afterEach: resize });
    context.allMarked?.();
    for (const one of asked) await untilInForce(one, kubeletMs, context);
  },

  /**
   * The kubelet must report the lower limit and, if we can read it, the container must be throttled: an idle one never
   * hits its limit.
   */
  async isActive(_settings, context) {
    return Promise.all(
      context.targets.map(async (target) => {
        const { id, name } = target;
        const { container, to, namespace } = context.state.pods.find(({ uid }) => uid === id)!;
        const pod = await readPod(target, context);
        if (!pod) return { id, active: false, inForce: true, says: `${name} is gone` };
        const limit = limitInForce(pod, container);
        if (!isSameCpu(limit, to.limit))
          return { id, active: false, says: `${container} of ${name} has a CPU limit of ${limit ?? "nothing"}` };
        const lowered = `${container} of ${name} has a CPU limit of ${to.limit}`;
        const isUnreadable = (error: unknown): boolean => isNotStarted(error) || isForbidden(error);
        const waits = await ignoreError(isUnreadable, isThrottled({ namespace, pod: name, container }, context));
        if (waits === undefined)
          return { id, active: true, partly: true, says: `${lowered}, but its throttling statistics can't be read` };
        return {
          id,
          active: waits,
          inForce: true,
          says: `${lowered}, and ${waits ? "is throttled by it" : "stays below it"}`,
        };
      }),
    );
  },

  async undo(_settings, context) {
    const own = await marks.findMarked<V1Pod>(context, (pod, { container, to }) => hasLimit(pod, container, to.limit));
    if (own.length === 0) return "nothing to undo: no pod has the annotations of this run";
    const said: string[] = [];
    for (const { ref, object, entry } of own) {
      const { namespace, name, uid, container, to, original } = entry;
      if (hasLimit(object, container, original.limit))
        context.hadEnded?.(`the CPU limit of ${name} was restored to ${original.limit} by someone else`);
      const done = await resizeFrom({ namespace, name, uid, container }, to, original, context);
      context.progress?.done(uid);
      if ("resized" in done) await untilInForce(done.resized, kubeletMs, context);
      if ("gone" in done) {
        said.push(`${name} is gone`);
        continue;
      }
      await marks.remove({ ref }, context);
      const others = "other" in done && `${name} was given a CPU limit of ${done.other} by someone else`;
      if (others) context.notAsBefore?.(others);
      said.push(others ? `${others}: left unchanged` : `restored the CPU limit of ${name} to ${original.limit}`);
    }
    return said.join("; ");
  },

  byHand: ({ pods }, { environment, isPending }) =>
    pods
      .filter(({ uid }) => isPending(uid))
      .map(({ namespace, name, container, isSidecar, original: { limit, request } }) => {
        const amounts = { limits: { cpu: limit }, ...(request === undefined ? {} : { requests: { cpu: request } }) };
        const patch = JSON.stringify({
          spec: { [isSidecar ? "initContainers" : "containers"]: [{ name: container, resources: amounts }] },
        });
        return kubectl(environment, "-n", namespace, "patch", "pod", name, "--subresource", "resize", "--patch", patch);
      }),
});

function hasLimit(pod: V1Pod, container: string, limit: string): boolean {
  return isSameCpu(containerOf(pod, container)?.resources?.limits?.["cpu"], limit);
}

/** The planned change to the pod, or why a dry run refused it. */
async function look(
  { namespace, name, uid, mirror, node }: Pod,
  container: string,
  to: string,
  world: World,
): Promise<Throttled | { readonly refused: string }> {
  if (mirror)
    return {
      refused: `${name} is a static pod on node ${node}, which Kubernetes cannot resize; change its manifest on the node`,
    };
  const client = await world.kubernetes();
  const live = await client.find<V1Pod>({ resource: resources.pods, namespace, name });
  if (!live) return { refused: `${name} is gone` };
  const marked = marks.objection(`pod ${name}`, live.metadata);
  if (marked !== undefined) return { refused: marked };
  const lowering = lowerCpu(live, container, to);
  if ("refused" in lowering) return { refused: `${name} ${lowering.refused}` };
  const isSidecar = isNativeSidecar(live, container);
  try {
    // Check the undo too: a LimitRange or policy may now reject the values that the pod was created with.
    for (const cpu of [lowering.to, lowering.original])
      await client.resizePod({ namespace, name, uid }, container, cpu, { dryRun: true, isSidecar });
  } catch (error) {
    if (isPassing(error)) throw error;
    // The pod was there a moment ago.
    const missing =
      "the API has no pods/resize; that needs Kubernetes 1.33, or 1.32 with the feature gate InPlacePodVerticalScaling";
    return { refused: `${name} can't be resized while it runs: ${isGone(error) ? missing : messageOf(error)}` };
  }
  return { namespace, name, uid, container, ...(isSidecar && { isSidecar }), ...lowering };
}
