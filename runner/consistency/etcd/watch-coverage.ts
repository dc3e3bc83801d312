import { firstFrom } from "../../core/index.ts";
import { outcomes, type EtcdHistory } from "../etcd-history.ts";
import type { FindingBasis } from "../facts.ts";

/** The revisions that a watch asked for and those that it reported. */
interface Watched {
  readonly member: string;
  readonly spans: readonly { readonly from: number }[];
  readonly revisions: ReadonlyMap<number, unknown>;
}

interface Coverage {
  readonly member: string;
  readonly seen: number;
  readonly changes: number;
  /** The most changes in a row that were missed before the watches went on. */
  readonly longestGap: number;
}

/** A member's watches must have reported this share of the changes. */
const leastShare = 1 / 4;
/** Fewer missed changes than this never count, since a share says little about a short history. */
const leastMissed = 20;
/** A watch has this long to report a revision that its member has reached, which includes being reopened. */
const graceMs = 10_000;

/**
 * A member whose watches reported too little to be judged, because they were compacted again and again, or fell silent
 * while it answered. One long gap is what an outage of the member leaves, and is excused if another member saw enough.
 *
 * @param changes the revisions that changed a watched key, ascending
 */
export function findBlindMember(
  history: EtcdHistory,
  watches: readonly Watched[],
  changes: readonly number[],
): FindingBasis | undefined {
  const reached = revisionsReached(history);
  const all = [...Map.groupBy(watches, ({ member }) => member)].map(([member, own]) =>
    coverageOf(member, own, changes, reached.get(member) ?? 0),
  );
  const isEnough = (seen: number, total: number): boolean => total - seen < leastMissed || seen >= total * leastShare;
  const hasWitness = all.some(({ seen, changes: total }) => seen > 0 && isEnough(seen, total));
  const blind = all.find(
    ({ seen, changes: total, longestGap }) => !isEnough(seen, total - (hasWitness ? longestGap : 0)),
  );
  return blind && { code: "watch-blind", member: blind.member, seen: blind.seen, changes: blind.changes };
}

function coverageOf(
  member: string,
  watches: readonly Watched[],
  changes: readonly number[],
  reached: number,
): Coverage {
  const reported = new Set<number>();
  let [first, last] = [Infinity, reached];
  for (const { spans, revisions } of watches) {
    first = Math.min(first, spans[0]?.from ?? Infinity);
    for (const revision of revisions.keys()) {
      reported.add(revision);
      [first, last] = [Math.min(first, revision), Math.max(last, revision)];
    }
  }
  const due = changes.slice(firstFrom(changes, first), firstFrom(changes, last + 1));
  let [gap, longestGap] = [0, 0];
  for (const revision of due) {
    if (reported.has(revision)) [gap, longestGap] = [0, Math.max(gap, longestGap)];
    else gap += 1;
  }
  return { member, seen: reported.size, changes: due.length, longestGap };
}

/** By member: the highest revision in any answer that it gave well before the end of the history. */
function revisionsReached(history: EtcdHistory): Map<string, number> {
  let endMs = 0;
  for (let item = 0; item < history.length; item += 1) endMs = Math.max(endMs, history.call.data[item]!);
  const reached = new Map<string, number>();
  const note = (member: string, revision: number, atMs: number): void => {
    if (atMs <= endMs - graceMs && revision > (reached.get(member) ?? 0)) reached.set(member, revision);
  };
  for (let item = 0; item < history.length; item += 1)
    if (history.outcome.data[item] === outcomes.ok)
      note(history.members.texts[history.member.data[item]!]!, history.revision.data[item]!, history.ret.data[item]!);
  for (const { m, at, t } of history.hashes) note(m, at, t);
  return reached;
}
