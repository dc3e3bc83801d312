import { createMask } from "../../../../runner/core/mask.ts";
import { isIpv6, ruleText } from "../../../../runner/platform/aws/api.ts";
import type { AutoScalingClient } from "../../../../runner/platform/aws/auto-scaling.ts";
import type { PublishedEvent } from "../../../../runner/platform/events/event-log.ts";
import type { FilterMap } from "../../../../runner/platform/aws/ec2-connection.ts";
import type { NetworkAcl } from "../../../../runner/platform/aws/ec2-network.ts";
import type { Ec2Client } from "../../../../runner/platform/aws/ec2.ts";
import { matchesPattern, matchesPatterns } from "../../../../runner/core/index.ts";
import type { LoadBalancingClient } from "../../../../runner/platform/aws/load-balancing.ts";
import type { World } from "../../../../runner/platform/world.ts";
import { copyOf } from "../../copy-of.ts";
import { nothingWritten, sampleEnvironment, zones } from "../../sample-platform.ts";
import { FakeAccount, type FakeAcl, type FakeGroup, type FakeInstance, type Tags } from "./fake-account.ts";
import type { FakeChores } from "../etcd/fake-chores.ts";
import { noDestination, sampleCommands } from "../custom/fake-commands.ts";
import { awsError, found } from "../fake-errors.ts";
import { clientOf } from "../kubernetes/fake-kubernetes-client.ts";
import { eksCluster, nodes, zoneIds } from "./fake-shifts.ts";

/**
 * The sample platform of nine members, as an in-memory EC2 and Auto Scaling. Tests can list the calls made, fail the
 * n-th change (before or after it takes effect), and compare the whole state.
 */
export class FakeAws extends FakeAccount {
  chores: FakeChores | undefined;

  world(): World {
    const ec2 = ec2Of(this) as Ec2Client;
    const autoScaling = autoScalingOf(this) as AutoScalingClient;
    const loadBalancing = loadBalancingOf(this);
    const kubernetes = clientOf(this.kubernetes, (what, effect) => this.change(what, effect));
    const machines = this.machines.client();
    const environment = sampleEnvironment({
      kubernetes: { kubeconfig: "/etc/kubeconfig", context: "staging" },
      reach: { local: {} },
      commands: sampleCommands,
      allowLoss: ["etcd-writes", "topic/*"],
      ...this.fis.environment,
      traffic: { hosts: ["*.example.com"], maxRate: "100/s", maxRequests: 10_000 },
      events: { nats: { servers: "nats.example.com:4222" }, topics: ["orders.placed"] },
    });
    const events = {
      describe: async () => ({ denied: [] }),
      publish: (event: PublishedEvent, done: () => void): void => (this.published.push(event), done()),
    };
    const commands = this.commands.client();
    const sts = { accountId: async () => environment.aws!.accountId, endsBefore: async () => undefined };
    const etcd = this.etcd.fleet();
    const world = {
      environment,
      written: nothingWritten,
      etcd: async () => etcd,
      sts: async () => sts,
      ec2: async () => ec2,
      fis: async () => this.fis.client(),
      ...this.managed.clients(),
      waf: async () => this.waf.client(),
      zonalShift: async () => this.shifts.client(),
      eks: async () => ({ cluster: async (name: string) => (name === eksCluster.name ? eksCluster : undefined) }),
      http: async () => this.waf.http(),
      dns: async () => ({ addresses: async (name: string) => this.addressesOf(name) ?? ["192.0.2.1", "192.0.2.2"] }),
      autoScaling: async () => autoScaling,
      loadBalancing: async () => loadBalancing,
      kubernetes: async () => kubernetes,
      machines: async () => machines,
      commands: async () => commands,
      programs: async () => noDestination,
      events: async () => events,
      mask: createMask(),
      variables: {},
    } as unknown as World;
    return this.chores?.addTo(world) ?? world;
  }
}

