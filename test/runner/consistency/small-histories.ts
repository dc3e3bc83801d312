import type { Call, PlainOperation, Value } from "../../../runner/consistency/search/history.ts";
import { seeded } from "../../../runner/core/rng.ts";

/** Operations on a key, and values of which some are prefixes or suffixes of others. */
const kinds = {
  register: { calls: ["read", "write"], values: ["0", "1", "2"], fresh: null },
  "cas-register": { calls: ["read", "read", "write", "cas", "cas"], values: ["0", "1", "2"], fresh: null },
  kv: { calls: ["read", "read", "write", "append", "append"], values: ["a", "b", "ab", "ba", ""], fresh: "" },
  "kv of few writes": { calls: ["read", "append"], values: ["a", "b", "ca", "cb", "d"], fresh: "" },
  "all that there is": {
    calls: ["read", "read", "write", "append", "append", "cas"],
    values: ["a", "b", "ab", ""],
    fresh: "",
  },
} as const satisfies Record<string, { calls: readonly Call["f"][]; values: readonly string[]; fresh: Value }>;

/**
 * A one-key history small enough for brute force: linearizable, then with some answers replaced. There are few distinct
 * times, so many operations just touch.
 */
export function smallHistory(
  seed: number,
  kind: keyof typeof kinds,
): { readonly history: PlainOperation[]; readonly fresh: Value } {
  const { calls, values, fresh } = kinds[kind];
  const rng = seeded(seed);
  const next = (count: number): number => Math.floor(rng.next() * count);
  const one = <T>(of: readonly T[]): T => of[next(of.length)]!;
  const [garbled, lost, clients] = [one([0, 0.3, 0.7]), one([0, 0, 0.3]), 1 + next(4)];
  const free = Array.from({ length: clients }, () => next(3));
  const planned = Array.from({ length: 2 + next(7) }, () => {
    const client = next(clients);
    const callMs = free[client]! + next(3);
    const returnMs = callMs + next(8);
    free[client] = returnMs + 1;
    return {
      client: `${client}`,
      callMs,
      returnMs,
      effectMs: callMs + rng.next() * (returnMs - callMs),
      isLost: rng.next() < lost,
      f: one<Call["f"]>(calls),
      value: one<string>(values),
      to: one<string>(values),
    };
  });
  let held: Value = fresh;
  const seen: Value[] = [held];
  const history = planned
    .toSorted((a, b) => a.effectMs - b.effectMs)
    .flatMap(({ client, callMs, returnMs, isLost, f, value, to }, index): PlainOperation[] => {
      const before = held;
      const happens = !isLost || rng.next() < 0.5;
      const isOther = rng.next() < garbled;
      if (happens && f === "write") held = value;
      if (happens && f === "append") held = (held ?? "") + value;
      if (happens && f === "cas" && held === value) held = to;
      seen.push(held, (held ?? "") + value);
      const base = { client, key: "", callMs, returnMs: isLost ? Infinity : returnMs, answer: null, line: index + 1 };
      if (f === "read") return isLost ? [] : [{ ...base, call: { f }, answer: isOther ? one(seen) : before }];
      if (f !== "cas") return [{ ...base, call: { f, value } }];
      return [
        {
          ...base,
          call: { f, from: value, to },
          ...(!isLost && (before === value) === isOther ? { differs: true as const } : {}),
        },
      ];
    });
  return { history, fresh };
}

export const smallKinds = Object.keys(kinds) as readonly (keyof typeof kinds)[];

/** Tries every order that time allows, with every subset of the unanswered operations. */
export function isLinearizable(left: readonly PlainOperation[], state: Value): boolean {
  if (left.every(({ returnMs }) => returnMs === Infinity)) return true;
  const soonestMs = Math.min(...left.map(({ returnMs }) => returnMs));
  return left.some((operation) => {
    if (operation.callMs > soonestMs) return false;
    const { call, answer, differs, returnMs } = operation;
    let next = state;
    if (call.f === "read" && answer !== state) return false;
    if (call.f === "write") next = call.value;
    if (call.f === "append") next = (state ?? "") + call.value;
    if (call.f === "cas") {
      if (returnMs < Infinity && (state === call.from) === (differs === true)) return false;
      if (state === call.from) next = call.to;
    }
    return isLinearizable(
      left.filter((other) => other !== operation),
      next,
    );
  });
}
