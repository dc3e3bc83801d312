import { firstWhere } from "../../core/index.ts";
import { branches, steps, type EtcdHistory } from "../etcd-history.ts";
import type { Problem } from "./problem.ts";
import type { OpenOperation } from "./settle.ts";
import type { Need } from "./state.ts";

/** Open operations that are interchangeable apart from their bases. Most pools have only one. */
export interface Pool {
  /** Ascending. */
  readonly bases: number[];
  /** By base: whether that operation is inserted somewhere. */
  readonly isUsed: boolean[];
}

/** What an open operation does if it takes one of its branches. */
export interface Effect {
  readonly pool: Pool;
  readonly item: number;
  readonly branch: number;
  readonly puts: readonly number[];
  readonly deletes: readonly number[];
  /** The lease that it ends; otherwise -1. */
  readonly endsLease: number;
  readonly attachesLease: boolean;
  /** Effects of different groups share no key, so their order doesn't matter. */
  readonly group: number;
}

interface Entry {
  readonly base: number;
  readonly effect: Effect;
}

/** The possible effects of the open operations, indexed by the keys that they change. */
export class Effects {
  /** Each list ascends by base. */
  readonly #byKey = new Map<number, Entry[]>();

  constructor({ history, open }: Problem) {
    const groups = groupKeys(history.keyCount, open);
    const classes = new Map<string, readonly Effect[]>();
    for (const one of open.toSorted((a, b) => a.base - b.base)) {
      const effects = classes.get(one.className) ?? effectsOf(history, one, groups[one.keys[0]!]!);
      classes.set(one.className, effects);
      effects[0]?.pool.bases.push(one.base);
      effects[0]?.pool.isUsed.push(false);
      for (const effect of effects) {
        for (const key of new Set([...effect.puts, ...effect.deletes])) {
          const entries = this.#byKey.get(key) ?? [];
          entries.push({ base: one.base, effect });
          this.#byKey.set(key, entries);
        }
      }
    }
  }

  /** The effects that meet a need and may precede a revision. The latest calls come first, as the likeliest. */
  *meeting({ effect: wanted, keys }: Need, revision: number): Generator<Effect> {
    const given = new Set<Effect>();
    for (const key of keys) {
      const entries = this.#byKey.get(key) ?? [];
      const end = firstWhere(entries.length, (index) => entries[index]!.base >= revision);
      for (let index = end - 1; index >= 0; index -= 1) {
        const { effect } = entries[index]!;
        if (given.has(effect) || (wanted !== "any" && !(wanted === "put" ? effect.puts : effect.deletes).includes(key)))
          continue;
        given.add(effect);
        yield effect;
      }
    }
  }
}

/** The index of the unused operation with the latest base that is no later than this revision; -1 if there is none. */
export function latestUnused({ bases, isUsed }: Pool, revision: number): number {
  let index = firstWhere(bases.length, (one) => bases[one]! > revision) - 1;
  while (index >= 0 && isUsed[index]) index -= 1;
  return index;
}

function effectsOf(history: EtcdHistory, { item, keys }: OpenOperation, group: number): Effect[] {
  const common = { pool: { bases: [], isUsed: [] }, item, group, endsLease: -1, attachesLease: false };
  if (item >= history.length)
    return [{ ...common, branch: branches.plain, puts: [], deletes: keys, endsLease: item - history.length }];
  const isConditional = history.compareFrom.data[item]! < history.compareFrom.data[item + 1]!;
  return (isConditional ? [branches.success, branches.failure] : [branches.success]).map((branch) => {
    const puts: number[] = [];
    const deletes: number[] = [];
    let attachesLease = false;
    for (let step = history.stepFrom.data[item]!; step < history.stepFrom.data[item + 1]!; step += 1) {
      const own = history.stepBranch.data[step];
      if (own !== branches.plain && own !== branch) continue;
      if (history.stepLease.data[step]! >= 0) attachesLease = true;
      for (let key = history.stepLo.data[step]!; key < history.stepHi.data[step]!; key += 1)
        (history.stepKind.data[step] === steps.put ? puts : deletes).push(key);
    }
    return { ...common, branch, puts, deletes, attachesLease };
  });
}

/** For each key, one key of its group. The keys of an open operation are in the same group. */
function groupKeys(count: number, open: readonly OpenOperation[]): Int32Array {
  const parent = Int32Array.from({ length: count }, (_, key) => key);
  const find = (key: number): number => {
    let root = key;
    while (parent[root] !== root) {
      parent[root] = parent[parent[root]!]!;
      root = parent[root]!;
    }
    return root;
  };
  for (const { keys } of open) for (const key of keys) parent[find(key)] = find(keys[0]!);
  return parent.map((_, key) => find(key));
}
