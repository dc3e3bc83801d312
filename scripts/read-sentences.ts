/** A template literal that makes a sentence of words and values. */
export interface Sentence {
  /** With `…` for each value. */
  text: string;
  /** What is being called around it, outermost first: `print`, `new ExpectedError`. */
  calls: string[];
  /** One of its values is the message of an error. */
  quotesError?: true;
  /** From 1. */
  line: number;
  lineAbove: string;
}

// A slash begins a regular expression where a value is expected.
const CODE =
  /\/\/.*|\/\*[^]*?\*\/|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|(?<=(?:[(,=:[!&|?>]|return)\s*)\/(?:\\.|\[(?:\\.|[^\]\\])*\]|[^/\\\n])+\/|(?<![\w.])(?<call>(?:new )?[\w.]*)\(|[(){}`]/g;
const TEXT = /(?<words>(?:\\.|\$(?!\{)|[^`\\$])*)(?<end>`|\$\{)/sy;

/** Lists the template literals of a TypeScript module that are sentences. */
export function readSentences(source: string): Sentence[] {
  const found: Sentence[] = [];
  const open: (string | Sentence)[] = [];
  const [code, text] = [new RegExp(CODE), new RegExp(TEXT)];
  for (let match; (match = code.exec(source));) {
    const [token] = match;
    let template: Sentence | undefined;
    if (token === "`") {
      const calls = open.filter((one) => typeof one === "string");
      const before = source.slice(0, match.index).split("\n");
      template = { text: "", calls, line: before.length, lineAbove: before.at(-2) ?? "" };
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

const VERB =
  /^(?:is|are|was|were|has|have|had|does|did|will|would|may|could|\w+n't|held|left|took|said|broke|\w{2,}ed)$/i;
const SUBJECT = /\b(?:run|fault|drill|slot|gate|game day) …/i;

/** Three words with a verb among them, or about a run by name. A label, such as `and … more, in report.json`, is not. */
function isSentence(text: string): boolean {
  return text.split(/<\/?(?!b>|code>)[a-z][^>]*>|\n/).some((part) => {
    const words = part.match(/(?<=^|[\s(])[A-Za-z][a-z']*(?=$|[\s,;).…]|: )/g) ?? [];
    return (
      part.includes("…") &&
      !part.includes(" · ") &&
      words.length >= 3 &&
      (words.some((word) => VERB.test(word)) || SUBJECT.test(part))
    );
  });
}
