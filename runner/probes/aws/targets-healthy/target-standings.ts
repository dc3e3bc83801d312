import { BlockList, isIP } from "node:net";
import type { Instance, Target } from "../../../core/index.ts";
import type { HitTarget, ProbeContext } from "../../../kinds/index.ts";
import { usuallyNoticedMs, type RegisteredTarget, type TargetGroup } from "../../../platform/index.ts";

/** `spared`: it serves in a lost zone, as it did before. */
export type TargetStanding = "good" | "bad" | "unknown" | "spared";

type Context = Pick<ProbeContext, "clock" | "hit" | "platform" | "answers" | "lostZones">;

interface Machine {
  readonly zone: string;
  /** Every address that it has had, since AWS forgets those of terminated machines. */
  readonly names: Set<string>;
  readonly ranges: BlockList;
}

const familyOf = (address: string): "ipv4" | "ipv6" => (isIP(address) === 6 ? "ipv6" : "ipv4");

export function targetKey(
  { arn }: Pick<TargetGroup, "arn">,
  { id, port }: Pick<RegisteredTarget, "id" | "port">,
): string {
  return `${arn} ${id} ${port ?? ""}`;
}

/**
 * The standing of load balancer targets. A load balancer reports a target as healthy until several checks have failed,
 * so a target that a fault has hit is down until it answers or there is a report from after the fault. A Fargate
 * task is not known to be cut off, so it counts until its health checks fail.
 */
export class TargetStandings {
  readonly #context: Context;
  readonly #machines = new Map<string, Machine>();
  /** When each target was last seen as unhealthy or gone. */
  readonly #unwellMs = new Map<string, number>();
  readonly #seen = new Map<string, Set<string>>();
  readonly #struckMs = new Map<string, number>();
  /** Since when another machine has had the address of a killed one. */
  readonly #heirsMs = new Map<string, number>();
  /** By group: its healthy targets before the first fault. */
  readonly #before = new Map<string, readonly RegisteredTarget[]>();
  /** The targets that have failed their checks since they were last healthy. */
  readonly #failed = new Map<string, Set<string>>();
  readonly #hitGroups = new Set<string>();

  constructor(context: Context) {
    this.#context = context;
  }

