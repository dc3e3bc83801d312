import type { Cloud } from "../cloud.ts";
import type { Action, Actions } from "../protocol/action.ts";
import { AwsError, invalidParameterValue } from "../protocol/errors.ts";
import type { Params } from "../protocol/params.ts";
import type { Instance } from "../state.ts";
import { instancesNamed } from "./describe-instances.ts";

/** The attributes of an instance that can be changed, and how; one per call, as in AWS. */
const changes: Readonly<Record<string, (cloud: Cloud, instance: Instance, params: Params) => void>> = {
  BlockDeviceMapping(cloud, instance, params) {
    for (const mapping of params.list("BlockDeviceMapping")) {
      const device = mapping.required("DeviceName");
      const found = [...cloud.state.volumes.values()].find(
        ({ attachment }) => attachment?.instanceId === instance.id && attachment.device === device,
      );
      if (found?.attachment === undefined) {
        throw new AwsError("InvalidInstanceAttributeValue", `No device is currently mapped at ${device}`);
      }
      const deleteOnTermination = mapping.child("Ebs").boolean("DeleteOnTermination");
      if (deleteOnTermination !== undefined) found.attachment.deleteOnTermination = deleteOnTermination;
    }
  },
  DisableApiTermination(_cloud, instance, params) {
    instance.disableApiTermination = readSwitch(params, "DisableApiTermination");
  },
  DisableApiStop(_cloud, instance, params) {
    instance.disableApiStop = readSwitch(params, "DisableApiStop");
  },
};

function readSwitch(params: Params, name: string): boolean {
  const value = params.child(name);
  value.required("Value");
  return value.boolean("Value")!;
}

const modifyInstanceAttribute: Action = {
  parameters: ["InstanceId", ...Object.keys(changes)],
  run(cloud, params) {
    const [instance] = instancesNamed(cloud, [params.required("InstanceId")]);
    const asked = Object.keys(changes).filter((name) => params.has(name));
    if (asked.length === 0) throw new AwsError("InvalidParameterCombination", "No attributes specified.");
    if (asked.length > 1) {
      throw new AwsError("InvalidParameterCombination", "Fields for multiple attribute types specified");
    }
    changes[asked[0]!]!(cloud, instance!, params);
    return { return: true };
  },
};

const describeInstanceAttribute: Action = {
  parameters: ["InstanceId", "Attribute"],
  run(cloud, params) {
    const [instance] = instancesNamed(cloud, [params.required("InstanceId")]);
    const attribute = params.required("Attribute");
    if (attribute !== "disableApiTermination" && attribute !== "disableApiStop")
      throw invalidParameterValue(`Value (${attribute}) for parameter attribute is invalid. Unknown attribute.`);
    return { instanceId: instance!.id, [attribute]: { value: instance![attribute] } };
  },
};

export const instanceAttributeActions: Actions = {
  ModifyInstanceAttribute: modifyInstanceAttribute,
  DescribeInstanceAttribute: describeInstanceAttribute,
};