function ec2Of(aws: FakeAccount): Partial<Ec2Client> {
  const subnets = () =>
    zones.map((zone, index) => ({
      id: `subnet-${zone.at(-1)}`,
      zone,
      vpc: "vpc-1",
      cidrs: [`10.200.${index}.0/24`, ...(aws.moreCidrs[index] ?? [])],
    }));
  const tagsOf = (id: string): Tags => (aws.instances.get(id) ?? aws.volumes.get(id))!.tags as Tags;
  return {
    regions: async () => ["eu-west-1"],
    zoneIds: async () => zoneIds,
    balancerAddresses: async () => nodes,
    instances: async ({ ids } = {}) =>
      copyOf([...aws.told().instances.values()].filter(({ id }) => ids?.includes(id) ?? true)),
    volumes: async ({ ids } = {}) =>
      copyOf([...aws.told().volumes.values()].filter(({ id }) => ids?.includes(id) ?? true)),
    terminate: async (ids, { shutdown } = {}) => {
      const before = ids.filter((id) => aws.instances.get(id)?.state === "terminated");
      await aws.change(`TerminateInstances ${ids.join(" ")}${shutdown ? " after a shutdown" : ""}`, () => {
        const zonesKept = new Set(ids.filter((id) => aws.protected.has(id)).map((id) => aws.instances.get(id)!.zone));
        for (const id of ids)
          if (!zonesKept.has(aws.instances.get(id)!.zone)) aws.instances.get(id)!.state = "terminated";
        if (zonesKept.size > 0)
          throw awsError(
            "OperationNotPermitted",
            `The instance may not be terminated. Modify its 'disableApiTermination' instance attribute and try again.`,
          );
      });
      return before;
    },
    volumeStatuses: async (ids) => new Map(ids.map((id) => [id, aws.fis.pausedVolumes.has(id) ? "impaired" : "ok"])),
    persistentSpot: async (ids) => ids.filter((id) => aws.persistentSpot.has(id)),
    isProtected: async (id, by) => (by === "disableApiStop" ? aws.unstoppable : aws.protected).has(id),
    stop: onInstances(aws, "StopInstances", (instance) => (instance.state = "stopped"), "pending"),
    start: onInstances(aws, "StartInstances", (instance) => (instance.state = "running")),
    reboot: onInstances(aws, "RebootInstances", ({ id }) => aws.rebooting.add(id)),
    forceDetach: (volume) =>
      aws.change(`DetachVolume ${volume}`, () => {
        Object.assign(aws.volumes.get(volume)!, { state: "available", attachment: undefined });
      }),
    attach: (volume, { instance, device }) =>
      aws.change(`AttachVolume ${volume}`, () => {
        const one = aws.volumes.get(volume)!;
        if (one.attachment) throw awsError("VolumeInUse", `${volume} is already attached to an instance`);
        Object.assign(one, { state: "in-use", attachment: { instanceId: instance, state: "attached", device } });
        setDeleteOnTermination(aws, instance, device, false);
      }),
    setDeleteOnTermination: (instance, device) =>
      aws.change(`ModifyInstanceAttribute ${instance}`, () => setDeleteOnTermination(aws, instance, device, true)),
    tagged: async (keys) => {
      const told = aws.told();
      const all = Object.entries<Map<string, { readonly id: string; readonly tags?: Readonly<Tags> | undefined }>>({
        instance: told.instances,
        volume: told.volumes,
        "network-acl": told.acls,
        "security-group": told.securityGroups,
        "launch-template": told.templates,
      });
      const asked = (key: string): boolean => keys.some((one) => matchesPatterns({ key }, { key: one }));
      return all
        .flatMap(([type, things]) =>
          [...things.values(), ...aws.deleted.filter((thing) => aws.tagsOutlive && thing.type === type)].map(
            ({ id, tags }) => ({
              id,
              type,
              tags: Object.fromEntries(Object.entries(tags ?? {}).filter(([key]) => asked(key))),
            }),
          ),
        )
        .filter(({ tags }) => Object.keys(tags).length > 0);
    },
    tag: (ids, tags) => aws.change(`CreateTags ${ids.join(" ")}`, () => ids.forEach((id) => addTags(tagsOf(id), tags))),
    untag: (ids, tags) =>
      aws.change(`DeleteTags ${ids.join(" ")}`, () => ids.forEach((id) => without(tagsOf(id), tags))),
    subnets: async (filters) =>
      subnets().filter((subnet) =>
        matches(filters, {
          "subnet-id": [subnet.id],
          "vpc-id": [subnet.vpc],
          ...asFilters(aws.subnetTags[subnet.id] ?? {}),
        }),
      ),
    networkAcls: async (filters) =>
      [...aws.told().acls.values()]
        .filter((acl) =>
          matches(filters, {
            "vpc-id": [acl.vpc],
            "network-acl-id": [acl.id],
            "association.subnet-id": Object.keys(acl.ties),
            ...asFilters(acl.tags),
          }),
        )
        .map((acl) => asAcl(aws, acl)),
    createNetworkAcl: async (vpc, tags) => {
      const id = aws.newId("acl");
      await aws.change("CreateNetworkAcl", () =>
        aws.acls.set(id, { id, vpc, tags: addTags({}, tags), rules: [], ties: {} }),
      );
      return id;
    },
    addAclRule: (acl, rule) =>
      aws.change(`CreateNetworkAclEntry ${ruleText(rule)}`, () => void aws.acls.get(acl)!.rules.push(rule)),
    replaceAclAssociation: async (association, acl) => {
      const tie = aws.newId("aclassoc");
      await aws.change(`ReplaceNetworkAclAssociation ${association}`, () => {
        const to = found(aws.acls, acl, "InvalidNetworkAclID.NotFound");
        const from = [...aws.acls.values()].find(({ ties }) => Object.values(ties).includes(association));
        if (!from)
          throw awsError("InvalidAssociationID.NotFound", `The association ID '${association}' does not exist`);
        const [subnet] = Object.entries(from.ties).find(([, one]) => one === association)!;
        from.ties = Object.fromEntries(Object.entries(from.ties).filter(([one]) => one !== subnet));
        to.ties = { ...to.ties, [subnet]: tie };
      });
      return tie;
    },
    deleteNetworkAcl: (acl) =>
      aws.change("DeleteNetworkAcl", () => {
        const one = found(aws.acls, acl, "InvalidNetworkAclID.NotFound");
        if (Object.keys(one.ties).length > 0)
          throw awsError("DependencyViolation", `The networkAcl '${acl}' has dependencies and cannot be deleted.`);
        aws.delete("network-acl", aws.acls, acl);
      }),
    securityGroups: async (filters) =>
      [...aws.told().securityGroups.values()].filter(({ id, name, vpc, tags }) =>
        matches(filters, { "group-id": [id], "group-name": [name], "vpc-id": [vpc], ...asFilters(tags) }),
      ),
    // It has only the rules that faults change.
    groupRules: async (filters) =>
      [...aws.told().securityGroups.values()].flatMap(({ id, name, vpc }) =>
        matches(filters, { "group-id": [id], "vpc-id": [vpc] }) ? [{ id, name, rules: [] }] : [],
      ),
    routeTables: async () => [],
    createSecurityGroup: async ({ name, vpc, tags }) => {
      const id = aws.newId("sg");
      await aws.change("CreateSecurityGroup", () =>
        aws.securityGroups.set(id, { id, name, vpc, tags: addTags({}, tags) }),
      );
      return id;
    },
    revokeDefaultEgress: () => aws.change("RevokeSecurityGroupEgress", () => {}),
    deleteSecurityGroup: (group) =>
      aws.change("DeleteSecurityGroup", () => {
        found(aws.securityGroups, group, "InvalidGroup.NotFound");
        if ([...aws.interfaces.values()].some(({ groups }) => groups.includes(group)))
          throw awsError("DependencyViolation", `resource ${group} has a dependent object`);
        aws.delete("security-group", aws.securityGroups, group);
      }),
    networkInterfaces: async (filters) =>
      copyOf(
        [...aws.told().interfaces.values()].filter((one) =>
          matches(filters, {
            "subnet-id": [one.subnet ?? aws.instances.get(one.instance ?? "")?.subnet ?? ""],
            "attachment.instance-id": [one.instance ?? ""],
            "availability-zone": [one.zone ?? aws.instances.get(one.instance ?? "")?.zone ?? ""],
            "network-interface-id": [one.id],
            "group-id": one.groups,
          }),
        ),
      ),
    setInterfaceGroups: (id, groups) =>
      aws.change(`ModifyNetworkInterfaceAttribute ${id}`, () => {
        for (const group of groups) found(aws.securityGroups, group, "InvalidGroup.NotFound");
        aws.interfaces.get(id)!.groups = [...groups].sort();
      }),
    launchTemplates: async (filters) =>
      [...aws.told().templates.values()].filter(({ name, tags }) =>
        matches(filters, { "launch-template-name": [name], ...asFilters(tags) }),
      ),
    launchBasics: async (id) => {
      found(aws.told().templates, id, "InvalidLaunchTemplateId.NotFound");
      return { image: "ami-1", instanceType: "m5.large" };
    },
    createHopelessTemplate: async ({ name, tags }) => {
      const id = aws.newId("lt");
      await aws.change("CreateLaunchTemplate", () => aws.templates.set(id, { id, name, tags: addTags({}, tags) }));
      return id;
    },
    deleteLaunchTemplate: (id) =>
      aws.change("DeleteLaunchTemplate", () => {
        found(aws.templates, id, "InvalidLaunchTemplateId.NotFound");
        aws.delete("launch-template", aws.templates, id);
      }),
  };
}

