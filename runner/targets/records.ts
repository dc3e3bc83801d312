import { isDeepStrictEqual } from "node:util";
import type { FaultSpec, Scenario } from "../../scenarios/schema.ts";
import { definitionOf } from "../../scenarios/slo-forms.ts";
import {
  isRepeat,
  mayHitAnything,
  messageOf,
  type Clock,
  type Cluster,
  type Inventory,
  type PlannedFault,
  type Pod,
  type Target,
  type WatchedNode,
} from "../core/index.ts";
import {
  hasOwnHealthCheck,
  type Absence,
  type Journal,
  type Requirement,
  type RunNote,
  type TargetCheck,
  type TargetRecord,
} from "../journal/index.ts";
import {
  hasOwnCheck,
  protectedGroups,
  isNodeOf,
  nodeOfTarget,
  type Kinds,
  type MissingTarget,
} from "../kinds/index.ts";
import { scaledInNodes } from "../kubernetes-model/index.ts";
import type { World } from "../platform/index.ts";
import { BrokerChecks } from "./broker-checks.ts";
import { keyOf, podOwnerOf, recordChecker, type Finding } from "./check-record.ts";
import { etcdRequirements, formerVoters, replaceableMembers } from "./etcd-cluster.ts";
import type { HealthChecker } from "./health-checker.ts";
import { HostChecks } from "./host-checks.ts";
import { LeaseChecks } from "./lease-checks.ts";
import { LookupChecks } from "./lookup-checks.ts";
import { lookupRequirements, type LookupInput } from "./lookups.ts";
import { MachineServices } from "./machine-services.ts";
import { clusterOfMachines } from "./unplanned-pods.ts";
import { openRecords, type OpenInput } from "./open-record.ts";
import { indexPods, ownerKey } from "./serving.ts";
import { takeSnapshot } from "./snapshot.ts";

export interface RecordsInput {
  readonly world: World;
  readonly clock: Clock;
  readonly kinds: Kinds;
  readonly healthChecker: HealthChecker;
  readonly journal: Pick<Journal, "append" | "runTime">;
  /** As it was when the drill was planned. */
  readonly inventory: Inventory;
  readonly scenario?: Pick<Scenario, "faults" | "slos" | "recovery" | "probes">;
  /** The roles that had no single holder then. */
  readonly ignoredRoles?: readonly string[] | undefined;
  note(fact: RunNote): void;
}

/** What the records have to know about a fault as it goes on. */
export interface RecordedFault {
  /** Without the targets that it has spared, or not reached. */
  hit(): readonly Target[];
  /** It was injected and, if it has an undo, that was verified. */
  isOver(): boolean;
  /** Its kind's own check. */
  missing(signal: AbortSignal): Promise<readonly MissingTarget[]>;
}

/** What the guard counts as down, whatever the platform reports. */
export interface Unproven {
  /** The ids of what was killed, or was hit and is not proven back. */
  readonly away: ReadonlySet<string>;
  /** By {@link ownerKey}: how many pods were serving before the first fault. */
  readonly serving: ReadonlyMap<string, number>;
}

interface Tracked {
  readonly fault: string;
  readonly record: TargetRecord;
  /** The pods that go down with its machine. */
  readonly pods: readonly string[];
  /** Undefined until it is first checked. */
  finding?: Finding;
  /** When the last check began that found it missing. */
  notYetMs?: number;
  /** When the first check after that ended. */
  backMs?: number | undefined;
  /** The same, once old pods were gone and roles had settled too. The run waits for that, but it is no downtime. */
  atRestMs?: number | undefined;
  hasRelapsed?: true;
  restartedAs?: string | undefined;
  /** It came back and stayed. It is still checked, but its times are final. */
  isSettled?: true;
  /** A later record of the same target is checked in its place. */
  isSuperseded?: true;
}

type OpenedPlan = OpenInput["plan"] & { readonly kind: string };

interface Hit {
  readonly tracked: Tracked;
  readonly target: Target;
  readonly source: RecordedFault;
}

/** The records of a run. Each starts as not proven, and only {@link check} closes it. Times are clock times. */
export class TargetRecords {
  readonly leases: LeaseChecks;
  readonly #input: RecordsInput;
  readonly #hosts: HostChecks;
  readonly #lookupChecks: LookupChecks;
  readonly #brokers: BrokerChecks;
  readonly #services: MachineServices;
  readonly #sinceMs: number;
  readonly #faults: { readonly source: RecordedFault; readonly byId: ReadonlyMap<string, Tracked> }[] = [];
  readonly #noted = new Set<string>();
  /** The ids of the etcd members that a fault so far may have got replaced. */
  readonly #replaceable = new Set<string>();
  #baseline: Inventory | undefined;
  /** Read before the first fault, for a drill that hits nodes as machines and so reads no pods itself. */
  #cluster: Cluster | undefined;
  #scaledIn: ReadonlySet<string> = new Set();
  #isMeasured = false;
  #isClosed = false;

