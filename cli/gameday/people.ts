import {
  announcementText,
  countdownLine,
  dayReasons,
  drillLines,
  nextLine,
  stepText,
} from "../../reports/words/day-lines.ts";
import { answersText, dayInWords, pauseWords } from "../../reports/words/day.ts";
import { capitalized } from "../../reports/words/sentences.ts";
import {
  DayStopped,
  isGo,
  judgeDay,
  readName,
  readSaying,
  startOf,
  type Answer,
  type Asked,
  type Attendees,
  type DayBodies,
  type DayJournal,
  type PlannedDrill,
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

interface PeopleInput {
  readonly journal: DayJournal;
  readonly conversation: Conversation;
  readonly clock: Clock;
  readonly interrupt: AbortSignal;
  /** With --yes: every answer is go, and the record says that nobody was asked. */
  readonly unattended: boolean;
  readonly stopCommand: string;
  /** Where that command works: `on ops-1`. */
  readonly stopWhere: string;
}

const ownPauseMs = 10 * 60_000;
/** When a countdown is announced besides each full minute, in milliseconds before its end. */
const saidMs = [30_000, 10_000, 5_000, 4_000, 3_000, 2_000, 1_000];

/** Who leads a day, and what people answer, press and note; all of it goes into the journal. */
export class People implements Attendees {
  readonly #input: PeopleInput;
  readonly #started: DayBodies["day.started"];
  readonly #stopped = new AbortController();
  readonly stop: AbortSignal;
  /** The minutes name them, and key presses are attributed to them. */
  #lead: string;
  /** Where typed notes belong: the step, and the start of its run on the day's clock. */
  #now: { readonly step: number | null; readonly runOriginMs: number | null } = { step: null, runOriginMs: null };
  #keys: readonly Key[] = ["stop"];
  #press: (pressed: Pressed) => void = () => {};

  constructor(input: PeopleInput) {
    this.#input = input;
    this.#started = startOf(input.journal.entries);
    this.#lead = this.#started.by;
    this.stop = AbortSignal.any([input.interrupt, this.#stopped.signal]);
    input.conversation.onLine((line) => this.#onLine(line));
  }

  async welcome(): Promise<void> {
    const { journal, conversation, clock, unattended, stopCommand, stopWhere } = this.#input;
    if (!unattended) {
      const usual = journal.entries.findLast((entry) => entry.type === "lead")?.who ?? this.#lead;
      const typed = await conversation.ask(`Who is leading? Name, or Enter for ${usual}: `, this.stop);
      this.#lead = typed?.trim() || usual;
      await journal.append("lead", { who: this.#lead });
    }
    if (journal.entries.some(({ type }) => type === "announcement")) return;
    const text = announcementText({ ...this.#started, wallMs: clock.wall(), stopCommand, stopWhere });
    this.say(`Copy this for those who need to know:\n\n${text}\n`);
    await journal.append("announcement", { text });
  }

  say(text: string): void {
    this.#input.conversation.say(text);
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

  /** Records each answer at once, with name and time. Somebody has to answer, and a single no-go decides. */
  async ask(step: number | null, about: Asked, text: string): Promise<boolean | undefined> {
    const { journal, conversation, unattended } = this.#input;
    await journal.append("question", { step, about, text });
    this.say(`\n${text}`);
    if (unattended) {
      this.say("Go: nobody is asked (--yes)");
      await journal.append("decision", { step, about, go: true, by: "--yes" });
      return true;
    }
    const isDrill = about === "step" && step !== null && this.#started.steps[step]?.kind === "drill";
    const keys: Key[] = ["go", "no-go", ...(isDrill ? ["skip" as const] : []), "pause", "note", "stop"];
    this.say(`${keysText(keys)}\nWith a reason: n: the dashboards are red. For others: Sam: go`);
    const read = async (prompt: string): Promise<string> => {
      conversation.status(() => this.next(step));
      const typed = await conversation.ask(prompt, this.stop).finally(() => conversation.status(null));
      if (typed !== null) return typed;
      await journal.append("decision", { step, about, go: false, by: "nobody" });
      throw new DayStopped(dayReasons.unanswered(text));
    };
    const answers: Answer[] = [];
    for (;;) {
      const typed = await read(
        answers.length === 0
          ? "Who is answering? A key, or a name: "
          : "Who else? Name, or Enter when all have answered: ",
      );
      const pressed = readKey(typed, keys);
      const name = readName(typed);
      let answer: Answer | undefined;
      if (pressed?.key === "go" || pressed?.key === "no-go")
        answer = { who: this.#lead, go: pressed.key === "go", why: pressed.text };
      else if (pressed?.key === "skip") return void (await this.#leaveOut(step!, pressed));
      else if (pressed?.key === "pause") {
        await this.#pauseNow(step, pressed, "this question again");
        // The question has scrolled away.
        this.say(`\n${text}\n${keysText(keys)}`);
      } else if (pressed?.key === "note") this.#note(pressed.text);
      else if (pressed) this.#stopNow(pressed.text);
      else if (name) answer = await this.#answerOf(name, read);
      else if (answers.length > 0) break;
      else this.say("Somebody has to answer: type a key or a name");
      if (!answer) continue;
      answers.push(answer);
      await journal.append("answer", { step, ...answer });
      // The lead has decided, and nobody else is asked.
      if (pressed) break;
    }
    const go = isGo(answers);
    await journal.append("decision", { step, about, go, by: "people" });
    this.say(capitalized(answersText({ answers })!));
    return go;
  }

  /** Undefined if it wasn't a person's name after all. */
  async #answerOf(
    { who, said }: NonNullable<ReturnType<typeof readName>>,
    read: (prompt: string) => Promise<string>,
  ): Promise<Answer | undefined> {
    if (said) return { who, ...said };
    const meant = nearestKey(who);
    if (meant !== undefined)
      return void this.say(
        `“${who}” is not a key here, but looks like “${meant}”. For a person of that name: ${who}: go`,
      );
    for (;;) {
      const typed = await read(`${who}, go or no-go? (Enter: nobody of that name) `);
      if (typed.trim() === "") return undefined;
      const saying = readSaying(typed);
      if (saying) return { who, ...saying };
      this.say("Type go or no-go; a reason may follow");
    }
  }

  async chooseSkipped(): Promise<number | undefined> {
    const { journal, conversation, unattended } = this.#input;
    const drills = dayInWords(judgeDay(journal.entries)).drills.filter(({ skippedFor }) => skippedFor === "no-go");
    if (drills.length === 0 || unattended) return undefined;
    this.isAt(null);
    this.say(`\n${drillLines.postponed(drills)}`);
    for (;;) {
      const typed = await conversation.ask("Resume one of them? Its number, or Enter to end the day: ", this.stop);
      if (!typed?.trim()) return undefined;
      const chosen = drills.find(({ number }) => String(number) === typed.trim());
      if (chosen) return this.#started.steps.indexOf(chosen.planned);
      this.say(`Type ${drills.map(({ number }) => number).join(" or ")}, or just press Enter`);
    }
  }

  async awaitApproval(step: number, approved: (stop: AbortSignal) => Promise<void>) {
    const { title } = this.#started.steps[step] as PlannedDrill;
    const pressed = await this.#waiting(["again", "skip"], approved, () => drillLines.waiting(title));
    if (pressed?.key !== "skip") return pressed ? "again" : undefined;
    await this.#leaveOut(step, pressed);
    return "skip";
  }

  async countDown(step: number, { title, countdownMs: forMs }: PlannedDrill): Promise<boolean> {
    const { journal, clock } = this.#input;
    const minutes = Array.from({ length: Math.floor(forMs / 60_000) }, (_, index) => (index + 1) * 60_000);
    const moments = [...new Set([forMs, ...minutes, ...saidMs, 0])].filter((ms) => ms <= forMs).sort((a, b) => b - a);
    const count = async (stop: AbortSignal): Promise<void> => {
      const untilMs = clock.now() + forMs;
      for (const leftMs of moments) {
        await clock.sleep(untilMs - leftMs - clock.now(), stop);
        if (leftMs > 0) this.say(countdownLine(title, leftMs));
      }
    };
    for (;;) {
      await journal.append("countdown", { step, forMs });
      const pressed = await this.#waiting(["skip", "pause"], count, () => this.next(step));
      if (!pressed) return true;
      if (pressed.key === "skip") {
        await this.#leaveOut(step, pressed);
        return false;
      }
      await this.#pauseNow(step, pressed, "the countdown again");
    }
  }

  async #leaveOut(step: number, { text }: Pressed): Promise<void> {
    const why = dayReasons.leftOutBy(this.#lead, text);
    await this.#input.journal.append("step.skipped", { step, because: "left out", why, code: exitCodes.inconclusive });
    this.say(drillLines.skipped(why));
  }

  #pauseNow(step: number | null, { text }: Pressed, then: string): Promise<void> {
    return this.pause(step, parseDuration(text) ?? ownPauseMs, { by: this.#lead }, then);
  }

  /** @param then what follows, if not the next step */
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
    conversation.say(`\n${pauseWords.begun({ forMs, ...more })}; ${next}`);
    const pressed = await this.#waiting(
      ["continue"],
      (stop) => clock.sleep(forMs, stop),
      () => `${pauseWords.status(leftMs())} · ${next}`,
    );
    const end = { step, ...(pressed && { by: this.#lead, why: pressed.text }) };
    await journal.append("pause.ended", end);
    conversation.say(pauseWords.ended(end));
  }

  /**
   * Waits for `work`, which one of these keys or a stop cancels; anything else that is typed is a note.
   *
   * @returns the key; null if the work finished
   * @throws the reason of {@link stop}
   */
  async #waiting(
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

  #onLine(line: string): void {
    const pressed = readKey(line, this.#keys);
    if (pressed?.key === "stop") this.#stopNow(pressed.text);
    else if (pressed) this.#press(pressed);
    else this.#note(line);
  }

  #stopNow(why: string): void {
    this.say("The day is being stopped; a drill that is under way is undone first …");
    this.#stopped.abort(new DayStopped(dayReasons.stoppedBy(this.#lead, why), this.#lead));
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
