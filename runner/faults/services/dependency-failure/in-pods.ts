import { z } from "zod";
import { commandLines, type Pod } from "../../../core/index.ts";
import type { EffectCheck, Fault } from "../../../kinds/index.ts";
import {
  deletePodsByHand,
  isConflict,
  isGone,
  kubectlAsAdministrator,
  markingErrors,
  networkImage,
  resources,
  withErrors,
  type V1Pod,
  type World,
} from "../../../platform/index.ts";
import { annotationsFor, forgetPods, noAnnotations, ownAmong, retry, readLeft } from "../../../undoing/index.ts";
import { preflightMarks } from "../../kubernetes/objects/dry-runs.ts";
import {
  allFinished,
  breaksPodSecurity,
  helpersIn,
  helperStartMs,
  isPodSecurity,
  tryHelper,
} from "../../kubernetes/containers/ephemeral-containers.ts";
import { readPod } from "../../kubernetes/objects/pods.ts";
import { timerSeconds } from "../../kubernetes/containers/signal-way.ts";
import { beforeSchema } from "./destination.ts";
import {
  helperKey,
  helperSpec,
  removeRules,
  runInHelper,
  startHelper,
  timerOutput,
  withTimer,
} from "./network-helper.ts";
import { prepareRestart, restartOutcome, restartSchema } from "./restart.ts";
import { attemptsIn, dependencyScripts } from "./scripts.ts";
import { storedFailure, type Failure } from "./settings.ts";

export const podSchema = z.strictObject({
  namespace: z.string(),
  name: z.string(),
  uid: z.string(),
  restart: restartSchema.optional(),
});
const record = z.strictObject({ fault: z.string(), lastsMs: z.number(), pods: z.array(podSchema) });

/** The way of `dependency-failure` that sets packet rules in pods. */
export const inPods = {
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
        await retry(context, () => client.merge({ resource: resources.pods, namespace, name }, patch, { signal }));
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
        context.progress?.done(uid);
        const attempts = attemptsIn(output ?? "");
        if (attempts === undefined)
          context.hadEnded?.(`the rules in ${name} were already gone`, {
            endsItselfAfterMs: timerSeconds(planned) * 1_000 + helperStartMs,
          });
        const counted = attempts ?? attemptsIn(timerOutput(live, helperKey(run.id, fault)));
        if (counted !== undefined)
          context.services?.recordUse?.({
            id: uid,
            name,
            attempts: counted,
            ...(restart && restartOutcome(live, restart)),
          });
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

  byHand: (undoRecord, environment, _run, isPending) =>
    deletePodsByHand(
      environment,
      record.parse(undoRecord).pods.filter(({ uid }) => isPending(uid)),
    ),
} satisfies Partial<Fault<Failure>>;

/** Every reason why a pod can't get the helper that sets the rules. Changes nothing. */
export async function whyNoHelper(pod: Pod, world: World): Promise<string[]> {
  const { namespace, name } = pod;
  if (pod.mirror) return [`${name} is a static pod, which can't have ephemeral containers`];
  const helper = helperSpec("firedrill-dry-run", 1, networkImage(world.environment.observers));
  const refusal = await tryHelper(pod, helper, world);
  if (!refusal) return [];
  const isTooPrivileged =
    refusal.by === "rbac" ? await breaksPodSecurity(namespace, helper, world) : isPodSecurity(refusal.says);
  const allowing = kubectlAsAdministrator(
    world.environment,
    "label",
    "--overwrite",
    "namespace",
    namespace,
    "pod-security.kubernetes.io/enforce=privileged",
  );
  const ofPodSecurity = `Pod Security forbids that in ${namespace}. Use network-deny or route-error, or have a cluster administrator allow it for the time of the drill:${commandLines(allowing)}`;
  return [
    ...(refusal.by === "rbac" || !isTooPrivileged ? [refusal.says] : []),
    ...(isTooPrivileged ? [ofPodSecurity] : []),
  ].map((why) => `packet rules are set from an ephemeral container with NET_ADMIN; ${why}`);
}
