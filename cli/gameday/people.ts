import { dayReasons, decisionLine, drillLines, nextLine, pauseLines, stepText } from "../../reports/words/day-lines.ts";
import {
  isGo,
  readName,
  readSaying,
  type Answer,
  type Asked,
  type DayEntry,
  type DayJournal,
} from "../../runner/campaigns/index.ts";
import { exitCodes, messageOf, type Clock } from "../../runner/core/index.ts";
import { parseDuration } from "../../scenarios/duration.ts";
import {
  keysText,
  nearestKey,
  notePrompt,
  readKey,
  type Conversation,
  type Key,
  type Pressed,
} from "./conversation.ts";

export interface PeopleInput {
  readonly journal: DayJournal;
  readonly conversation: Conversation;
  readonly clock: Clock;
  readonly interrupt: AbortSignal;
  /** With --yes: every answer is go, and the record says that nobody was asked. */
  readonly unattended: boolean;
}

export class StoppedBy extends Error {
  override readonly name = "StoppedBy";
  readonly by: string;
  constructor(by: string, why: string) {
    super(dayReasons.stoppedBy(by, why));
    this.by = by;
  }
}

const ownPauseMs = 10 * 60_000;

/** Who leads a day, and what people answer, press and note; all of it goes into the journal. */
export class People {
  readonly #input: PeopleInput;
  readonly #started: DayEntry & { type: "day.started" };
  readonly #stopped = new AbortController();
  /** Aborts when the day is to end, for any reason. */
  readonly stop: AbortSignal;
  #lead = "";
  /** Where typed notes belong: the step, and the start of its run on the day's clock. */
  #now: { readonly step: number | null; readonly runOriginMs: number | null } = { step: null, runOriginMs: null };
  #keys: readonly Key[] = ["stop"];
  #press: (pressed: Pressed) => void = () => {};

