import { access, readFile } from "node:fs/promises";
import { join } from "node:path";
import type { Gameday } from "../../../scenarios/gameday.ts";
import { exitCodes, ExpectedError, messageOf, writeRecord, type Clock, type Mask } from "../../core/index.ts";
import { hashedLines, openAgain, openFile, parseJournal, type JournalSink } from "../../journal/index.ts";
import type { JudgedRun, JudgedSlo } from "../../judging/index.ts";
import type { PlannedStep } from "./draw.ts";

/** The format of a day's journal; readers take this and every older one. */
export const dayVersion = 1;
/** Each drill's details are in its own run's journal. */
export const dayFileName = "day.ndjson";

/** Enough of a run for the day's report, even if the run's folder is deleted. */
export interface DayRun {
  readonly id: string;
  readonly startedAt: string;
  readonly endedAt: string;
  /** UTC, the drill's time zero; null if no fault was injected. */
  readonly firstFaultAt: string | null;
  readonly verdict: Pick<
    JudgedRun["verdict"],
    "value" | "qualifications" | "exitCode" | "headline" | "fields" | "figure"
  >;
  readonly slos: readonly Pick<JudgedSlo, "name" | "verdict" | "objective" | "measured" | "margin" | "reason">[];
  /** Whether it ran to completion. */
  readonly ended: boolean;
  /** The ids of faults that may still be in force. */
  readonly open: readonly string[];
}

export type SkippedFor = "no-go" | "left out" | "hours" | "refused";
/** What a go approves: this step, or continuing after it. */
export type Asked = "step" | "going on";
export type DayOutcome = "finished" | "stopped" | "interrupted" | "failed";

/** `step` counts the day's steps from 0. */
export interface DayBodies {
  "day.started": {
    version: number;
    day: string;
    firedrill: string;
    node: string;
    command: string;
    seed: number;
    gameday: Gameday;
    file: string;
    environment: string;
    platform: { readonly env?: string; readonly lab?: string };
    /** Who started it: user and host. */
    by: string;
    steps: readonly PlannedStep[];
    /** With --yes nobody is asked. */
    unattended: boolean;
  };
  "day.resumed": { by: string; command: string; unattended: boolean };
  /** The lead from here on; older journals don't have it. */
  lead: { who: string };
  announcement: { text: string };
  /** `step` null: about the day as a whole. */
  question: { step: number | null; about: Asked; text: string };
  answer: { step: number | null } & Answer;
  /** `by`: those who answered, or --yes, or nobody if no one was there. */
  decision: { step: number | null; about: Asked; go: boolean; by: "people" | "--yes" | "nobody" };
  /** `ofMs`: its full length, if this is the remainder. `by`: who asked for it, if it was unplanned. */
  pause: { step: number | null; forMs: number; ofMs?: number; by?: string };
  /** `by`, `why`: who cut it short. */
  "pause.ended": { step: number | null; by?: string; why?: string };
  /** A second person has approved what was planned. */
  approval: { step: number; by: string; plan: string };
  countdown: { step: number; forMs: number };
  "drill.begun": { step: number; plan: string };
  "drill.running": { step: number; run: string };
  /** `faultAt`: UTC, as the run's journal has it. */
  "drill.broke": { step: number; faultAt: string; says: string };
  /** `code` is null if the process was killed, by `signal`; `said`: its error, if there was no run to judge. */
  "drill.ended": {
    step: number;
    code: number | null;
    signal: string | null;
    run: DayRun | null;
    said: readonly string[];
  };
  /** What a drill left broken has since been restored; `run` is its updated result. */
  "drill.restored": { step: number; run: DayRun };
  /** `code`: the exit code that this counts as. */
  "step.skipped": { step: number; because: SkippedFor; why: string; code: number };
  /** `runMs`: on the current run's clock; null between runs. */
  note: { step: number | null; text: string; runMs: number | null };
  /** `by`: who stopped it. `code`: the exit code, if the engine did. `unhealthy`: what the last drill left so. */
  "day.ended": { outcome: DayOutcome; reason: string; by?: string; code?: number; unhealthy?: readonly string[] };
}

export type DayEntryType = keyof DayBodies;
export type DayEntry = {
  [T in DayEntryType]: {
    seq: number;
    /** UTC. */ at: string;
    /** Milliseconds since the day began; while nobody led it, by the wall clock. */ t: number;
    type: T;
    /** As in the journal of a run; older game days lack it. */ hash?: string;
  } & DayBodies[T];
}[DayEntryType];

/** A day's journal always begins with its start. */
export function startOf(entries: readonly DayEntry[]): DayBodies["day.started"] {
  return entries[0] as DayEntry & { type: "day.started" };
}

/** What a day keeps of a run that was judged. */
export function dayRunOf({ run, verdict, slos, faults }: JudgedRun): DayRun {
  return {
    id: run.id,
    startedAt: run.startedAt,
    endedAt: run.endedAt,
    firstFaultAt: run.firstFaultAt,
    verdict: {
      value: verdict.value,
      ...(verdict.qualifications && { qualifications: verdict.qualifications }),
      exitCode: verdict.exitCode,
      headline: verdict.headline,
      ...(verdict.fields && { fields: verdict.fields }),
      ...(verdict.figure && { figure: verdict.figure }),
    },
    slos: slos.map(({ name, verdict: value, objective, measured, margin, reason }) => ({
      name,
      verdict: value,
      objective,
      measured,
      margin,
      reason,
    })),
    ended: run.outcome !== null,
    open: faults.filter(({ open }) => open).map(({ id }) => id),
  };
}

