import { podsUnder, withStatus, workloadIdOf } from "../../../kubernetes-model/index.ts";
import type { SeenPod, SeenTargetGroup, Snapshot } from "../../snapshot.ts";
import type { Draft } from "./draft.ts";
import { podsBehind, withEndpoints } from "./services.ts";
import { webhooksOn } from "./webhooks.ts";

/** Brings up to date what follows from pods. What the change doesn't touch stays as it was read. */
export function updateDependents({ before, after }: Draft): void {
  const [had, has] = [new Set(before.pods), new Set(after.pods)];
  const touched = [...before.pods, ...after.pods].filter((pod) => had.has(pod) !== has.has(pod));
  const unchanged = new Set([...before.services, ...before.budgets]);
  after.services = after.services.map((one) =>
    unchanged.has(one) && podsBehind(one, after, touched).length === 0 ? one : withEndpoints(one, after),
  );
  after.budgets = after.budgets.map((one) =>
    unchanged.has(one) && podsUnder(one, after, touched).length === 0 ? one : withStatus(one, after),
  );
  if (after.admission) after.webhooks = webhooksOn(after, after.admission);
  if (after.targetGroups) {
    const [old, now] = [Map.groupBy(before.pods, workloadIdOf), Map.groupBy(after.pods, workloadIdOf)];
    const nodesOf = (pods: readonly SeenPod[] = []): string =>
      pods
        .map(({ node = "" }) => node)
        .sort()
        .join();
    const moved = new Map(
      [...old].flatMap(([id, pods]) => (nodesOf(pods) === nodesOf(now.get(id)) ? [] : [[id, now.get(id) ?? []]])),
    );
    after.targetGroups = after.targetGroups.map((group) => withTargets(group, moved));
  }
  if (after.brokers) moveBrokers(after, touched);
}

/** New pods are registered by whatever registered the old ones. */
function withTargets(group: SeenTargetGroup, moved: ReadonlyMap<string, readonly SeenPod[]>): SeenTargetGroup {
  if (!group.targets?.some(({ workload = "" }) => moved.has(workload))) return group;
  const targets = [...Map.groupBy(group.targets, ({ workload = "" }) => workload)].flatMap(([workload, own]) => {
    const { state } = own.find((target) => target.state === "healthy") ?? own[0]!;
    return (
      moved
        .get(workload)
        ?.flatMap(({ name, node, ready }) => (ready ? [{ id: name, on: node, workload, state }] : [])) ?? own
    );
  });
  return { ...group, targets };
}

/** A broker goes with its pod, and without one its copies are lost. */
function moveBrokers(after: Snapshot, touched: readonly SeenPod[]): void {
  const nameOf = ({ namespace, name }: SeenPod): string => `${namespace}/${name}`;
  const names = new Set(touched.map(nameOf));
  const nodeOf = new Map(after.pods.map((pod) => [nameOf(pod), pod.node]));
  const gone = new Set<string>();
  after.brokers = after.brokers!.map((broker) => {
    if (!names.has(broker.pod ?? "")) return broker;
    const on = nodeOf.get(broker.pod!);
    if (on === undefined) gone.add(broker.name);
    return { ...broker, on: on ?? broker.on };
  });
  after.topics &&= after.topics.map((topic) => ({
    ...topic,
    inSync: topic.inSync.map((own) => own.filter((name) => !gone.has(name))),
  }));
}
