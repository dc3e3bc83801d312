import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { setTimeout as wait } from "node:timers/promises";
import { AutoScalingClient } from "@aws-sdk/client-auto-scaling";
import { DescribeInstancesCommand, EC2Client, RunInstancesCommand, type Instance } from "@aws-sdk/client-ec2";
import { STSClient } from "@aws-sdk/client-sts";
import {
  createAws,
  sabotageAmounts,
  type Aws,
  type AwsOptions,
  type InstanceChange,
  type Sabotage,
} from "../../../lab/aws/index.ts";
import type { Timing } from "../../../lab/hypervisor.ts";
import { inMemoryHypervisor, type InMemoryHypervisor } from "./in-memory-hypervisor.ts";

export interface AwsUnderTest {
  readonly aws: Aws;
  readonly endpoint: string;
  readonly hypervisor: InMemoryHypervisor;
  readonly ec2: EC2Client;
  readonly autoScaling: AutoScalingClient;
  readonly sts: STSClient;
  readonly changes: InstanceChange[];
  readonly troubles: string[];
  readonly sabotage: Set<Sabotage>;
  /** The amounts of sabotages that take one, if not the default. */
  readonly amounts: Map<Sabotage, number>;
  /** The permissions that callers lack. */
  readonly denied: Set<string>;
  close(): Promise<void>;
}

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

/** Starts the lab's AWS on a free loopback port, with SDK clients for it. */
export async function startAws(options: Partial<AwsOptions> = {}): Promise<AwsUnderTest> {
  const hypervisor = inMemoryHypervisor();
  const changes: InstanceChange[] = [];
  const troubles: string[] = [];
  const sabotage = new Set<Sabotage>();
  const amounts = new Map<Sabotage, number>();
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
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const config = {
    endpoint,
    region,
    credentials: { accessKeyId: "tester", secretAccessKey: "secret" },
    maxAttempts: 1,
  };
  const clients = {
    ec2: new EC2Client(config),
    autoScaling: new AutoScalingClient(config),
    sts: new STSClient(config),
  };
  return {
    aws,
    endpoint,
    hypervisor,
    changes,
    troubles,
    sabotage,
    amounts,
    denied,
    ...clients,
    async close() {
      aws.close();
      for (const client of Object.values(clients)) client.destroy();
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}

/** Launches one instance and waits until its machine runs. @returns its id */
export async function runInstance({ ec2, hypervisor }: AwsUnderTest, more: object = {}): Promise<string> {
  const { Instances } = await ec2.send(
    new RunInstancesCommand({ ImageId: imageId, MinCount: 1, MaxCount: 1, ...more }),
  );
  const id = Instances![0]!.InstanceId!;
  await eventually("the machine to run", () => hypervisor.running.has(id));
  return id;
}

export async function instanceOf({ ec2 }: AwsUnderTest, id: string): Promise<Instance> {
  return (await ec2.send(new DescribeInstancesCommand({ InstanceIds: [id] }))).Reservations![0]!.Instances![0]!;
}

export function instanceIn(lab: AwsUnderTest, id: string, state: string): Promise<Instance> {
  return eventually(`${id} to be ${state}`, async () => {
    const instance = await instanceOf(lab, id);
    return instance.State!.Name === state && instance;
  });
}

/** Polls until there is an answer, with a generous deadline. */
export async function eventually<T>(
  what: string,
  ask: () => Promise<T | undefined | false> | T | undefined | false,
): Promise<T> {
  const deadline = performance.now() + 15_000;
  for (;;) {
    const answer = await ask();
    if (answer !== undefined && answer !== false) return answer;
    if (performance.now() > deadline) throw new Error(`waited 15 s for: ${what}`);
    await wait(5);
  }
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
