/** Kept outside the limits, because those go into plans, hashes and journals, where a local path doesn't belong. */
const files = new WeakMap<object, string>();

/** Remembers which file the limits of a drill or an environment came from, for messages. */
export function rememberFile(limits: object, file: string): void {
  files.set(limits, file);
}

/** The file that these limits came from; undefined if a program built them. */
export function writtenIn(limits: object): string | undefined {
  return files.get(limits);
}
