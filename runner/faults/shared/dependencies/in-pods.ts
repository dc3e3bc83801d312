import { z } from "zod";
import { listed, type Pod } from "../../../core/index.ts";
import {
  clusterOf,
  pickPods,
  podTarget,
  type EffectCheck,
  type Fault,
  type PlanContext,
} from "../../../kinds/index.ts";
import {
  isConflict,
  isGone,
  networkImage,
  ownerOf,
  markingErrors,
  resources,
  withErrors,
  type V1Pod,
} from "../../../platform/index.ts";
import {
  alreadyAnnotated,
  annotationsFor,
  deletePodsByHand,
  forgetPods,
  noAnnotations,
  ownAmong,
  patiently,
  readLeft,
} from "../../../undoing/index.ts";
import { allFinished, helpersIn, helperStartMs, tryHelper } from "../kubernetes/ephemeral-containers.ts";
import { podNames, readPod } from "../kubernetes/pods.ts";
import { timerSeconds } from "../kubernetes/signal-way.ts";
import { destinationSchema, findDestination, type Destination } from "./destination.ts";
import {
  helperKey,
  helperSpec,
  removeRules,
  runInHelper,
  startHelper,
  timerOutput,
  withTimer,
} from "./network-helper.ts";
import {
  pickLeastRestarted,
  planRestart,
  prepareRestart,
  restartOutcome,
  restartSchema,
  type Restart,
} from "./restart.ts";
import { attemptsIn, dependencyScripts } from "./scripts.ts";
import { dependencyName, describeFailure, storedFailure, type Failure } from "./settings.ts";
import { preflightMarks } from "../kubernetes/dry-runs.ts";

const podSchema = z.strictObject({
  namespace: z.string(),
  name: z.string(),
  uid: z.string(),
  restart: restartSchema.optional(),
});
const record = z.strictObject({ fault: z.string(), lastsMs: z.number(), pods: z.array(podSchema) });
const beforeSchema = z.object({
  /** By the namespace of the pods. */
  destinations: z.record(z.string(), destinationSchema),
  /** The uids of all pods of the workloads that are hit as a whole. */
  whole: z.array(z.string()),
});

const isSibling = (
  a: Partial<Pick<Pod, "workload">> & { readonly namespace?: string | undefined },
  b: typeof a,
): boolean => a.workload !== undefined && a.workload === b.workload && a.namespace === b.namespace;

