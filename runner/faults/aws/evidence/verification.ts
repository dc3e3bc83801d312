/** How a partition, an isolation or a reboot is verified. EC2 reports the machines as running throughout. */
import { portNumber, type Inventory, type Target } from "../../../core/index.ts";
import type { ActiveCheck, MissingTarget, PlanContext } from "../../../kinds/index.ts";
import { MachineUnreachable, type MachineRef, type World } from "../../../platform/index.ts";
import { refOfMachine } from "../../undo-records.ts";
import { chooseEvidence, type Expected, type SourceEvidence } from "./choose.ts";
import * as etcd from "./etcd-members.ts";
import { checkSources, findSilent } from "./read.ts";
import type { CheckContext, Verification } from "./source.ts";

interface BootEvidence {
  readonly by: "boots";
  /** By instance id: its machine, and its boot id before the fault. */
  readonly boots: Readonly<Record<string, { readonly machine: MachineRef; readonly boot: string | undefined }>>;
}

export type Evidence = etcd.MemberEvidence | BootEvidence | SourceEvidence;

/** The context of a fault whose state has the evidence from {@link planVerification}, unless there was none. */
export type EvidenceContext = CheckContext & { readonly state: { readonly evidence?: Evidence | undefined } };

export const portSchema = portNumber
  .optional()
  .describe(
    "A TCP port that the machines listen on. firedrill connects to it to verify that they stop answering and later recover. The key is ignored if firedrill has better evidence, as it does for etcd members",
  );

/** Without these, the health checks of load balancers are no evidence. */
export const evidenceActions = [
  "elasticloadbalancing:DescribeTargetGroups",
  "elasticloadbalancing:DescribeTargetHealth",
];

/** etcd members and boot ids come first, as they show more than silence does. */
export async function planVerification(
  targets: readonly Target[],
  expected: Expected,
  context: PlanContext,
): Promise<Verification<Evidence>> {
  const { inventory, world } = context;
  const own = await (expected.effect === "rebooted" ? planRestarts : etcd.planByMembers)(targets, inventory, world);
  return own?.evidence ? own : chooseEvidence(targets, expected, context);
}

/** Whether a machine is checked itself, and not just judged by the others. */
export function isChecked(id: string, evidence: Evidence | undefined): boolean {
  return evidence?.by === "sources"
    ? evidence.covered.includes(id)
    : evidence?.by === "members" && id in evidence.hosted;
}

function checkWith(checkMembers: typeof etcd.checkIsolated) {
  return async (context: EvidenceContext): Promise<readonly ActiveCheck[]> => {
    const { evidence } = context.state;
    if (!evidence) return [];
    if (evidence.by === "members") return checkMembers(evidence, context);
    return evidence.by === "boots" ? checkBoots(evidence, context) : checkSources(evidence, context);
  };
}

export const checkIsolated = checkWith(etcd.checkIsolated);
export const checkPartitioned = checkWith(etcd.checkPartitioned);
export const checkRestarted = checkWith(etcd.checkRestarting);

/** The machines that a source of evidence doesn't see again after the fault. */
export async function findUnresponsive(context: EvidenceContext): Promise<MissingTarget[]> {
  const { evidence } = context.state;
  return evidence?.by === "sources" ? findSilent(evidence, context) : [];
}

/** Plans to verify a reboot through the machines' etcd members, or by their boot ids if all of them can be reached. */
export async function planRestarts(
  targets: readonly Target[],
  inventory: Inventory,
  world: World,
): Promise<Verification<Evidence>> {
  const byMembers = await etcd.planByMembers(targets, inventory, world);
  if (byMembers) return byMembers;
  const unseen = "nothing can show that the machines restart";
  if (!world.environment.reach) return { unobservable: `${unseen}; add reach to the environment file` };
  const boots = await Promise.all(
    targets.map(async ({ id }) => {
      const machine = refOfMachine(inventory.instances.find((one) => one.id === id) ?? { id, name: id });
      return [id, { machine, boot: await bootOf(machine, world) }] as const;
    }),
  );
  return boots.every(([, { boot }]) => boot !== undefined)
    ? { evidence: { by: "boots", boots: Object.fromEntries(boots) }, verifiedBy: "reading their boot ids" }
    : { unobservable: `${unseen}; firedrill cannot read the boot id of all of them` };
}

function checkBoots({ boots }: BootEvidence, context: CheckContext): Promise<ActiveCheck[]> {
  return Promise.all(
    context.targets.map(async ({ id, name }) => {
      const { machine, boot } = boots[id]!;
      const now = await bootOf(machine, context.world, context.signal);
      if (now === undefined) return { id, active: false, says: `could not check whether ${name} has restarted` };
      return { id, active: now !== boot, says: now === boot ? `${name} has not restarted` : `${name} has restarted` };
    }),
  );
}

/** Undefined while the machine can't be reached. */
async function bootOf(machine: MachineRef, world: World, signal?: AbortSignal): Promise<string | undefined> {
  try {
    const { exitCode, output } = await (
      await world.machines()
    ).run(machine, "cat /proc/sys/kernel/random/boot_id", { signal });
    return exitCode === 0 ? output.trim() || undefined : undefined;
  } catch (error) {
    if (!(error instanceof MachineUnreachable)) throw error;
    return undefined;
  }
}
