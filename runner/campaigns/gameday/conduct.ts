/** A game day as a source: its plan and its people say what runs next, and all of it goes into its journal. */
import { exitCodes, messageOf, type Clock } from "../../core/index.ts";
import { outsideHours } from "../../planning/index.ts";
import type { Campaign } from "../engine/campaign.ts";
import type { ApprovalState, Planner, PlanReport, Reporter, RunRequest, Stop } from "../engine/contract.ts";
import { leftUnhealthy } from "../engine/run-source.ts";
import { dayRunOf, startOf, type Asked, type DayBodies, type DayJournal, type DayRun, type SkippedFor } from "./day.ts";
import type { PlannedDrill, PlannedStep } from "./draw.ts";
import { restoredSince } from "./judge-day.ts";
import { afterDrill, pauseLeftMs, progressOf } from "./progress.ts";

/** Ends a day on purpose: a no-go, a key that was pressed, or nobody to answer. */
export class DayStopped extends Error {
  override readonly name = "DayStopped";
  readonly by: string | undefined;
  constructor(reason: string, by?: string) {
    super(reason);
    this.by = by;
  }
}

/** Those who attend. Whatever waits for them throws the reason of `stop`. */
export interface Attendees {
  /** Aborts when the day is to end, for any reason. */
  readonly stop: AbortSignal;
  /** Finds out who leads, and announces the day unless that has been done. */
  welcome(): Promise<void>;
  say(text: string): void;
  /** The step that their notes belong to from now on. */
  isAt(step: number | null): void;
  /** Go or no-go; undefined if they skipped the step. @throws DayStopped if nobody is there */
  ask(step: number | null, about: Asked, text: string): Promise<boolean | undefined>;
  /** @param more extra keys for its journal entry */
  pause(step: number, forMs: number, more: { readonly ofMs?: number }): Promise<void>;
  /** False if they skipped the drill. */
  countDown(step: number, drill: PlannedDrill): Promise<boolean>;
  /** Waits for `approved`, unless they skip the drill or want it planned again. */
  awaitApproval(step: number, approved: (stop: AbortSignal) => Promise<void>): Promise<"skip" | "again" | undefined>;
  /** Offers the drills that were a no-go again; returns the step to run, if any. */
  chooseSkipped(): Promise<number | undefined>;
}

export interface DayWords {
  readonly reasons: Record<"finished" | "noGo" | "noGoAfterCutOff" | "killedMeanwhile", string> &
    Record<"noGoTo" | "noGoFor", (what: string) => string> & { noGoAfter(title: string, wasRun: boolean): string };
  readonly questions: { day: string } & Record<"drill" | "goOn" | "goOnWithout", (what: string) => string>;
  checking(number: number, of: number, drill: PlannedDrill): string;
  plan(planned: NonNullable<PlanReport["planned"]>, seed: number): string;
  unapproved(state: ApprovalState): string;
  approved(by: string): string;
  skipped(why: string): string;
  /** One line, which a question or the reason for a stop may quote. */
  ended(title: string, end: DrillEnd): string;
  fieldLines(end: DrillEnd): string[];
  mayBeLeft(run: string | null): string;
  restored(run: string): string;
  stopped(stop: Stop): string;
}

interface ConductInput {
  /** Why the day's file, if it has been edited since the day began, forbids a drill at this time. */
  readonly editedHours?: (span: { wallMs: number; takesMs: number }) => Promise<string[]>;
  readonly journal: DayJournal;
  /** The journal's steps, with the secrets that it masks. */
  readonly steps?: readonly PlannedStep[];
  readonly clock: Clock;
  readonly people: Attendees;
  /** With --yes: nobody is there to wait for an approval. */
  readonly unattended: boolean;
  readonly words: DayWords;
  readonly reporter: Reporter<DrillStep>;
  /** From its journal as it is now; null without one. */
  judged(run: string): Promise<DayRun | null>;
  onStep(): Promise<void>;
}

export interface DrillStep {
  readonly step: number;
  readonly plan: string;
  readonly takesMs: number;
}

type DrillEnd = Omit<DayBodies["drill.ended"], "step">;
type Requests = AsyncGenerator<RunRequest<DrillStep>, void, undefined>;

