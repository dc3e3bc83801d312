import { z } from "zod";
import { count, parseRef, type Target } from "../../../core/index.ts";
import {
  defineFault,
  inNamespaces,
  inventoryRules,
  pickControlPlane,
  pickWorkloads,
  workloadSelects,
  workloadTarget,
  type ObserveContext,
} from "../../../kinds/index.ts";
import { replicaCountsOf, strategyOf } from "../../../kubernetes-model/index.ts";
import { resources } from "../../../platform/index.ts";
import { retry } from "../../../undoing/index.ts";
import { withAdvice } from "../../mesh/control-plane/advice.ts";
import { withWholeMesh } from "../../mesh/control-plane/blast-radius.ts";
import { waitUntilRestarted } from "../../mesh/control-plane/control-plane-outage.ts";
import { shutdownRemedies } from "../objects/pod-remedies.ts";
import { isRollout, pickRollouts, refuseCustomOwner, restartProgress, rolloutRules } from "../workloads/rollouts.ts";
import { takenAtOnce, whyNothingRestarts, type Live } from "../workloads/update-strategy.ts";
import { requireAdmitted } from "../../undo-records.ts";

const resourceOf = {
  deployment: resources.deployments,
  statefulset: resources.statefulsets,
  daemonset: resources.daemonsets,
  rollout: resources.rollouts,
} as const;
const restartedBy = "firedrill.dev/restarted-by";
type Restartable = keyof typeof resourceOf;

const restartedAt = "kubectl.kubernetes.io/restartedAt";