  constructor(input: RecordsInput) {
    this.#input = input;
    this.#hosts = new HostChecks(input.world, input.clock);
    this.#lookupChecks = new LookupChecks(input.world, input.clock, input.scenario?.recovery.timeout);
    this.#brokers = new BrokerChecks(input);
    this.#services = new MachineServices(input);
    this.leases = new LeaseChecks(input, (fact) => this.#noteOnce(fact));
    this.#sinceMs = input.clock.wall();
  }

  /**
   * Finds out, before anything is broken, which of the planned targets can be asked. Never throws.
   *
   * @returns the pods of the workloads that will have to come back
   */
  async preflight(faults: readonly PlannedFault[], signal: AbortSignal): Promise<Pod[]> {
    if (!hasPods(this.#input.inventory))
      this.#cluster = await clusterOfMachines(
        faults.flatMap(({ targets }) => targets),
        this.#input,
        signal,
      );
    const why = await this.#brokers.preflight(signal);
    if (why !== undefined && !signal.aborted) this.#noteOnce({ code: "unreadable", what: "brokers", why });
    const inventory = this.#withCluster(this.#input.inventory);
    const records = faults.map((plan) => this.#open(plan, {}, inventory));
    const all = records.flat().flatMap(({ requires }) => requires);
    const owners = new Set(all.flatMap(podOwnerOf).map(ownerKey));
    const pods = [...owners].flatMap((key) => indexPods(inventory.kubernetes).byOwner.get(key) ?? []);
    const hosts = all.filter((one) => one.code === "host");
    // Stateless services connect to each other as they please.
    const isAboutData = this.#input.scenario?.slos.some((slo) => definitionOf(slo).detects === "data-loss");
    const lookups = faults.flatMap((plan) => this.#lookups(plan, {}, inventory)());
    const errors = await Promise.all([
      this.#lookupChecks.preflight(lookups, inventory, signal),
      this.#input.healthChecker.preflight(pods, signal),
      this.#hosts.preflight(hosts, signal),
      ...faults.map(async (plan, at) =>
        isAboutData ? this.#hosts.preflightPeers(plan, records[at]!, inventory, signal) : [],
      ),
    ]);
    for (const error of errors.flat())
      if (!signal.aborted) this.#noteOnce({ code: "unreadable", what: "health checks", why: messageOf(error) });
    const workloads = all.filter((one) => one.code === "workload");
    await Promise.all([
      this.#services.preflight(faults, inventory, signal),
      this.leases.preflight(workloads, inventory, signal),
    ]);
    return pods;
  }

  /**
   * Opens a record for each target of a fault that is about to be injected.
   *
   * @param now the platform as it is now
   */
  open(plan: PlannedFault, spec: FaultSpec, now: Inventory, source: RecordedFault): TargetRecord[] {
    const live = this.#withCluster(now);
    this.#baseline ??= { ...live, kubernetes: live.kubernetes ?? this.#input.inventory.kubernetes };
    this.#lookupChecks.restart();
    for (const id of replaceableMembers(plan, spec, live)) this.#replaceable.add(id);
    const canBeMet = (one: Requirement): boolean => one.code !== "host" || this.#hosts.reachesHost(one.id);
    const records = this.leases.addTo(this.#open(plan, spec, live), plan, live).map((one) => ({
      ...one,
      requires: [...one.requires.filter(canBeMet), ...(one.notReplaced ? [] : this.#hosts.peersOf(one.id))],
    }));
    const cluster = live.kubernetes ?? this.#baseline.kubernetes;
    const tracked = records.map((record, index) => ({
      fault: plan.id,
      record,
      pods: podsOn(plan.targets[index]!, cluster),
    }));
    if (this.#input.scenario && isRepeat(plan, this.#input.scenario)) this.#supersede(records);
    this.#faults.push({ source, byId: new Map(tracked.map((one) => [one.record.id, one])) });
    if (records.length === 0) {
      const ofEtcd = this.#probesEtcd() ? etcdRequirements(this.#baseline, spec.comesBack === false) : [];
      this.#openUntargeted(plan.id, [...this.#lookups(plan, spec, live)(), ...ofEtcd], source);
    }
    return records;
  }

  /** A target that a repeat hits again is checked by the new record alone, or each check would grow with the repeats. */
  #supersede(records: readonly TargetRecord[]): void {
    for (const { tracked } of this.#hits())
      if (tracked.isSettled && records.some(({ id }) => id === tracked.record.id)) tracked.isSuperseded = true;
  }

  #probesEtcd(): boolean {
    const { scenario, kinds } = this.#input;
    return Object.values(scenario?.probes ?? {}).some(({ kind }) => kinds.probes[kind]?.needs?.includes("etcd"));
  }

  /** A command may hit anything without saying so. Its record stands for the clusters that the environment describes. */
  #openUntargeted(fault: string, ofClusters: readonly Requirement[], source: RecordedFault): void {
    if (ofClusters.length === 0) return;
    const target: Target = { kind: "group", id: fault, name: fault, zone: "", roles: [], survives: true };
    const record: TargetRecord = { id: fault, requires: [...ofClusters, { code: "undo" }] };
    this.#faults.push({
      source: { ...source, hit: () => [target] },
      byId: new Map([[fault, { fault, record, pods: [] }]]),
    });
  }

  /**
   * Opens a record for what other people have removed during a measurement. They may mean to, so machines of
   * a pool and pods that run to completion are not waited for.
   */
  openRemoved(fault: string, target: Target): TargetRecord {
    this.#isMeasured = true;
    const plan = { kind: "", targets: [{ ...target, pool: undefined }], undo: null };
    const opened = this.#open(plan, {}, this.#input.inventory)[0]!;
    const isApart = indexPods(this.#input.inventory.kubernetes).byUid.get(target.id)?.apart;
    const requires = opened.requires.filter(({ code }) => code !== "workload" || !isApart);
    const isAwaited = requires.some(
      ({ code }) => code !== "old-pods" && code !== "role" && code !== "in-sync" && code !== "etcd",
    );
    const record: TargetRecord = { ...(!isAwaited && { notReplaced: "no-workload" }), ...opened, requires };
    const source = { hit: () => [target], isOver: () => true, missing: async () => [] };
    this.#faults.push({ source, byId: new Map([[target.id, { fault, record, pods: [] }]]) });
    return record;
  }

  /**
   * Takes each change of a node. An autoscaler may remove one that a fault has only emptied, before any check, and one
   * that was down once it is proven back.
   */
  sawNode(node: WatchedNode): void {
    const hits = this.#hits().filter(({ target }) => isNodeOf(target, node));
    const isHarmed = hits.some(({ target, tracked }) => (!target.survives || !!target.silenced) && !isBack(tracked));
    const known = [node, ...hits.map(({ target }) => ({ ...node, uid: target.id }))];
    this.#scaledIn = scaledInNodes(this.#scaledIn, known, ({ ready }) => ready && !isHarmed);
  }

  unproven(): Unproven {
    const hits = this.#hits();
    const away = hits.filter((hit) => isKilled(hit) || !isBack(hit.tracked));
    const owners = hits.flatMap(({ tracked }) => tracked.record.requires.filter((one) => one.code === "workload"));
    return {
      away: new Set(away.map(({ target }) => target.id)),
      serving: new Map(owners.map((one) => [ownerKey(one), one.serving])),
    };
  }

  /** How many records {@link check} would look at: those of the faults that are over. */
  get size(): number {
    return this.#due().length;
  }

  /** Since when all of those are back and at rest; undefined if one is not. */
  backSinceMs(): number | undefined {
    const all = this.#due().map(({ tracked }) => tracked);
    return all.every(isAtRest) ? all.reduce((last, { atRestMs }) => Math.max(last, atRestMs!), -Infinity) : undefined;
  }

  /** Why records are not closed, each reason once. */
  absent(): Absence[] {
    const all = this.#due().flatMap(({ tracked }) => tracked.finding?.absent ?? []);
    return [...new Map(all.map((one) => [JSON.stringify(one), one])).values()];
  }

  /**
   * Compares the records with the platform, and writes what has changed to the journal.
   *
   * @throws if the platform can't be read
   */
  async check(signal: AbortSignal, only?: (target: Target) => boolean): Promise<void> {
    const { world, clock, inventory, healthChecker } = this.#input;
    const askedMs = clock.now();
    const due = this.#due().filter(({ target }) => only?.(target) ?? true);
    if (only && due.length === 0) return;
    const killed = this.#hits().filter(isKilled);
    const sources = [...new Set(due.map(({ source }) => source))];
    const [snapshot, missing] = await Promise.all([
      takeSnapshot({
        world,
        clock,
        signal,
        healthChecker,
        hosts: this.#hosts,
        lookups: this.#lookupChecks,
        brokers: this.#brokers,
        services: this.#services,
        leases: this.leases,
        requirements: due.flatMap(({ tracked }) => tracked.record.requires),
        targets: due.map(({ target }) => target),
        killed: new Set([
          ...killed.flatMap(({ target, tracked }) => [target.id, ...tracked.pods]),
          ...this.#services.lostTasks(
            this.#hits().flatMap(({ target, tracked }) => (tracked.record.maySurvive ? [] : [target])),
          ),
        ]),
        excused: this.#hits().flatMap(({ target, tracked, source }) =>
          !source.isOver() || (tracked.record.notReplaced && target.kind !== "pod") ? [target] : [],
        ),
        planned: inventory,
        baseline: this.#baseline ?? inventory,
        isMeasured: this.#isMeasured,
        sinceMs: this.#sinceMs,
        note: (fact) => this.#noteOnce(fact),
      }),
      Promise.all(sources.map((source) => source.missing(signal))),
    ]);
    signal.throwIfAborted();
    const mayBeReplaced = (id: string): boolean => this.#isMeasured || this.#replaceable.has(id);
    const checkRecord = recordChecker({ ...snapshot, scaledIn: this.#scaledIn, mayBeReplaced });
    this.#noteReplaced(due, snapshot.inventory);
    // Once a later step has hit the same owner, that step's record answers for it.
    const taken = new Set(due.flatMap(({ tracked }) => (tracked.isSettled ? [] : tracked.record.requires.map(keyOf))));
    const isOwn = (one: Requirement): boolean => keyOf(one) === undefined || !taken.has(keyOf(one));
    this.#update(due, ({ tracked, target, source }) => {
      const { record, isSettled } = tracked;
      const found = missing[sources.indexOf(source)]!.filter(({ id }) => id === target.id);
      const own = found.filter((one) => !(one.lacksSomePorts && hasOwnHealthCheck(record.requires)));
      const restartedAs = found.find((one) => one.restartedAs)?.restartedAs;
      // A supervisor may restart it so quickly that no check falls into the gap.
      const hasRestarted =
        !isSettled && isBack(tracked) && own.every(({ says }) => !says) && restartedAs !== tracked.restartedAs;
      tracked.restartedAs = restartedAs;
      const finding: Finding = hasRestarted
        ? { absent: [{ code: "unsteady", name: target.name }] }
        : { ...checkRecord(target, record, own), ...(restartedAs !== undefined && { wasRestarted: true }) };
      if (isSettled && finding.absent.length > 0) {
        const requires = record.requires.filter(isOwn);
        const isFine = requires.length === 0 || checkRecord(target, { ...record, requires }, own).absent.length === 0;
        return isFine ? { ...tracked.finding, absent: [] } : finding;
      }
      if (finding.absent.some(({ code }) => code === "role-moved")) tracked.hasRelapsed = true;
      tracked.atRestMs = finding.absent.length === 0 ? (tracked.atRestMs ?? clock.now()) : undefined;
      if (isBack({ finding })) tracked.backMs ??= clock.now();
      // An unconfirmed target may have been back all along.
      else if (!isBack({ finding: { absent: finding.absent.filter(({ code }) => code !== "target-unconfirmed") } })) {
        if (tracked.backMs !== undefined) tracked.hasRelapsed = true;
        Object.assign(tracked, { notYetMs: askedMs, backMs: undefined });
      }
      return finding;
    });
  }

