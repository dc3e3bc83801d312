import type { Instance } from "../../runner/core/inventory.ts";
import type { FakeGroup } from "../runner/faults/aws/fake-account.ts";
import type { FakeAws } from "../runner/faults/aws/fake-aws.ts";
import { sampleTemplate, arnOf } from "../runner/faults/aws/fake-fis.ts";
import { spanZones, type ZoneSettings } from "./zones.ts";
import { aimAt, type aimedAt } from "../runner/faults/aws/fis-templates.ts";

/** How the machines of one role are kept. */
export interface Fleet {
  readonly role: string;
  /** What replaces them: an Auto Scaling Group, the controller of a node pool, Karpenter, or nothing. */
  readonly keptBy: "group" | "pool" | "karpenter" | "nothing";
  /** How long a dead machine is still listed as InService. */
  readonly noticesMs?: number;
  /** Otherwise a launch from a failing template is reported at once. */
  readonly launchesOnlyIfShort?: true;
  /** A lifecycle state: beside each member in service, the group has one in this state. */
  readonly spares?: string;
  /** One group has all zones; by default each zone has its own. */
  readonly spansZones?: ZoneSettings;
  /** What the FIS template does, if not stop the machine. */
  readonly experiment?: keyof ReturnType<typeof aimedAt>;
}

const groupTag = "aws:autoscaling:groupName";

/** A member that doesn't serve, and doesn't count towards its group's size. */
export function isSpare(id: string): boolean {
  return id.endsWith("spare");
}

/**
 * Rearranges the machines of a role, which start out in Auto Scaling Groups, and points the FIS template at one.
 * @returns the pools that took the place of groups
 */
export function arrange(aws: FakeAws, { role, keptBy, spansZones, experiment, spares }: Fleet): FakeGroup[] {
  const groups = [...aws.groups.values()]
    .filter(({ tags }) => tags["role"]!.includes(role))
    .flatMap((group) => (spansZones ? spanZones(aws, group, spansZones) : byZone(aws, group)));
  for (const group of groups) {
    const marks = {
      ...(keptBy === "group" && { [groupTag]: group.name }),
      ...(keptBy === "pool" && { "example.com/machine-pool": role }),
    };
    for (const { instanceId } of group.members) {
      const machine = aws.instances.get(instanceId)!;
      const { [groupTag]: _group, ...tags } = machine.tags;
      machine.tags = { ...tags, ...marks };
      if (machine.volumes.length === 0) addVolume(aws, instanceId);
      if (spares !== undefined) addSpare(aws, group, instanceId, spares);
    }
    if (keptBy !== "group") aws.groups.delete(group.name);
  }
  const resourceArns = [arnOf(groups[0]!.members[0]!.instanceId)];
  const some = { resourceType: "aws:ec2:instance", resourceArns, selectionMode: "ALL" };
  aws.fis.templates.set(sampleTemplate.id, { ...sampleTemplate, targets: { some } });
  if (experiment) aimAt(aws, groups[0]!.members[0]!.instanceId, experiment);
  return keptBy === "pool" ? groups : [];
}

function byZone(aws: FakeAws, group: FakeGroup): FakeGroup[] {
  if (group.zones.length === 1) return [group];
  aws.groups.delete(group.name);
  return group.zones.map((zone) => {
    const members = group.members.filter((member) => member.zone === zone);
    const sizes = { min: members.length, max: members.length, desired: members.length };
    const part = { ...structuredClone(group), ...sizes, name: `${group.name}-${zone}`, zones: [zone], members };
    aws.groups.set(part.name, part);
    return part;
  });
}

function addVolume(aws: FakeAws, instanceId: string): void {
  const machine = aws.instances.get(instanceId)!;
  const id = instanceId.replace("i-", "vol-");
  const attachment = { instanceId, state: "attached", device: "/dev/xvdf" };
  machine.volumes = [{ id, device: attachment.device, deleteOnTermination: false }];
  aws.volumes.set(id, { id, name: undefined, tags: {}, zone: machine.zone, state: "in-use", attachment });
}

function addSpare(aws: FakeAws, group: FakeGroup, beside: string, lifecycle: string): void {
  const twin = structuredClone(aws.instances.get(beside)!);
  const id = `${beside}spare`;
  const state = /Stopped|Hibernated/.test(lifecycle) ? "stopped" : "running";
  aws.instances.set(id, {
    ...twin,
    id,
    state,
    name: `spare-${twin.name}`,
    address: twin.address?.replace("10.200.", "10.201."),
  });
  aws.interfaces.set(`eni-${id}`, { id: `eni-${id}`, instance: id, vpc: "vpc-1", groups: ["sg-etcd"] });
  addVolume(aws, id);
  group.members = [...group.members, { instanceId: id, zone: twin.zone, lifecycle, healthy: true }];
}

export function etcdMachine(zone: string, index: number, deletesDisk: boolean): Instance {
  const n = index + 1;
  return {
    id: `i-${n}`,
    name: `peer-${n}.etcd3.eu-west-1.i.staging.example.com`,
    zone,
    state: "running",
    address: `10.200.1.${n + 10}`,
    tags: { role: `peer-${n}.etcd3`, "aws:autoscaling:groupName": `peer-${n}` },
    roles: ["etcd"],
    group: `peer-${n}`,
    volumes: [{ id: `vol-${n}`, device: "/dev/xvdf", deleteOnTermination: deletesDisk }],
  };
}
