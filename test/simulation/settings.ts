import { isDeepStrictEqual } from "node:util";

/** What people have configured, by name: it must be the same after a drill. */
export type Settings = Record<string, Record<string, unknown>>;

/** Whether `found` matches `wanted` wherever `wanted` and `others` differ. */
export function hasWhatDiffers(found: Settings, wanted: Settings, others: Settings): boolean {
  return Object.entries(wanted).every(([kind, things]) =>
    Object.entries(things).every(
      ([name, thing]) =>
        isDeepStrictEqual(thing, others[kind]?.[name]) || isDeepStrictEqual(thing, found[kind]?.[name]),
    ),
  );
}
