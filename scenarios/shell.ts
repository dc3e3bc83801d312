/** Quotes a string as one shell word. Every name in a command that is run, or printed to be pasted, goes through here. */
export function quoted(text: string): string {
  return /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}
