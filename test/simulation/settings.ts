import { isDeepStrictEqual } from "node:util";

/** What people have set, by the name of the thing: the same before a drill and after it. */
export type Settings = Record<string, Record<string, unknown>>;

/** Whether each thing that is not the same in `wanted` and `others` is in `found` as in `wanted`. */
export function hasWhatDiffers(found: Settings, wanted: Settings, others: Settings): boolean {
  return Object.entries(wanted).every(([kind, things]) =>
    Object.entries(things).every(
      ([name, thing]) =>
        isDeepStrictEqual(thing, others[kind]?.[name]) || isDeepStrictEqual(thing, found[kind]?.[name]),
    ),
  );
}
