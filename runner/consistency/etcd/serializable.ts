import { kindOf, outcomes } from "../etcd-history.ts";
import type { Finding } from "../facts.ts";
import { explain } from "./explain.ts";
import { staleAnswer } from "./hashes.ts";
import type { Judged } from "./linearizability.ts";
import { named, shown } from "./shown.ts";

const check = "serializable reads";

/**
 * Serializable reads may be stale, but must show a state that existed, and never one older than the same member showed
 * before.
 *
 * @param together the result with their responses included
 * @param alone the result without them
 */
export function judgeSerializable(together: Judged, alone: Judged): Finding {
  const { history } = together.problem;
  const back = findBackwards(together);
  if (back) {
    const [earlier, later] = back;
    const violation = {
      code: "went-back",
      member: history.members.texts[history.member.data[later]!]!,
      earlier: named(history, earlier),
      later: named(history, later),
    } as const;
    return {
      check,
      verdict: "broken",
      basis: { code: "went-back" },
      counterexample: {
        violation,
        ...staleAnswer(history, earlier, later),
        operations: [shown(history, earlier), shown(history, later, true)],
        stuckAtMs: history.call.data[later]!,
      },
    };
  }
  let reads = 0;
  for (let item = 0; item < history.length; item += 1)
    if (history.serializable.data[item] === 1 && history.outcome.data[item] === outcomes.ok) reads += 1;
  if (together.verdict === "held") return { check, verdict: "held", basis: { code: "serializable", reads } };
  if (reads === 0) return { check, verdict: "held", basis: { code: "nothing-to-check" } };
  if (alone.verdict === "held" && together.verdict === "broken" && !together.outOfTime && !together.sameRevision) {
    return { check, verdict: "broken", basis: { code: "never-existed" }, counterexample: explain(together) };
  }
  const hasOrder = alone.verdict === "held";
  return {
    check,
    verdict: "unknown",
    basis: (hasOrder ? together.why : undefined) ?? { code: "not-comparable", hasOrder },
  };
}

/** Two answers of one member whose revisions contradict time. */
function findBackwards({ problem: { history } }: Judged): readonly [number, number] | undefined {
  const byMember = new Map<number, number[]>();
  const serializable = new Set<number>();
  for (let item = 0; item < history.length; item += 1)
    if (history.serializable.data[item] === 1) serializable.add(history.member.data[item]!);
  if (serializable.size === 0) return undefined;
  for (let item = 0; item < history.length; item += 1) {
    if (history.outcome.data[item] !== outcomes.ok || history.kind.data[item] === kindOf.keepalive) continue;
    const member = history.member.data[item]!;
    const own = byMember.get(member);
    if (own) own.push(item);
    else byMember.set(member, [item]);
  }
  for (const member of serializable) {
    const byRevision = (byMember.get(member) ?? []).sort(
      (a, b) => history.revision.data[a]! - history.revision.data[b]!,
    );
    // The most recently called among those with lower revisions.
    let last = -1;
    for (let from = 0; from < byRevision.length;) {
      let to = from;
      const revision = history.revision.data[byRevision[from]!]!;
      for (; to < byRevision.length && history.revision.data[byRevision[to]!] === revision; to += 1) {
        const item = byRevision[to]!;
        if (
          last >= 0 &&
          history.ret.data[item]! < history.call.data[last]! &&
          (history.serializable.data[item] === 1 || history.serializable.data[last] === 1)
        )
          return [item, last];
      }
      for (; from < to; from += 1)
        if (last < 0 || history.call.data[byRevision[from]!]! > history.call.data[last]!) last = byRevision[from]!;
    }
  }
  return undefined;
}
