/** A string, a template literal, or strings and values joined by `+`, that makes a sentence. */
export interface Sentence {
  /** With `…` for each value. */
  text: string;
  /** What is being called around it, outermost first: `print`, `new ExpectedError`; last, the key that it is for. */
  calls: string[];
  /** One of its values is the message of an error. */
  quotesError?: true;
  /** From 1. */
  line: number;
  lineAbove: string;
}

// A slash begins a regular expression where a value is expected.
const CODE =
  /\/\/.*|\/\*[^]*?\*\/|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|(?<=(?:[(,=:[!&|?>]|return)\s*)\/(?:\\.|\[(?:\\.|[^\]\\])*\]|[^/\\\n])+\/|(?<![\w.])(?<call>(?:throw )?(?:new )?[\w.]*)\(|[(){}`]/g;
const QUOTED = /"(?:\\.|[^"\\])*"/g;
const JOINED = new RegExp(String.raw`(?:\s*\+\s*(?:${QUOTED.source}|[\w.]+(?:\([^()]*\))?))*`, "y");
const TEXT = /(?<words>(?:\\.|\$(?!\{)|[^`\\$])*)(?<end>`|\$\{)/sy;

/** Lists the sentences of a TypeScript module. */
export function readSentences(source: string): Sentence[] {
  const found: Sentence[] = [];
  const open: (string | Sentence)[] = [];
  const [code, text] = [new RegExp(CODE), new RegExp(TEXT)];
  const at = (index: number): Sentence => {
    const before = source.slice(0, index).split("\n");
    const key = /\w+:(?=\s*$)/.exec(source.slice(Math.max(0, index - 40), index)) ?? [];
    const calls = [...open.filter((one) => typeof one === "string"), ...key];
    return { text: "", calls, line: before.length, lineAbove: before.at(-2) ?? "" };
  };
  for (let match; (match = code.exec(source));) {
    const [token] = match;
    let template: Sentence | undefined;
    if (token === "`") template = at(match.index);
    else if (token.startsWith('"')) {
      JOINED.lastIndex = code.lastIndex;
      const all = token + JOINED.exec(source)![0];
      code.lastIndex = JOINED.lastIndex;
      const parts = all.match(new RegExp(String.raw`${QUOTED.source}|[\w.]+(?:\(.*?\))?`, "g"))!;
      const said = parts.map((part) => (part.startsWith('"') ? part.slice(1, -1) : "…")).join("");
      const whole = /\+\s*$/.test(source.slice(Math.max(0, match.index - 20), match.index)) ? `…${said}` : said;
      if (isSentence(whole)) found.push({ ...at(match.index), text: whole });
    } else if (token === ")" || token === "}") {
      const closed = open.pop();
      if (typeof closed === "object") template = closed;
    } else if (token === "{" || token === "(" || match.groups!.call !== undefined) open.push(match.groups!.call ?? "");
    if (!template) continue;
    text.lastIndex = code.lastIndex;
    const { words, end } = text.exec(source)!.groups!;
    code.lastIndex = text.lastIndex;
    template.text += end === "`" ? words : `${words}…`;
    if (source.startsWith("messageOf(", code.lastIndex)) template.quotesError = true;
    if (end !== "`") open.push(template);
    else if (isSentence(template.text)) found.push(template);
  }
  return found;
}

const FINITE = /^(?:is|are|was|were|has|have|had|does|did|will|would|may|could|\w+n't)$/i;
const VERB = /^(?:held|left|took|said|broke|\w{2,}ed)$/i;
/** Such as `What was broken` and `Findings that are open`. */
const HEADING = /^\W*(?:what|who|how|\w+ (?:that|who)) [^.;:]*$/i;
const SUBJECT = /\b(?:run|fault|drill|slot|gate|game day) …/i;

/**
 * Three words that include a verb or name a run. Headings don't count, nor do labels such as `and … more, in
 * report.json` or `first request served`.
 */
function isSentence(text: string): boolean {
  return text.split(/<\/?(?!b>|code>)[a-z][^>]*>|\n/).some((part) => {
    const words = part.match(/(?<=^|[\s(])[A-Za-z][a-z']*(?=$|[\s,;).…]|: )/g) ?? [];
    const isFixed = !part.includes("…");
    if (words.length < 3 || part.includes(" · ") || (isFixed && HEADING.test(part))) return false;
    const mayBeLabel = isFixed && words.length < 7 && !part.endsWith(".");
    return SUBJECT.test(part) || words.some((word) => FINITE.test(word) || (!mayBeLabel && VERB.test(word)));
  });
}