/** The half of `dependency-failure` that hits pods. */
export const inPods = {
  async plan(spec, context) {
    const failure = storedFailure.parse(spec);
    const picked = spec.restart ? await pickLeastRestarted(spec, context) : pickPods(spec, context);
    const destinations: Record<string, Destination> = {};
    for (const { namespace } of picked) destinations[namespace] ??= await findDestination(spec.to, namespace, context);
    const checks = await Promise.all(picked.map((pod) => preflight(pod, failure, context)));
    const others = clusterOf(context.inventory, spec.id).pods.filter(
      (pod) => pod.ready && !pod.terminating && !picked.includes(pod),
    );
    const whole = picked.filter((pod) => !others.some((other) => isSibling(pod, other))).map(({ uid }) => uid);
    const [image] = networkImage(context.world.environment.observers).split("@");
    const restart = spec.restart ? ", then kill the application so that it starts that way" : "";
    return {
      targets: picked.map((pod) => ({ ...podTarget(pod), survives: true as const })),
      says: `add packet rules to ${podNames(picked)} so that ${describeFailure(failure)}${restart} (from an ephemeral container, which runs ${image} as root with NET_ADMIN, and whose entry stays in the pod; new pods are not covered; undone by removing the rules, which that container does itself if necessary)`,
      waitsMs: helperStartMs,
      undo: {
        fault: spec.id,
        lastsMs: context.lastsMs,
        pods: picked.map(({ namespace, name, uid }, index) => ({
          namespace,
          name,
          uid,
          ...(checks[index]!.restart && { restart: checks[index]!.restart }),
        })),
      },
      before: { destinations, whole },
      objections: [
        ...new Set(checks.flatMap(({ refused }) => refused ?? [])),
        ...(Object.values(destinations).some(({ peers }) => peers.length === 0)
          ? [`${dependencyName(spec.to)} has no address and no endpoints, so it is gone already`]
          : []),
      ],
    };
  },

  preflight: preflightMarks,

  async inject({ undo, settings, before }, context) {
    const planned = record.parse(undo);
    const { fault, lastsMs } = planned;
    const { destinations } = beforeSchema.parse(before);
    const client = await context.world.kubernetes();
    const { signal, run } = context;
    const gone: string[] = [];
    for (const { namespace, name, uid } of planned.pods) {
      const patch = { metadata: { uid, annotations: annotationsFor(fault, lastsMs, {}, context) } };
      try {
        await patiently(context, () => client.merge({ resource: resources.pods, namespace, name }, patch, { signal }));
      } catch (error) {
        if (!isGone(error) && !isConflict(error)) throw error;
        gone.push(uid);
        context.spare([uid], `${name} is gone`);
      }
    }
    await forgetPods(planned, gone, context);
    context.allMarked?.();
    const key = helperKey(run.id, fault);
    // Helpers take their time to start, and all pods should lose the dependency together.
    const prepared = await allFinished(
      planned.pods
        .filter(({ uid }) => !gone.includes(uid))
        .map(async (pod) => ({
          pod,
          helper: await startHelper(pod, key, context),
          kill: pod.restart && (await prepareRestart(pod, pod.restart, context)),
        })),
    );
    await allFinished(
      prepared.map(async ({ pod, helper, kill }) => {
        const { begin } = dependencyScripts(key, storedFailure.parse(settings), destinations[pod.namespace]!);
        await context.strike([pod.uid], () =>
          runInHelper(helper, pod, withTimer(begin, timerSeconds(planned)), context),
        );
        await kill?.();
      }),
    );
  },

  async observe({ targets, undo, settings, before }, context) {
    const { fault, pods } = record.parse(undo);
    const { destinations } = beforeSchema.parse(before);
    const key = helperKey(context.run.id, fault);
    return Promise.all(
      targets.map(async (target): Promise<EffectCheck> => {
        const { id, name } = target;
        const pod = pods.find(({ uid }) => uid === id)!;
        const live = await readPod(target, context);
        if (!live) return { id, took: false, says: `${name} is gone` };
        const helper = helpersIn(live, key).find(({ state }) => state?.running);
        if (!helper) return { id, took: false, says: `the ephemeral container in ${name} has ended` };
        if (pod.restart && restartOutcome(live, pod.restart).start === "not-restarted")
          return { id, took: false, isUnderway: true, says: `${pod.restart.container} of ${name} has not restarted` };
        const { seen } = dependencyScripts(key, storedFailure.parse(settings), destinations[pod.namespace]!);
        const output = await runInHelper(helper.name, pod, markingErrors(seen), context, true);
        const [, state, says] = /^(took|idle|not) (.*)$/m.exec(output) ?? [];
        if (says === undefined) throw new Error(`the check in ${name} printed ${output || "nothing"}`);
        return {
          id,
          took: state === "took",
          inForce: state !== "not",
          says: `${name}: ${state === "took" ? says : withErrors(says, output)}`,
        };
      }),
    );
  },

  async finalCheck({ targets, settings, before }, context) {
    const { to, mode } = storedFailure.parse(settings);
    const { destinations, whole } = beforeSchema.parse(before);
    const client = await context.world.kubernetes();
    const uncovered = ({ metadata, status }: V1Pod): string | undefined => {
      const pod = { namespace: metadata?.namespace, workload: ownerOf(metadata) };
      const isNew = status?.phase === "Running" && !metadata?.deletionTimestamp && !whole.includes(metadata?.uid ?? "");
      return isNew && targets.some((one) => whole.includes(one.id) && isSibling(one, pod)) ? metadata?.name : undefined;
    };
    const lapses: string[] = [];
    for (const [namespace, { peers }] of Object.entries(destinations)) {
      const [pods, now] = await Promise.all([
        client.all(resources.pods, { namespace }, uncovered, { signal: context.signal }),
        findDestination(to, namespace, context),
      ]);
      if (pods.length > 0) lapses.push(`${listed(pods)} started meanwhile, and could reach ${dependencyName(to)}`);
      const added = now.peers.find(({ host }) => !peers.some((old) => old.host === host));
      if (added && mode !== "unresolved") lapses.push(`${dependencyName(to)} got a new address, ${added.host}`);
    }
    return lapses;
  },

  async undo(undoRecord, context) {
    const planned = record.parse(undoRecord);
    const { fault, pods } = planned;
    const { signal, run } = context;
    const client = await context.world.kubernetes();
    const refs = pods.map(({ namespace, name, uid }) => ({ resource: resources.pods, namespace, name, uid }));
    const own = await ownAmong<V1Pod>(client, refs, fault, context);
    const said = await allFinished(
      pods.map(async (pod) => {
        const { uid, name, restart } = pod;
        const marked = own.find(({ ref }) => ref.uid === uid);
        // The helper's name shows whose rules they are, even without the annotations.
        const live = marked?.object ?? (await readPod({ ...pod, id: uid }, context));
        if (!live) return `${name} is gone`;
        const output = await removeRules(pod, live, helperKey(run.id, fault), context);
        const attempts = attemptsIn(output ?? "");
        if (attempts === undefined)
          context.hadEnded?.(`the rules in ${name} were already gone`, {
            endsItselfAfterMs: timerSeconds(planned) * 1_000 + helperStartMs,
          });
        const counted = attempts ?? attemptsIn(timerOutput(live, helperKey(run.id, fault)));
        if (counted !== undefined)
          context.recordUse?.({ id: uid, name, attempts: counted, ...(restart && restartOutcome(live, restart)) });
        if (marked) await client.merge(marked.ref, { metadata: { uid, annotations: noAnnotations } }, { signal });
        return `${name}: ${attempts === undefined ? "no rules were left" : output}`;
      }),
    );
    return said.join("; ") || "no pod was hit";
  },

  fromTags: (fault, things) => ({
    fault,
    lastsMs: 0,
    pods: readLeft(things, "pods", z.object({})).map(({ namespace = "", name, id: uid }) => ({ namespace, name, uid })),
  }),

  byHand: (undoRecord, environment) => [deletePodsByHand(environment, record.parse(undoRecord).pods)],
} satisfies Partial<Fault<Failure>>;