function autoScalingOf(aws: FakeAccount): Partial<AutoScalingClient> {
  const groupsOf = (names: readonly string[]): FakeGroup[] => names.map((name) => aws.groups.get(name)!);
  return {
    groups: async ({ names } = {}) =>
      copyOf([...aws.told().groups.values()].filter(({ name }) => names?.includes(name) ?? true)),
    failedRefresh: async () => undefined,
    /** Each group tries to launch from whatever template it has. */
    activities: async ({ group } = {}) => {
      if (group === undefined) throw new Error("there are too many groups to tell of all together in time");
      return [aws.groups.get(group)!].flatMap(({ name, launchTemplate, members, desired, zones: [zone] }) => {
        const isRefused = (!aws.hasCapacity && members.length < desired) || aws.failedLaunches.has(name);
        const isHopeless =
          isRefused ||
          ((!aws.launchesOnlyIfShort || members.length < desired) &&
            aws.templates.get(launchTemplate?.id ?? "")?.name.startsWith("firedrill") === true);
        const statusMessage = isRefused
          ? `We currently do not have sufficient m5.large capacity in the Availability Zone you requested (${zone}). Launching EC2 instance failed.`
          : "Could not launch Spot Instances. SpotMaxPriceTooLow - Your Spot request price of 0.002 is lower than the minimum required. Launching EC2 instance failed.";
        const description = `Launching a new EC2 instance.  Status Reason: ${statusMessage}`;
        return isHopeless
          ? [
              {
                id: `launch-${name}`,
                group: name,
                status: "Failed",
                description,
                cause: "",
                statusMessage,
                startedAtMs: 0,
                endedAtMs: 0,
              },
            ]
          : [];
      });
    },
    suspend: (group, processes) =>
      aws.change(`SuspendProcesses ${group}`, () => {
        const one = aws.groups.get(group)!;
        one.suspended = [...new Set([...one.suspended, ...processes])];
      }),
    resume: (group, processes) =>
      aws.change(`ResumeProcesses ${group}`, () => {
        const one = aws.groups.get(group)!;
        one.suspended = one.suspended.filter((process) => !processes.includes(process));
      }),
    tag: (names, tags) =>
      aws.change(`CreateOrUpdateTags ${names.join(" ")}`, () =>
        groupsOf(names).forEach(({ tags: own }) => addTags(own, tags)),
      ),
    untag: (names, tags) =>
      aws.change(`DeleteTags ${names.join(" ")}`, () => groupsOf(names).forEach(({ tags: own }) => without(own, tags))),
    setPlacement: (group, by, values) =>
      aws.change(`UpdateAutoScalingGroup ${group}`, () => aws.setPlacement(group, by, values)),
    setLaunchTemplate: (group, template) =>
      aws.change(`UpdateAutoScalingGroup ${group}`, () => {
        found(aws.templates, template.id, "ValidationError");
        aws.groups.get(group)!.launchTemplate = { ...template };
      }),
    terminate: (instance) =>
      aws.change(`TerminateInstanceInAutoScalingGroup ${instance}`, () => {
        if (aws.groupOf(instance) === undefined)
          throw awsError(
            "ValidationError",
            `Instance Id not found - No managed instance found for instance ID: ${instance}`,
          );
        aws.instances.get(instance)!.state = "terminated";
      }),
  };
}