export default defineFault({
  name: "rollout-restart",
  summary: "restarts the pods of workloads, as a rollout does",
  description:
    "It works like `kubectl rollout restart`, or sets `restartAt` if `select.owner` is an Argo Rollout. The drill's next fault can start while the rollout is still in progress. The workload only counts as recovered when the rollout has finished. With `select.mesh`, other faults wait until the old pods of the control plane are gone.",
  example: { select: { namespace: "shop", owner: "deployment/web" } },
  schema: z.strictObject({}),
  selects: [...workloadSelects, "mesh"],
  needs: ["kubernetes"],
  permissions: {
    rbac: [...inventoryRules, inNamespaces("apps", ["deployments", "statefulsets", "daemonsets"], ["get", "patch"])],
  },
  kubernetes: { rbacFor: rolloutRules },
  standardFailure: () => "rollout",
  wording: { participle: "restarted" },
  isSelfVerifying: true,

  async prepare(spec, context) {
    const { world } = context;
    refuseCustomOwner(spec, context, "and there is no standard way to restart one");
    const controlPlane = spec.select?.mesh && pickControlPlane(spec, context);
    const picked =
      controlPlane?.parts ??
      (await pickRollouts(spec, context)) ??
      pickWorkloads(spec, context, "Deployment, StatefulSet or DaemonSet", (matching) =>
        matching.filter(({ kind }) => kind in resourceOf && kind !== "rollout"),
      );
    const client = await world.kubernetes();
    const live = await Promise.all(picked.map((one) => client.find<Live>(refOf({ ...one, workload: one.ref }))));
    const pods = context.inventory.kubernetes!.pods.filter(({ namespace, workload }) =>
      picked.some((one) => one.namespace === namespace && one.ref === workload),
    );
    const isMeshed = pods.some(({ mesh }) => mesh);
    const taken = picked.map((one, index) => takenAtOnce(one, live[index]));
    const plan = {
      // No new pod may appear until another fault has brought the injector back.
      ...(isMeshed && { effectWithinMs: context.lastsMs }),
      targets: picked.map((one, index) => ({
        ...workloadTarget(one, taken[index]!),
        survives: true as const,
      })),
      says:
        `restart ${picked.map(({ ref, namespace }) => `${ref} in ${namespace}`).join(", ")}: every pod is replaced, at the pace that its update ` +
        `strategy allows (not undone); the drill continues once ${controlPlane ? "the old pods are gone" : "the rollout has started"}`,
      objections: picked.flatMap((one, index) => whyNothingRestarts(one, live[index]) ?? []),
    };
    const keepsServing = picked.every((one, index) => taken[index]! < one.desired);
    if (!controlPlane) return context.plan({ ...plan, ...(keepsServing && { remedies: shutdownRemedies(pods) }) });
    const inMesh = withWholeMesh({ ...plan, waitsMs: context.lastsMs }, controlPlane, context);
    context.plan(await withAdvice(inMesh, "control-plane", controlPlane.selected, context));
  },

  async preflight(_settings, context) {
    const annotations = restartAnnotations(context);
    for (const target of context.targets)
      await requireAdmitted("it", () => restart(target, annotations, context, { dryRun: true }), context);
  },

  async inject(_settings, context) {
    const { targets } = context;
    const { waitsMs } = context.planned;
    const annotations = restartAnnotations(context);
    for (const target of targets)
      await context.strike([target.id], () => retry(context, () => restart(target, annotations, context)));
    if (waitsMs !== undefined) await waitUntilRestarted(targets, annotations, waitsMs, context);
  },

  async isActive(_settings, { targets, world, signal, run }) {
    const client = await world.kubernetes();
    return Promise.all(
      targets.map(async (target) => {
        const { id, name, workload = name } = target;
        if (isRollout(workload)) {
          const { fresh } = await restartProgress(target, client, signal);
          return { id, active: fresh > 0, says: `${workload} has ${count(fresh, "new pod")}` };
        }
        const live = await client.find<Live>(refOf(target), { signal });
        const isOurs =
          live?.metadata?.uid === id && live.spec?.template.metadata?.annotations?.[restartedBy] === run.id;
        const { observed, updated } = replicaCountsOf(kindOf(target), live);
        const pods = isOurs && observed ? updated : 0;
        return {
          id,
          active: pods > 0,
          says: isOurs
            ? `${workload} has ${count(pods, "pod")} with the new template`
            : `${workload} now has a different template`,
        };
      }),
    );
  },

  /** Old pods go on serving beside new ones that never get ready, so counting pods is not enough. */
  async checkRecovery(_settings, { targets, world, signal }) {
    const client = await world.kubernetes();
    const unfinished = targets.map(async (target) => {
      const { id, name, namespace, workload = name } = target;
      const live = await client.find<Live>(refOf(target), { signal });
      const { all, updated } = replicaCountsOf(kindOf(target), live);
      const old = isRollout(workload)
        ? (await restartProgress(target, client, signal)).old
        : all - updated - strategyOf(kindOf(target), live?.spec).partition;
      return old > 0
        ? [{ id, says: `the rollout of ${workload} in ${namespace} still has ${count(old, "old pod")}` }]
        : [];
    });
    return (await Promise.all(unfinished)).flat();
  },
});

function refOf({ workload, namespace, name }: Pick<Target, "workload" | "namespace" | "name">) {
  return { resource: resourceOf[kindOf({ workload })], namespace, name };
}

function kindOf({ workload = "" }: { readonly workload?: string | undefined }): Restartable {
  return parseRef(workload).kind as Restartable;
}

/** No ownership marks: the pods would inherit them, and there is nothing to restore. */
function restartAnnotations({ clock, run }: ObserveContext) {
  return { [restartedAt]: new Date(clock.wall()).toISOString().replace(/\.\d+/, ""), [restartedBy]: run.id };
}

async function restart(
  target: Target,
  annotations: ReturnType<typeof restartAnnotations>,
  { world, signal }: ObserveContext,
  { dryRun = false } = {},
): Promise<void> {
  const { id: uid, workload } = target;
  const spec = isRollout(workload)
    ? { restartAt: annotations[restartedAt] }
    : { template: { metadata: { annotations } } };
  await (await world.kubernetes()).merge(refOf(target), { metadata: { uid }, spec }, { signal, dryRun });
}
