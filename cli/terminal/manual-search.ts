// Searches the installed manual, for `firedrill help <words>`.
import { readFileSync } from "node:fs";
import { sentenceLines } from "../../reports/terminal/columns.ts";
import { indexSections, sectionsOf, type SearchOptions, type SearchResult, type Section } from "./manual-index.ts";
import { manualPages } from "./manual.ts";

const maxResults = 5;

export function manualSections(): Section[] {
  return manualPages().flatMap(({ topic, path }) => sectionsOf(topic, readFileSync(path, "utf8")));
}

export function searchManual(words: string, options?: SearchOptions): SearchResult[] {
  return indexSections(manualSections(), options)(words, maxResults);
}

/** These two pages are very long, and `explain` prints a single one of their sections. */
function isAboutOneKind(topic: string, heading: string): boolean {
  return ["reference/faults", "reference/probes"].includes(topic) && /^[a-z\d-]+$/.test(heading);
}

/** Each result with the command that prints its text. */
export function searchResultsText(results: readonly SearchResult[], columns: number | undefined): string {
  const entries = results.map(({ topic, title, heading, excerpt }) => [
    heading === "" ? title : `${title}: ${heading}`,
    ...(excerpt === "" ? [] : sentenceLines(excerpt, columns && columns - 2)).map((line) => `  ${line}`),
    `  firedrill ${isAboutOneKind(topic, heading) ? `explain ${heading}` : `help ${topic}`}`,
  ]);
  return `${entries.map((lines) => lines.join("\n")).join("\n\n")}\n`;
}
