// Keeps Karpenter's node pools out of a zone, by adding two entries to each. Neither is part of the hash by which
// Karpenter finds outdated nodes, so nodes in other zones don't drift. Those in the zone do, as they no longer meet the
// requirements: the budget keeps Karpenter from acting on that. See https://karpenter.sh/docs/concepts/disruption/.
//
// Once the zone's last Node object is deleted, Kubernetes may place pods elsewhere that must be spread over all zones.
// In a real outage the dead nodes may stay registered and those pods stay pending, so a drill can be gentler.
import { isDeepStrictEqual } from "node:util";
import { z } from "zod";
import { quoted } from "../../../../scenarios/shell.ts";
import { allFinished, ExpectedError, listed, Refused } from "../../../core/index.ts";
import type {
  ActiveCheck,
  ByHandContext,
  FaultContext,
  FaultPreflightContext,
  FaultState,
  InjectContext,
  ObserveContext,
  TaggedResource,
} from "../../../kinds/index.ts";
import {
  isConflict,
  kubectl,
  kubernetesRefusals,
  listNodeClaims,
  meetsRequirement,
  resources,
  type NodeBudget,
  type NodeClaim,
  type NodePool,
  type NodeRequirement,
} from "../../../platform/index.ts";
import {
  alreadyAnnotated,
  annotationsFor,
  isOwn,
  leftOn,
  lookUntilFound,
  NeedsHuman,
  noAnnotations,
  readLeft,
  retry,
  waitUntil,
  type UndoContext,
} from "../../../undoing/index.ts";
import { requireAdmitted } from "../../undo-records.ts";
import { chooseExclusion, isExclusion, isExclusionInJq } from "./node-pool-exclusion.ts";

/** Stored on each pool. `claims` are those that the cluster had in the zone when the fault began. */
const left = z.strictObject({ zone: z.string(), claims: z.array(z.string()) });

export const nodePoolsRecord = z.object({
  zone: z.string(),
  pools: z.array(z.strictObject({ name: z.string(), uid: z.string() })),
});
export type NodePoolsRecord = z.output<typeof nodePoolsRecord>;
type PoolRef = NodePoolsRecord["pools"][number];
type Owner = Pick<FaultState<unknown>, "fault" | "lastsMs">;

// List entries have no names, so ours is spelled as nobody else's is: with three zeros.
const driftPause: NodeBudget = { nodes: "000", reasons: ["Drifted"] };

/** Karpenter acts on a cache of the API's objects, and doesn't report when that has caught up. */
const cacheLagMs = 2_000;
const driftClearsWithinMs = 20_000;
const maxConflicts = 5;

const refOf = ({ name }: PoolRef) => ({ resource: resources.nodepools, name });
const budgetsOf = ({ spec }: NodePool) => spec.disruption?.budgets ?? [];
const requirementsOf = ({ spec }: NodePool) => spec.template.spec.requirements;
const isPause = (budget: NodeBudget) => isDeepStrictEqual(budget, driftPause);
const isExcluded = (pool: NodePool) => requirementsOf(pool).some(isExclusion);
const isPaused = (pool: NodePool) => budgetsOf(pool).some(isPause);

/** Which of our entries a pool is to have; what is left out stays as it is. */
interface Change {
  readonly excluded?: NodeRequirement | false;
  readonly paused?: boolean;
  readonly annotations?: object;
}

/** A merge patch replaces whole lists, so it only applies to the version that they were read from. */
function patchFor(pool: NodePool, { excluded, paused, annotations }: Change): object {
  const { uid, resourceVersion } = pool.metadata!;
  const requirements = [...requirementsOf(pool).filter((one) => !isExclusion(one)), ...(excluded ? [excluded] : [])];
  const budgets = [...budgetsOf(pool).filter((one) => !isPause(one)), ...(paused ? [driftPause] : [])];
  return {
    metadata: { uid, resourceVersion, ...(annotations && { annotations }) },
    spec: {
      ...(excluded !== undefined && { template: { spec: { requirements } } }),
      ...(paused !== undefined && { disruption: { budgets } }),
    },
  };
}

async function findPool(ref: PoolRef, { world, signal }: ObserveContext): Promise<NodePool | undefined> {
  const pool = await (await world.kubernetes()).find<NodePool>(refOf(ref), { signal });
  return pool?.metadata?.uid === ref.uid ? pool : undefined;
}

function markedByOthers(pool: NodePool, context: ObserveContext & Pick<Owner, "fault">): string | undefined {
  const { name, annotations } = pool.metadata!;
  return isOwn(pool, context.fault, context) ? undefined : alreadyAnnotated(`node pool ${name}`, annotations);
}