  constructor(input: PeopleInput) {
    this.#input = input;
    this.#started = input.journal.entries[0] as DayEntry & { type: "day.started" };
    this.stop = AbortSignal.any([input.interrupt, this.#stopped.signal]);
    input.conversation.onLine((line) => this.#onLine(line));
  }

  /** The lead: the minutes name them, and key presses are attributed to them. */
  async chooseLead(): Promise<void> {
    const { journal, conversation, unattended } = this.#input;
    if (unattended) return;
    const before = journal.entries.findLast((entry) => entry.type === "lead");
    const usual = before?.type === "lead" ? before.who : this.#started.by;
    const typed = await conversation.ask(`Who is leading? Name, or Enter for ${usual}: `, this.stop);
    this.#lead = typed?.trim() || usual;
    await journal.append("lead", { who: this.#lead });
  }

  /** @param runOriginMs the start of the current run, on the day's clock */
  isAt(step: number | null, runOriginMs: number | null = null): void {
    this.#now = { step, runOriginMs };
  }

  /**
   * @param step the step before, or a description of what is next
   * @param when `at 10:45`
   */
  next(step: number | string | null, when = ""): string {
    const coming = typeof step === "string" ? step : stepText(this.#started.steps, (step ?? -1) + 1);
    return nextLine(coming, when);
  }

  /** In UTC: `10:45`. */
  timeIn(inMs: number): string {
    return new Date(this.#input.clock.wall() + inMs).toISOString().slice(11, 16);
  }

  async leaveOut(step: number, { text }: Pressed): Promise<void> {
    const why = dayReasons.leftOutBy(this.#who(), text);
    await this.#input.journal.append("step.skipped", { step, because: "left out", why, code: exitCodes.inconclusive });
    this.#input.conversation.say(drillLines.skipped(why));
  }

  async pauseNow(step: number | null, { text }: Pressed, then: string): Promise<void> {
    await this.pause(step, parseDuration(text) ?? ownPauseMs, { by: this.#who() }, then);
  }

  /**
   * Asks go or no-go.
   * @returns undefined if the step was skipped
   * @throws NobodyThere; the reason of {@link stop}
   */
  async ask(step: number | null, about: Asked, text: string): Promise<boolean | undefined> {
    const { conversation } = this.#input;
    const { steps } = this.#started;
    const isDrill = about === "step" && step !== null && steps[step]?.kind === "drill";
    const status = (): string => this.next(step);
    conversation.status(status);
    try {
      return await askGo({
        ...this.#input,
        interrupt: this.stop,
        lead: this.#lead,
        step,
        about,
        text,
        keys: [...(isDrill ? ["skip" as const] : []), "pause", "note", "stop"],
        onKey: async (pressed) => {
          if (pressed.key === "skip") {
            await this.leaveOut(step!, pressed);
            return true;
          }
          if (pressed.key === "pause") await this.pauseNow(step, pressed, "this question again");
          else if (pressed.key === "note") this.#note(pressed.text);
          else this.#stopNow(pressed.text);
          this.stop.throwIfAborted();
          conversation.status(status);
          return false;
        },
      });
    } finally {
      conversation.status(null);
    }
  }

  /**
   * @param more extra keys for its journal entry
   * @param then what follows, if not the next step
   */
  async pause(
    step: number | null,
    forMs: number,
    more: { readonly ofMs?: number; readonly by?: string },
    then?: string,
  ): Promise<void> {
    const { journal, conversation, clock } = this.#input;
    await journal.append("pause", { step, forMs, ...more });
    const untilMs = clock.now() + forMs;
    const next = this.next(then ?? step, `at ${this.timeIn(forMs)}`);
    const leftMs = (): number => Math.max(0, untilMs - clock.now());
    conversation.say(`\n${pauseLines.begun(forMs, more.ofMs)}; ${next}`);
    const pressed = await this.waiting(
      ["continue"],
      (stop) => clock.sleep(forMs, stop),
      () => `${pauseLines.status(leftMs())} · ${next}`,
    );
    await journal.append("pause.ended", { step, ...(pressed ? { by: this.#who(), why: pressed.text } : {}) });
    conversation.say(pauseLines.ended(pressed ? leftMs() : undefined));
  }

  /**
   * Waits for `work`, which one of these keys or a stop cancels; anything else that is typed is a note.
   *
   * @returns the key; null if the work finished
   * @throws the reason of {@link stop}
   */
  async waiting(
    keys: readonly Key[],
    work: (stop: AbortSignal) => Promise<void>,
    status: () => string,
  ): Promise<Pressed | null> {
    const { conversation } = this.#input;
    const pressed = new AbortController();
    let key: Pressed | null = null;
    this.#keys = [...keys, "stop"];
    this.#press = (one) => {
      key = one;
      pressed.abort(new Error(`${one.key} was pressed`));
    };
    conversation.prompt(notePrompt(this.#keys));
    conversation.status(status);
    try {
      await work(AbortSignal.any([this.stop, pressed.signal]));
      return null;
    } catch (error) {
      if (this.stop.aborted || !pressed.signal.aborted) throw error;
      return key;
    } finally {
      this.#keys = ["stop"];
      this.#press = () => {};
      conversation.prompt(notePrompt(this.#keys));
      conversation.status(null);
    }
  }

  #who(): string {
    return this.#lead === "" ? this.#started.by : this.#lead;
  }

  #onLine(line: string): void {
    const pressed = readKey(line, this.#keys);
    if (pressed?.key === "stop") this.#stopNow(pressed.text);
    else if (pressed) this.#press(pressed);
    else this.#note(line);
  }

  #stopNow(why: string): void {
    this.#input.conversation.say("The day is being stopped; a drill that is under way is undone first …");
    this.#stopped.abort(new StoppedBy(this.#who(), why));
  }

  #note(line: string): void {
    const { journal, clock, conversation } = this.#input;
    const text = line.trim();
    if (text === "") return;
    const { step, runOriginMs } = this.#now;
    journal
      .append("note", { step, text, runMs: runOriginMs === null ? null : Math.round(clock.now() - runOriginMs) })
      .catch((error: unknown) => conversation.say(messageOf(error)));
  }
}

interface AskGoInput {
  readonly journal: DayJournal;
  readonly conversation: Conversation;
  readonly interrupt: AbortSignal;
  readonly unattended: boolean;
  readonly lead: string;
  /** Null for the day as a whole. */
  readonly step: number | null;
  readonly about: Asked;
  readonly text: string;
  /** Other keys that work; after `onKey` the question is asked again. */
  readonly keys: readonly Key[];
  /** @returns whether that settles the question */
  onKey(pressed: Pressed): Promise<boolean>;
}

export class NobodyThere extends Error {
  override readonly name = "NobodyThere";
  constructor(question: string) {
    super(dayReasons.unanswered(question));
  }
}

/**
 * Records each answer at once, with name and time. Somebody has to answer, and a single no-go decides.
 *
 * @returns undefined if a key settled it
 * @throws NobodyThere; the reason of `interrupt`
 */
async function askGo(input: AskGoInput): Promise<boolean | undefined> {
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
      isFirst ? "Who is answering? A key, or a name: " : "Who else? Name, or Enter when all have answered: ",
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
