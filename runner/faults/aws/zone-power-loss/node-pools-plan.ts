// Which of Karpenter's node pools are kept out of a zone, and whether they may be.
import { advice, commandLines, count, matchesPatterns, nodePoolKey, type Instance } from "../../../core/index.ts";
import type { Environment } from "../../../environment/index.ts";
import { inCluster, type PlanContext, type RbacRule } from "../../../kinds/index.ts";
import {
  kubectl,
  kubernetesRefusals,
  listNodeClaims,
  mayWe,
  meetsRequirement,
  resources,
  unlessGone,
  zoneLabel,
  type NodePool,
} from "../../../platform/index.ts";
import { alreadyAnnotated, denial } from "../../../undoing/index.ts";
import { fewNames } from "../instances/termination.ts";
import { chooseExclusion, zoneIdLabel } from "./node-pool-exclusion.ts";
import { nodePoolNames, type NodePoolsRecord } from "./node-pools.ts";

/** Only needed if a machine that is hit belongs to Karpenter; the plan then checks them. */
export const nodePoolRules: readonly RbacRule[] = [
  inCluster("", ["namespaces"], ["get"]),
  inCluster("", ["pods"], ["list"]),
  inCluster("karpenter.sh", ["nodepools"], ["get", "list", "patch"]),
  inCluster("karpenter.sh", ["nodeclaims"], ["list"]),
];

export interface NodePoolsPlan {
  /** Absent if no pool is changed. */
  readonly record?: NodePoolsRecord;
  /** A clause: `keep node pool default out of eu-west-1a (…)`. Absent if no pool is changed. */
  readonly says?: string;
  readonly objections: readonly string[];
}

const instead = "or use instance-terminate, which lets Karpenter launch in the zone again";
const nameOf = ({ metadata }: NodePool): string => metadata!.name!;

/**
 * Any pool of a cluster may launch a node for the pods that were lost, so all are kept out of the zone, as far as the
 * environment allows. Makes no call unless one of the machines is Karpenter's.
 *
 * @param lost the machines that lose power
 */
export async function planNodePools(
  lost: readonly Instance[],
  zone: string,
  context: PlanContext,
): Promise<NodePoolsPlan> {
  const { world, signal } = context;
  const nodes = lost.filter(({ tags }) => nodePoolKey in tags);
  if (nodes.length === 0) return { objections: [] };
  const noAccess = await whyNoAccess(context);
  if (noAccess)
    return {
      objections: [
        `Karpenter would replace ${fewNames(nodes)} in ${zone} unless its node pools are changed, but ${noAccess}`,
      ],
    };

  const client = await world.kubernetes();
  const [all = [], allClaims = []] = await Promise.all([
    unlessGone(client.all(resources.nodepools, {}, (pool: NodePool) => pool, { signal })),
    unlessGone(listNodeClaims(client, { signal })),
  ]);
  const claims = allClaims.filter(({ instanceId }) => instanceId !== "");
  const poolById = new Map(claims.map(({ instanceId, pool }) => [instanceId, pool]));
  const strangers = nodes.filter(({ id }) => !poolById.has(id));
  if (strangers.length > 0)
    return {
      objections: [
        `the cluster of context ${world.environment.kubernetes!.context} has no NodeClaim (karpenter.sh/v1) for ${fewNames(strangers)}, so their node pools can't be kept out of ${zone}; select one cluster's machines by the tag eks:eks-cluster-name, ${instead}`,
      ],
    };

  // The inventory may have been narrowed to what has opted in.
  const machines = (
    await (await world.ec2()).instances({ ids: [...poolById.keys()], ...(signal && { signal }) })
  ).filter(({ state }) => state === "running");
  const knownZones = [...new Set([...claims, ...context.inventory.instances].map((one) => one.zone))];
  const candidates = all
    .filter((pool) => allows(pool, zone))
    .sort((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1))
    .map((pool) => {
      const own = machines.filter(({ id }) => poolById.get(id) === nameOf(pool));
      const obstacle = whyProtected(pool, own, world.environment) ?? whyUnchangeable(pool, zone, knownZones);
      return { pool, own, obstacle, isHit: nodes.some(({ id }) => poolById.get(id) === nameOf(pool)) };
    });
  const objections = [
    ...all.flatMap((pool) => alreadyAnnotated(`node pool ${nameOf(pool)}`, pool.metadata!.annotations) ?? []),
    ...candidates.flatMap(({ pool, obstacle, isHit }) =>
      obstacle && isHit
        ? `it would change node pool ${nameOf(pool)}, ${obstacle.why}; ${obstacle.remedy}, ${instead}`
        : [],
    ),
  ];
  const changed = candidates.filter(({ obstacle }) => !obstacle);
  if (changed.length === 0) return { objections };
  const exclusion = await chooseExclusion(zone, claims, client, signal);
  if ("objection" in exclusion) objections.push(exclusion.objection);

  const pools = changed.map(({ pool }) => pool);
  const confined = pools.filter((pool) => listedZones(pool)?.length === 1).map(nameOf);
  const spared = changed
    .flatMap(({ own }) => own)
    .filter((one) => one.zone === zone && !lost.some(({ id }) => id === one.id));
  const remarks = [
    "undone by removing a requirement and a budget; until then Karpenter replaces no drifted node",
    ...(spared.length > 0 ? [`it keeps ${count(spared.length, "other node")} there`] : []),
    ...(confined.length > 0 ? [`${nodePoolNames(confined)} can launch in no other zone`] : []),
    ...candidates.flatMap(({ pool, obstacle }) =>
      obstacle
        ? `node pool ${nameOf(pool)}, ${obstacle.why}, is left alone: the drill can't hold if it launches there`
        : [],
    ),
  ];
  return {
    record: { zone, pools: pools.map((pool) => ({ name: nameOf(pool), uid: pool.metadata!.uid! })) },
    says: `keep ${nodePoolNames(pools.map(nameOf))} out of ${zone} (${remarks.join("; ")})`,
    objections,
  };
}

