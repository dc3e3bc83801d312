import { createServer } from "node:http";
import { AutoScaling } from "@aws-sdk/client-auto-scaling";
import { EC2, type Instance, type RunInstancesCommandInput, type Volume } from "@aws-sdk/client-ec2";
import { STS } from "@aws-sdk/client-sts";
import {
  createAws,
  sabotageAmounts,
  type Aws,
  type AwsOptions,
  type InstanceChange,
  type Sabotage,
} from "../../../lab/aws/index.ts";
import type { BalancerFleet, NodeSettings } from "../../../lab/aws/load-balancing/node/settings.ts";
import type { Timing } from "../../../lab/hypervisor.ts";
import { eventually } from "../../eventually.ts";
import { afterTest, listen } from "../../scratch.ts";
import { inMemoryHypervisor } from "./in-memory-hypervisor.ts";

export { eventually };
export type AwsUnderTest = Awaited<ReturnType<typeof startAws>>;

/** Short enough to be quick, long enough that a test sees the states in between. */
export const quick: Timing = {
  name: "fast",
  terminateMs: 40,
  groupPeriodMs: 20,
  launchMs: 30,
  bootMs: 10,
  attachMs: 20,
  detachMs: 20,
};

export const region = "eu-west-1";
export const accountId = "123456789012";
export const zones = ["eu-west-1a", "eu-west-1b", "eu-west-1c"] as const;
export const imageId = "ami-0123456789abcdef0";

/** Starts the lab's AWS on a free loopback port, with SDK clients for it, until the test ends. */
export async function startAws(options: Partial<AwsOptions> = {}) {
  const hypervisor = inMemoryHypervisor();
  const changes: InstanceChange[] = [];
  const troubles: string[] = [];
  const sabotage = new Set<Sabotage>();
  /** The amounts of sabotages that take one, if not the default. */
  const amounts = new Map<Sabotage, number>();
  /** The permissions that callers lack. */
  const denied = new Set<string>();
  const aws = createAws({
    hypervisor,
    timing: quick,
    region,
    accountId,
    sabotage: {
      isOn: (name) => sabotage.has(name),
      amount: (name) => amounts.get(name) ?? sabotageAmounts[name]?.usual ?? 0,
      isDenied: (right) => denied.has(right),
    },
    onInstanceChange: (change) => changes.push(change),
    onTrouble: (what) => troubles.push(what),
    ...options,
  });
  const server = createServer((request, response) => aws.handle(request, response));
  const endpoint = `http://127.0.0.1:${await listen(server)}`;
  const config = {
    endpoint,
    region,
    credentials: { accessKeyId: "tester", secretAccessKey: "secret" },
    maxAttempts: 1,
  };
  const clients = { ec2: new EC2(config), autoScaling: new AutoScaling(config), sts: new STS(config) };
  const close = async (): Promise<void> => {
    aws.close();
    for (const client of Object.values(clients)) client.destroy();
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
  };
  afterTest(close);
  const calls = usualCalls(aws, clients.ec2, clients.autoScaling);
  return {
    aws,
    endpoint,
    config,
    hypervisor,
    changes,
    troubles,
    sabotage,
    amounts,
    denied,
    ...clients,
    ...calls,
    close,
    /** Launches one instance and waits until its machine runs. @returns its id */
    async runInstance(more?: Partial<RunInstancesCommandInput>): Promise<string> {
      const id = (await calls.launch(more)).InstanceId!;
      await eventually("the machine to run", () => hypervisor.running.has(id));
      return id;
    },
    /** The `aws` section of an environment file. */
    settings: (accessKeyId = "tester") => ({
      region,
      accountId,
      endpoint,
      credentials: { accessKeyId, secretAccessKey: "a-secret-key" },
    }),
  };
}

