import { firstWhere } from "../../core/index.ts";
import type { Budget, FindingBasis } from "../facts.ts";
import { Effects, latestUnused, type Effect } from "./effects.ts";
import { findGaps, hasRoom, type Gap } from "./gaps.ts";
import type { Problem } from "./problem.ts";
import { EtcdState, needOf, type Conflict, type Need } from "./state.ts";

export type SearchResult =
  | { readonly verdict: "held" }
  /** `conflict` is at the first answer that no insertions get past. */
  | { readonly verdict: "broken"; readonly conflict: Conflict }
  | { readonly verdict: "unknown"; readonly why: FindingBasis };

interface FilledGap extends Gap {
  readonly index: number;
  readonly insertions: Insertion[];
  /** The undo log's mark before its insertions. */
  mark: number;
}

/** An open operation that is assumed to have taken effect in a gap. */
interface Insertion {
  readonly effect: Effect;
  readonly gap: FilledGap;
  /** Which operation of the pool it is; -1 if all are used elsewhere, and it is borrowed. */
  readonly member: number;
  /** 0 as long as any revision of the gap will do. */
  revision: number;
  wasApplied: boolean;
}

/**
 * Insertions that no solution has all of. Each counts for what it does, or only for the revision that it takes up, in
 * which case another insertion in its gap would be as bad, unless it changes more keys.
 */
type Blame = Map<Insertion, "effect" | "room">;

/** The ways to resolve one conflict. Each step of `alternatives` takes back the last one, and tries the next. */
interface Choice {
  readonly alternatives: Generator<Insertion, void>;
  /** What causes the conflict, and why the alternatives tried so far failed. */
  readonly blame: Blame;
  /** The alternatives that failed only for the room that they took up. */
  readonly crowding: Insertion[];
  tried?: Insertion;
}

const stepsBetweenLooks = 4096;
/** Trying an alternative takes about as long as replaying this many operations. */
const stepsPerAlternative = 16;

/**
 * Replays the problem's order, and inserts open operations into its gaps so that every answer is right: depth first,
 * and only where an answer is otherwise wrong.
 *
 * The search is complete. An operation is inserted with the branch that it takes, and its comparisons are checked like
 * an answer, so its effect doesn't depend on other keys. Let S be the insertions of a solution, and P ⊆ S those made so
 * far. If the replay with P has a conflict on a key, some element of S \ P changes that key, after the last answer that
 * showed the key's whole state. The conflict's need narrows down how and when. Trying all such insertions therefore
 * also tries a larger subset of S.
 *
 * It takes about linear time, because a dead end only changes the choices that contributed to it (Prosser, 1993), and
 * those are nearly always recent. An operation that was used long ago would be the exception, as it could have been
 * used here instead. So it is first borrowed, and its earlier use is only questioned if borrowing it gets any further.
 */
export class Search {
  readonly #problem: Problem;
  readonly #budget: Budget;
  readonly #state: EtcdState;
  readonly #effects: Effects;
  readonly #gaps: readonly FilledGap[];
  readonly #choices: Choice[] = [];
  readonly #borrowed: Insertion[] = [];
  /** By the item of a pool's effects: its insertions, including the borrowed ones. */
  readonly #uses = new Map<number, Insertion[]>();
  /** Where the replay goes on: the next gap, and the next index in the order. */
  #nextGap = 0;
  #position = 0;
  /** The latest answer that was wrong, with its first conflict. */
  #furthest: { readonly position: number; readonly conflict: Conflict } | undefined;
  #steps = stepsBetweenLooks;
  #isOver = false;

