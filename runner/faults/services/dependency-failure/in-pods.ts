import { z } from "zod";
import { allFinished, commandLines, type Pod } from "../../../core/index.ts";
import type { ActiveCheck, FaultDefinition } from "../../../kinds/index.ts";
import {
  deletePodsByHand,
  kubectlAsAdministrator,
  markingErrors,
  networkImage,
  resources,
  withErrors,
  type V1Pod,
  type World,
} from "../../../platform/index.ts";
import { annotationMarks } from "../../../undoing/index.ts";
import { preflightMarks } from "../../kubernetes/objects/dry-runs.ts";
import {
  breaksPodSecurity,
  helpersIn,
  helperStartMs,
  isPodSecurity,
  tryHelper,
} from "../../kubernetes/containers/ephemeral-containers.ts";
import { podRefSchema, readPod } from "../../kubernetes/objects/pods.ts";
import { timerSeconds } from "../../kubernetes/containers/signal-way.ts";
import { lapsesInPods, type Coverage } from "./lapses.ts";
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
import type { failureSchema } from "./settings.ts";

export const podSchema = podRefSchema.extend({ restart: restartSchema.optional() });
const record = z.strictObject({ pods: z.array(podSchema) });
type PodsRecord = z.output<typeof record>;
export type PodsState = PodsRecord & Coverage;

const marks = annotationMarks({ record, mark: z.object({}), changes: { list: "pods", resource: resources.pods } });

/** The way of `dependency-failure` that sets packet rules in pods. */
export const inPods = {
  ...marks.recovery,
  record,
  preflight: preflightMarks,
  finalCheck: lapsesInPods,

  async inject(failure, context) {
    const { fault, run, state } = context;
    const pods = await marks.annotatePods(context);
    context.allMarked?.();
    const key = helperKey(run.id, fault);
    // Helpers take their time to start, and all pods should lose the dependency together.
    const prepared = await allFinished(
      pods.map(async (pod) => ({
        pod,
        helper: await startHelper(pod, key, context),
        kill: pod.restart && (await prepareRestart(pod, pod.restart, context)),
      })),
    );
    await allFinished(
      prepared.map(async ({ pod, helper, kill }) => {
        const { begin } = dependencyScripts(key, failure, state.destinations[pod.namespace]!);
        await context.strike([pod.uid], () =>
          runInHelper(helper, pod, withTimer(begin, timerSeconds(context)), context),
        );
        await kill?.();
      }),
    );
  },

  async isActive(failure, context) {
    const { fault, run, targets, state } = context;
    const key = helperKey(run.id, fault);
    return Promise.all(
      targets.map(async (target): Promise<ActiveCheck> => {
        const { id, name } = target;
        const pod = state.pods.find(({ uid }) => uid === id)!;
        const live = await readPod(target, context);
        if (!live) return { id, active: false, says: `${name} is gone` };
        const helper = helpersIn(live, key).find(({ state }) => state?.running);
        if (!helper) return { id, active: false, says: `the ephemeral container in ${name} has ended` };
        if (pod.restart && restartOutcome(live, pod.restart).start === "not-restarted")
          return { id, active: false, isUnderway: true, says: `${pod.restart.container} of ${name} has not restarted` };
        const { seen } = dependencyScripts(key, failure, state.destinations[pod.namespace]!);
        const output = await runInHelper(helper.name, pod, markingErrors(seen), context, true);
        const [, result, says] = /^(took|idle|not) (.*)$/m.exec(output) ?? [];
        if (says === undefined) throw new Error(`the check in ${name} printed ${output || "nothing"}`);
        return {
          id,
          active: result === "took",
          inForce: result !== "not",
          says: `${name}: ${result === "took" ? says : withErrors(says, output)}`,
        };
      }),
    );
  },

  async undo(_failure, context) {
    const { fault, run, state } = context;
    const own = await marks.findMarked<V1Pod>(context);
    const said = await allFinished(
      state.pods.map(async (pod) => {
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
            endsItselfAfterMs: timerSeconds(context) * 1_000 + helperStartMs,
          });
        const counted = attempts ?? attemptsIn(timerOutput(live, helperKey(run.id, fault)));
        if (counted !== undefined)
          context.services?.recordUse?.({
            id: uid,
            name,
            attempts: counted,
            ...(restart && restartOutcome(live, restart)),
          });
        if (marked) await marks.remove(marked, context);
        return `${name}: ${attempts === undefined ? "no rules were left" : output}`;
      }),
    );
    return said.join("; ") || "no pod was hit";
  },

  byHand: ({ pods }, { environment, isPending }) =>
    deletePodsByHand(
      environment,
      pods.filter(({ uid }) => isPending(uid)),
    ),
} satisfies Partial<FaultDefinition<typeof failureSchema, PodsState, PodsRecord>>;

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
