import { listed } from "../../core/index.ts";

/** Names for a reason: all if there are few, otherwise the first ones. */
export function namesOf(names: readonly string[]): string {
  return names.length === 0 ? "" : listed(names, 5);
}
