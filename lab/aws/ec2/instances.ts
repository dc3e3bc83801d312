import type { Cloud } from "../cloud.ts";
import { checkId } from "../ids.ts";
import type { Actions } from "../protocol/action.ts";
import { AwsError, invalidParameterValue } from "../protocol/errors.ts";
import type { Params } from "../protocol/params.ts";
import { isDenied } from "../rights.ts";
import type { Instance, InstanceState, Subnet } from "../state.ts";
import { describeInstances, instancesNamed, instanceView, stateView } from "./describe-instances.ts";
import { launchDataParameters, readLaunchData, templateData, templateNamed } from "./launch-templates.ts";
import { launchFrom, subnetNamed } from "./launch.ts";
import { rebootInstance, startInstance, stopInstance, terminateInstance, type Ending } from "./lifecycle.ts";

const mostInstancesAtOnce = 100;

/** The call's parameters override its launch template's. */
function mergedData(cloud: Cloud, params: Params) {
  const own = readLaunchData(params);
  if (!params.has("LaunchTemplate")) return own;
  const choice = params.child("LaunchTemplate");
  const template = templateNamed(cloud, choice.string("LaunchTemplateId"), choice.string("LaunchTemplateName"));
  const given = Object.fromEntries(Object.entries(own).filter(([, value]) => value !== undefined));
  return { ...templateData(template, choice.string("Version") ?? "$Default"), ...given };
}

function chooseSubnet(cloud: Cloud, params: Params): Subnet {
  const subnetId = params.string("SubnetId");
  const zone = params.child("Placement").string("AvailabilityZone");
  if (subnetId !== undefined) {
    checkId("subnet", subnetId);
    const subnet = subnetNamed(cloud, subnetId);
    if (zone !== undefined && zone !== subnet.zone) {
      throw invalidParameterValue(
        `The availability zone '${zone}' is not the one of the subnet '${subnetId}' (${subnet.zone})`,
      );
    }
    return subnet;
  }
  const subnets = [...cloud.state.subnets.values()];
  const subnet = zone === undefined ? subnets[0] : subnets.find((each) => each.zone === zone);
  if (subnet === undefined) throw invalidParameterValue(`Invalid availability zone: [${zone}]`);
  return subnet;
}

const endingOf = (params: Params): Ending => (params.boolean("SkipOsShutdown") === true ? "power-cut" : "orderly");

function changed(instance: Instance, act: () => void) {
  const previousState = stateView(instance.state);
  act();
  return { instanceId: instance.id, currentState: stateView(instance.state), previousState };
}

/** EC2 accepts the start of an instance whose disk it can't decrypt, then gives up on it. */
const keyFailure = { code: "Client.InternalError", message: "Client.InternalError: Client error on launch" };

/** All or nothing: one instance in the wrong state, and none of them is touched. */
function checkStates(instances: readonly Instance[], states: readonly InstanceState[], wanted: string): void {
  const wrong = instances.find((instance) => !states.includes(instance.state));
  if (wrong === undefined) return;
  throw new AwsError(
    "IncorrectInstanceState",
    `The instance '${wrong.id}' is not in a state from which it can be ${wanted}.`,
  );
}

