import type { Select } from "../../scenarios/select.ts";
import { count, type Target } from "../core/index.ts";
import { isNodeOf, leaderOf, matchPods, type Prediction, type PredictionInput } from "../kinds/index.ts";
import { namesOf, wantedOfThoseThere, type AtLeast } from "./counts.ts";

/**
 * Predicts the outcome for something that needs an etcd majority.
 *
 * @param waits whether it is also down during a leader election
 */
export function majorityPrediction(
  { quorum, inventory, hit, killed }: PredictionInput,
  waits: boolean,
): Prediction | undefined {
  if (!quorum) return undefined;
  if (hit.length > 0 && hit.every(isRefusing))
    return { down: "no", says: "every member stays up and only refuses writes" };
  const { voters, down, taken, needed, holds } = quorum;
  const left = `${voters - down - taken} of ${count(voters, "voter")} are left, and ${needed} are needed`;
  if (!holds) return { down: killed.length === hit.length ? "yes" : "perhaps", says: left };
  const leader = leaderOf(inventory);
  const leads = inventory.etcd?.members.find(({ id }) => id === leader);
  const isHit =
    taken > 0 &&
    (leads === undefined ||
      hit.some(({ id, etcdMember }) => etcdMember === leads.id || id === leads.instanceId || etcdMember === undefined));
  if (waits && isHit) return { down: "perhaps", says: "the leader may be hit, which would force an election" };
  return { down: "no", says: left };
}

/** Predicts the outcome for writes while etcd refuses them; undefined if no fault makes it do so. */
export function refusalPrediction({ hit }: PredictionInput): Prediction | undefined {
  return hit.some(isRefusing) ? { down: "yes", says: "etcd refuses all writes" } : undefined;
}

/** When the member itself is hit, rather than its machine or process, it stays up and refuses writes. */
function isRefusing({ kind }: Target): boolean {
  return kind === "member";
}

/**
 * Predicts the outcome for something that needs all of these.
 *
 * @param isDown whether a surviving target counts as down during the fault
 */
export function eachPrediction(
  ids: ReadonlySet<string>,
  { hit, killed }: Pick<PredictionInput, "hit" | "killed">,
  isDown = ({ silenced }: Target): boolean => silenced === true,
): Prediction {
  const among = (targets: readonly Target[]): Target[] =>
    targets.filter((target) => !isRefusing(target) && ids.has(target.machine ?? target.id));
  const [lost, silenced, touched] = [among(killed), among(hit.filter(isDown)), among(hit)];
  if (touched.length === 0) return { down: "no", says: "no fault hits what its probe watches" };
  if (lost.length === 0 && silenced.length > 0)
    return { down: "yes", says: `unresponsive: ${namesOf(silenced.map(({ name }) => name))}` };
  return lost.length > 0
    ? {
        down: "yes",
        says: `down until ${namesOf(lost.map(({ name }) => name))} ${lost.length === 1 ? "is" : "are"} replaced`,
      }
    : { down: "perhaps", says: `hit: ${namesOf(touched.map(({ name }) => name))}` };
}

/** Predicts the outcome for a required number of pods, counting those hit directly and those on nodes that are hit. */
export function podsPrediction(
  select: Select,
  atLeast: AtLeast | undefined,
  { inventory, hit, killed }: PredictionInput,
): Prediction | undefined {
  // The inventory only has the namespaces that faults hit, and says nothing about others.
  const meant = inventory.kubernetes ? matchPods(inventory.kubernetes, select) : [];
  // Pods that are normally set apart count if there are no others.
  const onlyApart = meant.every(({ apart }) => apart);
  const pods = meant.filter(({ ready, apart }) => ready && (onlyApart || !apart));
  if (pods.length === 0 || hit.some(({ kind }) => kind === "workload")) return undefined;
  const without = (targets: readonly Target[]): number => {
    const ids = new Set(targets.map(({ id }) => id));
    const nodes = new Set(
      targets.flatMap(({ kind, name, node }) =>
        kind === "node" ? [name] : kind === "instance" && node !== undefined ? [node] : [],
      ),
    );
    for (const node of inventory.kubernetes?.nodes ?? [])
      if (targets.some((target) => isNodeOf(target, node))) nodes.add(node.name);
    return pods.filter(({ uid, node }) => !ids.has(uid) && !nodes.has(node ?? "")).length;
  };
  const wanted = wantedOfThoseThere(atLeast, pods.length);
  const left = `${without(hit)} of ${count(pods.length, "pod")} ${without(hit) === 1 ? "is" : "are"} not hit`;
  if (without(hit) >= wanted) return { down: "no", says: `${left}, which is enough` };
  return {
    down: without([...killed, ...hit.filter(({ silenced }) => silenced)]) < wanted ? "yes" : "perhaps",
    says: `${left}; down until ${wanted} ${wanted === 1 ? "is" : "are"} ready`,
  };
}
