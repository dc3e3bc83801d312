/**
 * Quotes a string as one shell word. Every name in a command that is run, or printed to be pasted, goes through here.
 */
export function quoted(text: string): string {
  return /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}

/**
 * Whether a name could run something if its quotes were lost: in a non-POSIX shell, or inside other quotes. A forecast
 * then gives its advice in words, not as a command.
 */
export function hasShellCode(name: string): boolean {
  return /[$`;&|<>\n\r]/.test(name);
}
