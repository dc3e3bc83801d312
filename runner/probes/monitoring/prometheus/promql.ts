import { parseDuration } from "../../../../scenarios/duration.ts";

/** A series selector of a query, and how far back the query reads it. */
export interface Selector {
  readonly text: string;
  /** Its own range plus those of the subqueries around it. */
  rangeMs: number;
  offsetMs: number;
}

const quoted = /"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|`[^`]*`/.source;
const token = new RegExp(`#.*|${quoted}|\\{(?:${quoted}|[^}"'\`])*\\}|\\[[^\\]]*\\]|[\\w:.]+|\\S`, "g");
const grouping = /^(by|without|on|ignoring|group_left|group_right)$/i;
const keyword = /^(and|or|unless|atan2|bool|inf|nan)$/i;

/** Finds the selectors of a PromQL query. It doesn't validate the query: the server does, in its own dialect. */
export function selectorsOf(query: string): Selector[] {
  const tokens = (query.match(token) ?? []).filter((text) => !text.startsWith("#"));
  const selectors: Selector[] = [];
  /** For each open parenthesis, how many selectors came before it. */
  const opened: number[] = [];
  /** What a range or an offset at this point applies to. */
  let operand: Selector[] = [];
  for (let at = 0; at < tokens.length; at += 1) {
    const [text = "", next = ""] = tokens.slice(at, at + 2);
    if (grouping.test(text)) {
      if (next === "(") at = Math.max(at, tokens.indexOf(")", at));
    } else if (text === "(") opened.push(selectors.length);
    else if (text === ")") operand = selectors.slice(opened.pop());
    else if (text.startsWith("["))
      for (const one of operand) one.rangeMs += durationMs(text.slice(1, -1).split(":")[0]!);
    else if (text.toLowerCase() === "offset") for (const one of operand) one.offsetMs += durationMs(next);
    else if (/^[a-z_:{]/i.test(text) && !keyword.test(text) && next !== "(" && !grouping.test(next)) {
      operand = [{ text: next.startsWith("{") ? text + tokens[++at]! : text, rangeMs: 0, offsetMs: 0 }];
      selectors.push(...operand);
    }
  }
  return selectors;
}

/** A plain number is in seconds. */
function durationMs(text: string): number {
  return parseDuration(text.trim()) ?? (1_000 * Number(text) || 0);
}
