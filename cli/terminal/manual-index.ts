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

/** A shorter word is the beginning of too many others. */
const minPrefixLength = 4;

export function sectionsOf(topic: string, markdown: string): Section[] {
  const title = /^# (.+)$/m.exec(markdown)?.[1] ?? topic;
  const withoutAddresses = markdown.replaceAll(/!?\[([^\]]*)\]\([^)]*\)|<!--.*?-->|^# .+$/gm, "$1");
  return withoutAddresses.split(/^(?=##+ )/m).map((part) => {
    const [line = "", heading = ""] = /^##+ (.+)\n/.exec(part) ?? [];
    return { topic, title, heading: heading.replaceAll("`", ""), text: part.slice(line.length) };
  });
}

/** Returns a function that finds the pages which fit some words best, each with its best section. */
export function indexSections(sections: readonly Section[]): (words: string, maxResults: number) => SearchResult[] {
  const index = new MiniSearch<Section & { id: number }>({
    fields: ["title", "heading", "text"],
    tokenize: (text) => text.split(/[^\p{L}\p{N}]+/u),
    processTerm: (term) => term.toLowerCase().replace(/(?<=..[^s])s$/, ""),
    searchOptions: {
      boost: { title: 3, heading: 3 },
      prefix: (term) => term.length >= minPrefixLength,
      // Someone who searches usually has a task, and a guide links to its reference.
      boostDocument: (id: number) => (sections[id]!.topic.startsWith("how-to/") ? 1.5 : 1),
    },
  });
  index.addAll(sections.map((section, id) => ({ ...section, id })));
  return (words, maxResults) => {
    const byPage = Map.groupBy(index.search(words), ({ id }) => sections[id as number]!.topic);
    return [...byPage.values()].slice(0, maxResults).map(([best]) => {
      const { text, ...section } = sections[best!.id as number]!;
      const opening = sections.find(({ topic }) => topic === section.topic)!;
      return { ...section, excerpt: excerptOf(text, best!.terms) || excerptOf(opening.text, best!.terms) };
    });
  };
}

/** The first of the sentences that have the most terms. Code blocks and tables make no sense as excerpts. */
function excerptOf(text: string, terms: readonly string[]): string {
  const sentences = text
    .replaceAll(/^```.*?^```|^\|[^\n]*/gms, "")
    .replaceAll(/^- |\*\*?(?=\w)|(?<=[\w.])\*\*?/gm, "")
    .split(/(?<=\.) (?=[A-Z`]|firedrill)|\n/)
    .filter((sentence) => sentence.trim() !== "");
  const matches = (sentence: string): number => terms.filter((term) => sentence.toLowerCase().includes(term)).length;
  return sentences.toSorted((a, b) => matches(b) - matches(a))[0]?.trim() ?? "";
}
