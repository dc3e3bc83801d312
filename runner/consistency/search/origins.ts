import type { PlainOperation, Value } from "./history.ts";

/** What led to the texts that were found, where a key is appended to. */
export interface Origins {
  /** By the place of an append to which alone a text can be due: what it must have found. */
  readonly found: ReadonlyMap<number, string>;
  /** Whether all other appends lead to no text that anybody finds. */
  readonly areAll: boolean;
}

/**
 * Where only one append can have led to an answer, it found the text without its end; and that text must have come from
 * somewhere, too. With values of their own, as tests write them, this tells the order of all appends that were ever
 * read.
 *
 * @param fresh what a read gives before anything was written
 */
export function findOrigins(operations: readonly PlainOperation[], fresh: Value): Origins {
  const found = new Map<number, string>();
  const appends = new Map<string, number[]>();
  const written = new Set<Value>([fresh]);
  const texts: string[] = [];
  operations.forEach(({ call, answer }, operation) => {
    if (call.f === "append") {
      const same = appends.get(call.value);
      if (same) same.push(operation);
      else appends.set(call.value, [operation]);
    } else if (call.f === "read") texts.push(answer ?? fresh ?? "");
    else if (call.f === "write") written.add(call.value);
  });
  // A comparison may be of a text that never was.
  if (operations.some(({ call }) => call.f === "cas")) return { found, areAll: false };
  const lengths = [...new Set(Array.from(appends.keys(), ({ length }) => length))];
  let areAll = true;
  for (let text = texts.pop(); text !== undefined && appends.size > 0; text = texts.pop()) {
    const sources = sourcesOf(text, appends, lengths);
    if (sources.length === 0) continue;
    const [source] = sources as [number];
    if (sources.length > 1 || written.has(text) || fresh === null) {
      areAll = false;
      continue;
    }
    // Where it is due to have found something else, nothing leads to this text.
    if (found.has(source)) continue;
    const { value } = operations[source]!.call as { readonly value: string };
    const before = text.slice(0, text.length - value.length);
    found.set(source, before);
    texts.push(before);
  }
  return { found, areAll };
}

/** The appends whose value a text ends with; two are enough. */
function sourcesOf(
  text: string,
  appends: ReadonlyMap<string, readonly number[]>,
  lengths: readonly number[],
): readonly number[] {
  let sources: readonly number[] = [];
  for (const length of lengths) {
    const same = length <= text.length ? appends.get(text.slice(text.length - length)) : undefined;
    if (same) sources = sources.length === 0 ? same : [...sources, ...same];
    if (sources.length > 1) break;
  }
  return sources;
}
