import type { EtcdHistory } from "../etcd-history.ts";
import type { Divergence } from "../facts.ts";
import { comparisonsOf, type Claim, type Comparison } from "./comparisons.ts";
import type { Rollback } from "./rollbacks.ts";

/**
 * Each time that members began to differ, in order. A member is named alone if it contradicted itself, or most of the
 * others contradicted it. From then on it has no vote, until its hash is right again. So if a second one of three
 * members diverges, only a contradiction of its own can tell it from the third; otherwise both are named.
 */
export function findDivergences(history: EtcdHistory, rollbacks: readonly Rollback[]): Divergence[] {
  const tracker = new Tracker(rollbacks.map(({ member, later }) => ({ member, atMs: history.call.data[later]! })));
  for (const comparison of comparisonsOf(history)) tracker.compare(comparison);
  return tracker.found.sort((a, b) => a.differedMs - b.differedMs);
}

class Tracker {
  readonly found: Divergence[] = [];
  readonly #rollbacks: readonly Pick<Claim, "member" | "atMs">[];
  /** By member, for each kind of comparison. Data can differ at equal revisions, so writes don't vouch for hashes. */
  readonly #agreedMs = { hash: new Map<string, number>(), write: new Map<string, number>() };
  /** The kind of the comparison at hand. */
  #of: Comparison["of"] = "hash";
  /** By member: the divergence that it is named in, for as long as that lasts. */
  readonly #current = new Map<string, Mutable<Divergence>>();

  constructor(rollbacks: readonly Pick<Claim, "member" | "atMs">[]) {
    this.#rollbacks = rollbacks;
  }

  compare(comparison: Comparison): void {
    this.#of = comparison.of;
    if (comparison.of === "hash") this.#endDivergences(comparison);
    const voters = comparison.claims.filter(({ member }) => this.#current.get(member)?.members.length !== 1);
    if (voters.length === 0) return;
    const right = this.#rightAnswer(voters);
    if (right === undefined) return this.#dispute(voters);
    const wrong = comparison.claims.filter(({ answer }) => answer !== right);
    for (const claim of wrong) this.#blame(claim);
    const agreeing = membersOf(voters).filter((member) => !this.#current.has(member));
    if (agreeing.length < 2) return;
    for (const member of agreeing) {
      this.#agreedMs.write.set(member, comparison.sinceMs);
      this.#agreedMs[comparison.of].set(member, comparison.sinceMs);
    }
  }

  /** Undefined if the evidence doesn't decide. */
  #rightAnswer(voters: readonly Claim[]): Claim["answer"] | undefined {
    if (isUnanimous(voters)) return voters[0]!.answer;
    const members = membersOf(voters);
    const majority = [...Map.groupBy(voters, ({ answer }) => answer).values()].filter(
      (same) => membersOf(same).length > members.length / 2,
    );
    if (majority.length === 1) return majority[0]![0]!.answer;
    const credible = voters.filter(({ member }) => !this.#contradictsItself(member, voters));
    return credible.length > 0 && isUnanimous(credible) ? credible[0]!.answer : undefined;
  }

  /** Whether it gave two answers, or its revision went down between its last agreement and its answer. */
  #contradictsItself(member: string, claims: readonly Claim[]): boolean {
    const own = claims.filter((one) => one.member === member);
    const agreedMs = this.#agreedMs[this.#of].get(member) ?? -Infinity;
    const untilMs = this.#current.get(member)?.differedMs ?? own[0]!.atMs;
    const wentBack = this.#rollbacks.some(
      (one) => one.member === member && agreedMs <= one.atMs && one.atMs <= untilMs,
    );
    return wentBack || (!this.#current.has(member) && !isUnanimous(own));
  }

  #blame({ member, revision, atMs }: Claim): void {
    const known = this.#current.get(member);
    if (!known) return this.#begin([member], revision, atMs);
    for (const other of known.members) if (other !== member) this.#current.delete(other);
    known.members = [member];
    known.differedMs = Math.min(known.differedMs, atMs);
  }

  #dispute(voters: readonly Claim[]): void {
    const members = membersOf(voters).sort();
    if (members.some((member) => this.#current.has(member))) return;
    const byTime = voters.toSorted((a, b) => a.atMs - b.atMs);
    const { revision, atMs } = byTime.find(({ answer }) => answer !== byTime[0]!.answer)!;
    this.#begin(members, revision, atMs);
  }

  #begin(members: readonly string[], revision: number, differedMs: number): void {
    const divergence = { members, revision, differedMs, ...this.#lastAgreement(members) };
    this.found.push(divergence);
    for (const member of members) this.#current.set(member, divergence);
  }

  #lastAgreement(members: readonly string[]): Pick<Divergence, "agreedMs"> {
    const agreedMs = Math.min(...members.map((member) => this.#agreedMs[this.#of].get(member) ?? -Infinity));
    return agreedMs === -Infinity ? {} : { agreedMs };
  }

  /** A snapshot from the leader replaces a member's data, and can so repair it. */
  #endDivergences({ claims, sinceMs }: Comparison): void {
    for (const divergence of new Set(this.#current.values())) {
      const { members, revision, differedMs } = divergence;
      const compared = claims.filter(
        ({ member }) => members.includes(member) || (members.length === 1 && !this.#current.has(member)),
      );
      const present = membersOf(compared);
      const isLater = sinceMs > differedMs && claims[0]!.revision >= revision;
      if (isLater && present.length > 1 && members.every((member) => present.includes(member)) && isUnanimous(compared))
        for (const member of members) this.#current.delete(member);
    }
  }
}

type Mutable<T> = { -readonly [Key in keyof T]: T[Key] };

function membersOf(claims: readonly Claim[]): string[] {
  return [...new Set(claims.map(({ member }) => member))];
}

function isUnanimous(claims: readonly Claim[]): boolean {
  return claims.every(({ answer }) => answer === claims[0]!.answer);
}