  /** After a command that names no machine or pod, nothing else tells that a voter is gone. */
  #noteReplaced(due: readonly Hit[], inventory: Inventory): void {
    const untargeted = due.filter(
      ({ tracked, target }) => tracked.record.id === tracked.fault || mayHitAnything([target]),
    );
    for (const was of untargeted.flatMap(({ tracked }) => tracked.record.requires))
      for (const { id, name } of was.code === "etcd" ? formerVoters(was, inventory) : [])
        if (this.#replaceable.has(id)) this.#noteOnce({ code: "voter-removed", id, name });
  }

  /** The platform couldn't be read, so what has not settled is not proven. */
  checkFailed(why: string): void {
    this.#update(this.#unsettled(), () => ({ absent: [{ code: "unchecked", why }] }));
  }

  /** Everything is back, and has stayed. */
  settle(): void {
    for (const { tracked } of this.#due()) tracked.isSettled = true;
  }

  /** Ends the records. What has come and gone is not back, unless it has stayed for `stableForMs` since. */
  close(stableForMs: number): void {
    const sinceMs = this.#input.clock.now() - stableForMs;
    const unsteady = this.#unsettled().filter(
      ({ tracked }) => tracked.hasRelapsed && isAtRest(tracked) && tracked.atRestMs! > sinceMs,
    );
    this.#update(unsteady, ({ target }) => ({ absent: [{ code: "unsteady", name: target.name }] }));
    this.#isClosed = true;
  }

