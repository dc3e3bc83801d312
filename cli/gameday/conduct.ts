import {
  announcementText,
  countdownLine,
  dayQuestions,
  dayReasons,
  drillEndLine,
  drillLines,
  restoredLine,
  whyFinished,
} from "../../reports/words/day-lines.ts";
import { dayInWords, killedMeanwhile } from "../../reports/words/day.ts";
import { stopInWords, waitingFor } from "../../reports/words/gate.ts";
import {
  afterDrill,
  dayRunOf,
  judgeDay,
  leftUnhealthy,
  pauseLeftMs,
  progressOf,
  type Campaign,
  type CampaignEvent,
  type DayBodies,
  type DayEntry,
  type DayJournal,
  type DayRun,
  type PlannedDrill,
  type Planner,
  type PlanReport,
  type RunRequest,
  type SkippedFor,
} from "../../runner/campaigns/index.ts";
import { exitCodes, messageOf, type Clock } from "../../runner/core/index.ts";
import { outsideHours } from "../../runner/planning/index.ts";
import { NobodyThere, People, StoppedBy, type PeopleInput } from "./people.ts";
import { restoredSince } from "./report.ts";
import { watchDrill, type WatchedDrill } from "./watch-drill.ts";

interface ConductInput extends PeopleInput {
  readonly journal: DayJournal;
  readonly campaign: Campaign;
  /** From its journal as it is now; null without one. */
  judged(run: string): Promise<DayRun | null>;
  planText(planned: NonNullable<PlanReport["planned"]>, seed: number): string;
  readonly stopCommand: string;
  /** Where that command works: `on ops-1`. */
  readonly stopWhere: string;
  recoverCommand(run: string | null): string;
  onStep(): Promise<void>;
}

type End = DayBodies["day.ended"];

interface DrillStep {
  readonly step: number;
  readonly plan: string;
  readonly takesMs: number;
}

/** A part of the day, which hands its drills to the engine. Returns how the day ends, if it does. */
type Steps<Result = End | undefined> = AsyncGenerator<RunRequest<DrillStep>, Result, undefined>;

const approvalEveryMs = 1_000;

/** Runs the day from the announcement to its end, and records everything in the journal. */
export async function conduct(input: ConductInput): Promise<void> {
  const { journal } = input;
  const people = new People(input);
  try {
    const end = await new Day(input, people).run();
    await noteRestored(input);
    await journal.append("day.ended", end);
  } catch (error) {
    const why = people.stop.aborted ? (people.stop.reason as unknown) : error;
    const isForeseen = people.stop.aborted || error instanceof NobodyThere;
    const outcome =
      why instanceof StoppedBy || error instanceof NobodyThere ? "stopped" : isForeseen ? "interrupted" : "failed";
    await journal.append("day.ended", {
      outcome,
      reason: messageOf(why),
      ...(why instanceof StoppedBy ? { by: why.by } : {}),
    });
    if (!isForeseen) throw error;
  }
}

/** What a drill left behind may have been restored since. */
async function noteRestored({ journal, judged, conversation }: ConductInput): Promise<void> {
  for (const restored of await restoredSince(journal.entries, judged)) {
    await journal.append("drill.restored", restored);
    conversation.say(restoredLine(restored.run.id));
  }
}

class Day {
  readonly #input: ConductInput;
  readonly #people: People;
  readonly #started: DayEntry & { type: "day.started" };
  #watched: WatchedDrill | undefined;
  /** The drill that ended last. */
  #last: { readonly code: number | null; readonly told: string; readonly mayBeLeft: boolean } | undefined;

  constructor(input: ConductInput, people: People) {
    this.#input = input;
    this.#people = people;
    this.#started = input.journal.entries[0] as DayEntry & { type: "day.started" };
  }