function usualCalls(aws: Aws, ec2: EC2, autoScaling: AutoScaling) {
  const instance = async (id: string): Promise<Instance> =>
    (await ec2.describeInstances({ InstanceIds: [id] })).Reservations![0]!.Instances![0]!;
  const volume = async (id: string): Promise<Volume> => (await ec2.describeVolumes({ VolumeIds: [id] })).Volumes![0]!;
  return {
    launch: async (more?: Partial<RunInstancesCommandInput>): Promise<Instance> =>
      (await ec2.runInstances({ ImageId: imageId, MinCount: 1, MaxCount: 1, ...more })).Instances![0]!,
    terminate: (...InstanceIds: string[]) => ec2.terminateInstances({ InstanceIds }),
    stop: (...InstanceIds: string[]) => ec2.stopInstances({ InstanceIds }),
    start: (...InstanceIds: string[]) => ec2.startInstances({ InstanceIds }),
    instance,
    instanceIn: (id: string, state: string): Promise<Instance> =>
      eventually(`${id} to be ${state}`, () => instance(id).then((found) => found.State!.Name === state && found)),
    subnets: async () => (await ec2.describeSubnets({})).Subnets!,

    attach: (VolumeId: string, InstanceId: string, Device = "/dev/xvdf") =>
      ec2.attachVolume({ VolumeId, InstanceId, Device }),
    volume,
    /** Waits for a state of the volume, or of its attachment. */
    volumeIn: (id: string, state: string): Promise<Volume> =>
      eventually(`${id} to be ${state}`, () =>
        volume(id).then((found) => (found.State === state || found.Attachments?.[0]?.State === state) && found),
      ),

    /** Makes an Auto Scaling group of one instance, in the first zone. */
    addGroup: (name = "peer-1") => aws.createGroup({ name, zones: [zones[0]], userData: "true", tags: {} }),
    group: async (name = "peer-1") =>
      (await autoScaling.describeAutoScalingGroups({ AutoScalingGroupNames: [name] })).AutoScalingGroups![0]!,
    activities: async () =>
      (await autoScaling.describeScalingActivities({ AutoScalingGroupName: "peer-1" })).Activities!,
    suspend: (...ScalingProcesses: string[]) =>
      autoScaling.suspendProcesses({ AutoScalingGroupName: "peer-1", ScalingProcesses }),
    resume: (...ScalingProcesses: string[]) =>
      autoScaling.resumeProcesses({ AutoScalingGroupName: "peer-1", ScalingProcesses }),
    untilInService: () => eventually("an instance in service", () => aws.status().groups[0]!.inService === 1),
  };
}

/** The same with a load balancer `web` in these zones. Its nodes only record their settings in `told`, by id. */
export async function startAwsWithBalancer(
  told: Map<string, NodeSettings>,
  inZones: readonly string[],
): Promise<AwsUnderTest> {
  told.clear();
  const balancers: BalancerFleet = {
    start: async () => {},
    stop: async () => {},
    tell: (id, settings) => void told.set(id, settings),
    healthOf: () => ({}),
    isReached: () => true,
  };
  const lab = await startAws({ balancers });
  await lab.aws.createBalancer({
    name: "web",
    zones: inZones,
    port: 80,
    targetPort: 8080,
    healthPath: "/",
    drainSeconds: 1,
    webAcl: "web",
  });
  return lab;
}

/** A raw call, so that the body may have keys that the SDK doesn't know. */
export async function callWaf<T>(endpoint: string, action: string, body: object): Promise<T> {
  const headers = {
    "x-amz-target": `AWSWAF_20190729.${action}`,
    "content-type": "application/x-amz-json-1.1",
    authorization: "AWS4-HMAC-SHA256 Credential=tester/20260101/eu-west-1/wafv2/aws4_request, Signature=0",
  };
  const answer = await fetch(endpoint, { method: "POST", headers, body: JSON.stringify(body) });
  const said = (await answer.json()) as { __type?: string };
  if (!answer.ok) throw Object.assign(new Error(said.__type), { name: said.__type });
  return said as T;
}