function loadBalancingOf(aws: FakeAccount): LoadBalancingClient {
  return {
    targetGroups: async () =>
      aws.targetGroups.map(({ targets: _targets, attributes: _attributes, ...group }) => copyOf(group)),
    balancers: async () => aws.balancers.map(({ attributes: _attributes, ...balancer }) => copyOf(balancer)),
    targets: async (group) => copyOf(aws.targetGroups.find(({ arn }) => arn === group)?.targets ?? []),
    tags: async () => ({ chaos: "allowed" }),
    attributes: async (of) =>
      new Map(Object.entries([...aws.targetGroups, ...aws.balancers].find(({ arn }) => arn === of)?.attributes ?? {})),
    close: () => {},
  };
}

function onInstances(
  aws: FakeAccount,
  action: string,
  effect: (instance: FakeInstance) => void,
  alsoRefused?: string,
): Ec2Client["stop"] {
  return (ids, options) =>
    aws.change(`${action} ${ids.join(" ")}${options?.shutdown === false ? " without a shutdown" : ""}`, () => {
      const instances = ids.map((id) => aws.instances.get(id)!);
      const refused = instances.find(({ state }) => state === "terminated" || state === alsoRefused);
      if (refused) throw awsError("IncorrectInstanceState", `${refused.id} is ${refused.state}`);
      instances.forEach(effect);
    });
}

