/** A key or an index, or the items of a list whose `key` has a value. */
type Step = string | { readonly key: string; readonly value: string };

const stepPattern = /\.((?:[\w/-]|\\\.)+)|\[(\d+)\]|\[\?\(@\.([\w-]+) *== *(?:"([^"]*)"|'([^']*)')\)\]/gy;

/**
 * Parses keys, indexes and `==` filters of kubectl's JSONPath; undefined for anything else. JSONPath libraries don't
 * know kubectl's `\.`, and evaluate filters as code.
 */
export function parseField(text: string): Step[] | undefined {
  const path = text.replace(/^\{(.*)\}$/, "$1").replace(/^\$?\.?/, ".");
  const matches = [...path.matchAll(stepPattern)];
  if (matches.map(([whole]) => whole).join("") !== path) return undefined;
  return matches.map(
    ([, name, index, key, double, single]) =>
      name?.replaceAll("\\.", ".") ?? index ?? { key: key!, value: double ?? single! },
  );
}

/** All values at a path, without nulls. */
export function valuesAt(data: unknown, [step, ...rest]: readonly Step[]): unknown[] {
  if (data === null || data === undefined) return [];
  if (step === undefined) return [data];
  if (typeof data !== "object") return [];
  if (typeof step === "string") return Object.hasOwn(data, step) ? valuesAt(Reflect.get(data, step), rest) : [];
  const items: unknown[] = Array.isArray(data) ? data : [];
  return items.flatMap((item) => (valuesAt(item, [step.key])[0] === step.value ? valuesAt(item, rest) : []));
}