export interface Answer {
  readonly who: string;
  readonly go: boolean;
  readonly why: string;
}

const goWords = /^(?:go|yes|y)(?![\w-])[\s,:;.-]*(.*)$/is;
const noGoWords = /^(?:no[- ]?go|no|n)(?![\w-])[\s,:;.-]*(.*)$/is;

/** Parses `go` or `no-go, the dashboards are red`; undefined for anything else. */
export function readSaying(text: string): Omit<Answer, "who"> | undefined {
  const said = text.trim();
  const no = noGoWords.exec(said);
  if (no) return { go: false, why: no[1]!.trim() };
  const yes = goWords.exec(said);
  return yes ? { go: true, why: yes[1]!.trim() } : undefined;
}

/** Parses a name, optionally with an answer: `kim: no-go`. Undefined without a name. */
export function readName(text: string): { readonly who: string; readonly said?: Omit<Answer, "who"> } | undefined {
  const [name = "", ...rest] = text.split(":");
  const who = name.trim();
  if (who === "") return undefined;
  const said = rest.length > 0 ? readSaying(rest.join(":")) : undefined;
  return said ? { who, said } : { who };
}

/** Each person's latest answer: answering again overrides the earlier one. */
export function lastAnswers(answers: readonly Answer[]): Answer[] {
  return [...new Map(answers.map((answer) => [answer.who.toLowerCase(), answer])).values()];
}

/** At least one go, and no no-go. */
export function isGo(answers: readonly Answer[]): boolean {
  const last = lastAnswers(answers);
  return last.length > 0 && last.every(({ go }) => go);
}

/** Append-only, with one writer. Its lines are hashed like those of a run's journal. */
export interface DayJournal {
  readonly folder: string;
  /** Including those from before it was reopened. */
  readonly entries: readonly DayEntry[];
  /** Resolves after fsync, as entries are few. Throws ExpectedError if the write fails. */
  append<T extends DayEntryType>(type: T, body: DayBodies[T]): Promise<void>;
  close(): Promise<void>;
}

interface DayJournalOptions {
  readonly folder: string;
  readonly clock: Clock;
  readonly mask: Pick<Mask, "data">;
  /** Continues the existing journal. */
  readonly again?: boolean;
}

export async function openDay({ folder, clock, mask, again = false }: DayJournalOptions): Promise<DayJournal> {
  const path = join(folder, dayFileName);
  let entries: DayEntry[] = [];
  let sink: JournalSink;
  try {
    if (again) entries = await readDay(folder);
    sink = await (again ? openAgain : openFile)(path);
  } catch (error) {
    if (error instanceof ExpectedError) throw error;
    throw new ExpectedError(`${path} can't be ${again ? "resumed" : "made"}: ${messageOf(error)}`, undefined, {
      cause: error,
    });
  }
  const last = entries.at(-1);
  const beganMs = clock.now() - (last ? last.t + Math.max(0, clock.wall() - Date.parse(last.at)) : 0);
  const lineOf = hashedLines(sink.before);
  const write = async (entry: DayEntry): Promise<void> => {
    try {
      await sink.write(lineOf(entry));
      await sink.sync();
      // Writing to a deleted file succeeds.
      await access(path);
    } catch (error) {
      throw new ExpectedError(
        `${path} can't be written: ${messageOf(error)}; the day goes no further`,
        exitCodes.inconclusive,
        { cause: error },
      );
    }
  };
  let writing: Promise<void> = Promise.resolve();
  return {
    folder,
    entries,
    append: (type, body) =>
      writeRecord(body, mask, (safe) => {
        const entry = {
          seq: (entries.at(-1)?.seq ?? -1) + 1,
          at: new Date(clock.wall()).toISOString(),
          t: Math.round(clock.now() - beganMs),
          type,
          ...safe,
        } as unknown as DayEntry;
        entries.push(entry);
        return (writing = writing.then(() => write(entry)));
      }),
    close: () => sink.close(),
  };
}

/**
 * Reads the journal in a day's folder, skipping duplicate lines and a truncated last one.
 *
 * @throws ExpectedError when it is missing, or not a day's journal
 */
export async function readDay(folder: string): Promise<DayEntry[]> {
  const path = join(folder, dayFileName);
  let text: string;
  try {
    text = await readFile(path, "utf8");
  } catch (error) {
    throw new ExpectedError(`${path} can't be read: ${messageOf(error)}; give the folder of a game day`, undefined, {
      cause: error,
    });
  }
  const once = new Map(parseJournal(text, path).map((entry) => [JSON.stringify(entry), entry]));
  const entries = [...once.values()] as unknown as DayEntry[];
  if (entries[0]?.type !== "day.started")
    throw new ExpectedError(`${path} does not begin with day.started: there is nothing to report`);
  return entries;
}