function asAcl(aws: FakeAccount, { id, vpc, tags, rules, ties }: FakeAcl): NetworkAcl {
  return {
    id,
    vpc,
    tags,
    rules: [...rules],
    hasIpv6: aws.moreCidrs.flat().some(isIpv6),
    associations: Object.entries(ties).map(([subnet, tie]) => ({ id: tie, subnet })),
  };
}

function setDeleteOnTermination(
  aws: FakeAccount,
  instance: string,
  device: string,
  deleteOnTermination: boolean,
): void {
  const one = aws.instances.get(instance)!;
  one.volumes = one.volumes.map((volume) => (volume.device === device ? { ...volume, deleteOnTermination } : volume));
}

/** Within AWS's limits. */
function addTags(own: Tags, tags: Readonly<Tags>): Tags {
  const long = Object.entries(tags).find(([, value]) => value.length > 256);
  if (long)
    throw new Error(`InvalidParameterValue: Tag value exceeds the maximum length of 256 characters: ${long[0]}`);
  if (Object.keys({ ...own, ...tags }).length > 50) throw new Error("TagLimitExceeded");
  return Object.assign(own, tags);
}

function without(tags: Tags, gone: Readonly<Tags>): void {
  for (const [key, value] of Object.entries(gone)) if (tags[key] === value) delete tags[key];
}

function asFilters(tags: Readonly<Tags>): Record<string, readonly string[]> {
  return {
    "tag-key": Object.keys(tags),
    ...Object.fromEntries(Object.entries(tags).map(([key, value]) => [`tag:${key}`, [value]])),
  };
}

function matches(filters: FilterMap, has: Record<string, readonly string[]>): boolean {
  return Object.entries(filters).every(([name, values]) =>
    (has[name] ?? []).some((value) => values.some((pattern) => matchesPattern(value, pattern))),
  );
}