  #update(hits: readonly Hit[], find: (hit: Hit) => Finding): void {
    const { journal } = this.#input;
    const checks = hits.flatMap((hit): TargetCheck[] => {
      const finding = find(hit);
      const { fault, record, finding: before, notYetMs, backMs } = hit.tracked;
      hit.tracked.finding = finding;
      if (isDeepStrictEqual(finding, before)) return [];
      const [notYet, seen] = [notYetMs, backMs].map((ms) => (ms === undefined ? ms : journal.runTime(ms)));
      return [{ fault, id: record.id, ...finding, notYet, seen }];
    });
    if (checks.length > 0 && !this.#isClosed) journal.append("targets.checked", { checks });
  }

  #open(plan: OpenedPlan, spec: OpenInput["spec"] & LookupInput["spec"], live: Inventory): TargetRecord[] {
    const { kinds, world, inventory } = this.#input;
    return openRecords({
      plan,
      spec,
      live,
      baseline: this.#baseline ?? inventory,
      lookups: this.#lookups(plan, spec, live),
      hasOwnCheck: hasOwnCheck(kinds.faults[plan.kind], plan),
      protectedGroups: protectedGroups(kinds.faults[plan.kind], plan.undo).map(({ name }) => name),
      listed: new Set(world.environment.machines?.map(({ name }) => name)),
    }).map((record, index) => this.#services.addTo(record, plan.targets[index]!, live));
  }

