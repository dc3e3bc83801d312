import { isIpv6, ruleText, type AclRule } from "../../../runner/platform/aws/api.ts";
import type { AutoScalingClient } from "../../../runner/platform/aws/auto-scaling.ts";
import type { PublishedEvent } from "../../../runner/platform/events/event-log.ts";
import type { FilterMap } from "../../../runner/platform/aws/ec2-connection.ts";
import type { NetworkAcl, NetworkInterface, SecurityGroup } from "../../../runner/platform/aws/ec2-network.ts";
import type { Ec2Client, Ec2Instance } from "../../../runner/platform/aws/ec2.ts";
import {
  matchesPattern,
  matchesPatterns,
  type Clock,
  type Group,
  type Instance,
  type Volume,
} from "../../../runner/core/index.ts";
import type {
  LoadBalancer,
  LoadBalancingClient,
  RegisteredTarget,
  TargetGroup,
} from "../../../runner/platform/aws/load-balancing.ts";
import type { World } from "../../../runner/platform/world.ts";
import { copyOf } from "../copy-of.ts";
import { nothingWritten, sampleEnvironment, samplePlatform, zones } from "../sample-platform.ts";
import { Past, type Late } from "./fake-aws-past.ts";
import { FakeCommands, sampleCommands } from "./fake-commands.ts";
import { awsError, found } from "./fake-errors.ts";
import { FakeEtcd } from "./fake-etcd.ts";
import { FakeFis } from "./fake-fis.ts";
import { FakeKubernetes } from "./fake-kubernetes.ts";
import { FakeMachines } from "./fake-machines.ts";
import { FakeShifts, front, nodes, zoneIds } from "./fake-shifts.ts";
import { FakeWaf } from "./fake-waf.ts";

type Tags = Record<string, string>;
type Changeable<T> = { -readonly [K in keyof T]: T[K] };
export type FakeInstance = Changeable<Ec2Instance>;
export type FakeGroup = Changeable<Omit<Group, "roles">>;
export interface FakeTargetGroup extends TargetGroup {
  readonly targets: RegisteredTarget[];
  readonly attributes: Tags;
}
export interface FakeAcl {
  id: string;
  vpc: string;
  tags: Tags;
  rules: AclRule[];
  /** Association ids, by subnet. */
  ties: Record<string, string>;
}

/**
 * The sample platform of nine members, as an in-memory EC2 and Auto Scaling. Tests can list the calls made, fail the
 * n-th change (before or after it takes effect), and compare the whole state.
 */