/** Conflicts are common: Karpenter updates a pool's status whenever a node comes or goes. */
async function changePool(
  ref: PoolRef,
  change: Change,
  context: ObserveContext & Pick<Owner, "fault">,
  { dryRun = false } = {},
): Promise<void> {
  const client = await context.world.kubernetes();
  for (let conflicts = 0; ; conflicts += 1) {
    const pool = await findPool(ref, context);
    if (!pool) throw new ExpectedError(`node pool ${ref.name} no longer exists`);
    const marked = markedByOthers(pool, context);
    if (marked) throw new ExpectedError(marked);
    try {
      const now = await client.merge<NodePool>(refOf(ref), patchFor(pool, change), {
        signal: context.signal,
        dryRun,
      });
      const { excluded, paused } = change;
      if ((excluded !== undefined && Boolean(excluded) !== isExcluded(now)) || paused === !isPaused(now))
        throw new ExpectedError(
          `Kubernetes accepted a change of node pool ${ref.name}, but didn't apply it; check its mutating webhooks`,
        );
      return;
    } catch (error) {
      if (!isConflict(error) || conflicts === maxConflicts) throw error;
    }
  }
}

/** The zone's claims, and the requirement that suits the pods of the moment. @throws Refused if none does */
async function readZone(zone: string, context: FaultPreflightContext | InjectContext) {
  const { world, signal } = context;
  const client = await world.kubernetes();
  const claims = await retry(context, () => listNodeClaims(client, { zone, signal }));
  const excluded = await retry(context, () => chooseExclusion(zone, claims, client, signal));
  if ("objection" in excluded) throw new Refused([excluded.objection]);
  return { claims, excluded };
}

/** Refuses unless dry runs of the change and of its undo pass for all pools. */
export async function preflightNodePools(
  { zone, pools }: NodePoolsRecord,
  context: FaultPreflightContext & Owner,
): Promise<void> {
  const { fault, lastsMs } = context;
  const annotations = annotationsFor(fault, lastsMs, { zone, claims: [] }, context);
  const { excluded } = await readZone(zone, context);
  for (const ref of pools) {
    const dryRun = (change: Change) => () => changePool(ref, change, context, { dryRun: true });
    await requireAdmitted("its undo", dryRun({ excluded: false, paused: false, annotations: noAnnotations }), context);
    await requireAdmitted("it", dryRun({ excluded, paused: true, annotations }), context);
  }
}

export async function excludeNodePools(
  { zone, pools }: NodePoolsRecord,
  context: InjectContext & Owner,
): Promise<void> {
  const { fault, lastsMs, clock, signal } = context;
  if (pools.length === 0) return;
  const { claims, excluded } = await readZone(zone, context);
  const annotations = annotationsFor(fault, lastsMs, { zone, claims: claims.map(({ name }) => name) }, context);
  for (const ref of pools)
    await retry(context, () => changePool(ref, { excluded, paused: true, annotations }, context));
  await clock.sleep(cacheLagMs, signal);
}

/** Why the zone is not as a pool's exclusion should keep it. Launches count from any pool, even one that was left alone. */
function whyNotInForce(pool: NodePool, zone: string, claims: readonly NodeClaim[]): string | undefined {
  const before = left.safeParse(leftOn(pool)).data?.claims;
  if (!before || !isExcluded(pool) || !isPaused(pool))
    return `the change to node pool ${pool.metadata!.name} was reverted, perhaps by a GitOps controller`;
  const launched = claims.find(({ name }) => !before.includes(name));
  return launched && `node pool ${launched.pool} launched ${launched.instanceId} in ${zone}`;
}

/** One check for each pool, of its current state. */
export async function checkNodePools(
  { zone, pools }: NodePoolsRecord,
  context: ObserveContext,
): Promise<ActiveCheck[]> {
  if (pools.length === 0) return [];
  const claims = await listNodeClaims(await context.world.kubernetes(), { zone, signal: context.signal });
  return Promise.all(
    pools.map(async (ref) => {
      const pool = await findPool(ref, context);
      const why = pool ? whyNotInForce(pool, zone, claims) : `node pool ${ref.name} no longer exists`;
      return { id: `nodepool/${ref.name}`, active: !why, says: why ?? `node pool ${ref.name} can't launch in ${zone}` };
    }),
  );
}

/** Whether Karpenter still wants to replace a machine of this pool, for no other reason than the exclusion. */
async function hasStaleDrift(ref: PoolRef, zone: string, context: FaultContext): Promise<boolean> {
  const { world, signal } = context;
  const pool = await findPool(ref, context);
  if (!pool) return false;
  const ids = (await listNodeClaims(await world.kubernetes(), { zone, signal }))
    .filter((claim) => claim.pool === ref.name && claim.driftReason === "RequirementsDrifted")
    .filter(({ labels }) => requirementsOf(pool).every((one) => meetsRequirement(labels, one)))
    .map(({ instanceId }) => instanceId);
  if (ids.length === 0) return false;
  // The claim of a terminated machine keeps its condition until it is collected.
  const machines = await (await world.ec2()).instances({ ids, signal });
  return machines.some(({ state }) => state !== "shutting-down" && state !== "terminated");
}

