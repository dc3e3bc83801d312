/**
 * Patches a known file as it is bundled, where esbuild can't do the job.
 *
 * @param from a text, replaced once, or a pattern
 * @param to taken literally
 * @throws if the file doesn't contain it, so that a new version can't silently break the package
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