export class FakeAws {
  instances = new Map<string, FakeInstance>();
  volumes = new Map<string, Changeable<Volume>>();
  groups = new Map<string, FakeGroup>();
  acls = new Map<string, FakeAcl>();
  securityGroups = new Map<string, SecurityGroup>();
  interfaces = new Map<string, Changeable<NetworkInterface & { readonly subnet?: string }>>();
  templates = new Map<string, { id: string; name: string; tags: Tags }>();
  readonly balancers: (LoadBalancer & { readonly attributes: Tags })[] = [{ ...front, attributes: {} }];
  readonly targetGroups: FakeTargetGroup[] = [];
  /** Its nodes are the instances. */
  readonly kubernetes = new FakeKubernetes();
  readonly machines = new FakeMachines(
    (id) => this.instances.get(id)?.state === "running",
    (what, effect) => this.#change(what, effect),
  );
  /** A local program that turns its machines off and on. */
  readonly commands = new FakeCommands(
    (id) => this.instances.get(id)?.state === "running",
    (what, effect) => this.#change(what, effect),
  );
  readonly fis = new FakeFis(
    () => [...this.instances.values()],
    (what, effect) => this.#change(what, effect),
  );
  readonly waf = new FakeWaf(
    (what, effect) => this.#change(what, effect),
    () => this.#past.told().webAclRules,
  );
  readonly etcd = new FakeEtcd((what, effect) => this.#change(what, effect));
  readonly shifts = new FakeShifts(
    () => this.balancers,
    (what, effect) => this.#change(what, effect),
  );
  /** The requested changes, in order: action and subject. */
  readonly changes: string[] = [];
  /** The change of this number (from 0) fails. */
  fails: { at: number; when: "before" | "after" } | undefined;
  /** Intercepts a change: an error refuses it, `ignored` reports success and does nothing. */
  meddle: ((what: string) => Error | "ignored" | undefined) | undefined;
  /** Machines with termination and stop protection. */
  readonly protected = new Set<string>();
  readonly unstoppable = new Set<string>();
  /** Whether groups can launch replacements. */
  hasCapacity = true;
  /** Rebooting machines: still running, but not listening. */
  readonly rebooting = new Set<string>();
  /** Additional address ranges of subnets, by zone. */
  moreCidrs: string[][] = [];
  /** By subnet id. */
  subnetTags: Readonly<Record<string, Tags>> = {};
  /** All are acknowledged. */
  readonly published: PublishedEvent[] = [];
  /** Deleted resources keep showing their tags. */
  tagsOutlive = false;
  readonly #deleted: { readonly id: string; readonly type: string; readonly tags: Readonly<Tags> }[] = [];
  /** How many changes had an effect; not counted where that would be too slow. */
  altered = 0;
  counts = true;
  readonly #past = new Past(() => this.#all());
  #ids = 0;

  /** @param machines each with a unique number after `i-`; groups, volumes and interfaces are derived from them */
  constructor(machines: readonly Instance[] = samplePlatform().instances) {
    this.machines.inPod = (script) => this.kubernetes.byNode(script);
    this.acls.set("acl-main", {
      id: "acl-main",
      vpc: "vpc-1",
      tags: {},
      rules: openRules(),
      ties: { "subnet-a": "aclassoc-a", "subnet-b": "aclassoc-b", "subnet-c": "aclassoc-c" },
    });
    for (const name of ["etcd", "other"])
      this.securityGroups.set(`sg-${name}`, { id: `sg-${name}`, name, vpc: "vpc-1", tags: {} });
    for (const id of ["lt-1", "lt-theirs"]) this.templates.set(id, { id, name: `of ${id}`, tags: {} });
    for (const { roles: _roles, group: _group, ...instance } of machines) {
      const subnet = `subnet-${instance.zone.at(-1)}`;
      this.instances.set(instance.id, { ...instance, subnet });
      const n = instance.id.slice(2);
      this.interfaces.set(`eni-${n}`, { id: `eni-${n}`, instance: instance.id, vpc: "vpc-1", groups: ["sg-etcd"] });
      this.volumes.set(`vol-${n}`, {
        id: `vol-${n}`,
        name: undefined,
        tags: {},
        zone: instance.zone,
        state: "in-use",
        attachment: { instanceId: instance.id, state: "attached", device: "/dev/xvdf" },
      });
      this.groups.set(`peer-${n}`, {
        name: `peer-${n}`,
        min: 1,
        max: 1,
        desired: 1,
        zones: [instance.zone],
        tags: { role: `peer-${n}.etcd3` },
        members: [{ instanceId: instance.id, zone: instance.zone, lifecycle: "InService", healthy: true }],
        suspended: [],
        launchTemplate: { id: "lt-1", version: "$Default" },
      });
    }
  }

  /** From now on, answers are stale. */
  tellsLate(late: Late | undefined, clock: Clock): void {
    Object.assign(this.#past, { late, clock });
  }

  /** Whether new connections reach a machine, past any security group of a run. */
  takesConnections(instance: string): boolean {
    const isOpen = ({ instance: of, groups }: NetworkInterface): boolean =>
      of !== instance || groups.every((id) => !("firedrill:run" in this.securityGroups.get(id)!.tags));
    if (this.rebooting.has(instance)) return false;
    return (
      this.instances.get(instance)?.state === "running" &&
      [...this.interfaces.values()].every(isOpen) &&
      !this.isCutOff(instance)
    );
  }

  /** Whether its subnet is under a network ACL of a run. */
  isCutOff(instance: string): boolean {
    const { subnet = "" } = this.instances.get(instance)!;
    return [...this.acls.values()].some(({ ties, tags }) => subnet in ties && "firedrill:run" in tags);
  }

  /** Deletes what a run created and nothing uses. */
  deleteUnused(): void {
    const isOurs = ({ tags }: { readonly tags: Readonly<Tags> }): boolean => "firedrill:run" in tags;
    for (const acl of this.acls.values())
      if (isOurs(acl) && Object.keys(acl.ties).length === 0) this.acls.delete(acl.id);
    for (const group of this.securityGroups.values()) {
      if (isOurs(group) && ![...this.interfaces.values()].some(({ groups }) => groups.includes(group.id)))
        this.securityGroups.delete(group.id);
    }
    for (const template of this.templates.values()) {
      if (
        isOurs(template) &&
        ![...this.groups.values()].some(({ launchTemplate }) => launchTemplate?.id === template.id)
      )
        this.templates.delete(template.id);
    }
    // It only blocks the requests of a run that has ended.
    for (const [acl, rules] of this.waf.rules)
      this.waf.rules.set(
        acl,
        rules.filter((rule) => !isOurs(rule)),
      );
  }

  /** The whole state, as a caller sees it now. */
  told() {
    return this.#past.told();
  }

  #all() {
    const { instances, volumes, groups, acls, securityGroups, interfaces, templates, waf } = this;
    return { instances, volumes, groups, acls, securityGroups, interfaces, templates, webAclRules: waf.rules };
  }

  /** The whole state, without generated ids. */
  state(): unknown {
    const { acls, ...rest } = this.#all();
    const aws = structuredClone([
      ...Object.values(rest).map((map) => [...map.values()]),
      [...acls.values()].map(({ ties, ...acl }) => ({ ...acl, subnets: Object.keys(ties).sort() })),
    ]);
    return [
      ...aws,
      this.kubernetes.state(),
      [...this.machines.inForce.values()],
      [...this.commands.marked.values()],
      [...this.commands.off],
      this.shifts.state(),
      this.etcd.state(),
    ];
  }

  /** Resolves a load balancer's name; undefined for other names. */
  addressesOf(name: string): string[] | undefined {
    const balancer = this.balancers.find(({ dnsName }) => dnsName === name);
    return balancer && this.shifts.addressesOf(balancer.arn);
  }

  inventory() {
    const alarms = this.etcd.alarms();
    const { etcd } = samplePlatform({
      member: (n) =>
        alarms.length > 0 ? { status: { ...samplePlatform().etcd!.members[n - 1]!.status!, alarms } } : {},
    });
    const instances = [...this.instances.values()].map((instance) => ({
      ...instance,
      roles: ["etcd"],
      group: this.#groupOf(instance.id),
    }));
    return {
      instances,
      machines: instances,
      groups: [...this.groups.values()].map((group) => ({ ...group, roles: ["etcd"] })),
      volumes: [...this.volumes.values()],
      etcd,
      kubernetes: this.kubernetes.cluster(),
    };
  }

  world(): World {
    const ec2 = this.#ec2() as Ec2Client;
    const autoScaling = this.#autoScaling() as AutoScalingClient;
    const loadBalancing = this.#loadBalancing();
    const kubernetes = this.kubernetes.client((what, effect) => this.#change(what, effect));
    const machines = this.machines.client();
    const environment = sampleEnvironment({
      kubernetes: { kubeconfig: "/etc/kubeconfig", context: "staging" },
      reach: { local: {} },
      commands: sampleCommands,
      traffic: { hosts: ["*.example.com"], maxRate: "100/s", maxRequests: 10_000 },
      events: { nats: { servers: "nats.example.com:4222" }, topics: ["orders.placed"] },
    });
    const events = { publish: (event: PublishedEvent, done: () => void): void => (this.published.push(event), done()) };
    const commands = this.commands.client();
    const sts = { accountId: async () => environment.aws!.accountId, endsBefore: async () => undefined };
    const etcd = this.etcd.fleet();
    return {
      environment,
      written: nothingWritten,
      etcd: async () => etcd,
      sts: async () => sts,
      ec2: async () => ec2,
      fis: async () => this.fis.client(),
      waf: async () => this.waf.client(),
      zonalShift: async () => this.shifts.client(),
      http: async () => this.waf.http(),
      dns: async () => ({ addresses: async (name: string) => this.addressesOf(name) ?? ["192.0.2.1", "192.0.2.2"] }),
      autoScaling: async () => autoScaling,
      loadBalancing: async () => loadBalancing,
      kubernetes: async () => kubernetes,
      machines: async () => machines,
      commands: async () => commands,
      events: async () => events,
    } as unknown as World;
  }

  #groupOf(instance: string): string | undefined {
    return [...this.groups.values()].find(({ members }) => members.some(({ instanceId }) => instanceId === instance))
      ?.name;
  }

  async #change(what: string, effect: () => void): Promise<void> {
    const number = this.changes.push(what) - 1;
    const fails = this.fails?.at === number ? this.fails.when : undefined;
    if (fails === "before") throw new Error(`${what} failed`);
    const instead = this.meddle?.(what);
    if (instead === "ignored") return;
    if (instead) throw instead;
    this.#past.keep();
    const before = this.counts && JSON.stringify(this.state());
    effect();
    if (this.counts && JSON.stringify(this.state()) !== before) this.altered += 1;
    if (fails === "after") throw new Error(`${what} was answered by nobody`);
  }

