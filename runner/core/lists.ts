/** A list of names: `a, b, c`, or `a, b, c and 4 more` if there are many; `none` for an empty list. */
export function listed(names: readonly string[], most = 12): string {
  if (names.length === 0) return "none";
  return names.length > most + 1
    ? `${names.slice(0, most).join(", ")} and ${names.length - most} more`
    : names.join(", ");
}

/** The same within a sentence: `a, b and c`. */
export function listedInProse(names: readonly string[], most = 4): string {
  if (names.length > most) return listed(names, most - 1);
  return names.length > 1 ? `${listed(names.slice(0, -1), most)} and ${names.at(-1)!}` : listed(names);
}