/** Changes nothing. */
async function preflight(
  pod: Pod,
  { restart }: Failure,
  context: PlanContext,
): Promise<{ readonly refused?: string; readonly restart?: Restart }> {
  const { world } = context;
  const { namespace, name } = pod;
  if (pod.hostNetwork)
    return {
      refused: `${name} uses its node's network, so the rules would hit the whole node; if that is intended, select the machine`,
    };
  if (pod.mirror) return { refused: `${name} is a static pod, which can't have ephemeral containers` };
  const live = await (await world.kubernetes()).find<V1Pod>({ resource: resources.pods, namespace, name });
  if (live?.status?.phase !== "Running") return { refused: `${name} is not running` };
  const marked = alreadyAnnotated(`pod ${name}`, live.metadata?.annotations);
  if (marked !== undefined) return { refused: marked };
  const refusal = await tryHelper(
    pod,
    helperSpec("firedrill-dry-run", 1, networkImage(world.environment.observers)),
    world,
  );
  if (!refusal) return restart ? planRestart(pod, live, context) : {};
  const why = refusal.says.includes("violates PodSecurity")
    ? `Pod Security forbids that in ${namespace}. Use network-deny or route-error, or have a cluster administrator allow it for the time of the drill: kubectl label --overwrite namespace ${namespace} pod-security.kubernetes.io/enforce=privileged`
    : refusal.says;
  return { refused: `packet rules are set from an ephemeral container with NET_ADMIN; ${why}` };
}
