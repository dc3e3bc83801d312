import type { MachineSpec } from "../../hypervisor.ts";
import { background, type Cloud } from "../cloud.ts";
import { newId } from "../ids.ts";
import type { Instance, InstanceState, Reason, Subnet, Tags } from "../state.ts";
import { terminatedVisibleMs } from "../timing.ts";
import { takeAddress } from "./addresses.ts";
import { eraseVolumes, releaseVolumes } from "./attachments.ts";
import { networkChanged, networkFollows } from "./enforcement.ts";

interface LaunchRequest {
  readonly subnet: Subnet;
  readonly reservationId: string;
  readonly imageId: string;
  readonly instanceType: string;
  readonly profileArn: string | undefined;
  readonly userData: string;
  readonly disableApiTermination: boolean;
  readonly disableApiStop: boolean;
  readonly securityGroupIds: readonly string[];
  readonly tags: Tags;
  readonly launchIndex: number;
  readonly extraLaunchMs?: number;
}

/** Makes an instance: `pending` at once, `running` after the launch time, its user data running after the boot time. */
export function launchInstance(cloud: Cloud, request: LaunchRequest): Instance {
  const { subnet, extraLaunchMs = 0, ...rest } = request;
  const instance: Instance = {
    ...rest,
    id: newId("i"),
    sequence: cloud.nextSequence(),
    launchedAt: new Date(),
    zone: subnet.zone,
    subnetId: subnet.id,
    vpcId: subnet.vpcId,
    address: takeAddress(cloud.state, subnet),
    secondaryAddresses: [],
    firstSecurityGroupIds: request.securityGroupIds,
    interfaceId: newId("eni"),
    interfaceAttachmentId: newId("eni-attach"),
    state: "pending",
    booted: false,
    rebooting: false,
    heldDevices: [],
    starting: undefined,
    stateReason: { code: "pending", message: "pending" },
    stateTransitionReason: "",
  };
  cloud.state.instances.set(instance.id, instance);
  cloud.instanceChanged(instance);
  networkFollows(cloud);
  comeUp(cloud, instance, extraLaunchMs);
  return instance;
}

/** Boots the machine, unless it was terminated or stopped meanwhile. */
function comeUp(cloud: Cloud, instance: Instance, extraLaunchMs: number, fail?: () => void): void {
  const { launchedAt } = instance;
  const isThisTime = (state: InstanceState): boolean => instance.state === state && instance.launchedAt === launchedAt;
  cloud.timers.after(cloud.timing.launchMs + extraLaunchMs, () => {
    if (!isThisTime("pending")) return;
    if (fail !== undefined) return fail();
    change(cloud, instance, "running", undefined);
    cloud.timers.after(cloud.timing.bootMs, () => {
      if (isThisTime("running")) boot(cloud, instance);
    });
  });
}

/**
 * Keeps its address and volumes. Does nothing unless it is stopped.
 * @param failure why it will stop again instead of running
 */
export function startInstance(cloud: Cloud, instance: Instance, failure?: Reason): void {
  if (instance.state !== "stopped") return;
  instance.launchedAt = new Date();
  instance.stateTransitionReason = "";
  change(cloud, instance, "pending", { code: "pending", message: "pending" });
  comeUp(cloud, instance, 0, failure && (() => change(cloud, instance, "stopped", failure)));
}

/** Keeps its state, address and volumes. Does nothing unless it is running. */
export function rebootInstance(cloud: Cloud, instance: Instance): void {
  if (instance.state !== "running" || !instance.booted || instance.rebooting) return;
  instance.rebooting = true;
  background(cloud, `the reboot of ${instance.id}`, async () => {
    await finish(cloud, instance, "orderly");
    if (cloud.sabotage.isOn("data-lost")) await eraseVolumes(cloud, instance);
    instance.rebooting = false;
    instance.booted = false;
    await cloud.timers.delay(cloud.timing.bootMs);
    if (instance.state === "running") boot(cloud, instance);
  });
}

function boot(cloud: Cloud, instance: Instance): void {
  instance.heldDevices = [];
  const { id, zone, subnetId, address, instanceType, tags, userData } = instance;
  const machine = {
    instanceId: id,
    zone,
    subnetId,
    address,
    instanceType,
    name: tags.get("Name"),
    tags: Object.fromEntries(tags),
    userData,
  };
  instance.starting = startGuarded(cloud, machine).then(
    () => {
      instance.booted = true;
    },
    (error: unknown) => {
      cloud.trouble(`the machine ${id} could not be started`, error);
      if (instance.state === "running") failLaunch(cloud, instance);
    },
  );
}

