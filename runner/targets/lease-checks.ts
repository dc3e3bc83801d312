/** Follows the Leases by which the workloads that a drill hits elect their leaders. */
import { messageOf, withDeadline, type Clock, type Inventory, type PlannedFault } from "../core/index.ts";
import type { Absence, Journal, Requirement, RunNote, TargetRecord } from "../journal/index.ts";
import {
  isForbidden,
  leadersAmong,
  leaseOf,
  podHolding,
  resources,
  type Lease,
  type World,
} from "../platform/index.ts";
import { keyOf, type RequirementOf } from "./check-record.ts";
import { indexPods, ownerKey, ownerKeyOf } from "./serving.ts";

/** Electors usually renew every two seconds. */
const readEveryMs = 500;
const readTimeoutMs = 10_000;
const missedRenewals = 2.5;

interface LeaseInput {
  readonly world: Pick<World, "kubernetes">;
  readonly clock: Clock;
  readonly journal: Pick<Journal, "append" | "runTime">;
}

/** On the clock. */
interface Between {
  readonly notYet: number;
  readonly seen: number;
}

interface Followed {
  readonly id: string;
  /** By {@link ownerKey}. */
  readonly owner: string;
  lease: Lease;
  /** When it was last asked for, and answered. */
  readMs: number;
  /** Its last renewal, or its release. */
  renewed: Between;
  /** It has been released, deleted, or its holder has stopped renewing it. */
  hasLapsed: boolean;
  /** Its holder's name, as far as the pods that were seen tell. */
  pod: string;
  /** The shortest time between two renewals so far. */
  periodMs?: number;
  /** A fault has removed its holder's pod, and nobody has been seen to take over. */
  isHolderLost?: boolean;
  /** The latest fault that hit its workload. */
  fault?: string;
  /** Since when this pod has been known to run and to hold it. */
  heldBy?: { readonly key: string; readonly sinceMs: number } | undefined;
}

export class LeaseChecks {
  readonly #input: LeaseInput;
  readonly #note: (fact: RunNote) => void;
  readonly #all = new Map<string, Followed>();
  readonly #stop = new AbortController();
  #following: Promise<void> | undefined;

  constructor(input: LeaseInput, note: (fact: RunNote) => void) {
    this.#input = input;
    this.#note = note;
  }

