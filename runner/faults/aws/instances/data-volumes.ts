// Data volumes that would be deleted with their instance, and the commands that change that.
import { commandLines, dataVolumes, isRecreated, shortName, type Instance } from "../../../core/index.ts";
import type { Environment } from "../../../environment/index.ts";
import { awsCommand } from "../../../platform/index.ts";

/** An objection to each data volume that would be deleted with its instance, and that no replacement would have. */
export function volumesLostToo(instances: readonly Omit<Instance, "roles">[], environment: Environment): string[] {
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