export const instanceActions: Actions = {
  RunInstances: {
    parameters: [...launchDataParameters, "MinCount", "MaxCount", "SubnetId", "Placement", "LaunchTemplate"],
    // The SDK adds one by itself.
    accepted: ["ClientToken"],
    needs: (cloud, params) => (mergedData(cloud, params).profile === undefined ? [] : ["iam:PassRole"]),
    run(cloud, params) {
      const minCount = params.requiredInteger("MinCount", { min: 1, max: mostInstancesAtOnce });
      const count = params.requiredInteger("MaxCount", { min: 1, max: mostInstancesAtOnce });
      if (minCount > count) {
        throw invalidParameterValue(
          `Value (${minCount}) for parameter minCount is invalid. The minimum must not be greater than the maximum (${count}).`,
        );
      }
      const instances = launchFrom(cloud, mergedData(cloud, params), {
        subnet: chooseSubnet(cloud, params),
        count,
        tags: new Map(),
      });
      return {
        reservationId: instances[0]!.reservationId,
        ownerId: cloud.accountId,
        groupSet: [],
        instancesSet: instances.map((instance) => instanceView(cloud, instance)),
      };
    },
  },

  DescribeInstances: describeInstances,

  TerminateInstances: {
    parameters: ["InstanceId", "SkipOsShutdown"],
    limits: { InstanceId: 1_000 },
    // Force applies to instances that don't shut down in time, and the lab forces those anyway.
    accepted: ["Force"],
    run(cloud, params) {
      params.requireList("InstanceId");
      const instances = instancesNamed(cloud, params.strings("InstanceId"));
      const { open, refusal } = splitByProtection(instances);
      const instancesSet = open.map((instance) =>
        changed(instance, () => terminateInstance(cloud, instance, endingOf(params))),
      );
      if (refusal !== undefined) throw refusal;
      return { instancesSet };
    },
  },

  StopInstances: {
    parameters: ["InstanceId", "SkipOsShutdown"],
    limits: { InstanceId: 1_000 },
    accepted: ["Force"],
    run(cloud, params) {
      params.requireList("InstanceId");
      const instances = instancesNamed(cloud, params.strings("InstanceId"));
      checkStates(instances, ["running", "stopping", "stopped"], "stopped");
      checkStoppable(instances);
      return {
        instancesSet: instances.map((instance) =>
          changed(instance, () => stopInstance(cloud, instance, endingOf(params))),
        ),
      };
    },
  },

  StartInstances: {
    parameters: ["InstanceId"],
    limits: { InstanceId: 1_000 },
    run(cloud, params, caller) {
      params.requireList("InstanceId");
      const instances = instancesNamed(cloud, params.strings("InstanceId"));
      checkStates(instances, ["stopped", "pending", "running"], "started");
      // The call is still accepted: only the start fails.
      const isSealed = ({ id }: Instance): boolean =>
        isDenied(cloud, caller, "kms:CreateGrant") &&
        [...cloud.state.volumes.values()].some(
          ({ attachment, kmsKeyId }) => attachment?.instanceId === id && kmsKeyId !== undefined,
        );
      return {
        instancesSet: instances.map((instance) =>
          changed(instance, () => startInstance(cloud, instance, isSealed(instance) ? keyFailure : undefined)),
        ),
      };
    },
  },

  RebootInstances: {
    parameters: ["InstanceId"],
    limits: { InstanceId: 1_000 },
    run(cloud, params) {
      params.requireList("InstanceId");
      const instances = instancesNamed(cloud, params.strings("InstanceId"));
      checkStates(instances, ["running"], "rebooted");
      for (const instance of instances) rebootInstance(cloud, instance);
      return { return: true };
    },
  },
};

/** What keeps calls from terminating an instance: stop protection prevents that, too. */
const terminationGuards = ["disableApiTermination", "disableApiStop"] as const;

/**
 * Protection works by zone: one protected instance saves all named instances in its zone, and the others are terminated
 * although the call fails.
 *
 * @returns what may be terminated, and the error that the call ends with
 */
function splitByProtection(instances: readonly Instance[]): {
  readonly open: Instance[];
  readonly refusal: AwsError | undefined;
} {
  const isProtected = (instance: Instance): boolean =>
    instance.state !== "terminated" && terminationGuards.some((guard) => instance[guard]);
  const [first] = instances.filter(isProtected);
  if (first === undefined) return { open: [...instances], refusal: undefined };
  const zones = new Set(instances.filter(isProtected).map(({ zone }) => zone));
  const guard = terminationGuards.find((each) => first[each])!;
  return { open: instances.filter(({ zone }) => !zones.has(zone)), refusal: notPermitted(first, "terminated", guard) };
}

/** Throws `OperationNotPermitted` when one of them may not be stopped; none is stopped then. */
function checkStoppable(instances: readonly Instance[]): void {
  const kept = instances.find((instance) => instance.disableApiStop);
  if (kept !== undefined) throw notPermitted(kept, "stopped", "disableApiStop");
}

function notPermitted({ id }: Instance, what: string, attribute: string): AwsError {
  return new AwsError(
    "OperationNotPermitted",
    `The instance '${id}' may not be ${what}. Modify its '${attribute}' instance attribute and try again.`,
  );
}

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

export const instanceAttributeActions: Actions = {
  ModifyInstanceAttribute: {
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
  },

  DescribeInstanceAttribute: {
    parameters: ["InstanceId", "Attribute"],
    run(cloud, params) {
      const [instance] = instancesNamed(cloud, [params.required("InstanceId")]);
      const attribute = params.required("Attribute");
      if (attribute !== "disableApiTermination" && attribute !== "disableApiStop")
        throw invalidParameterValue(`Value (${attribute}) for parameter attribute is invalid. Unknown attribute.`);
      return { instanceId: instance!.id, [attribute]: { value: instance![attribute] } };
    },
  },
};