  /** Finds the Leases in the namespaces of these owners, before anything is broken. Never throws. */
  async preflight(owners: readonly RequirementOf<"workload">[], inventory: Inventory, signal: AbortSignal) {
    const { world, clock } = this.#input;
    const namespaces = [...Map.groupBy(owners, ({ namespace }) => namespace)];
    const searches = namespaces.map(async ([namespace, some]) => {
      const pods = inventory.kubernetes?.pods.filter((pod) => pod.namespace === namespace) ?? [];
      const readMs = clock.now();
      try {
        const options = { signal, nowMs: clock.wall() };
        for (const { lease, pod } of await leadersAmong(pods, namespace, await world.kubernetes(), options)) {
          const [id, renewed] = [idOf(lease), { notYet: readMs - lease.lastsMs, seen: clock.now() }];
          this.#all.set(id, { id, owner: ownerKeyOf(pod), lease, readMs, renewed, hasLapsed: false, pod: pod.name });
        }
      } catch (error) {
        const why = !isForbidden(error) && { why: messageOf(error) };
        const names = [...new Set(some.map(({ name }) => name))];
        if (!signal.aborted) this.#note({ code: "leaders-unchecked", namespace, names, ...why });
      }
    });
    await Promise.all(searches);
    if (this.#all.size > 0) this.#following = this.#follow();
  }

  /** Adds the Leases of the workloads that a fault's records wait for. */
  addTo(records: readonly TargetRecord[], { id: fault, targets }: PlannedFault, live: Inventory): TargetRecord[] {
    const leasesOf = ({ namespace, name }: RequirementOf<"workload">): Requirement[] =>
      [...this.#all.values()]
        .filter(({ owner }) => owner === ownerKey({ namespace, name }))
        .map((one) => {
          const pod = podHolding(one.lease, indexPods(live.kubernetes).byOwner.get(one.owner) ?? []);
          const isHolderLost = targets.some(({ id, survives }) => id === pod?.uid && !survives);
          Object.assign(one, { fault, isHolderLost, heldBy: undefined, pod: pod?.name ?? one.pod });
          return { code: "lease", id: one.id, namespace, name, holder: one.pod };
        });
    return records.map((record) => ({
      ...record,
      requires: [...record.requires, ...record.requires.filter((one) => one.code === "workload").flatMap(leasesOf)],
    }));
  }

  /**
   * A holder's name stays in its Lease after its death, and its replacement may have the same name. So only a renewal
   * that follows the sight of the running pod counts.
   *
   * @param killed the uids of the pods that no longer count
   * @returns what each requirement lacks, by {@link keyOf}
   */
  check(requirements: readonly Requirement[], { kubernetes }: Inventory, killed: ReadonlySet<string>) {
    const absent = (requirement: RequirementOf<"lease">): Absence[] => {
      const one = this.#all.get(requirement.id)!;
      const pods = (indexPods(kubernetes).byOwner.get(one.owner) ?? []).filter(
        ({ uid, terminating, phase }) => !killed.has(uid) && !terminating && phase === "Running",
      );
      // Whether it may have no pods is up to the workload's own requirement.
      if (pods.length === 0) return [];
      const about = { name: requirement.name, lease: one.id };
      const pod = one.hasLapsed ? undefined : podHolding(one.lease, pods);
      if (!pod) return [{ code: "no-leader", ...about }];
      const key = `${pod.uid} ${one.lease.holder}`;
      if (one.heldBy?.key !== key) one.heldBy = { key, sinceMs: this.#input.clock.now() };
      if (one.renewed.notYet >= one.heldBy.sinceMs) return [];
      return [{ code: one.isHolderLost ? "no-leader" : "lease-unconfirmed", ...about }];
    };
    return requirements.filter((one) => one.code === "lease").map((one) => [keyOf(one)!, absent(one)] as const);
  }

  /** Stops following, and records until when the Leases that nobody holds were seen to be so. */
  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#following;
    for (const one of this.#all.values()) if (one.hasLapsed) this.#record(one, one.readMs);
  }

  async #follow(): Promise<void> {
    const { clock } = this.#input;
    const { signal } = this.#stop;
    const places = [...Map.groupBy(this.#all.values(), ({ lease }) => lease.namespace)];
    while (!signal.aborted) {
      // A read that fails only widens an error bar, and confirms nothing.
      await Promise.allSettled(places.map(([namespace, some]) => this.#read(namespace, some)));
      await Promise.allSettled([clock.sleep(readEveryMs, signal)]);
    }
  }

  async #read(namespace: string, followed: readonly Followed[]): Promise<void> {
    const { world, clock } = this.#input;
    const askedMs = clock.now();
    const list = async (signal: AbortSignal) =>
      (await world.kubernetes()).all(resources.leases, { namespace }, leaseOf, { signal });
    const leases = await withDeadline(clock, readTimeoutMs, "the Leases", list, this.#stop.signal);
    for (const one of followed) {
      const now = leases.find(({ name }) => name === one.lease.name) ?? { ...one.lease, holder: "" };
      this.#saw(one, now, askedMs);
      Object.assign(one, { lease: now, readMs: askedMs });
    }
  }

  #saw(one: Followed, now: Lease, askedMs: number): void {
    const { lease: before, renewed, hasLapsed } = one;
    const at = { notYet: one.readMs, seen: this.#input.clock.now() };
    // A replacement with the same identity needn't wait until the Lease expires, so only missed renewals show the gap.
    const silenceMs = Math.min(now.lastsMs, one.isHolderLost ? missedRenewals * (one.periodMs ?? Infinity) : Infinity);
    if (now.holder !== "" && (now.holder !== before.holder || now.renewedAt !== before.renewedAt)) {
      const periodMs = Date.parse(now.renewedAt) - Date.parse(before.renewedAt);
      if (hasLapsed || now.holder !== before.holder) {
        this.#record(one, at.notYet, { at, holder: now.holder });
        one.isHolderLost = false;
      } else if (periodMs > 0) one.periodMs = Math.min(periodMs, one.periodMs ?? Infinity);
      Object.assign(one, { renewed: at, hasLapsed: false });
    } else if (!hasLapsed && (now.holder === "" || askedMs > renewed.seen + silenceMs)) {
      Object.assign(one, { hasLapsed: true, renewed: now.holder === "" ? at : renewed });
      this.#record(one, askedMs);
    }
  }

  #record({ id, fault, renewed }: Followed, checkedMs: number, end?: { at: Between; holder: string }): void {
    const { journal } = this.#input;
    const inRun = ({ notYet, seen }: Between) => ({ notYet: journal.runTime(notYet), seen: journal.runTime(seen) });
    if (fault === undefined) return;
    journal.append("leaderless", {
      fault,
      lease: id,
      from: inRun(renewed),
      ...(end && { to: inRun(end.at), holder: end.holder }),
      checked: journal.runTime(checkedMs),
    });
  }
}

function idOf({ namespace, name }: Lease): string {
  return `${namespace}/${name}`;
}
