/** What both ways of taking a dependency away from pods share: the plan, which chooses one, and the last check. */
import type { FaultSpec } from "../../../../scenarios/schema.ts";
import { listed, type FaultPlan, type Pod } from "../../../core/index.ts";
import { clusterOf, pickPods, podTarget, type ObserveContext, type PlanContext } from "../../../kinds/index.ts";
import { networkImage, ownerOf, resources, type V1Pod } from "../../../platform/index.ts";
import { alreadyAnnotated } from "../../../undoing/index.ts";
import { helperStartMs } from "../../kubernetes/containers/ephemeral-containers.ts";
import { podNames } from "../../kubernetes/objects/pods.ts";
import { cutWithinMs, planPolicy } from "./by-policy.ts";
import { beforeSchema, findDestination, type Destination } from "./destination.ts";
import { whyNoHelper } from "./in-pods.ts";
import { pickLeastRestarted, planRestart, type Restart } from "./restart.ts";
import { dependencyName, describeFailure, storedFailure, type Failure } from "./settings.ts";

const isSibling = (
  a: Partial<Pick<Pod, "workload">> & { readonly namespace?: string | undefined },
  b: typeof a,
): boolean => a.workload !== undefined && a.workload === b.workload && a.namespace === b.namespace;

export async function planInPods(spec: FaultSpec & Failure, context: PlanContext): Promise<FaultPlan> {
  const { world, inventory, lastsMs } = context;
  const failure = storedFailure.parse(spec);
  const picked = spec.restart ? await pickLeastRestarted(spec, context) : pickPods(spec, context);
  const destinations: Record<string, Destination> = {};
  for (const { namespace } of picked) destinations[namespace] ??= await findDestination(spec.to, namespace, context);
  const checks = await Promise.all(picked.map((pod) => checkPod(pod, failure, context)));
  const usable = picked.filter((_pod, index) => !checks[index]!.isUnusable);
  const isGone = Object.values(destinations).some(({ peers }) => peers.length === 0);
  const noHelper = spec.via === "network-policy" ? [] : await Promise.all(usable.map((pod) => whyNoHelper(pod, world)));
  const closed = [...new Set(noHelper.flat())];
  const triesPolicy =
    spec.via === undefined ? closed.length > 0 && failure.mode === "hang" : spec.via === "network-policy";
  const policy = triesPolicy && !isGone ? await planPolicy(usable, destinations, failure, world) : undefined;
  const isByPolicy = policy !== undefined && (policy.refusals.length === 0 || spec.via !== undefined);

  const others = clusterOf(inventory, spec.id).pods.filter(
    (pod) => pod.ready && !pod.terminating && !picked.includes(pod),
  );
  const whole = picked.filter((pod) => !others.some((other) => isSibling(pod, other))).map(({ uid }) => uid);
  const pods = picked.map(({ namespace, name, uid }, index) => ({
    namespace,
    name,
    uid,
    ...(checks[index]!.restart && { restart: checks[index]!.restart }),
  }));
  const restart = spec.restart ? ", then kill the application so that it starts that way" : "";
  const effect = `${podNames(picked)} so that ${describeFailure(failure)}${restart}`;
  const common = {
    targets: picked.map((pod) => ({ ...podTarget(pod), survives: true as const })),
    objections: [
      ...new Set([
        ...checks.flatMap(({ refused }) => refused ?? []),
        ...(isByPolicy ? [] : closed),
        ...(policy?.refusals ?? []),
      ]),
      ...(isGone ? [`${dependencyName(spec.to)} has no address and no endpoints, so it is gone already`] : []),
    ],
  };
  if (isByPolicy)
    return {
      ...common,
      says: `create a NetworkPolicy for ${effect} (new pods are not covered; undone by deleting it)`,
      waitsMs: cutWithinMs + (spec.restart ? helperStartMs : 0),
      undo: { fault: spec.id, lastsMs, types: ["Egress"], pods },
      before: { destinations, whole, ...policy.before },
      warnings: [...policy.warnings, ...(policy.keepsConnections ? closed : [])],
    };
  const [image] = networkImage(world.environment.observers).split("@");
  return {
    ...common,
    says: `add packet rules to ${effect} (from an ephemeral container, which runs ${image} as root with NET_ADMIN, and whose entry stays in the pod; new pods are not covered; undone by removing the rules, which that container does itself if necessary)`,
    waitsMs: helperStartMs,
    undo: { fault: spec.id, lastsMs, pods },
    before: { destinations, whole },
  };
}

/** Changes nothing. */
async function checkPod(
  pod: Pod,
  { restart }: Failure,
  context: PlanContext,
): Promise<{ readonly refused?: string; readonly isUnusable?: true; readonly restart?: Restart }> {
  const { namespace, name } = pod;
  const refuse = (refused: string) => ({ refused, isUnusable: true as const });
  if (pod.hostNetwork)
    return refuse(
      `${name} uses its node's network, so the rules would hit the whole node; if that is intended, select the machine`,
    );
  const live = await (await context.world.kubernetes()).find<V1Pod>({ resource: resources.pods, namespace, name });
  if (live?.status?.phase !== "Running") return refuse(`${name} is not running`);
  const marked = alreadyAnnotated(`pod ${name}`, live.metadata?.annotations);
  if (marked !== undefined) return refuse(marked);
  return restart ? planRestart(pod, live, context) : {};
}

/** What has let pods reach the dependency although the fault was in force. */
export async function lapsesInPods(
  { targets, settings, before }: FaultPlan,
  context: ObserveContext,
): Promise<string[]> {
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
}