  /** Before each round of {@link saw}. */
  learnMachines(): void {
    for (const instance of this.#context.platform?.latest()?.instances ?? []) this.#learn(instance);
  }

  saw(group: TargetGroup, targets: readonly RegisteredTarget[], askedMs: number): void {
    const healthy = new Set(
      targets.flatMap((target) => (target.state === "healthy" ? [targetKey(group, target)] : [])),
    );
    const known = this.#seen.get(group.arn) ?? new Set();
    this.#seen.set(group.arn, known);
    for (const target of targets) known.add(targetKey(group, target));
    for (const key of known) if (!healthy.has(key)) this.#unwellMs.set(key, askedMs);
    const failed = new Set([...(this.#failed.get(group.arn) ?? [])].filter((key) => !healthy.has(key)));
    for (const target of targets)
      if (target.state.startsWith("unhealthy") && this.#wasThere(group, target)) failed.add(targetKey(group, target));
    this.#failed.set(group.arn, failed);
    const hits = this.#context.hit();
    if (hits.length === 0 || !this.#before.has(group.arn))
      this.#before.set(
        group.arn,
        targets.filter(({ state }) => state === "healthy"),
      );
    if (
      !this.#hitGroups.has(group.arn) &&
      this.#before.get(group.arn)!.some((target) => hits.some((hit) => this.#isOn(hit, target)))
    )
      this.#hitGroups.add(group.arn);
    for (const { id } of hits) if (!this.#struckMs.has(id)) this.#struckMs.set(id, this.#context.clock.now());
  }

  /** No fault has hit one of its targets, and none has failed its checks. */
  isUnharmed({ arn }: TargetGroup): boolean {
    return !this.#hitGroups.has(arn) && !this.#failed.get(arn)?.size;
  }

  /** Whether a target is in a lost zone, and its group was hit. */
  isInLostZone(group: TargetGroup, target: RegisteredTarget): boolean {
    const lost = this.#context.lostZones?.() ?? [];
    if (lost.length === 0 || !this.#hitGroups.has(group.arn)) return false;
    return lost.includes(target.zone ?? this.#machines.get(this.machineOf(target) ?? "")?.zone ?? "");
  }

  /** The machine that a target is, or runs on. */
  machineOf({ id }: Pick<RegisteredTarget, "id">): string | undefined {
    return this.#machines.has(id) ? id : [...this.#machines.keys()].findLast((machine) => this.#has(machine, id));
  }

  /** @param reportedMs when its state was requested */
  of(group: TargetGroup, target: RegisteredTarget, reportedMs: number): TargetStanding {
    if (target.state !== "healthy") return "bad";
    const answer = this.#context.answers?.of(targetKey(group, target));
    if (answer?.answers === false) return "bad";
    const hits = this.#context.hit().filter((hit) => (!hit.survives || hit.silenced) && this.#isOn(hit, target));
    const all = hits.map((hit) => this.#after(hit, { group, target, reportedMs }));
    if (all.includes("bad")) return "bad";
    if (all.includes("unknown") || (answer && answer.answers === undefined)) return "unknown";
    if (!this.isInLostZone(group, target)) return "good";
    return hits.length === 0 && this.#wasThere(group, target) ? "spared" : "unknown";
  }

  #wasThere({ arn }: TargetGroup, { id, port }: RegisteredTarget): boolean {
    return this.#before.get(arn)?.some((one) => one.id === id && one.port === port) ?? false;
  }

  #after(
    hit: HitTarget,
    {
      group,
      target,
      reportedMs,
    }: { readonly group: TargetGroup; readonly target: RegisteredTarget; readonly reportedMs: number },
  ): TargetStanding {
    const key = targetKey(group, target);
    const struckMs = hit.sentMs ?? this.#struckMs.get(hit.id) ?? this.#context.clock.now();
    const isLost = !hit.survives && target.id === this.#machineHit(hit);
    if (hit.isUnsure) return "unknown";
    if (isLost) return "bad";
    if ((this.#unwellMs.get(key) ?? -Infinity) >= struckMs) return "good";
    const overMs = hit.survives ? hit.restoredMs : this.#heirMs(hit, target);
    // We can't know whether this is the process that answers for the target.
    const sinceMs = overMs ?? (hit.kind === "process" ? struckMs : undefined);
    if (sinceMs === undefined) return hit.undoingMs === undefined ? "bad" : "unknown";
    const answer = this.#context.answers?.of(key);
    if (answer?.answers && answer.askedMs >= sinceMs && (overMs !== undefined || answer.isProof)) return "good";
    return reportedMs >= sinceMs + (group.noticedMs ?? usuallyNoticedMs) ? "good" : "unknown";
  }

  #learn({ id, zone, address, addresses = [], secondary = [] }: Instance): void {
    const known = this.#machines.get(id) ?? { zone, names: new Set(), ranges: new BlockList() };
    this.#machines.set(id, known);
    for (const one of [address, ...addresses, ...secondary]) {
      if (one === undefined || known.names.has(one)) continue;
      known.names.add(one);
      const [network = "", bits] = one.split("/");
      if (bits !== undefined) known.ranges.addSubnet(network, Number(bits), familyOf(network));
      // An IPv6 address can be written in several ways.
      else if (isIP(one) === 6) known.ranges.addAddress(one, "ipv6");
    }
  }

  #has(machine: string, address: string): boolean {
    const { names, ranges } = this.#machines.get(machine) ?? {};
    return names?.has(address) === true || ranges?.check(address, familyOf(address)) === true;
  }

  #isOn(hit: Target, { id }: RegisteredTarget): boolean {
    if (hit.kind === "pod" || hit.kind === "task") return hit.addresses?.includes(id) === true;
    const machine = this.#machineHit(hit);
    return machine !== undefined && (id === machine || this.#has(machine, id));
  }

  /** A node has the same name as its machine in AWS. */
  #machineHit({ kind, name, id, machine = id }: Target): string | undefined {
    return kind === "node" ? this.machineOf({ id: name }) : machine;
  }

  #heirMs(hit: HitTarget, { id }: RegisteredTarget): number | undefined {
    if (hit.kind === "pod" || hit.kind === "task") return undefined;
    const killed = new Set(this.#context.hit().flatMap((one) => (one.survives ? [] : [this.#machineHit(one)])));
    const heir = this.#context.platform
      ?.latest()
      ?.instances.find((one) => one.state === "running" && !killed.has(one.id) && this.#has(one.id, id));
    if (!heir) return undefined;
    const key = `${hit.id} ${heir.id}`;
    const sinceMs = this.#heirsMs.get(key) ?? this.#context.clock.now();
    this.#heirsMs.set(key, sinceMs);
    return sinceMs;
  }
}
