// Ranks the sections of the manual for a search. The site runs this file in the browser, so it imports nothing of Node.
import MiniSearch from "minisearch";

/** The text under one heading of a page. */
export interface Section {
  /** Such as `how-to/gate`. */
  readonly topic: string;
  readonly title: string;
  /** Empty for the text that opens the page. */
  readonly heading: string;
  readonly text: string;
}

export interface SearchResult extends Omit<Section, "text"> {
  /** The sentence that fits the words best, from that section or else from the page's opening. */
  readonly excerpt: string;
}

export interface SearchOptions {
  /** Whether to look for similar words if nothing matches. The default is true. */
  readonly toleratesTypos?: boolean;
}

/** A shorter word is the beginning of too many others. */
const minPrefixLength = 4;

/** If nothing matches, this share of a word's letters may be mistyped. */
const maxTypoShare = 0.2;

export function sectionsOf(topic: string, markdown: string): Section[] {
  const title = /^# (.+)$/m.exec(markdown)?.[1] ?? topic;
  const withoutAddresses = markdown.replaceAll(/!?\[([^\]]*)\]\([^)]*\)|<!--.*?-->|^# .+$/gm, "$1");
  return withoutAddresses.split(/^(?=##+ )/m).map((part) => {
    const [line = "", heading = ""] = /^##+ (.+)\n/.exec(part) ?? [];
    return { topic, title, heading: heading.replaceAll("`", ""), text: part.slice(line.length) };
  });
}

const codeBlock = /^```.*?^```/gms;
const tableRow = /^\| (.+?) \| (.+) \|$/gm;

/** A word counts most where a table's row defines it, and least where an example merely uses it. */
function fieldsOf({ title, heading, text }: Section) {
  return {
    title,
    heading,
    defined: [...text.matchAll(tableRow)].flatMap(([, first]) => first!.match(/`[^`]+`|^\d+$/g) ?? []).join(" "),
    text: text.replaceAll(codeBlock, ""),
    code: text.match(codeBlock)?.join("\n") ?? "",
  };
}

/** Returns a function that finds the pages which fit some words best, each with its best section. */
export function indexSections(
  sections: readonly Section[],
  { toleratesTypos = true }: SearchOptions = {},
): (words: string, maxResults: number) => SearchResult[] {
  const index = new MiniSearch<ReturnType<typeof fieldsOf> & { id: number }>({
    fields: ["title", "heading", "defined", "text", "code"],
    tokenize: (text) => text.split(/[^\p{L}\p{N}]+/u),
    processTerm: (term) => term.toLowerCase().replace(/(?<=..[^s])s$/, ""),
    searchOptions: {
      boost: { title: 3, heading: 3, defined: 3, code: 0.3 },
      prefix: (term) => term.length >= minPrefixLength,
      // Someone who searches usually has a task, and a guide links to its reference.
      boostDocument: (id: number) => (sections[id]!.topic.startsWith("how-to/") ? 1.5 : 1),
    },
  });
  index.addAll(sections.map((section, id) => ({ ...fieldsOf(section), id })));
  return (words, maxResults) => {
    const exact = index.search(words);
    const found = exact.length > 0 || !toleratesTypos ? exact : index.search(words, { fuzzy: maxTypoShare });
    // The index splits an option into its words, which many other sections have too.
    const withOption = words.startsWith("--")
      ? found.filter(({ id }) => sections[id as number]!.text.includes(words))
      : [];
    const byPage = Map.groupBy(withOption.length > 0 ? withOption : found, ({ id }) => sections[id as number]!.topic);
    return [...byPage.values()].slice(0, maxResults).map(([best]) => {
      const { text, ...section } = sections[best!.id as number]!;
      const opening = sections.find(({ topic }) => topic === section.topic)!;
      return {
        ...section,
        excerpt: excerptOf(text, best!.terms) ?? excerptOf(opening.text, best!.terms) ?? sentencesOf(text)[0] ?? "",
      };
    });
  };
}

/** The first of the sentences that have the most terms; undefined if no sentence has any. */
function excerptOf(text: string, terms: readonly string[]): string | undefined {
  const matches = (sentence: string): number => terms.filter((term) => sentence.toLowerCase().includes(term)).length;
  return sentencesOf(text)
    .filter((sentence) => matches(sentence) > 0)
    .toSorted((a, b) => matches(b) - matches(a))[0];
}

/** Leaves out code. A table's row becomes its first cell and its explanation. */
function sentencesOf(text: string): string[] {
  return text
    .replaceAll(codeBlock, "")
    .replaceAll(/^\|.*\n\|[-| ]+$/gm, "")
    .replaceAll(tableRow, (_row, first: string, others: string) => `${first}: ${longestCell(others)}`)
    .replaceAll(/^- |\*\*?(?=\w)|(?<=[\w.])\*\*?/gm, "")
    .split(/(?<=\.) (?=[A-Z`]|firedrill)|\n/)
    .map((sentence) => sentence.trim())
    .filter((sentence) => sentence !== "");
}

function longestCell(cells: string): string {
  return cells.split(" | ").toSorted((a, b) => b.length - a.length)[0]!;
}
