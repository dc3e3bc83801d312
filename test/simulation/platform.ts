import { seeded, seedFor } from "../../runner/core/rng.ts";
import { unitsOf } from "../../runner/platform/index.ts";
import type { FakeGroup, FakeInstance } from "../runner/faults/aws/fake-account.ts";
import { FakeAws } from "../runner/faults/aws/fake-aws.ts";
import { zones } from "../runner/sample-platform.ts";
import type { SimulatedClock } from "../runner/simulated-clock.ts";
import { failure } from "../runner/faults/kubernetes/fake-kubernetes.ts";
import { FakeKubernetesApi, type RawObject } from "../runner/fake-kubernetes-api.ts";
import { SimulatedCluster } from "./cluster.ts";
import { SimulatedEtcd, type Standing } from "./etcd.ts";
import { addEdge, leftByEdge } from "./edge.ts";
import { arrange, etcdMachine, isSpare } from "./fleet.ts";
import { Services } from "./services.ts";
import { Happenings } from "./happenings.ts";
import { SimulatedKarpenter } from "./karpenter.ts";
import { LateEffects } from "./late-effects/effects.ts";
import type { DrawnPlatform } from "./life.ts";
import type { Settings } from "./settings.ts";
import { permitted } from "./policy.ts";
import { Sabotage } from "./sabotage.ts";
import type { Truth } from "./truth.ts";
import { addVault, openGroup } from "./vault.ts";
import { noteGroups } from "./watched-besides.ts";
import { addWorkers, lostBy, workerRole } from "./workers.ts";
import { launchZone, nextToMove, rebalanceMs } from "./zones.ts";

/** As in the AWS FIS template. */
const experimentMs = 5 * 60_000;
/** From a failed launch until an autoscaler lowers the size. */
const givesUpAfterMs = 6_000;
/** A group needs all of these to replace a stopped machine. */
const replacing = ["HealthCheck", "ReplaceUnhealthy", "Terminate"];

/** etcd machines in Auto Scaling groups, behind EC2's API. What is lost comes back by itself after the drawn delays. */
export class SimulatedPlatform {
  readonly aws: FakeAws;
  readonly etcd: SimulatedEtcd;
  /** Undefined without Kubernetes. */
  readonly cluster: SimulatedCluster | undefined;
  /** Lists and watches of its API. */
  readonly clusterApi: FakeKubernetesApi;
  /** When some etcd group had no running machine. */
  readonly groups: Truth = { fails: [], mayFail: [] };
  readonly sabotage: Sabotage;
  /** The processes on the machines; only simulated for a {@link DrawnPlatform.fleet}. */
  readonly services: Services | undefined;
  readonly karpenter: SimulatedKarpenter | undefined;
  readonly lateEffects: LateEffects | undefined;
  /** Like groups, but kept by a controller that Auto Scaling knows nothing about. */
  readonly #pools: readonly FakeGroup[];
  readonly #clock: SimulatedClock;
  readonly #drawn: DrawnPlatform;
  readonly #tell: (what: string) => void;
  /** When each machine finished booting, by id; the initial ones already have. */
  readonly #startedAtMs = new Map<string, number>();
  /** When each firewall rule was added, by name. */
  readonly #ruledSinceMs = new Map<string, number>();
  readonly #happenings: Happenings;
  /** Machines whose disk came back empty, by their names. */
  readonly #emptied = new Set<string>();
  /** Machines that died by themselves. */
  readonly #diedAlone = new Set<string>();
  readonly #moving = new Set<FakeGroup>();
  #replaced = 0;
  /** Called after a change, once the platform has reacted. */
  onChanged: () => void = () => {};

