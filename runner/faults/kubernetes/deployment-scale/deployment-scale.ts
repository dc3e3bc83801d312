import { z } from "zod";
import { count, ExpectedError, type Workload } from "../../../core/index.ts";
import {
  defineFault,
  inCluster,
  inNamespaces,
  inventoryRules,
  pickControlPlane,
  pickWorkloads,
  workloadSelects,
  workloadTarget,
  type PlanContext,
} from "../../../kinds/index.ts";
import { replicaCountsOf } from "../../../kubernetes-model/index.ts";
import {
  isForbidden,
  isSizedByAutoscaler,
  kubectl,
  resources,
  webhookResources,
  type KubernetesClient,
  type V1Deployment,
} from "../../../platform/index.ts";
import { annotationMarks, ifUnchanged } from "../../../undoing/index.ts";
import { webhooksServedBy, whyStuckAtZero } from "../workloads/own-webhooks.ts";
import { withAdvice } from "../../mesh/control-plane/advice.ts";
import { withWholeMesh, type DraftPlan } from "../../mesh/control-plane/blast-radius.ts";
import {
  endOutage,
  outageRecord,
  outageUndoMs,
  planOutage,
  waitUntilDown,
  whyTooShort,
  whyUntested,
  type PodStarts,
} from "../../mesh/control-plane/control-plane-outage.ts";
import { pickRollouts, refuseCustomOwner, rolloutRules, whyNotScalable } from "../workloads/rollouts.ts";
import { preflightPatch } from "../objects/dry-runs.ts";

const record = z.strictObject({
  to: z.number(),
  deployments: z.array(
    z.strictObject({ namespace: z.string(), name: z.string(), uid: z.string(), original: z.number() }),
  ),
  /** Absent for Deployments. */
  kind: z.literal("rollout").optional(),
  mesh: outageRecord.optional(),
});

type Scaling = z.output<typeof record>;

const resourceOf = ({ kind }: Scaling) => (kind ? resources.rollouts : resources.deployments);
const marks = annotationMarks({
  record,
  mark: z.strictObject({
    to: z.number(),
    original: z.number(),
    label: z.string().optional(),
    mesh: outageRecord.optional(),
  }),
  changes: { list: "deployments", resource: resourceOf },
  byType: { rollouts: { kind: "rollout" } },
  conflicts: { to: "scaled to conflicting counts" },
});

const webhookRules = [
  inCluster(
    "admissionregistration.k8s.io",
    Object.values(webhookResources).map(({ name }) => name),
    ["list"],
  ),
  inNamespaces("", ["services"], ["list"]),
];

/** The webhooks that a Deployment serves, and why they would keep it from being scaled up from zero. */
async function checkWebhooks({ kind, namespace, name }: Workload, { world, inventory, signal }: PlanContext) {
  const client = await world.kubernetes();
  const live = await client.find<V1Deployment>({ resource: resources[`${kind}s`], namespace, name }, { signal });
  // A Rollout may take its template from a Deployment.
  const webhooks = live?.spec?.template ? await webhooksServedBy(live, client, signal) : [];
  const labels = inventory.kubernetes?.namespaces.find((one) => one.name === namespace)?.labels;
  return { webhooks, objections: live && webhooks.length > 0 ? whyStuckAtZero(live, webhooks, labels) : [] };
}

/** How many of the replicas that the fault took an autoscaler has asked for again; undefined if none. */
async function restoredByAutoscaler(
  live: V1Deployment | undefined,
  { to, deployments, mesh, kind }: Scaling,
  client: KubernetesClient,
  signal: AbortSignal,
) {
  const { original = to } = deployments.find(({ uid }) => uid === live?.metadata?.uid) ?? {};
  const replicas = live?.spec?.replicas ?? to;
  // A drill of a mesh is about the time without its control plane.
  if (mesh || !live || Math.min(original, replicas) <= to) return undefined;
  if (!(await isSizedByAutoscaler(client, kind ?? "deployment", live, signal))) return undefined;
  return replicas >= original ? "all" : "some";
}

const wasScaled = (ref: string, replicas: number, byAutoscaler: boolean): string =>
  `${ref} was scaled to ${replicas} by ${byAutoscaler ? "its autoscaler" : "someone else"}`;