  #onInstances(action: string, effect: (instance: FakeInstance) => void): Ec2Client["stop"] {
    return (ids) =>
      this.#change(`${action} ${ids.join(" ")}`, () => {
        const instances = ids.map((id) => this.instances.get(id)!);
        const gone = instances.find(({ state }) => state === "terminated");
        if (gone) throw awsError("IncorrectInstanceState", `${gone.id} is terminated`);
        instances.forEach(effect);
      });
  }

  #newId(prefix: string): string {
    this.#ids += 1;
    return `${prefix}-new${this.#ids}`;
  }

  #asAcl({ id, vpc, tags, rules, ties }: FakeAcl): NetworkAcl {
    return {
      id,
      vpc,
      tags,
      rules: [...rules],
      hasIpv6: this.moreCidrs.flat().some(isIpv6),
      associations: Object.entries(ties).map(([subnet, tie]) => ({ id: tie, subnet })),
    };
  }

  deleteVolume(id: string): void {
    this.#delete("volume", this.volumes, id);
  }

  #delete(type: string, things: Map<string, { readonly tags?: Readonly<Tags> }>, id: string): void {
    this.#deleted.push({ id, type, tags: { ...things.get(id)!.tags } });
    things.delete(id);
  }

  #setDeleteOnTermination(instance: string, device: string, deleteOnTermination: boolean): void {
    const one = this.instances.get(instance)!;
    one.volumes = one.volumes.map((volume) => (volume.device === device ? { ...volume, deleteOnTermination } : volume));
  }

  #ec2(): Partial<Ec2Client> {
    const subnets = () =>
      zones.map((zone, index) => ({
        id: `subnet-${zone.at(-1)}`,
        zone,
        vpc: "vpc-1",
        cidrs: [`10.200.${index}.0/24`, ...(this.moreCidrs[index] ?? [])],
      }));
    const tagsOf = (id: string): Tags => (this.instances.get(id) ?? this.volumes.get(id))!.tags as Tags;
    return {
      regions: async () => ["eu-west-1"],
      zoneIds: async () => zoneIds,
      balancerAddresses: async () => nodes,
      instances: async ({ ids } = {}) =>
        copyOf([...this.#past.told().instances.values()].filter(({ id }) => ids?.includes(id) ?? true)),
      volumes: async ({ ids } = {}) =>
        copyOf([...this.#past.told().volumes.values()].filter(({ id }) => ids?.includes(id) ?? true)),
      terminate: async (ids, { shutdown } = {}) => {
        const before = ids.filter((id) => this.instances.get(id)?.state === "terminated");
        await this.#change(`TerminateInstances ${ids.join(" ")}${shutdown ? " after a shutdown" : ""}`, () => {
          const zonesKept = new Set(
            ids.filter((id) => this.protected.has(id)).map((id) => this.instances.get(id)!.zone),
          );
          for (const id of ids)
            if (!zonesKept.has(this.instances.get(id)!.zone)) this.instances.get(id)!.state = "terminated";
          if (zonesKept.size > 0)
            throw awsError(
              "OperationNotPermitted",
              `The instance may not be terminated. Modify its 'disableApiTermination' instance attribute and try again.`,
            );
        });
        return before;
      },
      isProtected: async (id, by) => (by === "disableApiStop" ? this.unstoppable : this.protected).has(id),
      stop: this.#onInstances("StopInstances", (instance) => (instance.state = "stopped")),
      start: this.#onInstances("StartInstances", (instance) => (instance.state = "running")),
      reboot: this.#onInstances("RebootInstances", ({ id }) => this.rebooting.add(id)),
      forceDetach: (volume) =>
        this.#change(`DetachVolume ${volume}`, () => {
          Object.assign(this.volumes.get(volume)!, { state: "available", attachment: undefined });
        }),
      attach: (volume, { instance, device }) =>
        this.#change(`AttachVolume ${volume}`, () => {
          const one = this.volumes.get(volume)!;
          if (one.attachment) throw awsError("VolumeInUse", `${volume} is already attached to an instance`);
          Object.assign(one, { state: "in-use", attachment: { instanceId: instance, state: "attached", device } });
          this.#setDeleteOnTermination(instance, device, false);
        }),
      setDeleteOnTermination: (instance, device) =>
        this.#change(`ModifyInstanceAttribute ${instance}`, () => this.#setDeleteOnTermination(instance, device, true)),
      tagged: async (keys) => {
        const told = this.#past.told();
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
            [...things.values(), ...this.#deleted.filter((thing) => this.tagsOutlive && thing.type === type)].map(
              ({ id, tags }) => ({
                id,
                type,
                tags: Object.fromEntries(Object.entries(tags ?? {}).filter(([key]) => asked(key))),
              }),
            ),
          )
          .filter(({ tags }) => Object.keys(tags).length > 0);
      },
      tag: (ids, tags) =>
        this.#change(`CreateTags ${ids.join(" ")}`, () => ids.forEach((id) => addTags(tagsOf(id), tags))),
      untag: (ids, tags) =>
        this.#change(`DeleteTags ${ids.join(" ")}`, () => ids.forEach((id) => without(tagsOf(id), tags))),
      subnets: async (filters) =>
        subnets().filter((subnet) =>
          matches(filters, {
            "subnet-id": [subnet.id],
            "vpc-id": [subnet.vpc],
            ...asFilters(this.subnetTags[subnet.id] ?? {}),
          }),
        ),
      networkAcls: async (filters) =>
        [...this.#past.told().acls.values()]
          .filter((acl) =>
            matches(filters, {
              "vpc-id": [acl.vpc],
              "network-acl-id": [acl.id],
              "association.subnet-id": Object.keys(acl.ties),
              ...asFilters(acl.tags),
            }),
          )
          .map((acl) => this.#asAcl(acl)),
      createNetworkAcl: async (vpc, tags) => {
        const id = this.#newId("acl");
        await this.#change("CreateNetworkAcl", () =>
          this.acls.set(id, { id, vpc, tags: addTags({}, tags), rules: [], ties: {} }),
        );
        return id;
      },
      addAclRule: (acl, rule) =>
        this.#change(`CreateNetworkAclEntry ${ruleText(rule)}`, () => void this.acls.get(acl)!.rules.push(rule)),
      replaceAclAssociation: async (association, acl) => {
        const tie = this.#newId("aclassoc");
        await this.#change(`ReplaceNetworkAclAssociation ${association}`, () => {
          const to = found(this.acls, acl, "InvalidNetworkAclID.NotFound");
          const from = [...this.acls.values()].find(({ ties }) => Object.values(ties).includes(association));
          if (!from)
            throw awsError("InvalidAssociationID.NotFound", `The association ID '${association}' does not exist`);
          const [subnet] = Object.entries(from.ties).find(([, one]) => one === association)!;
          from.ties = Object.fromEntries(Object.entries(from.ties).filter(([one]) => one !== subnet));
          to.ties = { ...to.ties, [subnet]: tie };
        });
        return tie;
      },
      deleteNetworkAcl: (acl) =>
        this.#change("DeleteNetworkAcl", () => {
          const one = found(this.acls, acl, "InvalidNetworkAclID.NotFound");
          if (Object.keys(one.ties).length > 0)
            throw awsError("DependencyViolation", `The networkAcl '${acl}' has dependencies and cannot be deleted.`);
          this.#delete("network-acl", this.acls, acl);
        }),
      securityGroups: async (filters) =>
        [...this.#past.told().securityGroups.values()].filter(({ id, name, vpc, tags }) =>
          matches(filters, { "group-id": [id], "group-name": [name], "vpc-id": [vpc], ...asFilters(tags) }),
        ),
      // It has only the rules that faults change.
      groupRules: async (filters) =>
        [...this.#past.told().securityGroups.values()].flatMap(({ id, name, vpc }) =>
          matches(filters, { "group-id": [id], "vpc-id": [vpc] }) ? [{ id, name, rules: [] }] : [],
        ),
      routeTables: async () => [],
      createSecurityGroup: async ({ name, vpc, tags }) => {
        const id = this.#newId("sg");
        await this.#change("CreateSecurityGroup", () =>
          this.securityGroups.set(id, { id, name, vpc, tags: addTags({}, tags) }),
        );
        return id;
      },
      revokeDefaultEgress: () => this.#change("RevokeSecurityGroupEgress", () => {}),
      deleteSecurityGroup: (group) =>
        this.#change("DeleteSecurityGroup", () => {
          found(this.securityGroups, group, "InvalidGroup.NotFound");
          if ([...this.interfaces.values()].some(({ groups }) => groups.includes(group)))
            throw awsError("DependencyViolation", `resource ${group} has a dependent object`);
          this.#delete("security-group", this.securityGroups, group);
        }),
      networkInterfaces: async (filters) =>
        copyOf(
          [...this.#past.told().interfaces.values()].filter((one) =>
            matches(filters, {
              "subnet-id": [one.subnet ?? this.instances.get(one.instance ?? "")?.subnet ?? ""],
              "attachment.instance-id": [one.instance ?? ""],
              "network-interface-id": [one.id],
              "group-id": one.groups,
            }),
          ),
        ),
      setInterfaceGroups: (id, groups) =>
        this.#change(`ModifyNetworkInterfaceAttribute ${id}`, () => {
          for (const group of groups) found(this.securityGroups, group, "InvalidGroup.NotFound");
          this.interfaces.get(id)!.groups = [...groups].sort();
        }),
      launchTemplates: async (filters) =>
        [...this.#past.told().templates.values()].filter(({ name, tags }) =>
          matches(filters, { "launch-template-name": [name], ...asFilters(tags) }),
        ),
      launchBasics: async (id) => {
        found(this.#past.told().templates, id, "InvalidLaunchTemplateId.NotFound");
        return { image: "ami-1", instanceType: "m5.large" };
      },
      createHopelessTemplate: async ({ name, tags }) => {
        const id = this.#newId("lt");
        await this.#change("CreateLaunchTemplate", () => this.templates.set(id, { id, name, tags: addTags({}, tags) }));
        return id;
      },
      deleteLaunchTemplate: (id) =>
        this.#change("DeleteLaunchTemplate", () => {
          found(this.templates, id, "InvalidLaunchTemplateId.NotFound");
          this.#delete("launch-template", this.templates, id);
        }),
    };
  }

  #loadBalancing(): LoadBalancingClient {
    return {
      targetGroups: async () =>
        this.targetGroups.map(({ targets: _targets, attributes: _attributes, ...group }) => copyOf(group)),
      balancers: async () => this.balancers.map(({ attributes: _attributes, ...balancer }) => copyOf(balancer)),
      targets: async (group) => copyOf(this.targetGroups.find(({ arn }) => arn === group)?.targets ?? []),
      tags: async () => ({}),
      attributes: async (of) =>
        new Map(
          Object.entries([...this.targetGroups, ...this.balancers].find(({ arn }) => arn === of)?.attributes ?? {}),
        ),
      close: () => {},
    };
  }

  #autoScaling(): Partial<AutoScalingClient> {
    const groupsOf = (names: readonly string[]): FakeGroup[] => names.map((name) => this.groups.get(name)!);
    return {
      groups: async ({ names } = {}) =>
        copyOf([...this.#past.told().groups.values()].filter(({ name }) => names?.includes(name) ?? true)),
      failedRefresh: async () => undefined,
      /** Each group tries to launch from whatever template it has. */
      activities: async ({ group } = {}) => {
        if (group === undefined) throw new Error("there are too many groups to tell of all together in time");
        return [this.groups.get(group)!].flatMap(({ name, launchTemplate, members, desired, zones: [zone] }) => {
          const isRefused = !this.hasCapacity && members.length < desired;
          const isHopeless =
            isRefused || this.templates.get(launchTemplate?.id ?? "")?.name.startsWith("firedrill") === true;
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
        this.#change(`SuspendProcesses ${group}`, () => {
          const one = this.groups.get(group)!;
          one.suspended = [...new Set([...one.suspended, ...processes])];
        }),
      resume: (group, processes) =>
        this.#change(`ResumeProcesses ${group}`, () => {
          const one = this.groups.get(group)!;
          one.suspended = one.suspended.filter((process) => !processes.includes(process));
        }),
      tag: (names, tags) =>
        this.#change(`CreateOrUpdateTags ${names.join(" ")}`, () =>
          groupsOf(names).forEach(({ tags: own }) => addTags(own, tags)),
        ),
      untag: (names, tags) =>
        this.#change(`DeleteTags ${names.join(" ")}`, () =>
          groupsOf(names).forEach(({ tags: own }) => without(own, tags)),
        ),
      setLaunchTemplate: (group, template) =>
        this.#change(`UpdateAutoScalingGroup ${group}`, () => {
          found(this.templates, template.id, "ValidationError");
          this.groups.get(group)!.launchTemplate = { ...template };
        }),
      terminate: (instance) =>
        this.#change(`TerminateInstanceInAutoScalingGroup ${instance}`, () => {
          if (this.#groupOf(instance) === undefined)
            throw awsError(
              "ValidationError",
              `Instance Id not found - No managed instance found for instance ID: ${instance}`,
            );
          this.instances.get(instance)!.state = "terminated";
        }),
    };
  }
}

/** The rules of a VPC's default ACL. */
function openRules(): AclRule[] {
  return [true, false].map((egress) => ({ number: 100, egress, action: "allow", cidr: "0.0.0.0/0" }));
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
