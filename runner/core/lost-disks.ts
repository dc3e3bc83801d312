// The disks that are lost for good when a machine is stopped or terminated.
import { poolOf, shortName, tagOfPool, type Instance } from "./inventory.ts";
import { type Damage } from "./plan.ts";

type Machine = Omit<Instance, "roles">;
type Disk = Machine["volumes"][number];

/**
 * What the environment has to allow before these machines are hit. A loss is named after the machine's group or pool,
 * so that the consent also holds for its replacement.
 *
 * @param terminated by the fault, or by their group or pool because of it
 * @param stopped they keep their volumes
 */
export function lostDisks(terminated: readonly Machine[], stopped: readonly Machine[] = []): Damage[] {
  return lossesOf(terminated, stopped, needsConsent);
}

/** What is lost if their groups replace these machines. */
export function disksLostIfReplaced(machines: readonly Machine[]): Damage[] {
  return lossesOf(machines, [], ({ deleteOnTermination, isRoot }) => deleteOnTermination && !isRoot);
}

function lossesOf(
  terminated: readonly Machine[],
  stopped: readonly Machine[],
  isLost: (disk: Disk, machine: Machine) => boolean,
): Damage[] {
  const volumes = terminated.flatMap((machine) =>
    machine.volumes
      .filter((disk) => isLost(disk, machine))
      .map(({ device, isRoot }) => ({
        loss: `disk/${ownerOf(machine)}/${device.replace(/^\/dev\//, "")}`,
        says: isRoot
          ? `terminating ${inWords(machine)}, which nothing replaces, deletes its root disk ${device}`
          : `terminating ${inWords(machine)} deletes its data disk ${device}`,
      })),
  );
  const stores = [...terminated, ...stopped]
    .filter(({ hasInstanceStore }) => hasInstanceStore)
    .map((machine) => ({
      loss: `instance-store/${ownerOf(machine)}`,
      says: `stopping or terminating ${inWords(machine)} erases its instance store`,
    }));
  return distinctLosses([...volumes, ...stores]);
}

/** The first of each name. */
export function distinctLosses(damage: readonly Damage[]): Damage[] {
  return [...Map.groupBy(damage, ({ loss }) => loss).values()].map(([first]) => first!);
}

/** A replacement has the same root disk. A fault that would delete a data disk that it lacks objects instead. */
function needsConsent(disk: Disk, machine: Machine): boolean {
  return disk.deleteOnTermination && (disk.isRoot ? !hasReplacement(machine) : isRecreated(disk, machine));
}

/** A disk from the image or launch template of a machine that gets replaced: its replacement has a new one. */
export function isRecreated({ isFromLaunch }: Disk, machine: Machine): boolean {
  return isFromLaunch === true && hasReplacement(machine);
}

function hasReplacement(machine: Machine): boolean {
  return (machine.group ?? poolOf(machine)) !== undefined;
}

/** A group's name may have characters that a name in `allowLoss` can't. */
function ownerOf(machine: Machine): string {
  const pool = poolOf(machine);
  const owner = machine.group ?? (pool === undefined ? machine.id : Object.values(tagOfPool(pool)).join());
  return owner.replaceAll(/[^\w.-]/g, "_");
}

function inWords(machine: Machine): string {
  const pool = poolOf(machine);
  if (machine.group !== undefined) return `a machine of group ${shortName(machine.group)}`;
  return pool === undefined ? shortName(machine.name) : `a machine of pool ${pool}`;
}
