// The disks that are lost for good when a machine is stopped or terminated.
import {
  commandLines,
  dataVolumes,
  poolOf,
  shortName,
  tagOfPool,
  type Damage,
  type Instance,
} from "../../../core/index.ts";
import type { Environment } from "../../../environment/index.ts";
import { awsCommand } from "../../../platform/index.ts";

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
  const volumes = terminated.flatMap((machine) =>
    machine.volumes
      .filter((disk) => needsConsent(disk, machine))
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

/** A replacement has the same root disk. For the data disks that it lacks, {@link volumesLostToo} objects instead. */
function needsConsent(disk: Disk, machine: Machine): boolean {
  return disk.deleteOnTermination && (disk.isRoot ? !hasReplacement(machine) : isRecreated(disk, machine));
}

/** A disk from the image or launch template of a machine that gets replaced: its replacement has a new one. */
function isRecreated({ isFromLaunch }: Disk, machine: Machine): boolean {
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

/** An objection to each data volume that would be deleted with its instance, and that no replacement would have. */
export function volumesLostToo(instances: readonly Machine[], environment: Environment): string[] {
  return instances.flatMap((instance) =>
    dataVolumes(instance)
      .filter((volume) => volume.deleteOnTermination && !isRecreated(volume, instance))
      .map(
        (volume) =>
          `${shortName(instance.name)}: its data volume ${volume.id} (${volume.device}) has DeleteOnTermination: true and would ` +
          `be deleted with ${instance.id}; set it to false with:` +
          commandLines(deleteOnTerminationCommand(environment, instance.id, volume.device, false)),
      ),
  );
}

export function modifyCommand(environment: Environment, id: string, ...change: readonly string[]): string {
  return awsCommand(environment, "ec2", "modify-instance-attribute", "--instance-id", id, ...change);
}

/** The command that sets whether the volume at a device is deleted with its instance. */
export function deleteOnTerminationCommand(
  environment: Environment,
  id: string,
  device: string,
  value: boolean,
): string {
  const mappings = JSON.stringify([{ DeviceName: device, Ebs: { DeleteOnTermination: value } }]);
  return modifyCommand(environment, id, "--block-device-mappings", mappings);
}
