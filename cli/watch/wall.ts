import { inWords } from "../../reports/words/report.ts";
import { chartsMarkup, nextLimit, nowMarkup, phaseWord, slosMarkup, type WallState } from "../../reports/wall/wall.ts";
import { lastSeenInWords } from "../../reports/words/live.ts";
import { wallWords } from "../../reports/words/status.ts";
import type { Clock } from "../../runner/core/index.ts";
import type { Entry, Followed } from "../../runner/journal/index.ts";
import { judge, type JudgedRun, type JudgeOptions } from "../../runner/judging/index.ts";
import { follow, newProgress } from "../live/progress.ts";
import { lookOf } from "../../reports/words/looks.ts";
import { fieldList } from "../../reports/fields/render.ts";

/** Warn after this long without an entry; probe results are written more often. Milliseconds. */
const silentAfterMs = 10_000;

export interface Wall {
  take(followed: Followed, recorded?: JudgeOptions["recorded"]): void;
  now(): string;
  /** Objectives and charts, as JSON; undefined before there is anything to judge. Takes longer, the longer the run. */
  picture(): string | undefined;
  comes(text: string): void;
  saidOfStop(text: string): void;
  run(): string | undefined;
}

export function createWall(clock: Clock): Wall {
  let progress = newProgress();
  let entries: Entry[] = [];
  let heardMs = clock.now();
  let stopSaid = "";
  let recorded: NonNullable<JudgeOptions["recorded"]> = new Map();

  /** The latest judgement: judging is slower than following, so it lags behind on a long run. */
  let judged: JudgedRun | undefined;
  let coming = "";

  const state = (): WallState => {
    const recoveries = new Map(judged?.waterfall.map((recovery) => [recovery.target, recovery]) ?? []);
    return {
      phase: progress.phase,
      measures: progress.measures,
      faults: [...progress.faults].map(([id, fault]) => ({ id, ...fault })),
      missing: [...progress.missing].flatMap(([name, last]) => {
        const recovery = recoveries.get(name);
        if (recovery && (recovery.whole !== null || recovery.forGood !== undefined)) return [];
        return [
          {
            name,
            last: lastSeenInWords(last),
            waitsFor: recovery?.steps.find(({ at, step }) => at === null && step !== "SLO met")?.step,
          },
        ];
      }),
      streams: [...progress.streams].map(([name, { value, why, isAlert }]) => ({
        name,
        value,
        why,
        ...(isAlert && { isAlert }),
      })),
      ended: progress.ended !== undefined,
    };
  };
  /** Judged times count from the first fault. */
  const limitNow = (): ReturnType<typeof nextLimit> => {
    const limit = judged ? nextLimit(judged, badProbes(judged)) : null;
    return limit && { ...limit, atMs: limit.atMs + (progress.firstFaultMs ?? 0) };
  };
  const badProbes = (run: JudgedRun): Set<string> =>
    new Set(
      run.probes
        .filter(({ streams }) => streams.some(({ name }) => progress.streams.get(name)?.value === "b"))
        .map(({ name }) => name),
    );

  return {
    take({ entries: added, again }, more = new Map()) {
      if (again) {
        progress = newProgress();
        entries = [];
        recorded = new Map();
        judged = undefined;
      }
      recorded = new Map([...recorded, ...more]);
      for (const entry of added) {
        entries.push(entry);
        follow(progress, entry);
      }
      heardMs = clock.now();
    },
    now() {
      const seen = state();
      const quietMs = clock.now() - heardMs;
      // A verdict only counts once the whole run has been judged.
      const verdict = seen.ended && judged && judged.run.outcome !== null ? judged : undefined;
      return JSON.stringify({
        title: progress.title || "waiting for a run",
        place: [progress.drill, progress.environment && `in ${progress.environment}`, progress.run]
          .filter(Boolean)
          .join(" · "),
        coming,
        phase: verdict ? lookOf(verdict.verdict).label : phaseWord(seen),
        headline: verdict?.verdict.summary ?? "",
        fields: fieldList(verdict?.verdict.fields)?.text ?? "",
        figure: verdict?.verdict.figure ?? null,
        limit: seen.ended ? null : limitNow(),
        clock: {
          runMs: entries.length === 0 ? null : progress.lastMs + (seen.ended ? 0 : quietMs),
          zeroMs: progress.firstFaultMs ?? null,
          ended: seen.ended,
        },
        silent: !seen.ended && entries.length > 0 && quietMs > silentAfterMs ? wallWords.silent(quietMs) : "",
        now: nowMarkup(seen).text,
        stopSaid,
      });
    },
    picture() {
      if (!entries.some(({ type }) => type === "run.started")) return undefined;
      judged = inWords(judge(entries, { recorded }));
      return JSON.stringify({ slos: slosMarkup(judged, badProbes(judged)).text, charts: chartsMarkup(judged).text });
    },
    comes(text) {
      coming = text;
    },
    saidOfStop(text) {
      stopSaid = text;
    },
    run: () => progress.run || undefined,
  };
}