export default defineFault({
  name: "deployment-scale",
  summary: "scales Deployments or Argo Rollouts up or down",
  undoneBy: "restoring the original number of replicas",
  triesUndo: true,
  timeouts: { undoMs: (state) => (state?.mesh ? outageUndoMs : 60_000) },
  notes: [
    "If the workload grows after the plan is made, scaling it down could remove more replicas than the limits or an approval allow. The fault then removes only as many as were planned, and the verdict says so. With `to: 0`, it always removes all replicas.",
    "If a HorizontalPodAutoscaler or KEDA restores all the replicas that the fault took, that counts as recovery. A HorizontalPodAutoscaler leaves a workload with 0 replicas alone, but KEDA doesn't. If you scale a mesh's control plane to 0, it has to stay down for the whole fault, so pause any autoscaler that would restore it. On some clusters, such as GKE and k3s, firedrill can only recognise the autoscaler's changes if it may get and list horizontalpodautoscalers.",
    "With `select.mesh` and `to: 0`, the fault takes down that part of the mesh's control plane, and the undo gets 5m. The effect only shows when one of the selected pods has to be replaced, so add a `pod-kill` or a `rollout-restart` that starts `after` this fault.",
  ],
  example: { to: 1, for: "2m", select: { namespace: "shop", owner: "deployment/web" } },
  schema: z.strictObject({ to: z.int().min(0).default(0).describe("The number of replicas") }),
  selects: [...workloadSelects, "mesh"],
  needs: ["kubernetes"],
  permissions: {
    rbac: [...inventoryRules, inNamespaces("apps", ["deployments"], ["get", "patch"])],
    optionalRbac: [...webhookRules, inNamespaces("autoscaling", ["horizontalpodautoscalers"], ["get", "list"])],
  },
  kubernetes: {
    controlPlaneRbac: [
      ...webhookRules,
      inNamespaces("", ["events"], ["list"]),
      inNamespaces("", ["pods/eviction"], ["create"]),
    ],
    rbacFor: rolloutRules,
  },
  wording: { participle: "rescaled" },
  isSelfVerifying: true,
  ...marks.recovery,

  async prepare(spec, context): Promise<Scaling & { readonly podStarts?: PodStarts }> {
    // Linkerd's parts need each other to start.
    if (spec.select?.mesh === "control-plane") {
      const reason = `select.mesh is control-plane, but ${spec.kind} takes one part: discovery, identity or injector`;
      throw ExpectedError.ofFault(spec.id, reason);
    }
    const controlPlane = spec.select?.mesh && pickControlPlane(spec, context);
    refuseCustomOwner(spec, context, "and an operator may delete the data of the replicas that it removes");
    const rollouts = controlPlane ? undefined : await pickRollouts(spec, context);
    const picked =
      controlPlane?.parts ??
      rollouts ??
      pickWorkloads(spec, context, "Deployment", (matching) => {
        const deployments = matching.filter(({ kind }) => kind === "deployment");
        // Scaling to the current count would prove nothing.
        const other = deployments.filter(({ desired }) => desired !== spec.to);
        return other.length > 0 ? other : deployments;
      });
    const changed = picked.filter(({ desired }) => desired !== spec.to);
    const checks = await Promise.all((spec.to === 0 ? changed : []).map((one) => checkWebhooks(one, context))).catch(
      (error: unknown) => {
        // One namespace's rights don't show webhooks.
        if (isForbidden(error) && !controlPlane) return [];
        throw error;
      },
    );
    const plan: DraftPlan = {
      targets: picked.map((one) => ({
        ...workloadTarget(one, Math.max(0, one.desired - spec.to)),
        survives: true as const,
      })),
      ...(spec.to === 0 && { hitsWholeService: true as const }),
      says: `scale ${picked.map(({ ref, namespace, desired }) => `${ref} in ${namespace} from ${desired}`).join(", ")} to ${spec.to} (undone by restoring the original count)`,
      participle: `scaled to ${spec.to}`,
      ...(picked.length === 1 && { how: `from ${count(picked[0]!.desired, "replica")}` }),
      objections: [
        ...(changed.length > 0
          ? []
          : [
              `${picked.map(({ ref }) => ref).join(", ")} ${picked.length === 1 ? "has" : "have"} ${count(spec.to, "replica")} already: nothing would change`,
            ]),
        ...changed.flatMap((one) => marks.objection(one.ref, one) ?? []),
        ...(rollouts ?? []).flatMap((one) => whyNotScalable(one, context) ?? []),
        ...checks.flatMap(({ objections }) => objections),
        ...(controlPlane && spec.select?.mesh === "discovery" && spec.for !== undefined
          ? await whyTooShort(controlPlane, spec.for, context)
          : []),
      ],
    };
    const state: Scaling = {
      to: spec.to,
      ...(rollouts && { kind: "rollout" }),
      deployments: changed.map(({ namespace, name, uid, desired: original }) => ({ namespace, name, uid, original })),
    };
    const draft = controlPlane ? withWholeMesh(plan, controlPlane, context) : plan;
    if (!controlPlane || !checks[0]) {
      context.plan(draft);
      return state;
    }
    const { plan: outage, mesh, podStarts } = await planOutage(draft, controlPlane, checks[0].webhooks, context);
    context.plan(await withAdvice(outage, spec.select!.mesh!, controlPlane.selected, context));
    return { ...state, mesh, podStarts };
  },

  withinPlan(spec, was, is) {
    const [[before], [after, ...others]] = [was.deployments, is.deployments];
    // With 0, the point is that none is left.
    if (was.to === 0 || !before || before.uid !== after?.uid || others.length > 0) return undefined;
    const grown = after.original - before.original;
    return grown > 0 && before.original > was.to ? { ...spec, to: was.to + grown } : undefined;
  },

  async preflight(_settings, context) {
    const { state } = context;
    for (const { namespace, name, uid, original } of state.deployments) {
      const ref = { resource: resourceOf(state), namespace, name };
      const scaleTo = (replicas: number) => marks.removal({ uid }, { spec: { replicas } });
      await preflightPatch("its undo", ref, scaleTo(original), context);
      await preflightPatch("it", ref, scaleTo(state.to), context);
    }
  },

  async inject(_settings, context) {
    const { to, deployments, mesh } = context.state;
    for (const deployment of deployments) {
      const { namespace, name, uid } = deployment;
      await context.strike([uid], () => marks.annotate(deployment, context, { spec: { replicas: to } }));
      if (mesh) await waitUntilDown({ namespace, name }, context.planned.waitsMs ?? 0, context);
    }
  },

  /**
   * The controller must have created or deleted the pods; something else may have scaled the Deployment again first.
   */
  async isActive(_settings, context) {
    const { targets, state, world, signal } = context;
    const { to, podStarts, kind = "deployment" } = state;
    const untested = podStarts && (await whyUntested(podStarts, context));
    const client = await world.kubernetes();
    return Promise.all(
      targets.map(async ({ id, name, namespace }) => {
        const live = await client.find<V1Deployment>({ resource: resourceOf(state), namespace, name }, { signal });
        const { all: pods, ready, observed: isSeen } = replicaCountsOf(kind, live);
        const restored = await restoredByAutoscaler(live, state, client, signal);
        if (restored)
          return {
            id,
            // It may act before the first check, or even before any pod has gone.
            active: ready <= to,
            inForce: true,
            isHealed: restored === "all",
            says: wasScaled(`${kind}/${name}`, live!.spec!.replicas!, true),
          };
        return {
          id,
          active: live?.metadata?.uid === id && isSeen && pods === to && !untested,
          inForce: live?.spec?.replicas === to,
          says: `${kind}/${name} has ${count(pods, "pod")}${untested && pods === to ? `, but ${untested}` : ""}`,
        };
      }),
    );
  },

  async undo(_settings, context) {
    const { state, signal } = context;
    const { to, deployments, mesh, kind = "deployment" } = state;
    if (deployments.length === 0) return "nothing to scale back: all already had this many replicas";
    const client = await context.world.kubernetes();
    const own = await marks.findMarked<V1Deployment>(context, ({ spec }) => spec?.replicas === to);
    if (own.length === 0) return "nothing to scale back: no Deployment has the annotations of this run";
    const said: string[] = [];
    for (const { ref, object, entry } of own) {
      const { original } = entry;
      const now = object.spec?.replicas ?? 1;
      const ours = now === to;
      const restored = await restoredByAutoscaler(object, state, client, signal);
      const change = ours ? { spec: { replicas: original } } : {};
      // The marks stay until the mesh works again, so that a sweep can finish the job.
      const patch = mesh ? { metadata: ifUnchanged(object), ...change } : marks.removal(ifUnchanged(object), change);
      const { spec } = await client.merge<V1Deployment>(ref, patch, { signal });
      if (ours && spec?.replicas !== original)
        throw new Error(`${kind}/${ref.name} has ${spec?.replicas} replicas, not ${original}`);
      context.progress?.done(ref.uid);
      const others = wasScaled(`${kind}/${ref.name}`, now, restored !== undefined);
      if (!ours && now !== original && restored !== "all") context.notAsBefore?.(others);
      const isBack = ours || (mesh && now === original);
      said.push(isBack ? `${kind}/${ref.name} has ${count(original, "replica")} again` : `${others}: left unchanged`);
      if (!mesh) continue;
      said.push(...(await endOutage(object, mesh, context)));
      await marks.remove({ ref }, context);
    }
    return said.join("; ");
  },

  byHand: ({ deployments, kind = "deployment" }, { environment, isPending }) =>
    deployments
      .filter(({ uid }) => isPending(uid))
      .map(({ namespace, name, original }) =>
        kubectl(environment, "-n", namespace, "scale", `${kind}/${name}`, `--replicas=${original}`),
      ),
});