  constructor(
    drawn: DrawnPlatform,
    { clock, seed, tell }: { clock: SimulatedClock; seed: number; tell: (what: string) => void },
  ) {
    this.#clock = clock;
    this.#drawn = drawn;
    this.#tell = tell;
    const machines = drawn.membersByZone
      .flatMap((members, zone) => Array.from({ length: members }, () => zones[zone]!))
      .map((zone, index) => etcdMachine(zone, index, drawn.deletesDisks.includes(index + 1)));
    this.aws = new FakeAws(machines);
    this.aws.launchesOnlyIfShort = drawn.fleet?.launchesOnlyIfShort === true;
    this.sabotage = new Sabotage(drawn.sabotage ?? [], this.aws);
    this.aws.shifts.isIgnored = this.sabotage.has("shift-ignored");
    if (drawn.cluster || drawn.fleet?.role === workerRole) addWorkers(this.aws);
    this.#pools = drawn.fleet ? arrange(this.aws, drawn.fleet) : [];
    if (drawn.cluster?.hasVault) addVault(this.aws);
    for (const { tags } of [...this.aws.instances.values(), ...this.aws.groups.values()])
      Object.assign(tags, permitted);
    this.etcd = new SimulatedEtcd({
      clock,
      rng: seeded(seedFor(seed, "etcd")),
      hosts: machines.map(({ name }) => name),
      standingOf: (host) => this.#standingOf(host),
      electionMs: drawn.electionMs,
      hasLearner: drawn.hasLearner,
      lies: { staleReads: this.sabotage.has("etcd-stale-reads"), watchGap: this.sabotage.has("etcd-watch-gap") },
      tell,
      elected: () => this.changed(),
    });
    for (const n of drawn.unhealed)
      Object.assign(this.aws.groups.get(`peer-${n}`) ?? {}, { suspended: ["ReplaceUnhealthy"] });
    if (drawn.late) this.aws.tellsLate(drawn.late, clock);
    this.#happenings = new Happenings(clock, () => this.changed());
    this.services = drawn.fleet && new Services(this.aws.machines, this.sabotage, this.#happenings);
    const isUp = (id: string): boolean => this.#isUp(id) && !this.services?.isDown(id);
    const ofEffects = { aws: this.aws, clock, happenings: this.#happenings, isUp, tell };
    this.lateEffects = drawn.lateEffects && new LateEffects(drawn.lateEffects, ofEffects);
    this.clusterApi = new FakeKubernetesApi(clock);
    const { kubernetes } = this.aws;
    const publish = (resource: string, object: RawObject, isGone: boolean): void =>
      isGone ? this.clusterApi.remove(object.metadata.uid) : this.clusterApi.put(resource, object);
    if (!drawn.cluster) {
      this.karpenter = this.#startKarpenter();
      return;
    }
    for (const [key, object] of kubernetes.objects) publish(key.split(" ")[0]!, object, false);
    kubernetes.onChange = publish;
    this.cluster = new SimulatedCluster({
      fake: kubernetes,
      drawn: drawn.cluster,
      sabotage: this.sabotage,
      clock,
      rng: seeded(seedFor(seed, "traffic")),
      machines: () => this.#workers(),
      isUp: (id) => this.#isUp(id),
      isKilled: (id) => this.aws.instances.get(id)?.state === "terminated" && !this.#diedAlone.has(id),
      isChanged: (id) => [...this.aws.machines.inForce.keys()].some((place) => place.startsWith(`${id} `)),
      isStored: () => this.etcd.takesWrites(),
      refuses: (headers) => this.#refuses(headers),
      dropsRequests: (service) => this.lateEffects?.oldPods?.dropsRequests(service) === true,
      shiftedFrom: () => leftByEdge(this.aws),
      tell,
      changed: () => this.changed(),
    });
    if (drawn.cluster.hasMesh) addEdge(this.aws, this.cluster.traffic);
    this.karpenter = this.#startKarpenter();
  }

  #startKarpenter(): SimulatedKarpenter | undefined {
    const { fleet, launchMs, bootMs } = this.#drawn;
    if (fleet?.keptBy !== "karpenter") return undefined;
    const boot = (id: string): void => {
      this.sabotage.victims.add(id);
      this.#startedAtMs.set(id, this.#clock.now() + bootMs);
      this.#happenings.later(`boot of ${id}`, bootMs, () => this.#tell(`Karpenter's ${id} has booted`));
    };
    return new SimulatedKarpenter({ aws: this.aws, happenings: this.#happenings, launchMs, boot });
  }

  /** A firewall rule takes effect after a delay. */
  #refuses(headers: Readonly<Record<string, string>>): boolean {
    const holdsAfterMs = this.sabotage.has("rule-lags") ? 15_000 : 1_000;
    return [...this.aws.waf.rules.values()]
      .flat()
      .some(
        ({ name, header, value }) =>
          headers[header] === value && this.#clock.now() - (this.#ruledSinceMs.get(name) ?? Infinity) >= holdsAfterMs,
      );
  }

  /** Makes the platform react to a change. */
  changed(): void {
    for (const { name } of [...this.aws.waf.rules.values()].flat())
      if (!this.#ruledSinceMs.has(name)) this.#ruledSinceMs.set(name, this.#clock.now());
    for (const instance of this.aws.instances.values()) this.#care(instance);
    for (const group of this.#allGroups()) if (this.#isShort(group)) this.#replace(group);
    for (const group of this.aws.groups.values()) this.#rebalance(group);
    this.services?.react();
    this.lateEffects?.react();
    this.karpenter?.react();
    if (this.aws.fis.experiments.size > 0)
      this.#happenings.later("experiments", experimentMs, () => this.aws.fis.elapse());
    noteGroups(this.groups, this.aws, this.#clock.now());
    this.etcd.changed();
    this.aws.kubernetes.down = this.clusterApi.down = this.etcd.hasLeader() ? undefined : failure(500, "InternalError");
    this.cluster?.react();
    this.onChanged();
  }

  /** What people have configured, by names that survive replacements. */
  settings(): Settings {
    const { groups, volumes, interfaces, acls, securityGroups, templates, instances } = this.aws;
    const nameOf = (id: string | undefined): string => instances.get(id ?? "")?.name ?? "";
    const named = (entries: Iterable<[string, unknown]>): Record<string, unknown> =>
      structuredClone(Object.fromEntries([...entries].sort(([a], [b]) => (a < b ? -1 : 1))));
    const living = [...instances.values()].filter(({ state }) => state !== "terminated");
    return {
      machines: named(
        living.map(({ name, state, tags, zone, volumes: disks }) => [
          name,
          [state, zone, sorted(tags), disks.map(({ deleteOnTermination }) => deleteOnTermination)],
        ]),
      ),
      groups: named(
        [...groups.values()].map(({ name, desired, suspended, launchTemplate, tags, members, zones: of }) => [
          name,
          {
            desired,
            zones: of,
            suspended: suspended.toSorted(),
            launchTemplate,
            tags: sorted(tags),
            members: members.length,
          },
        ]),
      ),
      volumes: named(
        [...volumes.values()].map(({ id, state, tags, attachment }) => [
          id,
          [state, sorted(tags ?? {}), nameOf(attachment?.instanceId), attachment?.device],
        ]),
      ),
      networks: named([...interfaces.values()].map(({ instance, groups: of }) => [nameOf(instance), of.toSorted()])),
      acls: named([...acls.values()].map(({ id, rules, ties }) => [id, [rules, Object.keys(ties).sort()]])),
      webAcls: named([...this.aws.waf.rules].map(([acl, rules]) => [acl, rules.map(({ name }) => name)])),
      shifts: named(this.aws.shifts.inForce().map(({ id, awayFrom }) => [id, awayFrom])),
      made: named([...securityGroups.keys(), ...templates.keys(), ...this.etcd.left()].map((id) => [id, true])),
      ...this.cluster?.settings(),
      ...(this.karpenter && { nodePools: this.karpenter.settings() }),
    };
  }

  stopped(): string[] {
    return [...this.aws.instances.values()].flatMap(({ name, state }) => (state === "stopped" ? [short(name)] : []));
  }

  /**
   * Makes a machine die by itself.
   * @param n from 1, etcd's machines first
   */
  lose(n: number): void {
    const machine = this.machineOf([...this.aws.instances.values()][n - 1]?.name ?? "");
    if (!machine) return;
    machine.state = "terminated";
    this.#diedAlone.add(machine.id);
    this.#tell(`${short(machine.name)} dies by itself`);
    this.changed();
  }

  diedAlone(id: string): boolean {
    return this.#diedAlone.has(id);
  }

  machineOf(host: string): FakeInstance | undefined {
    return [...this.aws.instances.values()].find(({ name, state }) => name === host && state === "running");
  }

  /** Whether a machine really does its work, whatever the APIs say. */
  serves({ id, name, state, tags }: FakeInstance): boolean {
    const { lifecycle = "InService" } = this.#groupOf(id)?.members.find(({ instanceId }) => instanceId === id) ?? {};
    if (state !== "running" || lifecycle !== "InService" || this.services?.isDown(id)) return false;
    if (tags["role"] === workerRole) return this.cluster ? this.cluster.hasNodeOn(id) : this.aws.takesConnections(id);
    const { runs, reached } = this.#standingOf(name);
    return runs && reached;
  }

  #workers(): FakeInstance[] {
    return [...this.aws.instances.values()].filter(
      ({ state, tags }) => state !== "terminated" && tags["role"] === workerRole,
    );
  }

  /** Whether a machine runs and takes new connections. */
  #isUp(id: string): boolean {
    const machine = this.aws.instances.get(id);
    return machine !== undefined && this.#hasStarted(machine) && this.#reachOf(id) === "open";
  }

  /** `closed`: it refuses new connections. */
  #reachOf(id: string): "open" | "closed" | "cut off" {
    const isCutOff = this.aws.isCutOff(id);
    if (this.sabotage.keeps("acl-stays", id, isCutOff)) return "cut off";
    const isClosed =
      this.aws.instances.get(id)!.state === "running" && !this.aws.rebooting.has(id) && !this.aws.takesConnections(id);
    return this.sabotage.keeps("groups-stay", id, isClosed) ? "closed" : "open";
  }

  #hasStarted({ id, state }: FakeInstance): boolean {
    if (this.sabotage.affects("daemon-stays-down", id)) return false;
    return state === "running" && (this.#startedAtMs.get(id) ?? 0) <= this.#clock.now() && !this.aws.rebooting.has(id);
  }

  #standingOf(host: string): Standing {
    const machine = this.machineOf(host);
    if (!machine) return { runs: false, reached: false, network: undefined };
    const hasDisk = [...this.aws.volumes.values()].some(({ attachment }) => attachment?.instanceId === machine.id);
    const reach = this.#reachOf(machine.id);
    const hasData = !this.#emptied.has(host);
    // etcd doesn't survive a fault's changes to its machine, except for a disk that is merely slow.
    const hasEnded = this.sabotage.keeps(
      "no-restart",
      machine.id,
      this.aws.machines.isChanged(machine.id, "disk-slow") || this.aws.commands.off.has(machine.id),
    );
    return {
      runs: this.#hasStarted(machine) && hasDisk && hasData && !hasEnded && !this.services?.isDown(machine.id),
      reached: reach === "open",
      network: { open: "all", closed: undefined, "cut off": machine.zone }[reach],
    };
  }

  /** Schedules a machine's next state. */
  #care(instance: FakeInstance): void {
    const { id, state, name } = instance;
    const group = this.#groupOf(id);
    if (this.aws.rebooting.has(id)) {
      this.#happenings.later(`reboot ${id}`, this.#drawn.bootMs, () => {
        this.aws.rebooting.delete(id);
        this.services?.rebooted(id);
        this.#comesBack(name);
        this.#tell(`${short(name)} has rebooted`);
      });
    }
    if (state === "stopped" && group && !isSpare(id)) {
      this.#happenings.later(`health of ${id}`, this.#drawn.healthCheckMs, () => {
        if (instance.state !== "stopped" || group.suspended.some((process) => replacing.includes(process))) return;
        instance.state = "terminated";
        this.#diedAlone.add(id);
        this.#tell(`the group of ${short(name)} takes it for dead and terminates it`);
      });
    }
    if (state !== "terminated") return;
    for (const volume of this.aws.volumes.values())
      if (volume.attachment?.instanceId === id) Object.assign(volume, { state: "available", attachment: undefined });
    for (const { id: card, instance: of } of this.aws.interfaces.values())
      if (of === id) this.aws.interfaces.delete(card);
    if (!group || this.sabotage.has("dead-member-listed")) return;
    const notice = (): void => void (group.members = group.members.filter(({ instanceId }) => instanceId !== id));
    const noticesMs = this.#drawn.fleet?.noticesMs;
    if (noticesMs === undefined) notice();
    else this.#happenings.later(`loss of ${id}`, noticesMs, notice);
  }

  #isShort({ members, desired }: FakeGroup): boolean {
    return unitsOf(members.filter(({ instanceId }) => !isSpare(instanceId))) < desired;
  }

  /** A group launches what it lacks, as soon as it may. */
  #replace(group: FakeGroup): void {
    this.#happenings.later(`launch of ${group.name}`, this.#drawn.launchMs, () => {
      const isHopeless =
        this.aws.templates.get(group.launchTemplate?.id ?? "lt-1")?.name.startsWith("firedrill") !== false ||
        !this.aws.hasCapacity;
      while (this.#isShort(group) && !group.suspended.includes("Launch") && !isHopeless)
        this.#launch(group, lostBy(group, this.aws)!);
      if (this.sabotage.has("autoscaler-gives-up"))
        this.#happenings.later(`size of ${group.name}`, givesUpAfterMs, () => {
          this.aws.failedLaunches.add(group.name);
          while (this.#isShort(group)) group.min = group.desired -= 1;
          this.#tell(`the autoscaler lowers ${group.name} to ${group.desired}`);
        });
    });
  }

  /** Moves one member at a time, and launches before it terminates. */
  #rebalance(group: FakeGroup): void {
    const settings = this.#drawn.fleet?.spansZones;
    const next = () =>
      this.#moving.has(group) || !this.aws.hasCapacity ? undefined : nextToMove(group, this.aws, settings);
    if (!next()) return;
    this.#happenings.later(`balance of ${group.name}`, rebalanceMs, () => {
      const machine = next();
      if (!machine) return;
      this.#moving.add(group);
      this.#launch(group, machine);
      this.#happenings.later(`move of ${machine.id}`, this.#drawn.bootMs + (settings?.hookMs ?? 0), () => {
        this.#moving.delete(group);
        machine.state = "terminated";
        this.#diedAlone.add(machine.id);
        this.#tell(`the group ${group.name} terminates ${machine.id} to balance its zones`);
      });
    });
  }

  #launch(group: FakeGroup, before: FakeInstance): void {
    const { hookMs, weight, drawsWarmInstances } = this.#drawn.fleet?.spansZones ?? {};
    const zone = drawsWarmInstances || this.#pools.includes(group) ? before.zone : launchZone(group, before, this.aws);
    this.#replaced += 1;
    const number = before.id.slice(2).split("r")[0]!;
    const id = `i-${number}r${this.#replaced}`;
    const tags = Object.fromEntries(Object.entries(before.tags).filter(([key]) => !key.startsWith("firedrill:")));
    // From its launch template, whatever happened to its predecessor.
    const volumes = before.volumes.map((volume) => ({
      ...volume,
      deleteOnTermination: this.#drawn.deletesDisks.includes(Number(number)),
    }));
    this.aws.instances.set(id, {
      ...structuredClone(before),
      id,
      zone,
      subnet: `subnet-${zone.at(-1)}`,
      state: "running",
      tags,
      volumes,
      address: `10.200.3.${this.#replaced}`,
      launchedAtMs: this.#clock.wall(),
    });
    this.aws.interfaces.set(`eni-${id}`, {
      id: `eni-${id}`,
      instance: id,
      vpc: "vpc-1",
      groups: ["sg-etcd", ...(this.sabotage.has("wall-opens-on-recovery") ? [openGroup] : [])],
    });
    const lifecycle = this.sabotage.has("replacement-stuck")
      ? (this.#drawn.fleet?.spares ?? "Pending:Wait")
      : "InService";
    const member = {
      instanceId: id,
      zone,
      lifecycle: hookMs ? "Pending:Wait" : lifecycle,
      healthy: true,
      ...(weight && { weight }),
    };
    group.members = [...group.members, member];
    if (hookMs) this.#happenings.later(`hook of ${id}`, hookMs, () => (member.lifecycle = lifecycle));
    this.sabotage.victims.add(id);
    this.#startedAtMs.set(id, this.#clock.now() + this.#drawn.bootMs);
    this.#tell(`the group ${group.name} launches ${id}`);
    this.#happenings.later(`boot of ${id}`, this.#drawn.bootMs, () => {
      // It takes its predecessor's disk, as in the lab.
      const disk = this.aws.volumes.get(`vol-${number}`);
      if (disk && !disk.attachment && !this.sabotage.has("no-volume"))
        Object.assign(disk, {
          state: "in-use",
          attachment: { instanceId: id, state: "attached", device: "/dev/xvdf" },
        });
      this.#comesBack(before.name);
      this.#tell(`${short(before.name)} is back as ${id}`);
    });
  }

  /** A disk is back, with or without its data. */
  #comesBack(host: string): void {
    if (this.sabotage.has("data-lost")) this.#emptied.add(host);
    // If all disks are empty, the cluster starts afresh.
    if (this.#emptied.size < this.#drawn.membersByZone.reduce((sum, members) => sum + members)) return;
    this.#emptied.clear();
    this.etcd.forget();
  }

  #allGroups(): FakeGroup[] {
    return [...this.aws.groups.values(), ...this.#pools];
  }

  #groupOf(id: string): FakeGroup | undefined {
    return this.#allGroups().find(({ members }) => members.some(({ instanceId }) => instanceId === id));
  }
}

function sorted(tags: Readonly<Record<string, string>>): [string, string][] {
  return Object.entries(tags).sort(([a], [b]) => (a < b ? -1 : 1));
}

function short(name: string): string {
  return name.split(".")[0]!;
}