/** Runs the day from the announcement to its end. */
export async function conduct(campaign: Campaign, input: ConductInput): Promise<void> {
  const { journal, clock, people, words } = input;
  const { reasons, questions } = words;
  const { steps: recorded, gameday } = startOf(journal.entries);
  const { steps = recorded } = input;
  /** The drill that ended last. */
  let last: { readonly code: number | null; readonly told: string; readonly mayBeLeft: boolean } | undefined;

  async function* runs(plan: Planner): Requests {
    const { next, cutOff, postponed } = progressOf(journal.entries);
    await people.welcome();
    await noteRestored();
    const isTold = journal.entries.some((entry) => entry.type === "decision" && entry.step === null && entry.go);
    if (gameday.tell.length > 0 && !isTold) await requireGo(null, "step", questions.day, reasons.noGo);
    const toDo = [...steps.keys()].filter((step) => step >= next || postponed.includes(step));
    if (cutOff) {
      // It was running when the day was killed: its own journal has the outcome.
      const run = cutOff.run === null ? null : await input.judged(cutOff.run);
      const code = run?.ended ? run.verdict.exitCode : null;
      await conclude(cutOff.step, { code, signal: null, said: [reasons.killedMeanwhile], run }, cutOff.run);
      if (toDo.length > 0)
        await requireGo(cutOff.step, "going on", questions.goOn(last!.told), reasons.noGoAfterCutOff);
    }
    for (let step; (step = toDo.shift() ?? (await people.chooseSkipped())) !== undefined;) {
      const planned = steps[step]!;
      people.stop.throwIfAborted();
      people.isAt(step);
      if (planned.kind === "drill") yield* runDrill(step, planned, plan);
      else if (planned.kind === "question") await requireGo(step, "step", planned.ask, reasons.noGoTo(planned.ask));
      else {
        const leftMs = pauseLeftMs(journal.entries, step);
        await people.pause(step, leftMs ?? planned.forMs, leftMs === null ? {} : { ofMs: planned.forMs });
      }
      people.stop.throwIfAborted();
      await input.onStep();
    }
  }

  async function* runDrill(step: number, drill: PlannedDrill, plan: Planner): Requests {
    const { title } = drill;
    const drills = steps.filter(({ kind }) => kind === "drill");
    people.say(`\n${words.checking(drills.indexOf(drill) + 1, drills.length, drill)}`);
    const { ready, planned, error, exitCode } = await plan(drill, `“${title}”`);
    if (planned) people.say(words.plan(planned, drill.seed));
    if (!ready) {
      await skip(step, "refused", error, exitCode);
      return requireGo(step, "going on", questions.goOnWithout(title), reasons.noGoAfter(title, false));
    }
    const { request, takesMs } = ready;
    if (await isOutside(step, takesMs)) return;
    const instead = await approve(step, { ...drill, plan: planned!.hash });
    if (instead === "again") return yield* runDrill(step, drill, plan);
    if (instead === "skip") return;
    const go = await people.ask(step, "step", drill.ask ?? questions.drill(title));
    if (go === false) await skip(step, "no-go", "no-go", exitCodes.inconclusive);
    if (go === false && drill.onNoGo === "end") throw new DayStopped(reasons.noGoFor(title));
    // The question may have been discussed for a long time.
    if (!go || !(await people.countDown(step, drill)) || (await isOutside(step, takesMs))) return;

    yield { ...request, item: { step, plan: planned!.hash, takesMs } };
    const { code, told } = last!;
    const then = afterDrill(code, drill.onBroken);
    if (then === "stop") throw new DayStopped(told);
    if (then === "ask") await requireGo(step, "going on", questions.goOn(told), reasons.noGoAfter(title, true));
  }

  async function requireGo(step: number | null, about: Asked, question: string, otherwise: string): Promise<void> {
    if (!(await people.ask(step, about, question))) throw new DayStopped(otherwise);
  }

  /** Waits for a second person's approval, if required. Returns what happens instead of the run, if anything. */
  async function approve(step: number, call: PlannedDrill & { plan: string }): Promise<"skip" | "again" | undefined> {
    let state = await campaign.approval(call);
    if (state?.lacks.length && input.unattended) {
      await skip(step, "refused", state.lacks.join(" "), exitCodes.refused);
      return "skip";
    }
    if (state?.lacks.length) {
      const instead = await people.awaitApproval(step, async (stop) => {
        state = await campaign.untilApproved(call, stop, (now) => people.say(`\n${words.unapproved(now)}`));
      });
      if (instead) return instead;
    }
    if (state?.by === undefined) return undefined;
    await journal.append("approval", { step, by: state.by, plan: call.plan });
    people.say(words.approved(state.by));
    return undefined;
  }

  async function isOutside(step: number, takesMs: number): Promise<boolean> {
    const span = { wallMs: clock.wall(), takesMs };
    const why = outsideHours(gameday, span);
    if (why.length === 0 && input.editedHours) why.push(...(await input.editedHours(span)));
    if (why.length > 0) await skip(step, "hours", why.join("; "), exitCodes.refused);
    return why.length > 0;
  }

  async function skip(step: number, because: SkippedFor, why: string, code: number): Promise<void> {
    await journal.append("step.skipped", { step, because, why, code });
    people.say(words.skipped(why));
  }

  /** Records how a drill ended and says what to do about leftovers. */
  async function conclude(step: number, end: DrillEnd, run: string | null): Promise<void> {
    await journal.append("drill.ended", { step, ...end });
    const told = words.ended((steps[step] as PlannedDrill).title, end);
    people.say([told, ...words.fieldLines(end)].join("\n"));
    // Its journal exists before anything is broken.
    const mayBeLeft = end.run ? end.run.open.length > 0 : end.code === null && run !== null;
    if (mayBeLeft) people.say(words.mayBeLeft(run));
    last = { code: end.code, told, mayBeLeft };
  }

  /** What a drill left behind may have been restored since. */
  async function noteRestored(): Promise<void> {
    for (const restored of await restoredSince(journal.entries, input.judged)) {
      await journal.append("drill.restored", restored);
      people.say(words.restored(restored.run.id));
    }
  }

  async function runToEnd(): Promise<DayBodies["day.ended"]> {
    const sinceDrill = journal.entries.slice(journal.entries.findLastIndex(({ type }) => type === "drill.begun") + 1);
    const isResumed = sinceDrill.length < journal.entries.length;
    const unresolved = sinceDrill.flatMap((entry) => (entry.type === "day.ended" && entry.unhealthy) || []);
    const source = { interrupt: people.stop, isResumed, unresolved, runs };
    const { stopped } = await campaign.run(source, [input.reporter, recorder(journal, conclude)]);
    if (!stopped) return { outcome: "finished", reason: reasons.finished };
    people.stop.throwIfAborted();
    const { code, exitCode } = stopped;
    // The drill's own record says it, and stops counting once what it left is restored.
    if (code === "interrupted" || code === "not-undone" || (code === "left-broken" && last!.mayBeLeft))
      throw new DayStopped(last!.told);
    return { outcome: "stopped", reason: words.stopped(stopped), code: exitCode, ...leftUnhealthy(stopped) };
  }

  const end = await runToEnd().catch(async (error: unknown): Promise<DayBodies["day.ended"]> => {
    const why: unknown = people.stop.aborted ? people.stop.reason : error;
    const reason = messageOf(why);
    if (why instanceof DayStopped) return { outcome: "stopped", reason, ...(why.by !== undefined && { by: why.by }) };
    if (people.stop.aborted) return { outcome: "interrupted", reason };
    await journal.append("day.ended", { outcome: "failed", reason });
    throw error;
  });
  await noteRestored();
  await journal.append("day.ended", end);
}

