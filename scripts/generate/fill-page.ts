/** A part of a page that is made from the code. The page has it between two comments with its name. */
export interface Part {
  readonly name: string;
  /** Markdown, which ends with a newline. */
  readonly text: string;
  /** A page without it gets it as a section of its own, at the end of the chapter that this other part is in. */
  readonly besides?: string;
}

const begin = (name: string): string => `<!-- ${name}: made by npm run generate -->\n`;
const end = (name: string): string => `<!-- end of ${name} -->\n`;

/**
 * Writes the parts into a page. The text between them is left as it is.
 *
 * @throws Error when the page lacks a part that is not a section, or has one that nothing generates
 */
export function fillPage(page: string, parts: readonly Part[]): string {
  const known = new Set(parts.map(({ name }) => name));
  const stray = [...page.matchAll(/^<!-- ([\w-]+): made by/gm)]
    .map(([, name = ""]) => name)
    .find((name) => !known.has(name));
  if (stray !== undefined)
    throw new Error(
      `nothing makes the part ${stray} any more; delete it from the page, with the text that belongs to it`,
    );
  return parts.reduce(fillPart, page);
}

function fillPart(page: string, { name, text, besides }: Part): string {
  const made = `${begin(name)}${text}${end(name)}`;
  const from = page.indexOf(begin(name));
  const to = page.indexOf(end(name), from);
  if (from >= 0 && to >= 0) return `${page.slice(0, from)}${made}${page.slice(to + end(name).length)}`;
  if (from >= 0 || besides === undefined)
    throw new Error(`the page has no place for the part ${name}; write it there: ${begin(name)}${end(name)}`);
  const chapter = page.indexOf(end(besides));
  const next = page.indexOf("\n## ", chapter);
  const at = next < 0 ? page.length : next;
  return `${page.slice(0, at)}\n### ${name}\n\n${made}${page.slice(at)}`;
}
