import { visible } from "../../reports/words/untrusted.ts";

/**
 * Multi-line text for a terminal or a log, in which a name or an error from the platform can't move the cursor, or
 * reverse or hide the text next to it.
 */
export function visibleLines(text: string): string {
  return text.split("\n").map(visible).join("\n");
}