/** Removes our two entries and nothing else: first the requirement, then the budget once nothing drifts because of it. */
export async function restoreNodePools({ zone, pools }: NodePoolsRecord, context: UndoContext): Promise<string> {
  const { fault, world, clock, signal } = context;
  if (pools.length === 0) return "no node pool to restore";
  const client = await world.kubernetes();
  const [otherCluster] = kubernetesRefusals(world.environment, { clusterUid: await client.clusterUid({ signal }) });
  if (otherCluster) throw new NeedsHuman(otherCluster);

  const isOurs = (pool: NodePool | undefined): boolean =>
    pool !== undefined &&
    !markedByOthers(pool, context) &&
    (isOwn(pool, fault, context) || isExcluded(pool) || isPaused(pool));
  const claims = await listNodeClaims(client, { zone, signal });
  const restored: string[] = [];
  const restore = async (ref: PoolRef): Promise<void> => {
    let pool: NodePool | undefined;
    // A patch that was abandoned may still arrive.
    await lookUntilFound(clock, signal, async () => [(pool = await findPool(ref, context))].filter(isOurs));
    if (!isOurs(pool)) context.progress?.done(`node pool ${ref.name}`);
    if (!pool) return context.notAsBefore?.(`node pool ${ref.name} no longer exists`);
    const ended = whyNotInForce(pool, zone, claims);
    if (ended) context.hadEnded?.(ended);
    if (!isOurs(pool)) return;
    if (isExcluded(pool)) await changePool(ref, { excluded: false }, context);
    context.progress?.done(`zones of node pool ${ref.name}`);
    if (isPaused(pool)) {
      const otherwise = `Karpenter still marks nodes of pool ${ref.name} in ${zone} as drifted, so the budget that protects them stays; check that Karpenter is running`;
      await waitUntil(context, driftClearsWithinMs, otherwise, async () => !(await hasStaleDrift(ref, zone, context)));
      await clock.sleep(cacheLagMs, signal);
    }
    await changePool(ref, { paused: false, annotations: noAnnotations }, context);
    context.progress?.done(`node pool ${ref.name}`);
    restored.push(ref.name);
  };
  await allFinished(pools.map(restore));
  if (restored.length === 0) return "no node pool to restore";
  return `${nodePoolNames(restored)} can launch in ${zone} again`;
}

/** `node pool default`, or `node pools batch, default`. */
export function nodePoolNames(names: readonly string[]): string {
  return `node ${names.length === 1 ? "pool" : "pools"} ${listed(names.toSorted(), Infinity)}`;
}

/** How the annotated node pools relate to a record's `nodePools`. */
export const nodePoolMarks = {
  type: resources.nodepools.name,
  claims: ({ nodePools }: { readonly nodePools?: NodePoolsRecord | undefined }) =>
    nodePools?.pools.map(({ name }) => `node pool ${name}`) ?? [],
  toRecord(pools: readonly TaggedResource[]) {
    const [zone, other] = new Set(readLeft(pools, resources.nodepools.name, left).map((one) => one.left.zone));
    if (other !== undefined) throw new Error(`one fault excluded conflicting zones: ${zone} and ${other}`);
    return { nodePools: { zone, pools: pools.map(({ name, id: uid }) => ({ name, uid })) } };
  },
};

export function restoreNodePoolsByHand(
  { pools }: NodePoolsRecord,
  { environment, isPending }: ByHandContext,
): string[] {
  return pools
    .filter(({ name }) => isPending(`node pool ${name}`))
    .map(({ name }) => {
      const remove = (path: string, condition: string): string =>
        [
          kubectl(environment, "get", "nodepools.karpenter.sh", name, "-o", "json"),
          `jq ${quoted(`del(${path}[] | select(${condition}))`)}`,
          // `kubectl replace` would record the whole object as what was last applied.
          kubectl(environment, "patch", "nodepools.karpenter.sh", name, "--type=merge", "--patch-file=/dev/stdin"),
        ].join(" | ");
      const steps = [
        ...(isPending(`zones of node pool ${name}`)
          ? [remove(".spec.template.spec.requirements", isExclusionInJq)]
          : []),
        remove(".spec.disruption.budgets", `. == ${JSON.stringify(driftPause)}`),
      ];
      return steps.join(` && sleep ${driftClearsWithinMs / 1_000} && `);
    });
}
