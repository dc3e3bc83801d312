/** Tag values to match, each with optional `*` wildcards. All must match. */
export type TagPatterns = Readonly<Record<string, string>>;
type Tags = Readonly<Record<string, string>>;

/** Whether the tags match all patterns. */
export function matchesPatterns(tags: Tags, patterns: TagPatterns): boolean {
  return Object.entries(patterns).every(([key, pattern]) => {
    const value = tags[key];
    return value !== undefined && matchesPattern(value, pattern);
  });
}

/**
 * Whether a text matches a pattern in which `*` stands for any text. Each part is searched for once, after the previous
 * one: as a regular expression, a pattern with many stars could take years.
 */
export function matchesPattern(value: string, pattern: string): boolean {
  const [first = "", ...parts] = pattern.split("*");
  const last = parts.pop();
  if (last === undefined) return value === pattern;
  if (!value.startsWith(first)) return false;
  let from = first.length;
  for (const part of parts) {
    const at = value.indexOf(part, from);
    if (at === -1) return false;
    from = at + part.length;
  }
  return value.length - last.length >= from && value.endsWith(last);
}

/** The roles from the environment file that these tags match. */
export function rolesOf(tags: Tags, roles: Readonly<Record<string, TagPatterns>>): string[] {
  return Object.keys(roles).filter((role) => matchesPatterns(tags, roles[role]!));
}

/** What people call a machine: the first label of its name, such as `peer-3`. IP addresses are kept whole. */
export function shortName(name: string): string {
  if (/^[\d.]+$/.test(name)) return name;
  return /^[^.]+/.exec(name)?.[0] ?? name;
}
