import { isMapping } from "../../scenarios/parameters.ts";
import type { Path } from "../../scenarios/yaml-tree.ts";

/** A copy of the data with `change` applied to every value that is neither a list nor a mapping. */
export function eachValue(data: unknown, change: (value: unknown, path: Path) => unknown, path: Path = []): unknown {
  if (Array.isArray(data)) return data.map((item, index) => eachValue(item, change, [...path, index]));
  if (isMapping(data))
    return Object.fromEntries(
      Object.entries(data).map(([key, value]) => [key, eachValue(value, change, [...path, key])]),
    );
  return change(data, path);
}
