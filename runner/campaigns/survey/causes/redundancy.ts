/** Settings that leave no pod to serve, or let none go. They show in the cluster's state, so they need no run. */
import { hasKind, isDaemon } from "../../../core/index.ts";
import { blocksEvictions, budgetOf, isReady, stopsAllPods, strategyOf } from "../../../kubernetes-model/index.ts";
import type { V1PodDisruptionBudget } from "../../../platform/index.ts";
import type { Cause, Fix } from "./cause.ts";
import type { Configuration } from "./configuration.ts";
import { command, fixOf, managerOf, mergePatch, noFix, workloadFix } from "./fix.ts";
import { pinOf, spreadStep } from "./spread.ts";
import { stateSignOf } from "./state.ts";
import type { Timeline } from "./timeline.ts";

export function redundancyCauses(
  failure: string,
  configuration: Configuration,
  timeline: Timeline | undefined,
): Cause[] {
  const blocking = failure === "evicted" && !timeline?.stops.length ? blockingBudgets(configuration) : [];
  const stuck = failure === "rollout" && timeline?.stops.length === 0 && stuckRollout(configuration);
  if (stuck) return [stuck];
  if (timeline?.failures.length === 0) return blocking;
  // A Deployment can start a second pod for a rollout.
  if (failure === "rollout" && hasKind(configuration.ref, "deployment")) return stopsAll(configuration, timeline);
  if (configuration.replicas === 1 && !isDaemon(configuration)) return [...blocking, oneReplica(configuration)];
  // If a run left some pods alone, they were not all in one zone then, wherever they are now.
  const hitAll = !timeline || timeline.hit.length >= configuration.replicas;
  return failure === "zone-lost" && hitAll ? oneZone(configuration) : blocking;
}

function oneReplica(configuration: Configuration): Cause {
  const autoscaler = configuration.autoscaler?.metadata?.name;
  return { code: "one-replica", ...(autoscaler !== undefined && { autoscaler }), fix: scaleFix(configuration, 2) };
}

export function scaleFix(configuration: Configuration, replicas: number): Fix {
  const { autoscaler, ref, server } = configuration;
  const state = stateSignOf(configuration) ?? (server?.isPlainTcp ? "unknown" : undefined);
  if (state) return { ...noFix, state };
  const steps = [
    autoscaler &&
      mergePatch(`hpa/${autoscaler.metadata?.name}`, {
        minReplicas: replicas,
        maxReplicas: Math.max(replicas, autoscaler.spec.maxReplicas),
      }),
    (configuration.replicas === 1 && spreadStep(configuration, { replicas })) || mergePatch(ref, { replicas }),
  ];
  return {
    ...workloadFix(configuration, ...steps.filter((one) => one !== undefined)),
    ...(autoscaler && managerOf(autoscaler)),
  };
}

function oneZone(configuration: Configuration): Cause[] {
  const { pods, nodes, volumes } = configuration;
  const ready = pods.filter(isReady);
  const [zone, ...others] = new Set(ready.map(({ spec }) => nodes.find(({ name }) => name === spec?.nodeName)?.zone));
  if (!zone || others.length > 0 || ready.length < configuration.replicas) return [];
  const pinnedBy = volumes.some((volume) => volume?.spec?.nodeAffinity) ? "volumes" : pinOf(configuration);
  const state = pinnedBy === "volumes" ? "volume" : stateSignOf(configuration);
  // The pods of a StatefulSet keep their names when they move, and have nothing else to lose.
  const mayMove = state === undefined || state === "statefulset";
  const spread = mayMove && spreadStep(configuration);
  const fix = spread ? workloadFix(configuration, spread) : { ...noFix, ...(!mayMove && { state }) };
  return [{ code: "one-zone", zone, replicas: ready.length, ...(pinnedBy && { pinnedBy }), fix }];
}

function blockingBudgets(configuration: Configuration): Cause[] {
  const { budgets, replicas } = configuration;
  return budgets.flatMap((budget): Cause[] => {
    const seen = budgetOf(budget);
    if (!blocksEvictions(seen)) return [];
    return [
      { code: "budget-blocks", budget: seen.name, setting: seen.says, replicas, fix: budgetFix(configuration, budget) },
    ];
  });
}

function budgetFix(configuration: Configuration, budget: V1PodDisruptionBudget): Fix {
  const { budgets, replicas } = configuration;
  // Such a budget may guard a quorum or a primary.
  const state = stateSignOf(configuration);
  if (state) return { ...noFix, state };
  // The API evicts no pod that has two budgets, whatever they allow. A shared one may guard another workload's only pod.
  if (budgets.length > 1 || (budget.status?.expectedPods ?? 0) > replicas) return noFix;
  // Letting the only pod go would turn a refusal into an outage.
  const before = replicas === 1 ? scaleFix(configuration, 2) : noFix;
  if (replicas === 1 && before.commands.length === 0) return noFix;
  const ref = `pdb/${budget.metadata?.name}`;
  const { commands, manifest = [] } = fixOf(configuration, [
    mergePatch(ref, { ...(budget.spec?.minAvailable !== undefined && { minAvailable: null }), maxUnavailable: 1 }),
    command(configuration, "wait", ref, "--for=condition=DisruptionAllowed"),
  ]);
  return {
    ...before,
    commands: [...before.commands, ...commands],
    manifest: [...(before.manifest ?? []), ...manifest],
    ...managerOf(budget),
  };
}

function stuckRollout(configuration: Configuration): Cause | undefined {
  const { pods, replicas, ref } = configuration;
  const [waiting] = pods.flatMap(({ metadata, status }) =>
    (status?.conditions ?? [])
      .filter(({ reason }) => reason === "Unschedulable")
      .map(({ message = "" }) => ({ pod: metadata!.name!, why: message.split(". ")[0]! })),
  );
  if (!waiting || !hasKind(ref, "deployment")) return undefined;
  // An old pod that leaves a cordoned node makes no room, and the only pod must not leave at all.
  const makesRoom = /anti-affinity|free ports|Insufficient/.test(waiting.why) && !/unschedulable/.test(waiting.why);
  const strategy = { rollingUpdate: { maxUnavailable: 1, maxSurge: 0 } };
  const isSafe = makesRoom && replicas > 1 && !stateSignOf(configuration);
  return {
    code: "rollout-stuck",
    ...waiting,
    fix: isSafe ? workloadFix(configuration, mergePatch(ref, { strategy })) : noFix,
  };
}

function stopsAll(configuration: Configuration, timeline: Timeline | undefined): Cause[] {
  const { object, replicas, ref } = configuration;
  const present = strategyOf("deployment", object?.spec);
  if (!object || !stopsAllPods(ref, present, replicas)) return [];
  const { type, maxUnavailable, maxSurge } = present;
  // Without a surge, one pod stops even if maxUnavailable comes to 0.
  const limit = stopsAllPods(ref, { ...present, maxSurge: "1" }, replicas)
    ? `maxUnavailable: ${maxUnavailable}`
    : `maxSurge: ${maxSurge}`;
  if (timeline && timeline.stops.filter(({ atMs }) => atMs < Math.min(...timeline.readyMs)).length < replicas)
    return [];
  const strategy = { type: "RollingUpdate", rollingUpdate: { maxUnavailable: 0, maxSurge: "25%" } };
  // A surge is one more pod, if only for a while.
  const state = stateSignOf(configuration);
  return [
    {
      code: "rollout-stops-all",
      setting: type === "Recreate" ? "type: Recreate" : limit,
      fix: state ? { ...noFix, state } : workloadFix(configuration, mergePatch(ref, { strategy })),
    },
  ];
}
