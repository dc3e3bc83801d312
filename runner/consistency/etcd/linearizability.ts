import type { Budget, FindingBasis, Verdict } from "../facts.ts";
import type { EtcdHistory } from "../etcd-history.ts";
import { makeProblem, type Problem } from "./problem.ts";
import { Search } from "./search.ts";
import type { Evidence } from "./settle.ts";
import { nothing, type Conflict } from "./state.ts";

/**
 * Two operations whose revisions contradict time: `earlier` returned before `later` was called, and has a higher
 * revision.
 */
interface OutOfTime {
  readonly earlier: number;
  readonly later: number;
}

export interface Judged {
  readonly verdict: Verdict;
  readonly problem: Problem;
  readonly outOfTime?: OutOfTime;
  /** Two operations that claim the same revision. */
  readonly sameRevision?: readonly [number, number];
  readonly conflict?: Conflict;
  readonly why?: FindingBasis;
}

/**
 * Checks whether these operations are linearizable, under the assumptions in docs/reference/consistency.md.
 *
 * Sort the successes by revision: at each, first the change that made it, then the operations that only saw it, in call
 * order. Without ambiguous operations, the history is linearizable if and only if (1) no two changes share a revision;
 * (2) whenever a precedes b, a's revision is lower, or the same and b changes nothing; and (3) replaying this order
 * gives every answer, with writes of others where revisions are missing. Only if: in any linearization the revision
 * never falls and each change raises it by one, so it is this order, up to operations that see the same state. If: by 2
 * the order respects real time, and by 1 and 3 it is a legal sequence.
 *
 * An ambiguous write whose value was seen is settled at that revision, as values are unique. If only watches or
 * serializable reads saw it, that is a guess, which is dropped if it yields no solution. The others stay open, and
 * the replay inserts them where an answer is otherwise wrong.
 *
 * @returns exact: held or broken, unless the time ran out or the history lacks what the method needs
 */
export function judgeEtcd(history: EtcdHistory, scope: Evidence, budget: Budget): Judged {
  const problem = makeProblem(history, scope);
  const future = problem.order.find((item) => item < history.length && problem.about[item]! > problem.reached[item]!);
  if (future !== undefined)
    return {
      verdict: "broken",
      problem,
      conflict: {
        kind: "future",
        item: future,
        key: history.stepLo.data[history.stepFrom.data[future]!]!,
        row: -1,
        need: nothing,
      },
    };
  const outOfTime = findOutOfTime(problem);
  // If values aren't unique, which write was seen is a guess: good enough to pass a history, but not to fail it.
  const isGuess = (items: readonly number[]): boolean =>
    problem.notUnique !== undefined && items.some((item) => problem.placed[item] !== 0);
  const guessed: Judged = {
    verdict: "unknown",
    problem,
    ...(problem.notUnique === undefined ? {} : { why: problem.notUnique }),
  };
  if (outOfTime)
    return isGuess([outOfTime.earlier, outOfTime.later]) ? guessed : { verdict: "broken", problem, outOfTime };
  const sameRevision = findSameRevision(problem);
  if (sameRevision) return isGuess(sameRevision) ? guessed : { verdict: "broken", problem, sameRevision };
  const found = new Search(problem, budget).run();
  return found.verdict === "broken" && problem.notUnique !== undefined ? guessed : { ...found, problem };
}

/** In order of revision, no operation may have returned before an earlier one was called. */
function findOutOfTime({ history, inTime, reached, sees }: Problem): OutOfTime | undefined {
  const count = history.length;
  const call = history.call.data;
  const ret = history.ret.data;
  let last = -1;
  for (let from = 0; from < inTime.length;) {
    const first = inTime[from]!;
    let to = from + 1;
    // Reads of one revision can be ordered by their calls.
    if (sees[first] === 1)
      while (to < inTime.length && sees[inTime[to]!] === 1 && reached[inTime[to]!] === reached[first]) to += 1;
    for (let index = from; index < to; index += 1) {
      const item = inTime[index]!;
      if (item < count && last >= 0 && ret[item]! < call[last]!) return { earlier: item, later: last };
    }
    for (let index = from; index < to; index += 1) {
      const item = inTime[index]!;
      if (item < count && (last < 0 || call[item]! > call[last]!)) last = item;
    }
    from = to;
  }
  return undefined;
}

function findSameRevision({ inTime, reached, sees }: Problem): readonly [number, number] | undefined {
  let last = -1;
  for (const item of inTime) {
    if (sees[item] === 1) continue;
    if (last >= 0 && reached[last] === reached[item]) return [last, item];
    last = item;
  }
  return undefined;
}
