import type { Key } from "../../scenarios/keys.ts";
import { code } from "./markdown.ts";

/** Keys that appear under many others, and mean the same there. */
export interface Shared {
  readonly keys: readonly Pick<Key, "name" | "description">[];
  /** A link to where they are explained. */
  readonly as: string;
}

/** The same keys, except that a key with only shared keys under it lists them, and they are left out. */
export function saidOnce(keys: readonly Key[], shared: readonly Shared[]): Key[] {
  const folded = new Map<string, string>();
  for (const { name, description } of keys) {
    const below = keys
      .filter((key) => key.name.startsWith(`${name}.`))
      .map((key) => ({ ...key, name: key.name.slice(name.length + 1) }));
    const one =
      below.length === 0
        ? undefined
        : shared.find((some) =>
            below.every((key) =>
              some.keys.some((known) => known.name === key.name && known.description.startsWith(key.description)),
            ),
          );
    if (one) folded.set(name, `${description}. Takes ${below.map((key) => code(key.name)).join(", ")}, ${one.as}`);
  }
  return keys
    .filter(({ name }) => !folded.has(name.slice(0, name.lastIndexOf("."))))
    .map((key) => ({ ...key, description: folded.get(key.name) ?? key.description }));
}