async function whyNoAccess({ world, signal }: PlanContext): Promise<string | undefined> {
  const { environment } = world;
  if (!environment.kubernetes)
    return `environment ${environment.name} has no kubernetes section; add one for their cluster, ${instead}`;
  const client = await world.kubernetes();
  const denied = await Promise.all(
    nodePoolRules.flatMap(({ apiGroups: [apiGroup = ""], resources: [resource = ""], verbs }) =>
      verbs.map(async (verb) =>
        (await mayWe({ apiGroup, resource, verb, namespace: undefined }, client.connection, { signal }))
          ? []
          : [`${verb} ${resource}`],
      ),
    ),
  );
  if (denied.flat().length > 0)
    return `these credentials may not ${denied.flat().join(", ")}; grant that (see ${advice("permissions")}), ${instead}`;
  return kubernetesRefusals(environment, { clusterUid: await client.clusterUid({ signal }) })[0];
}

interface Obstacle {
  /** Follows the pool's name. */
  readonly why: string;
  readonly remedy: string;
}

/** A pool opts in by its own labels, or by the tags of all its machines. */
function whyProtected(
  pool: NodePool,
  machines: readonly Pick<Instance, "tags">[],
  environment: Environment,
): Obstacle | undefined {
  const [name, labels = {}] = [nameOf(pool), pool.metadata!.labels];
  const denied = [{ names: [name, `nodepool/${name}`], labels: [labels] }, ...machines.map(({ tags }) => ({ tags }))]
    .map((one) => denial(environment, one))
    .find(Boolean);
  if (denied) return { why: denied, remedy: "select other machines" };
  const { optIn } = environment;
  if (!optIn || (optIn.labels && matchesPatterns(labels, optIn.labels))) return undefined;
  if (machines.length > 0 && machines.every(({ tags }) => optIn.tags && matchesPatterns(tags, optIn.tags)))
    return undefined;
  const pairs = Object.entries(optIn.labels ?? optIn.tags ?? {}).map(([key, value]) => `${key}=${value}`);
  return {
    why: "which has not opted in",
    remedy: optIn.labels
      ? `label it:${commandLines(kubectl(environment, "label", "nodepools.karpenter.sh", name, ...pairs))}`
      : `tag all its machines with ${pairs.join(", ")}`,
  };
}

function whyUnchangeable(pool: NodePool, zone: string, knownZones: readonly string[]): Obstacle | undefined {
  if (pool.spec.template.spec.nodeClassRef?.group === "eks.amazonaws.com")
    return { why: "which EKS Auto Mode manages", remedy: "use node-drain" };
  const byId = pool.spec.template.spec.requirements.filter(({ key }) => key === zoneIdLabel);
  const minZones = Math.max(1, ...[...zoneRequirements(pool), ...byId].map(({ minValues = 1 }) => minValues));
  const others = (listedZones(pool) ?? knownZones).filter((one) => one !== zone && allows(pool, one));
  const otherIds = byId.filter(({ operator }) => operator === "In").map(({ values = [] }) => values.length - 1);
  const left = Math.min(others.length, ...otherIds);
  if (minZones === 1 || minZones <= left) return undefined;
  return {
    why: `which asks for ${minZones} zones (minValues) and might launch nothing with ${left}`,
    remedy: "lower minValues",
  };
}

function zoneRequirements({ spec }: NodePool) {
  return spec.template.spec.requirements.filter(({ key }) => key === zoneLabel);
}

function allows(pool: NodePool, zone: string): boolean {
  return zoneRequirements(pool).every((one) => meetsRequirement({ [zoneLabel]: zone }, one));
}

/** Undefined if it leaves the zones to the subnets of its node class. */
function listedZones(pool: NodePool): string[] | undefined {
  return zoneRequirements(pool)
    .find(({ operator }) => operator === "In")
    ?.values?.filter((zone) => allows(pool, zone));
}
