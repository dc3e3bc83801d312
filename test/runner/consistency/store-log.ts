import { seeded } from "../../../runner/core/rng.ts";

/**
 * A history in porcupine's format: ten keys, with clients that get and append unique values without pause.
 *
 * @param loses whether the store loses one acknowledged append
 * @returns its lines, and the lost append
 */
export function storeLog(options: { seed: number; operations: number; clients: number; loses: boolean }): {
  readonly text: string;
  readonly lost: string | undefined;
} {
  const rng = seeded(options.seed);
  const events: { at: number; happens: () => string }[] = [];
  const held = new Map<string, string>();
  const free = Array.from({ length: options.clients }, () => rng.next());
  let lost: string | undefined;
  for (let operation = 0; operation < options.operations; operation += 1) {
    const callAt = Math.min(...free);
    const client = free.indexOf(callAt);
    const returnAt = callAt + 0.01 - 2 * Math.log(1 - rng.next());
    const effectAt = callAt + rng.next() * (returnAt - callAt);
    free[client] = returnAt + rng.next() * 0.2;
    const key = `${Math.floor(rng.next() * 10)}`;
    const isGet = rng.next() < 0.5;
    const value = `x ${client} ${operation} y`;
    const line = (type: string, told: string): string =>
      `{:process ${client}, :type :${type}, :f :${isGet ? "get" : "append"}, :key "${key}", :value ${told}}\n`;
    const isLost = options.loses && lost === undefined && !isGet && operation >= options.operations * 0.6;
    if (isLost) lost = value;
    let got = value;
    events.push({ at: callAt, happens: () => line("invoke", isGet ? "nil" : `"${value}"`) });
    events.push({
      at: effectAt,
      happens: () => {
        const before = held.get(key) ?? "";
        if (isGet) got = before;
        else if (!isLost) held.set(key, before + value);
        return "";
      },
    });
    events.push({ at: returnAt, happens: () => line("ok", `"${got}"`) });
  }
  return {
    text: events
      .sort((a, b) => a.at - b.at)
      .map(({ happens }) => happens())
      .join(""),
    lost,
  };
}