  #lookups(plan: OpenedPlan, spec: LookupInput["spec"], live: Inventory): (target?: Target) => Requirement[] {
    const { kinds, world, scenario, ignoredRoles = [] } = this.#input;
    const { traits } = kinds.faults[plan.kind] ?? {};
    const { environment } = world;
    const ofLookups = lookupRequirements({
      plan,
      spec,
      traits,
      slos: scenario?.slos ?? [],
      live,
      environment,
      ignoredRoles,
    });
    const ofBrokers = this.#brokers.requirements(plan, live);
    return (target) => [...ofLookups(target), ...ofBrokers(target)];
  }

  #withCluster(inventory: Inventory): Inventory {
    return this.#cluster && !hasPods(inventory) ? { ...inventory, kubernetes: this.#cluster } : inventory;
  }

  #hits(): Hit[] {
    return this.#faults.flatMap(({ source, byId }) =>
      source.hit().map((target) => ({ tracked: byId.get(target.id)!, target, source })),
    );
  }

  #due(): Hit[] {
    return this.#hits().filter(({ source, tracked }) => source.isOver() && !tracked.isSuperseded);
  }

  #unsettled(): Hit[] {
    return this.#due().filter(({ tracked }) => !tracked.isSettled);
  }

  #noteOnce(fact: RunNote): void {
    const key = JSON.stringify(fact);
    if (!this.#noted.has(key)) this.#input.note(fact);
    this.#noted.add(key);
  }
}

/** The run waits for these to pass, but they are no downtime. */
const aftermath = new Set<Absence["code"]>(["old-pods", "failback", "role-moved", "lease-unconfirmed"]);

function hasPods({ kubernetes }: Inventory): boolean {
  return (kubernetes?.pods.length ?? 0) > 0;
}

function isBack({ finding }: Pick<Tracked, "finding">): boolean {
  return finding?.absent.every(({ code }) => aftermath.has(code)) ?? false;
}

function isAtRest({ finding }: Tracked): boolean {
  return finding?.absent.length === 0;
}

function isKilled({ target, tracked }: Hit): boolean {
  return !target.survives && !tracked.record.maySurvive;
}

function podsOn(target: Target, cluster: Inventory["kubernetes"]): string[] {
  const node = target.kind === "instance" ? nodeOfTarget(target, cluster?.nodes) : undefined;
  return node ? cluster!.pods.flatMap((pod) => (pod.node === node.name ? [pod.uid] : [])) : [];
}