/** Records a drill's start, its run's id and its first fault, and passes its end to `conclude`. */
function recorder(
  journal: DayJournal,
  conclude: (step: number, end: DrillEnd, run: string | null) => Promise<void>,
): Reporter<DrillStep> {
  let current = { step: 0, run: null as string | null, hasFault: false };
  // A write that fails makes all later ones fail, so the drill's end reports it.
  const reportedLater = (): void => {};
  return {
    onBegin({ step, plan }) {
      current = { step, run: null, hasFault: false };
      return journal.append("drill.begun", { step, plan });
    },
    onEntry(entry) {
      const { step } = current;
      if (entry.type === "run.started") {
        current.run = entry.run;
        journal.append("drill.running", { step, run: entry.run }).catch(reportedLater);
      }
      if (entry.type === "fault.intent" && !current.hasFault) {
        current.hasFault = true;
        journal.append("drill.broke", { step, faultAt: entry.at, says: entry.says }).catch(reportedLater);
      }
    },
    onEnd({ step, exitCode, killedBy = null, judged, error }) {
      const code = killedBy && exitCode !== exitCodes.interrupted ? null : exitCode;
      const said = killedBy || !error ? [] : [error];
      return conclude(step, { code, signal: killedBy, said, run: judged && dayRunOf(judged) }, current.run);
    },
  };
}
