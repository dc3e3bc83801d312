/**
 * Changes the text of one known file as it is bundled, where esbuild can't do the job: to bundle what is loaded by a
 * computed path (one-file.ts), and to leave out what a package never needs here (packages.ts).
 *
 * @param file for the message
 * @param from a text, replaced once, or a pattern
 * @param to taken literally
 * @throws when the file doesn't contain it, so that a new version can't silently break the package
 */
export function patch(
  file: string,
  text: string,
  from: string | RegExp,
  to: string | ((found: string, group: string) => string),
): string {
  if (typeof from === "string" ? !text.includes(from) : text.search(from) < 0)
    throw new Error(`${file} no longer contains ${String(from)}: check what replaced it`);
  return text.replace(from, typeof to === "string" ? () => to : to);
}
