/** Asks the environment's role lookups and health checks whether a cluster has come to rest. */
import { forEachConcurrently, type Clock, type Inventory, type Target } from "../core/index.ts";
import type { Absence, Requirement } from "../journal/index.ts";
import { askAll, candidateName, candidatesIn, wasHit } from "../kinds/index.ts";
import type { Candidate, RoleAnswer, World } from "../platform/index.ts";
import { settingsOf, type LookupRequirement } from "./lookups.ts";

/** MongoDB's member with the highest priority takes over about 11 s after it has caught up. */
const defaultFailbackMs = 15_000;
/** By default, the wait for a failback leaves most of the recovery's time to the rest. */
const maxShareOfTimeout = 1 / 4;

export class LookupChecks {
  readonly #world: World;
  readonly #clock: Clock;
  readonly #defaultFailbackMs: number;
  /** By role: its holder before the first fault, and at the last check. */
  readonly #firstHolders = new Map<string, string>();
  readonly #lastHolders = new Map<string, string>();
  /** Since when every lookup has passed. */
  #passingSinceMs: number | undefined;

  constructor(world: World, clock: Clock, recoveryTimeoutMs = Infinity) {
    this.#world = world;
    this.#clock = clock;
    this.#defaultFailbackMs = Math.min(defaultFailbackMs, maxShareOfTimeout * recoveryTimeoutMs);
  }

  /** Finds out who holds these roles before anything is broken. @returns what went wrong */
  preflight(requirements: readonly Requirement[], inventory: Inventory, signal: AbortSignal): Promise<unknown[]> {
    const roles = new Map(requirements.filter((one) => one.code === "role").map((one) => [one.name, one]));
    return forEachConcurrently([...roles.values()], 1, async (role) => {
      const holder = (await this.#ask(role, inventory, signal)).find(({ holds }) => holds);
      if (holder) this.#firstHolders.set(role.name, identityOf(holder.candidate));
    });
  }

  /** A fault is about to be injected, so earlier checks no longer count. */
  restart(): void {
    this.#passingSinceMs = undefined;
    this.#lastHolders.clear();
  }

  /**
   * Asks whole clusters, not only what was hit: after a failover, the other replicas have to follow too.
   *
   * @param excused the targets that needn't answer
   * @returns what each requirement lacks
   */
  async check(
    requirements: readonly LookupRequirement[],
    inventory: Inventory,
    { excused, signal }: { readonly excused: readonly Target[]; readonly signal: AbortSignal },
  ): Promise<Absence[][]> {
    if (requirements.length === 0) return [];
    const answers = await Promise.all(requirements.map((one) => this.#ask(one, inventory, signal)));
    const absent = requirements.map((one, index) => absencesOf(one, answers[index]!, excused));
    const isPassing = absent.flat().length === 0;
    this.#passingSinceMs = isPassing ? (this.#passingSinceMs ?? this.#clock.now()) : undefined;
    if (!isPassing) return absent;
    return requirements.map((one, index) => (one.code === "role" ? this.#stillMoving(one.name, answers[index]!) : []));
  }

  /** A role is not at rest if it has just moved, or if its first holder has only just rejoined and may want it back. */
  #stillMoving(role: string, answers: readonly RoleAnswer[]): Absence[] {
    const holder = answers.find(({ holds }) => holds)!;
    const hasMoved = this.#lastHolders.has(role) && this.#lastHolders.get(role) !== identityOf(holder.candidate);
    this.#lastHolders.set(role, identityOf(holder.candidate));
    if (hasMoved) return [{ code: "role-moved", role, name: candidateName(holder, answers) }];
    // Kafka gives a partition back to its preferred leader only every five minutes.
    const { broker, failbackWithin = broker ? 0 : this.#defaultFailbackMs } =
      this.#world.environment.roleLookups![role]!;
    const first = answers.find(({ candidate }) => identityOf(candidate) === this.#firstHolders.get(role));
    return first?.holds === false && this.#clock.now() < this.#passingSinceMs! + failbackWithin
      ? [{ code: "failback", role, name: candidateName(first, answers) }]
      : [];
  }

  #ask(requirement: LookupRequirement, inventory: Inventory, signal: AbortSignal): Promise<RoleAnswer[]> {
    const world = this.#world;
    const lookup = settingsOf(requirement, world.environment);
    return askAll(requirement.code, lookup, candidatesIn(lookup, inventory, world.environment), { world, signal });
  }
}

/** A StatefulSet's pod comes back under its name, while the machines of a group share theirs. */
function identityOf({ id, name, namespace }: Candidate): string {
  return namespace === undefined ? id : name;
}

function absencesOf(
  { code, name }: LookupRequirement,
  answers: readonly RoleAnswer[],
  excused: readonly Target[],
): Absence[] {
  const due = answers.filter(({ candidate }) => !wasHit(candidate, excused));
  const about = (one: RoleAnswer) => ({ name: candidateName(one, answers), why: one.says });
  if (code === "health-check") {
    if (answers.length === 0) return [{ code: "no-members", check: name }];
    return due.filter(({ holds }) => !holds).map((one) => ({ code: "unhealthy", check: name, ...about(one) }));
  }
  const holders = answers.filter(({ holds }) => holds).map((one) => candidateName(one, answers));
  const silent = due.filter(({ holds }) => holds === undefined);
  return [
    ...(holders.length === 1 ? [] : [{ code: "role" as const, role: name, holders }]),
    ...silent.map((one) => ({ code: "candidate" as const, role: name, ...about(one) })),
  ];
}
