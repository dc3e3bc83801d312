import { dayReasons, decisionLine } from "../../reports/words/day-lines.ts";
import { isGo, readName, readSaying, type Answer, type Asked, type DayJournal } from "../../runner/campaigns/index.ts";
import type { Conversation } from "./conversation.ts";
import { keysText, nearestKey, readKey, type Key, type Pressed } from "./keys.ts";

export interface AskGoInput {
  readonly journal: DayJournal;
  readonly conversation: Conversation;
  readonly interrupt: AbortSignal;
  readonly unattended: boolean;
  /** The lead, to whom key presses are attributed. */
  readonly lead: string;
  /** What it is about; null for the day as a whole. */
  readonly step: number | null;
  readonly about: Asked;
  readonly text: string;
  /** What else can be pressed; `onKey` does it, and the question is asked again. */
  readonly keys: readonly Key[];
  /** @returns whether the question is settled by it */
  onKey(pressed: Pressed): Promise<boolean>;
}

/** The terminal is gone: no question can be answered any more. */
export class NobodyThere extends Error {
  override readonly name = "NobodyThere";
  constructor(question: string) {
    super(dayReasons.unanswered(question));
  }
}

/**
 * Asks for go or no-go, and who says so: each answer is recorded at once with its name and time. Somebody has to
 * answer, and one no-go is a no-go.
 *
 * @returns whether it is a go; undefined when a key has settled it
 * @throws NobodyThere; the reason of `interrupt` when that aborts
 */
export async function askGo(input: AskGoInput): Promise<boolean | undefined> {
  const { journal, conversation, unattended, step, about, text } = input;
  await journal.append("question", { step, about, text });
  conversation.say(`\n${text}`);
  if (unattended) {
    conversation.say("Go: nobody is asked (--yes)");
    await journal.append("decision", { step, about, go: true, by: "--yes" });
    return true;
  }
  conversation.say(
    `${keysText(["go", "no-go", ...input.keys])}\nWith a reason: n: the dashboards are red. For others: Sam: go`,
  );
  const answers: Answer[] = [];
  for (;;) {
    const answer = await nextAnswer(answers.length === 0, input);
    if (answer === "settled") return undefined;
    if (answer === "all") break;
    if (answer === "nobody") {
      await journal.append("decision", { step, about, go: false, by: "nobody" });
      throw new NobodyThere(text);
    }
    const { isLast, ...said } = answer;
    answers.push(said);
    await journal.append("answer", { step, ...said });
    if (isLast) break;
  }
  const go = isGo(answers);
  await journal.append("decision", { step, about, go, by: "people" });
  conversation.say(decisionLine(go, answers));
  return go;
}

/** `isLast`: the lead has decided, and nobody else is asked. */
type NextAnswer = (Answer & { readonly isLast: boolean }) | "all" | "nobody" | "settled";

async function nextAnswer(
  isFirst: boolean,
  { conversation, interrupt, lead, keys, onKey, text }: AskGoInput,
): Promise<NextAnswer> {
  for (;;) {
    const typed = await conversation.ask(
      isFirst ? "Who answers? A key, or a name: " : "Who else? Name, or Enter when all have answered: ",
      interrupt,
    );
    if (typed === null) return "nobody";
    const pressed = readKey(typed, ["go", "no-go", ...keys]);
    if (pressed?.key === "go" || pressed?.key === "no-go")
      return { who: lead, go: pressed.key === "go", why: pressed.text, isLast: true };
    if (pressed) {
      if (await onKey(pressed)) return "settled";
      // After a pause the question has scrolled away.
      if (pressed.key === "pause") conversation.say(`\n${text}\n${keysText(["go", "no-go", ...keys])}`);
      continue;
    }
    const name = readName(typed);
    if (!name) {
      if (!isFirst) return "all";
      conversation.say("Somebody has to answer: type a key or a name");
      continue;
    }
    if (name.said) return { who: name.who, ...name.said, isLast: false };
    const meant = nearestKey(name.who);
    if (meant !== undefined) {
      conversation.say(
        `“${name.who}” is not a key here, but looks like “${meant}”. For a person of that name: ${name.who}: go`,
      );
      continue;
    }
    for (;;) {
      const said = await conversation.ask(`${name.who}, go or no-go? (Enter: nobody of that name) `, interrupt);
      if (said === null) return "nobody";
      if (said.trim() === "") break;
      const read = readSaying(said);
      if (read) return { who: name.who, ...read, isLast: false };
      conversation.say("Type go or no-go; a reason may follow");
    }
  }
}