  constructor(problem: Problem, budget: Budget) {
    this.#problem = problem;
    this.#budget = budget;
    this.#effects = new Effects(problem);
    this.#gaps = findGaps(problem).map((gap, index) => ({ ...gap, index, insertions: [], mark: 0 }));
    this.#state = new EtcdState(problem.history, problem.keysOfLease, {
      isVacant: (revision, key) =>
        this.#gapAt(revision)?.insertions.every(
          (one) => one.revision !== revision || !one.effect.puts.includes(key),
        ) === true,
      endOfGap: (revision) => this.#gapAt(revision)!.hi,
    });
  }

  run(): SearchResult {
    for (let blame = this.#forward(); blame; blame = this.#forward()) {
      const canGoOn = this.#back(blame);
      if (this.#isOver) return { verdict: "unknown", why: { code: "out-of-budget", of: "time" } };
      if (!canGoOn) return { verdict: "broken", conflict: this.#furthest!.conflict };
    }
    // Assumptions only ever help, so they put a solution in doubt, but not a refutation.
    return this.#state.assumptions > 0
      ? { verdict: "unknown", why: { code: "unknown-revision" } }
      : { verdict: "held" };
  }

  /** Replays up to the next dead end, and returns its blame; undefined at the end of the history. */
  #forward(): Blame | undefined {
    const { order, placed, branch } = this.#problem;
    const state = this.#state;
    while (this.#position < order.length) {
      if (!this.#spend(1)) return new Map();
      const gap = this.#gaps[this.#nextGap];
      let blame: Blame | undefined;
      if (gap?.position === this.#position) blame = this.#enter(gap);
      else {
        const item = order[this.#position]!;
        if (!(placed[item] === 0 ? state.check(item) : state.take(item, branch[item]!, placed[item]!))) {
          if (this.#position > (this.#furthest?.position ?? -1))
            this.#furthest = { position: this.#position, conflict: state.conflict! };
          blame = this.#resolve(state.conflict!);
        } else if (this.#borrowed.length > 0 && this.#position === this.#furthest!.position)
          blame = blameOn(this.#uses.get(this.#borrowed[0]!.effect.item)!);
        else this.#position += 1;
      }
      if (blame) return blame;
    }
    return undefined;
  }

  #enter(gap: FilledGap): Blame | undefined {
    const state = this.#state;
    gap.mark = state.mark;
    state.lastFree = gap.hi;
    this.#nextGap += 1;
    for (const insertion of gap.insertions) {
      const { effect, revision, wasApplied } = insertion;
      insertion.wasApplied = true;
      if (!wasApplied && !this.#changesAnything(effect)) return blameOn([insertion]);
      if (!state.take(effect.item, effect.branch, revision || -(gap.lo + 1)))
        return this.#resolve(state.conflict!, insertion);
    }
    return undefined;
  }

  #changesAnything({ puts, deletes, endsLease }: Effect): boolean {
    const { mod, lease } = this.#state;
    return puts.length > 0 || deletes.some((key) => (endsLease < 0 ? mod[key] !== 0 : lease[key] === endsLease));
  }

  /**
   * Opens a choice for a conflict, and tries its first alternative.
   *
   * @param failed the insertion that has the conflict, unless an item of the order has it
   * @returns the blame, if there is no alternative
   */
  #resolve({ kind, key, row, need }: Conflict, failed?: Insertion): Blame | undefined {
    const keys = need.keys.length > 0 ? need.keys : [key];
    const told = keys.reduce((least, one) => Math.min(least, this.#state.told[one]!), Infinity);
    const recent = this.#gaps.slice(this.#firstGapAfter(told), this.#nextGap);
    const touches = ({ effect }: Insertion): boolean => keys.some((one) => changes(effect, one));
    const causes = recent.flatMap(({ insertions }) => insertions.filter(touches));
    const blame = blameOn(failed ? [...causes, failed] : causes);
    if (kind === "lease ended") {
      for (const end of this.#uses.get(this.#problem.history.length + row)!) blame.set(end, "effect");
      return blame;
    }
    const needs = [need];
    // What the end of a lease deletes depends on the puts before it, so a put may cause or prevent a deletion.
    const hasEnd = causes.some(({ effect }) => effect.endsLease >= 0);
    if (hasEnd) needs.push(needOf("put", keys));
    const crowding: Insertion[] = [];
    const choice = { alternatives: this.#alternatives({ needs, recent, failed, blame, crowding }), blame, crowding };
    this.#choices.push(choice);
    return this.#tryNext(choice) ? undefined : blame;
  }

  /** Tries the next alternative of the latest choice, or drops the choice if it has none. */
  #tryNext(choice: Choice): boolean {
    const next = choice.alternatives.next();
    if (next.done) this.#choices.pop();
    else choice.tried = next.value;
    return !next.done;
  }

  /** Backjumps to the latest choice that contributed to a dead end and has an alternative left. */
  #back(why: Blame): boolean {
    let blame = why;
    for (let choice = this.#choices.at(-1); choice && !this.#isOver; choice = this.#choices.at(-1)) {
      const tried = choice.tried!;
      if (!blame.has(tried)) {
        choice.alternatives.return();
        this.#choices.pop();
        continue;
      }
      if (blame.get(tried) === "room") choice.crowding.push(tried);
      for (const [one, how] of blame) if (one !== tried) addBlame(choice.blame, one, how);
      if (this.#tryNext(choice)) return true;
      blame = choice.blame;
    }
    return false;
  }

  *#alternatives(open: OpenConflict): Generator<Insertion, void> {
    for (const mayBorrow of [false, true]) {
      for (const need of open.needs) {
        const gaps = open.recent.filter(({ lo, hi }) => hi > need.lo && lo < need.hi).reverse();
        if (need.effect === "none" || gaps.length === 0) continue;
        if (need.exactly !== 0 && !mayBorrow) yield* this.#pin(need, gaps[0]!, open.blame);
        for (const effect of this.#effectsFor(need, gaps[0]!.hi)) {
          for (const gap of gaps) {
            if (gap.lo < effect.pool.bases[0]! || !this.#spend(1)) break;
            const member = latestUnused(effect.pool, gap.lo);
            if (member < 0 !== mayBorrow) continue;
            const revision = gap.hi - gap.lo === 1 ? gap.hi : need.exactly;
            yield* this.#insert({ effect, gap, member, revision, wasApplied: false }, open);
          }
        }
      }
    }
  }

  *#effectsFor(need: Need, revision: number): Generator<Effect> {
    yield* this.#effects.meeting(need, revision);
    if (need.effect !== "delete") return;
    // A put that attaches the key to a lease lets the end of that lease delete it.
    for (const effect of this.#effects.meeting({ ...need, effect: "put" }, revision))
      if (effect.attachesLease) yield effect;
  }

  /** Gives the revision that is needed to each put that is already in its gap. */
  *#pin({ keys: [key], exactly }: Need, gap: FilledGap, blame: Blame): Generator<Insertion, void> {
    for (const insertion of gap.insertions.filter((one) => one.revision === 0 && one.effect.puts.includes(key!))) {
      insertion.revision = exactly;
      try {
        if (this.#fits(gap, blame)) yield insertion;
      } finally {
        insertion.revision = 0;
        this.#goTo(gap);
      }
    }
  }

  /** Makes an insertion in each place of its gap that makes a difference. */
  *#insert(insertion: Insertion, { failed, blame, crowding }: OpenConflict): Generator<Insertion, void> {
    const { effect, gap, member } = insertion;
    const { insertions } = gap;
    if (insertions.length >= gap.hi - gap.lo) {
      for (const one of insertions) addBlame(blame, one, "room");
      return;
    }
    if (member < 0 && !this.#canBorrow(effect, blame)) return;
    const uses = this.#uses.get(effect.item) ?? [];
    this.#uses.set(effect.item, uses);
    const last = failed?.gap === gap ? insertions.indexOf(failed) : insertions.length;
    let isFirst = true;
    for (let slot = last; slot >= 0 && this.#spend(stepsPerAlternative); slot -= 1) {
      if (!isFirst && insertions[slot]!.effect.group !== effect.group) continue;
      if (crowding.some((one) => one.gap === gap && changesNoMore(effect, one.effect))) return;
      isFirst = false;
      insertion.wasApplied = false;
      insertions.splice(slot, 0, insertion);
      uses.push(insertion);
      if (member < 0) this.#borrowed.push(insertion);
      else effect.pool.isUsed[member] = true;
      try {
        if (this.#fits(gap, blame, insertion)) yield insertion;
      } finally {
        insertions.splice(slot, 1);
        uses.pop();
        if (member < 0) this.#borrowed.pop();
        else effect.pool.isUsed[member] = false;
        this.#goTo(gap);
      }
    }
  }

  /** Borrowing is pointless if the pool's uses are under suspicion anyway, and each operation is lent only once. */
  #canBorrow({ pool, item }: Effect, blame: Blame): boolean {
    const count = (all: Iterable<Insertion>): number => [...all].filter(({ effect }) => effect.pool === pool).length;
    if (count(blame.keys()) < pool.bases.length && count(this.#borrowed) < pool.bases.length) return true;
    for (const one of this.#uses.get(item)!) blame.set(one, "effect");
    return false;
  }

  /** Whether all insertions of a gap can have a revision. If so, the replay goes back to it; if not, they are blamed. */
  #fits(gap: FilledGap, blame: Blame, added?: Insertion): boolean {
    const { insertions } = gap;
    if (insertions.length > 1 && insertions.some(({ revision }) => revision !== 0)) {
      const groups = [...Map.groupBy(insertions, ({ effect }) => effect.group).values()];
      const lists = groups.map((group) => group.map(({ revision }) => revision));
      if (!hasRoom(gap, lists)) {
        for (const one of insertions) if (one !== added) blame.set(one, "effect");
        return false;
      }
    }
    this.#goTo(gap);
    return true;
  }

  /** Rewinds the replay to just before a gap, unless it hasn't got that far. */
  #goTo(gap: FilledGap): void {
    if (this.#nextGap <= gap.index) return;
    this.#state.rewind(gap.mark);
    this.#nextGap = gap.index;
    this.#position = gap.position;
  }

  #firstGapAfter(revision: number): number {
    return firstWhere(this.#gaps.length, (index) => this.#gaps[index]!.hi > revision);
  }

  #gapAt(revision: number): FilledGap | undefined {
    const gap = this.#gaps[this.#firstGapAfter(revision - 1)];
    return gap && gap.lo < revision ? gap : undefined;
  }

  /** Counts steps against the budget, and returns whether any is left. */
  #spend(steps: number): boolean {
    for (this.#steps += steps; this.#steps > stepsBetweenLooks; this.#steps -= stepsBetweenLooks)
      this.#isOver ||= this.#budget.over();
    return !this.#isOver;
  }
}

interface OpenConflict extends Pick<Choice, "blame" | "crowding"> {
  readonly needs: readonly Need[];
  /** The gaps since the conflict's keys were last shown. */
  readonly recent: readonly FilledGap[];
  readonly failed: Insertion | undefined;
}

function changes({ puts, deletes }: Effect, key: number): boolean {
  return puts.includes(key) || deletes.includes(key);
}

function changesNoMore({ puts, deletes }: Effect, other: Effect): boolean {
  return [...puts, ...deletes].every((key) => changes(other, key));
}

function blameOn(insertions: readonly Insertion[]): Blame {
  return new Map(insertions.map((one) => [one, "effect"]));
}

function addBlame(blame: Blame, insertion: Insertion, how: "effect" | "room"): void {
  if (blame.get(insertion) !== "effect") blame.set(insertion, how);
}
