import { setTimeout as wait } from "node:timers/promises";
import type { Aws } from "./aws/index.ts";
import type { Timing } from "./hypervisor.ts";
import { answersPeers } from "./health.ts";
import { clientPort, environmentTag, etcdDomain, members, peerPort, region, ssh, vpcCidr } from "./names.ts";
import { query, regionalApi } from "./query.ts";
import { etcdMemberUserData, type BootPatience } from "./roles/etcd-member.ts";
import type { Lab } from "./world/lab.ts";

/**
 * How long a new machine waits for its volume: many times what a replacement takes in this timing, so that it starts
 * empty only when the volume is not available at all.
 */
function bootPatience(timing: Timing): BootPatience {
  return timing.name === "fast" ? { deadlineMs: 15_000, retryMs: 250 } : { deadlineMs: 600_000, retryMs: 2_000 };
}

/**
 * A new etcd member asks each other one, for a second each, whether the cluster exists, and one that has just begun to
 * listen doesn't answer: nine that start at once wait eight seconds. All ask peer-1 first, so they are launched once it
 * answers, or after this time.
 */
const longestHeadStartMs = 5_000;

/**
 * Creates a security group, and a volume and a group of one for each etcd member. Without a DNS zone, as in the lab's
 * description, no machine runs, so none is waited for.
 */
export async function buildPlatform(
  aws: Aws,
  lab: Pick<Lab, "clusterToken" | "timing"> & Partial<Pick<Lab, "zone">>,
): Promise<void> {
  await Promise.all(
    members.map(({ volumeName, zone, role }) =>
      aws.createVolume({
        name: volumeName,
        zone: zone.name,
        sizeGib: 100,
        tags: { environment: environmentTag, role },
      }),
    ),
  );
  const securityGroup = await aws.createSecurityGroup({
    name: etcdDomain,
    description: "etcd members: clients, peers and SSH in the VPC",
    from: { cidr: vpcCidr },
    ports: [{ from: clientPort, to: peerPort }, ssh],
  });
  const patience = bootPatience(lab.timing);
  const [first, ...others] = members.map((member) => ({
    member,
    create: () =>
      aws.createGroup({
        name: member.name,
        zones: [member.zone.name],
        userData: etcdMemberUserData(member, lab.clusterToken, patience),
        tags: { environment: environmentTag, role: member.role },
        instanceType: "m4.large",
        securityGroupIds: [securityGroup],
      }),
  }));
  first!.create();
  const deadline = performance.now() + longestHeadStartMs;
  while (lab.zone && performance.now() < deadline && !(await answersPeers(lab.zone.addressOf(first!.member.name))))
    await wait(10);
  for (const other of others) other.create();
}

/** Through the API, as anybody would; their groups replace them. */
export async function terminateInstances(ids: readonly string[]): Promise<void> {
  if (ids.length === 0) return;
  const named = Object.fromEntries(ids.map((id, index) => [`InstanceId.${index + 1}`, id]));
  await query(regionalApi("ec2", region), "TerminateInstances", { ...named, SkipOsShutdown: "true" });
}
