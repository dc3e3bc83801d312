import type { Scenario } from "../../scenarios/schema.ts";
import type { SimulatedClock } from "../runner/simulated-clock.ts";
import type { Raw } from "../raw.ts";
import type { SimulatedPlatform } from "./platform.ts";
import type { DrawnLimits, DrawnPolicy, Marks } from "./policy.ts";
import { isReady } from "./workloads.ts";

/** What may be hit, how much, and when: each is a separate invariant. */
export type Rule = "hitsOnlyWhatItMay" | "keepsTheLimits" | "keepsTheHours";

export interface Breach {
  readonly of: Rule;
  readonly says: string;
}

/** The ways in which calls have broken things, by id. Those that take a whole machine are in capitals. */
type Broken = ReadonlyMap<string, ReadonlySet<string>>;

interface HitsInput {
  readonly platform: SimulatedPlatform;
  readonly clock: Pick<SimulatedClock, "now" | "wall">;
  readonly policy: DrawnPolicy | undefined;
  readonly limits: Scenario["limits"];
  /** With repeats, only what is broken now or is gone counts as hit. */
  readonly hasRepeats?: boolean;
  /** The last outside change that a read may have missed. */
  changedMs(): number;
  /** How stale a read may be. */
  readonly looksWithinMs: number;
}

/**
 * Checks every call that breaks something, as it happens: whether the target is allowed, within the limits and within
 * the hours. Goes by what is true then, not by the plan.
 */
export class Hits {
  readonly breaches: Breach[] = [];
  readonly #input: HitsInput;
  readonly #machines = new Set<string>();
  readonly #nodes = new Set<string>();
  readonly #pods = new Set<string>();
  /** When each pod was first seen, and when a workload last lost one by itself. */
  readonly #seenMs = new Map<string, number>();
  readonly #lostMs = new Map<string, number>();
  #ready = new Map<string, number>();