/** A machine sends no packet before its rules are in place. */
async function startGuarded(cloud: Cloud, machine: MachineSpec): Promise<void> {
  await networkChanged(cloud);
  await cloud.hypervisor.start(machine);
  const { secondaryAddresses = [] } = cloud.state.instances.get(machine.instanceId) ?? {};
  // A stopped instance keeps its secondary addresses.
  if (secondaryAddresses.length > 0) await cloud.hypervisor.routeAddresses(machine.instanceId, secondaryAddresses);
}

/** An internal AWS error: the instance is terminated before it ever runs. */
function failLaunch(cloud: Cloud, instance: Instance): void {
  const reason = { code: "Server.InternalError", message: "Server.InternalError: Internal error on launch" };
  end(cloud, instance, reason, `Server.InternalError (${gmt()})`, 0);
}

const byUser = {
  code: "Client.UserInitiatedShutdown",
  message: "Client.UserInitiatedShutdown: User initiated shutdown",
};

export type Ending = "orderly" | "power-cut";

/** Its processes end now, and the state follows. Idempotent. */
export function terminateInstance(cloud: Cloud, instance: Instance, ending: Ending = "orderly"): void {
  if (isGoing(instance)) return;

  end(cloud, instance, byUser, `User initiated (${gmt()})`, cloud.timing.terminateMs, ending);
}

export const isGoing = (instance: Instance): boolean =>
  instance.state === "shutting-down" || instance.state === "terminated";

function end(
  cloud: Cloud,
  instance: Instance,
  reason: Reason,
  transition: string,
  delayMs: number,
  ending: Ending = "power-cut",
): void {
  instance.stateTransitionReason = transition;
  change(cloud, instance, "shutting-down", reason);
  background(cloud, `the termination of ${instance.id}`, async () => {
    await Promise.all([finish(cloud, instance, ending), cloud.timers.delay(delayMs)]);
    await releaseVolumes(cloud, instance);
    instance.booted = false;
    instance.secondaryAddresses = [];
    change(cloud, instance, "terminated", reason);
    networkFollows(cloud);
    cloud.timers.after(terminatedVisibleMs, () => cloud.state.instances.delete(instance.id));
  });
}

export function machineExited(cloud: Cloud, instanceId: string): void {
  const instance = cloud.state.instances.get(instanceId);
  if (instance === undefined || instance.state !== "running" || instance.rebooting) return;
  const reason = {
    code: "Client.InstanceInitiatedShutdown",
    message: "Client.InstanceInitiatedShutdown: Instance initiated shutdown",
  };
  stop(cloud, instance, reason, `Instance initiated (${gmt()})`);
}

/** Its processes end now. Does nothing if it is stopping or stopped. */
export function stopInstance(cloud: Cloud, instance: Instance, ending: Ending = "orderly"): void {
  if (instance.state !== "running") return;

  stop(cloud, instance, byUser, `User initiated (${gmt()})`, ending);
}

function stop(
  cloud: Cloud,
  instance: Instance,
  reason: Reason,
  transition: string,
  ending: Ending = "power-cut",
): void {
  instance.stateTransitionReason = transition;
  change(cloud, instance, "stopping", reason);
  background(cloud, `the stop of ${instance.id}`, async () => {
    await Promise.all([finish(cloud, instance, ending), cloud.timers.delay(cloud.timing.terminateMs)]);
    if (instance.state !== "stopping") return;
    instance.booted = false;
    change(cloud, instance, "stopped", reason);
  });
}

async function finish(cloud: Cloud, instance: Instance, ending: Ending): Promise<void> {
  if (ending === "orderly" && cloud.shutdownMs > 0) {
    try {
      await cloud.hypervisor.shutDown(instance.id, cloud.shutdownMs);
    } catch (error) {
      cloud.trouble(`the machine ${instance.id} could not be shut down`, error);
    }
  }
  await kill(cloud, instance);
}

/** A start that is still under way could outlive the kill: kill again when it is over. */
async function kill(cloud: Cloud, instance: Instance): Promise<void> {
  const { starting } = instance;
  try {
    await cloud.hypervisor.kill(instance.id);
    if (starting !== undefined && !instance.booted) {
      await starting;
      await cloud.hypervisor.kill(instance.id);
    }
  } catch (error) {
    // The state must still advance: a group waits for it.
    cloud.trouble(`the machine ${instance.id} could not be killed`, error);
  }
}

function change(cloud: Cloud, instance: Instance, state: InstanceState, reason: Reason | undefined): void {
  instance.state = state;
  instance.stateReason = reason;
  cloud.instanceChanged(instance);
}

function gmt(): string {
  return `${new Date().toISOString().slice(0, 19).replace("T", " ")} GMT`;
}
