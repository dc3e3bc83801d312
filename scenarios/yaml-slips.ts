/** Characters that look like a space but aren't one to YAML, often pasted from web pages and word processors. */
const odd = "\u00a0\u1680\u2000-\u200a\u202f\u205f\u3000";
const oddSpace = new RegExp(`[${odd}]`);
const keyWithOddSpace = new RegExp(`^[${odd}]|:[${odd}]`);
const atEnds = new RegExp(`(?<![${odd}])[${odd}]+(?= *(?:$|[,\\]}]|# ))`, "gm");
const quotes = "“”„‟«»‘’‚‛";

/**
 * Common typos and how to fix them: the parser only reports their consequences. `said` is the text before the typo,
 * and is left out if the file may hold secrets.
 */
const slips: readonly (readonly [line: RegExp, says: (at: string, said: string) => string])[] = [
  [/^ *(?<at>`{3,}|~{3,})/, (fence) => `${fence} is Markdown, not YAML; remove this line`],
  [
    new RegExp(`^(?<said>[ \\w.-]*:|[ -]*)(?<at>[${odd}])`),
    (space, said) => `there is ${spaceName(space)}${said === "" ? "" : ` after "${said}"`}; type an ordinary space`,
  ],
  [new RegExp(`^(?<said>[ \\w.-]+)(?<at>[：﹕])`), (colon) => `${colon} is a wide colon; type :`],
  [/^ *(?<at>[•‣◦–—−]) /, (bullet) => `${bullet} is not a YAML dash; type -`],
  [new RegExp(`(?:^|[-:,{[]) *(?<at>[${quotes}])`), (quote) => `${quote} is not a YAML quote; type " or '`],
  [
    /^(?:- | )*(?<said>[\w.-]+:)(?<at>[^\s/])/,
    (_, said) => `there is no space after ${said === "" ? "the colon" : `"${said}"`}; type one`,
  ],
];

/** A slip in the line that an offset is in. @param quiet quote nothing but the character itself */
export function slipAt(
  text: string,
  offset: number,
  quiet: boolean,
): { readonly offset: number; readonly text: string } | undefined {
  const start = text.lastIndexOf("\n", offset - 1) + 1;
  const [line = ""] = text.slice(start).split(/\r?\n/, 1);
  for (const [pattern, says] of slips) {
    const match = pattern.exec(line);
    if (!match) continue;
    const { at = "", said = "" } = match.groups!;
    return { offset: start + match.index + match[0].length - at.length, text: says(at, quiet ? "" : said.trim()) };
  }
  return undefined;
}

/** Replaces odd spaces with ordinary ones at the ends of values, where they have no meaning. Offsets don't change. */
export function withoutOddEnds(text: string): string {
  return text.replaceAll(atEnds, (spaces) => " ".repeat(spaces.length));
}

/** Points out an odd space in a rejected value, since it is invisible. */
export function oddSpaceIn(text: string): string {
  const found = oddSpace.exec(text);
  return found ? `, with ${spaceName(found[0])} in it` : "";
}

/** Whether a key has an odd space where an ordinary one should separate it from its surroundings. */
export function isKeyWithOddSpace(key: string): boolean {
  return keyWithOddSpace.test(key);
}

/** Strips typographic quotes around a string: the author meant YAML quotes. */
export function withoutQuotes(text: string): string {
  return (
    /^(?:[“„‟«»]([^“”„‟«»]*)[“”«»]|[‘‚‛]([^‘’‚‛]*)[‘’])$/
      .exec(text)
      ?.slice(1)
      .find((inner) => inner !== undefined) ?? text
  );
}

function spaceName(space: string): string {
  return /[\u00a0\u202f]/.test(space)
    ? "a no-break space"
    : `a space character that YAML does not recognise (U+${space.codePointAt(0)!.toString(16).toUpperCase()})`;
}