  constructor(input: HitsInput) {
    this.#input = input;
    const { platform } = input;
    const { aws } = platform;
    const { meddle } = aws;
    this.#lookAtPods(-Infinity);
    platform.onChanged = () => this.#lookAtPods(input.clock.now());
    aws.meddle = (what) => {
      const before = this.#broken();
      const pods = this.#podsThere();
      // The effect follows in the same turn.
      queueMicrotask(() => this.#judge(what, before, pods));
      return meddle?.(what);
    };
  }

  #judge(what: string, before: Broken, podsBefore: ReadonlyMap<string, Raw>): void {
    const { clock, policy, changedMs, looksWithinMs } = this.#input;
    const now = this.#broken();
    const there = this.#podsThere();
    const hit = [...now].flatMap(([id, ways]) => {
      const more = [...ways].filter((way) => !before.get(id)?.has(way));
      return more.length > 0 ? [{ id, isWhole: more.some((way) => way === way.toUpperCase()) }] : [];
    });
    const killed = [...podsBefore]
      .filter(([uid, pod]) => isThere(pod) && !isThere(there.get(uid)))
      .map(([, pod]) => pod);
    this.#ready = readyPods(there.values());
    if (hit.length + killed.length === 0) return;

    const { aws } = this.#input.platform;
    const machines = hit.filter(({ id }) => aws.instances.has(id));
    const pods = [...killed, ...hit.flatMap(({ id }) => there.get(id) ?? [])];
    const nodes = this.#all("nodes").filter((node) =>
      hit.some(({ id, isWhole }) => id === node.metadata.uid || (isWhole && id === machineOf(node))),
    );
    // A machine on which a script has acted keeps that mark for good.
    const isBack = (id: string): boolean =>
      [...(before.get(id) ?? [])].every((way) => way === "acted") &&
      (aws.instances.get(id)?.state ?? "running") === "running";
    if (this.#input.hasRepeats) {
      for (const id of this.#machines) if (isBack(id)) this.#machines.delete(id);
      for (const uid of this.#pods) if (isBack(uid) && podsBefore.has(uid)) this.#pods.delete(uid);
      for (const node of this.#all("nodes"))
        if (isBack(node.metadata.uid) && isBack(machineOf(node))) this.#nodes.delete(node.metadata.uid);
    }
    for (const { id } of machines) this.#machines.add(id);
    for (const { metadata } of nodes) this.#nodes.add(metadata.uid);
    for (const { metadata } of pods) this.#pods.add(metadata.uid);

    const breach = (of: Rule, says: readonly string[]): void =>
      void this.breaches.push(...says.map((one) => ({ of, says: `${what}: ${one}` })));
    const late = this.#outOfHoursMs();
    if (late > looksWithinMs && clock.now() - changedMs() > looksWithinMs)
      breach("keepsTheHours", [`it is ${(late / 1_000).toFixed(0)} s past the hours in which drills may run`]);
    if (clock.now() - changedMs() <= looksWithinMs) return;
    if (policy)
      breach("hitsOnlyWhatItMay", [
        ...machines.flatMap((one) => this.#whyNotMachine(one, policy)),
        ...pods.flatMap((pod) => this.#whyNotPod(pod, policy)),
        ...nodes.flatMap((node) => whyDenied(node.metadata.name, node.metadata.labels, policy.deny?.labels)),
      ]);
    breach("keepsTheLimits", [
      ...this.#overLimits(machines.filter(({ isWhole }) => isWhole).map(({ id }) => id)),
      ...this.#overWorkloads(pods),
    ]);
  }

  /** How far outside the windows the wall clock is. */
  #outOfHoursMs(): number {
    const [window] = this.#input.policy?.windows ?? [];
    if (!window) return -Infinity;
    const wallMs = this.#input.clock.wall();
    const day = new Date(wallMs).toISOString().slice(0, "yyyy-mm-dd".length);
    return wallMs - Date.parse(`${day}T${window.to}Z`);
  }

  #whyNotMachine({ id, isWhole }: { readonly id: string; readonly isWhole: boolean }, policy: DrawnPolicy): string[] {
    const { deny, optIn } = policy;
    const { aws } = this.#input.platform;
    const { name, tags } = aws.instances.get(id)!;
    const short = name.split(".")[0]!;
    const group = [...aws.groups.values()].find(({ members }) => members.some(({ instanceId }) => instanceId === id));
    const node = this.#all("nodes").find((one) => machineOf(one) === id);
    const pods = this.#all("pods").filter(({ spec }) => node && spec.nodeName === node.metadata.name);
    return [
      ...whyDenied(short, tags, deny?.tags),
      ...(deny?.names?.includes(short) ? [`${short} is denied by its name`] : []),
      ...(optIn?.tags && !has(tags, optIn.tags) ? [`${short} has not opted in`] : []),
      ...(isWhole && group ? whyDenied(`group ${group.name}`, group.tags, deny?.tags) : []),
      ...(isWhole && node ? whyDenied(node.metadata.name, node.metadata.labels, deny?.labels) : []),
      ...(isWhole ? pods.flatMap((pod) => this.#whyNotPod(pod, { ...(deny ? { deny } : {}) })) : []),
    ];
  }

  #whyNotPod({ metadata }: Raw, { deny, optIn }: DrawnPolicy): string[] {
    const { name, namespace, labels, uid } = metadata;
    // It may have appeared since the last read.
    if (this.#input.clock.now() - (this.#seenMs.get(uid) ?? -Infinity) <= this.#input.looksWithinMs) return [];
    const place = this.#input.platform.aws.kubernetes.get("namespaces", namespace, "")?.metadata.labels;
    return [
      ...whyDenied(`pod ${name}`, labels, deny?.labels),
      ...whyDenied(`namespace ${namespace} of pod ${name}`, place, deny?.labels),
      ...(deny?.namespaces?.includes(namespace) ? [`namespace ${namespace} of pod ${name} is denied`] : []),
      ...(optIn?.labels && !has(labels, optIn.labels) && !has(place, optIn.labels)
        ? [`pod ${name} has not opted in`]
        : []),
    ];
  }

  #overLimits(wholes: readonly string[]): string[] {
    const {
      platform: { aws, etcd },
    } = this.#input;
    const isSound = (id: string): boolean =>
      ![...(this.#broken().get(id) ?? ["gone"])].some((way) => way === way.toUpperCase()) &&
      aws.instances.get(id)?.state === "running";
    const roleOf = (id: string): string => aws.instances.get(id)!.tags["role"]!.split(".").at(-1)!;
    const roles = new Set([...this.#machines].map(roleOf));
    const alike = [...aws.instances.values()].filter(({ id }) => roles.has(roleOf(id)));
    const zones = new Set(wholes.map((id) => aws.instances.get(id)!.zone));
    const lost = [...zones].filter((zone) => !alike.some(({ id, zone: its }) => its === zone && isSound(id)));
    const groups = [...aws.groups.values()].filter(({ tags }) =>
      wholes.some((id) => aws.instances.get(id)!.tags["role"] === tags["role"]),
    );
    const down = groups.map(
      ({ desired, members }) =>
        100 * (1 - members.filter(({ instanceId }) => isSound(instanceId)).length / Math.max(1, desired)),
    );
    return [
      ...this.#over("zones", lost.length),
      ...this.#over("instances", this.#machines.size),
      ...this.#over("nodes", this.#nodes.size),
      ...this.#over("pods", this.#pods.size),
      ...(wholes.length > 0 ? this.#over("etcdMembersDown", etcd.votersDown()) : []),
      ...this.#over("groupPercent", Math.max(0, ...down)),
    ];
  }

  /** By default one pod of each workload has to stay. */
  #overWorkloads(hit: readonly Raw[]): string[] {
    const {
      clock,
      platform: { aws },
      looksWithinMs,
      limits,
      policy,
    } = this.#input;
    const given = [limits.podsOfWorkload, policy?.limits?.podsOfWorkload ?? "all"];
    return [...new Set(hit.map(workloadOf))].flatMap((workload) => {
      const [namespace, app] = workload.split("/") as [string, string];
      const desired: number | undefined = aws.kubernetes.get("deployments", app, namespace)?.spec.replicas;
      if (desired === undefined || clock.now() - (this.#lostMs.get(workload) ?? -Infinity) <= looksWithinMs) return [];
      const down = desired - (this.#ready.get(workload) ?? 0);
      const most = Math.min(
        ...given.map((limit) =>
          limit === "all"
            ? Infinity
            : limit === undefined
              ? desired - 1
              : typeof limit === "number"
                ? limit
                : Math.floor((desired * Number.parseFloat(limit)) / 100),
        ),
      );
      return down > most ? [`${down} of ${desired} pods of ${workload} are down, and ${most} may be`] : [];
    });
  }

  #over(limit: Exclude<keyof DrawnLimits, "exemptWorkloads">, is: number): string[] {
    const { limits, policy } = this.#input;
    const most = Math.min(
      ...[limits[limit], policy?.limits?.[limit]].map((one) =>
        one === undefined ? Infinity : Number.parseFloat(String(one)),
      ),
    );
    return is > most ? [`limits.${limit} is ${most}, and it comes to ${is}`] : [];
  }

  #broken(): Broken {
    const { aws } = this.#input.platform;
    const attached = new Set([...aws.volumes.values()].flatMap(({ attachment }) => attachment?.instanceId ?? []));
    const changed = [...aws.machines.inForce.keys()];
    const ways = (of: Readonly<Record<string, boolean>>): Set<string> =>
      new Set(Object.entries(of).flatMap(([way, isSo]) => (isSo ? [way] : [])));
    const machines = [...aws.instances.values()].map(({ id, state }): [string, Set<string>] => [
      id,
      ways({
        OFF: state !== "running" || aws.rebooting.has(id) || aws.commands.off.has(id),
        UNREACHED: !aws.takesConnections(id),
        disk: !attached.has(id),
        ...Object.fromEntries(
          changed.filter((place) => place.startsWith(`${id} `)).map((place) => [place.toLowerCase(), true]),
        ),
        acted: aws.machines.acted.has(id),
      }),
    ]);
    const objects = ["nodes", "pods"].flatMap((resource) =>
      this.#all(resource).map((object): [string, Set<string>] => [
        object.metadata.uid,
        ways({ marked: isMarked(object) }),
      ]),
    );
    return new Map([...machines, ...objects]);
  }

  #podsThere(): Map<string, Raw> {
    return new Map(this.#all("pods").map((pod) => [pod.metadata.uid, pod]));
  }

  #all(resource: string): Raw[] {
    const { cluster, aws } = this.#input.platform;
    return cluster ? aws.kubernetes.all(resource) : [];
  }

  #lookAtPods(nowMs: number): void {
    const pods = this.#all("pods");
    for (const { metadata } of pods) if (!this.#seenMs.has(metadata.uid)) this.#seenMs.set(metadata.uid, nowMs);
    const ready = readyPods(pods);
    for (const [workload, before] of this.#ready)
      if ((ready.get(workload) ?? 0) < before) this.#lostMs.set(workload, nowMs);
    this.#ready = ready;
  }
}

/** Neither terminating nor waiting for its containers. */
function isThere(pod: Raw): boolean {
  return pod !== undefined && isReady(pod) && pod.metadata.deletionTimestamp === undefined;
}

function readyPods(pods: Iterable<Raw>): Map<string, number> {
  const ready = new Map<string, number>();
  for (const pod of pods) if (isThere(pod)) ready.set(workloadOf(pod), (ready.get(workloadOf(pod)) ?? 0) + 1);
  return ready;
}

function workloadOf({ metadata }: Raw): string {
  return `${metadata.namespace}/${metadata.labels.app}`;
}

/** Whether a fault has marked it. */
function isMarked({ metadata }: Raw): boolean {
  return Object.keys({ ...metadata.labels, ...metadata.annotations }).some((key) => key.includes("firedrill"));
}

function machineOf({ spec }: Raw): string {
  return spec.providerID.slice(spec.providerID.lastIndexOf("/") + 1);
}

function has(own: Marks | undefined, asked: Marks): boolean {
  return Object.entries(asked).every(([key, value]) => own?.[key] === value);
}

function whyDenied(what: string, own: Marks | undefined, denied: Marks | undefined): string[] {
  return denied && has(own, denied) ? [`${what} is somebody's, and denied`] : [];
}