  async run(): Promise<End> {
    const { campaign, journal } = this.#input;
    const sinceDrill = journal.entries.slice(journal.entries.findLastIndex(({ type }) => type === "drill.begun") + 1);
    const steps = (plan: Planner): Steps<End> => this.#steps(plan);
    let end: End | undefined;
    const { stopped: stop } = await campaign.run<DrillStep>({
      interrupt: this.#people.stop,
      isResumed: sinceDrill.length < journal.entries.length,
      unresolved: sinceDrill.flatMap((entry) => (entry.type === "day.ended" && entry.unhealthy) || []),
      async *runs(plan) {
        end = yield* steps(plan);
      },
      onEvent: (event) => this.#onEvent(event),
      onEntry: (entry) => this.#watched!.onEntry(entry),
    });
    if (end) return end;
    this.#people.stop.throwIfAborted();
    const { code, exitCode } = stop!;
    // The drill's own record says it, and stops counting once what it left is restored.
    if (code === "interrupted" || code === "not-undone" || (code === "left-broken" && this.#last!.mayBeLeft))
      return stopped(this.#last!.told);
    return { ...stopped(stopInWords(stop!, "game day")), code: exitCode, ...leftUnhealthy(stop) };
  }

  async *#steps(plan: Planner): Steps<End> {
    const { journal } = this.#input;
    const { steps, gameday } = this.#started;
    const { next, cutOff, postponed } = progressOf(journal.entries);
    await this.#people.chooseLead();
    await noteRestored(this.#input);
    if (!journal.entries.some(({ type }) => type === "announcement")) await this.#announce();
    const isTold = journal.entries.some((entry) => entry.type === "decision" && entry.step === null && entry.go);
    if (gameday.tell.length > 0 && !isTold) {
      if (!(await this.#people.ask(null, "step", dayQuestions.day))) return stopped(dayReasons.noGo);
    }
    const toDo = [...steps.keys()].filter((step) => step >= next || postponed.includes(step));
    if (cutOff) {
      await this.#cutOff(cutOff.step, cutOff.run);
      const { told } = this.#last!;
      if (toDo.length > 0 && !(await this.#people.ask(cutOff.step, "going on", dayQuestions.goOn(told))))
        return stopped(dayReasons.noGoAfterCutOff);
    }
    for (const step of toDo) {
      const end = yield* this.#step(step, plan);
      if (end) return end;
    }
    for (;;) {
      const step = await this.#takenUpAgain();
      if (step === undefined) return { outcome: "finished", reason: whyFinished(judgeDay(journal.entries)) };
      const end = yield* this.#step(step, plan);
      if (end) return end;
    }
  }

  async *#step(step: number, plan: Planner): Steps {
    const planned = this.#started.steps[step]!;
    this.#people.stop.throwIfAborted();
    this.#people.isAt(step);
    const end =
      planned.kind === "pause"
        ? await this.#pause(step, planned.forMs)
        : planned.kind === "question"
          ? await this.#question(step, planned.ask)
          : yield* this.#drill(step, planned, plan);
    this.#people.stop.throwIfAborted();
    await this.#input.onStep();
    return end;
  }

  /** At the end, offers the no-go drills again; returns the one to run, if any. */
  async #takenUpAgain(): Promise<number | undefined> {
    const { journal, conversation, unattended } = this.#input;
    const drills = dayInWords(judgeDay(journal.entries)).drills.filter(
      ({ skippedFor, state }) => state === "skipped" && skippedFor === "no-go",
    );
    if (drills.length === 0 || unattended) return undefined;
    this.#people.isAt(null);
    conversation.say(`\n${drillLines.postponed(drills)}`);
    for (;;) {
      const typed =
        (
          await conversation.ask("Resume one of them? Its number, or Enter to end the day: ", this.#people.stop)
        )?.trim() ?? "";
      if (typed === "") return undefined;
      const chosen = drills.find(({ number }) => String(number) === typed);
      if (chosen) return this.#started.steps.indexOf(chosen.planned);
      conversation.say(`Type ${drills.map(({ number }) => number).join(" or ")}, or just press Enter`);
    }
  }

  async #announce(): Promise<void> {
    const { journal, conversation, clock, stopCommand, stopWhere } = this.#input;
    const { gameday, environment, seed, steps } = this.#started;
    const text = announcementText({ gameday, environment, seed, steps, wallMs: clock.wall(), stopCommand, stopWhere });
    // Not about a run: an instruction.
    conversation.say(`Copy this for those who need to know:\n\n${text}\n`);
    await journal.append("announcement", { text });
  }

  async #pause(step: number, plannedMs: number): Promise<undefined> {
    const leftMs = pauseLeftMs(this.#input.journal.entries, step);
    await this.#people.pause(step, leftMs ?? plannedMs, leftMs === null ? {} : { ofMs: plannedMs });
  }

  async #question(step: number, text: string): Promise<End | undefined> {
    return (await this.#people.ask(step, "step", text)) ? undefined : stopped(dayReasons.noGoTo(text));
  }

  async *#drill(step: number, drill: PlannedDrill, plan: Planner): Steps {
    const { conversation, planText } = this.#input;
    const people = this.#people;
    const all = this.#started.steps.flatMap((one, index) => (one.kind === "drill" ? [index] : []));
    conversation.say(`\n${drillLines.checking(all.indexOf(step) + 1, all.length, drill)}`);
    const { ready, planned, error, exitCode } = await plan(drill, `“${drill.title}”`);
    if (planned) conversation.say(planText(planned, drill.seed));
    if (!ready) {
      await this.#skip(step, "refused", error, exitCode);
      return (await people.ask(step, "going on", dayQuestions.goOnWithout(drill.title)))
        ? undefined
        : stopped(dayReasons.noGoAfter(drill.title, false));
    }
    const { request, takesMs } = ready;
    if (await this.#isOutside(step, takesMs)) return undefined;
    const approval = await this.#approval(step, drill, planned!.hash);
    if (approval === "again") return yield* this.#drill(step, drill, plan);
    if (approval === "skip") return undefined;
    const go = await people.ask(step, "step", drill.ask ?? dayQuestions.drill(drill.title));
    if (go === undefined) return undefined;
    if (!go) {
      await this.#skip(step, "no-go", "no-go", exitCodes.inconclusive);
      return drill.onNoGo === "end" ? stopped(dayReasons.noGoFor(drill.title)) : undefined;
    }
    if (!(await this.#countDown(step, drill))) return undefined;
    // The question may have been discussed for a long time.
    if (await this.#isOutside(step, takesMs)) return undefined;

    yield { ...request, item: { step, plan: planned!.hash, takesMs } };
    const { code, told } = this.#last!;
    const then = afterDrill(code, drill.onBroken);
    if (then === "go-on") return undefined;
    if (then === "stop") return stopped(told);
    return (await people.ask(step, "going on", dayQuestions.goOn(told)))
      ? undefined
      : stopped(dayReasons.noGoAfter(drill.title, true));
  }

  async #onEvent(event: CampaignEvent<DrillStep>): Promise<void> {
    const { journal, conversation, clock } = this.#input;
    const people = this.#people;
    if (event.type === "waiting") conversation.say(waitingFor(event.lacks));
    if (event.type === "begun") {
      const { step, plan, takesMs } = event.planned;
      await journal.append("drill.begun", { step, plan });
      const next = people.next(step, `by ${people.timeIn(takesMs)}`);
      conversation.say(`\n${drillLines.begins(next)}`);
      const watched = watchDrill(step, journal, conversation, (beganMs) =>
        people.isAt(step, clock.now() - (clock.wall() - beganMs)),
      );
      this.#watched = watched;
      conversation.status(() => `${watched.state(clock.wall())} · ${next}`);
    }
    if (event.type === "ended") {
      const { step, exitCode, killedBy = null, judged, error } = event.ended;
      conversation.status(null);
      await this.#watched!.written();
      people.isAt(step);
      const said = killedBy || !error ? [] : [error];
      for (const line of said) conversation.say(line);
      const code = killedBy && exitCode !== exitCodes.interrupted ? null : exitCode;
      await this.#conclude(
        step,
        { code, signal: killedBy, said, run: judged && dayRunOf(judged) },
        this.#watched!.run(),
      );
    }
  }

  /** Waits for a second person's approval, if required. Returns `again` if somebody wants a fresh plan. */
  async #approval(step: number, drill: PlannedDrill, plan: string): Promise<"go-on" | "skip" | "again"> {
    const { journal, conversation, campaign, clock, unattended } = this.#input;
    const state = await campaign.approval({ ...drill, plan });
    if (!state) return "go-on";
    let { by, lacks, command, file } = state;
    if (lacks.length > 0 && unattended) {
      await this.#skip(step, "refused", lacks.join(" "), exitCodes.refused);
      return "skip";
    }
    const tell = (): void => conversation.say(`\n${drillLines.unapproved(lacks, command, file)}`);
    if (lacks.length > 0) {
      tell();
      const approved = async (stop: AbortSignal): Promise<void> => {
        while (lacks.length > 0) {
          await clock.sleep(approvalEveryMs, stop);
          const told = lacks.join();
          ({ by, lacks, command, file } = (await campaign.approval({ ...drill, plan }))!);
          if (lacks.length > 0 && lacks.join() !== told) tell();
        }
      };
      const pressed = await this.#people.waiting(["again", "skip"], approved, () => drillLines.waiting(drill.title));
      if (pressed?.key === "skip") await this.#people.leaveOut(step, pressed);
      if (pressed) return pressed.key === "skip" ? "skip" : "again";
    }
    if (by !== undefined) {
      await journal.append("approval", { step, by, plan });
      conversation.say(drillLines.approved(by));
    }
    return "go-on";
  }

  /** @returns false if the drill was skipped */
  async #countDown(step: number, drill: PlannedDrill): Promise<boolean> {
    const { journal, conversation, clock } = this.#input;
    for (;;) {
      await journal.append("countdown", { step, forMs: drill.countdownMs });
      const counted = (stop: AbortSignal): Promise<void> =>
        countDown(drill.countdownMs, clock, (leftMs) => conversation.say(countdownLine(drill.title, leftMs)), stop);
      const pressed = await this.#people.waiting(["skip", "pause"], counted, () => this.#people.next(step));
      if (!pressed) return true;
      if (pressed.key === "skip") {
        await this.#people.leaveOut(step, pressed);
        return false;
      }
      await this.#people.pauseNow(step, pressed, "the countdown again");
    }
  }

  /** A drill that was running when the day was killed: its own journal has the outcome. */
  async #cutOff(step: number, runId: string | null): Promise<void> {
    const run = runId === null ? null : await this.#input.judged(runId);
    return this.#conclude(
      step,
      { code: run?.ended ? run.verdict.exitCode : null, signal: null, said: [killedMeanwhile], run },
      runId,
    );
  }

  /** Records how a drill ended and says what to do about leftovers. */
  async #conclude(step: number, end: Omit<DayBodies["drill.ended"], "step">, run: string | null): Promise<void> {
    const { journal, conversation, recoverCommand } = this.#input;
    await journal.append("drill.ended", { step, ...end });
    const { title } = this.#started.steps[step] as PlannedDrill;
    const told = drillEndLine(title, end);
    conversation.say(told);
    // Its journal exists before anything is broken.
    const mayBeLeft = end.run ? end.run.open.length > 0 : end.code === null && run !== null;
    if (mayBeLeft) conversation.say(drillLines.mayBeLeft(recoverCommand(run)));
    this.#last = { code: end.code, told, mayBeLeft };
  }

  async #isOutside(step: number, takesMs: number): Promise<boolean> {
    const reasons = outsideHours(this.#started.gameday, { wallMs: this.#input.clock.wall(), takesMs });
    if (reasons.length > 0) await this.#skip(step, "hours", reasons.join("; "), exitCodes.refused);
    return reasons.length > 0;
  }

  async #skip(step: number, because: SkippedFor, why: string, code: number): Promise<void> {
    await this.#input.journal.append("step.skipped", { step, because, why, code });
    this.#input.conversation.say(drillLines.skipped(why));
  }
}

function stopped(reason: string): End {
  return { outcome: "stopped", reason };
}

/** Announcements besides each full minute, in milliseconds before the end. */
const saidMs = [30_000, 10_000, 5_000, 4_000, 3_000, 2_000, 1_000];

/**
 * Announces the time left each minute, and each second near the end.
 * @throws the reason of `stop`
 */
async function countDown(forMs: number, clock: Clock, say: (leftMs: number) => void, stop: AbortSignal): Promise<void> {
  const untilMs = clock.now() + forMs;
  const minutes = Array.from({ length: Math.floor(forMs / 60_000) }, (_, index) => (index + 1) * 60_000).reverse();
  const moments = [...new Set([forMs, ...minutes, ...saidMs])]
    .filter((leftMs) => leftMs <= forMs && leftMs > 0)
    .sort((a, b) => b - a);
  for (const leftMs of moments) {
    await clock.sleep(untilMs - leftMs - clock.now(), stop);
    say(leftMs);
  }
  await clock.sleep(untilMs - clock.now(), stop);
}
