import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { constants, getPriority, setPriority } from "node:os";
import { basename, join, resolve } from "node:path";
import { stopWords } from "../../reports/words/stop.ts";
import { wallWords } from "../../reports/words/status.ts";
import { judgeDay, progressOf, readDay } from "../../runner/campaigns/index.ts";
import { exitCodes, ExpectedError, ignoreError, messageOf, realClock } from "../../runner/core/index.ts";
import {
  firstEntry,
  followJournal,
  isRunId,
  journalFileName,
  partsOfRunName,
  type Entry,
} from "../../runner/journal/index.ts";
import { recordedHistories } from "../../runner/judging/index.ts";
import { runNames } from "../../runner/recovery/index.ts";
import { readGateProgress } from "../results/gate-record.ts";
import { liveOutput } from "../live/output.ts";
import type { OptionsOf } from "../options.ts";
import { chooseEnvironment } from "../platform/environment-file.ts";
import { recordsIn, withStores } from "../platform/locks.ts";
import { fullText, reportOf } from "../results/judged-run.ts";
import { platformWords } from "../terminal/arguments.ts";
import { noSuchRun } from "../terminal/mistyped.ts";
import { print } from "../terminal/output.ts";
import { stopSignals, thisProgram } from "../terminal/processes.ts";
import type { watch } from "./command.ts";
import { serveWall } from "./server.ts";
import { createWall, type Wall } from "./wall.ts";

type WatchOptions = OptionsOf<typeof watch>;

const nowEveryMs = 500;
const pictureEveryMs = 1_000;
/** Judging a long run takes a while: it gets at most this share of the time. */
const judgingPart = 0.1;

/**
 * Follows a run's journal: on the terminal until it ends, or as a page until interrupted. Returns 0 however the run
 * ended.
 */
export async function watchCommand(run: string | undefined, options: WatchOptions): Promise<number> {
  // The run has priority. Only root may raise one that is lower already.
  setPriority(Math.max(getPriority(), constants.priority.PRIORITY_BELOW_NORMAL));
  const stop = new AbortController();
  for (const signal of stopSignals) process.on(signal, () => stop.abort());
  if (options.serve === undefined) await onTerminal(await folderOf(run, options.out), options, stop);
  else
    await onPage(run === undefined ? undefined : await folderOf(run, options.out), options.serve, options, stop.signal);
  return exitCodes.held;
}

async function onTerminal(
  folder: string,
  { json = false, verbose }: WatchOptions,
  stop: AbortController,
): Promise<void> {
  const live = await liveOutput(process.stdout, { json, verbose });
  let entries: Entry[] = [];
  for await (const followed of followJournal(join(folder, journalFileName), {
    clock: realClock,
    signal: stop.signal,
  })) {
    if (followed.again) entries = [];
    for (const entry of followed.entries) {
      entries.push(entry);
      live.onEntry(entry);
    }
    if (entries.some(({ type }) => type === "run.ended")) stop.abort();
  }
  live.end();
  const ended = entries.some(({ type }) => type === "run.ended");
  if (ended && !json) process.stdout.write(await fullText((await reportOf(folder)).run, process.stdout, [folder]));
}

const lookEveryMs = 1_000;

/** @param fixed the requested run; undefined follows each current run in turn */
async function onPage(
  fixed: string | undefined,
  port: number,
  options: WatchOptions,
  signal: AbortSignal,
): Promise<void> {
  const environment = (await chooseEnvironment(options))?.environment.name;
  let wall = createWall(realClock);
  const token = randomBytes(16).toString("hex");
  const stop = (): string => {
    const run = wall.run();
    if (run === undefined) return wallWords.notBegun;
    const asked = wall;
    const [node, ...program] = thisProgram();
    const child = spawn(node!, [...program, "stop", "--run", run, ...platformWords(options)], {
      stdio: ["ignore", "pipe", "pipe"],
    });
    let said = "";
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding("utf8").on("data", (text: string) => asked.saidOfStop((said += text)));
    child.on("error", (error) => asked.saidOfStop(`firedrill stop could not be started: ${messageOf(error)}`));
    return stopWords.asking(run);
  };
  const server = await serveWall({ port, token, stop });
  print(
    `watching ${fixed ?? `${environment === undefined ? "the newest run" : environment}, drill after drill`}\n\n  http://127.0.0.1:${server.port}${server.path}\n\ntoken for the stop button: ${token}`,
  );

  let changed = true;
  let nextPictureMs = 0;
  const show = (): void => {
    server.send("now", wall.now());
    if (!changed || realClock.now() < nextPictureMs) return;
    changed = false;
    const startMs = realClock.now();
    const picture = wall.picture();
    const tookMs = realClock.now() - startMs;
    nextPictureMs = realClock.now() + Math.max(pictureEveryMs, tookMs / judgingPart);
    if (picture !== undefined) server.send("picture", picture);
  };
  const follow = async (folder: string, until: AbortSignal): Promise<void> => {
    for await (const followed of followJournal(join(folder, journalFileName), { clock: realClock, signal: until })) {
      const recorded = followed.entries.filter((entry) => entry.type === "history");
      wall.take(followed, await recordedHistories(folder, { recorded }));
      changed = true;
    }
  };
  const timer = setInterval(show, nowEveryMs);
  try {
    let folder = fixed;
    while (!signal.aborted) {
      const over = new AbortController();
      const until = AbortSignal.any([signal, over.signal]);
      const next =
        fixed === undefined
          ? lookFor(folder, { out: options.out, environment, wall }, until).finally(() => over.abort())
          : fixed;
      [folder] = await Promise.all([next, folder === undefined ? undefined : follow(folder, until)]);
      if (signal.aborted) return;
      wall = createWall(realClock);
      nextPictureMs = 0;
    }
  } finally {
    clearInterval(timer);
    await server.close();
  }
}

interface Look {
  readonly out: string;
  readonly environment: string | undefined;
  readonly wall: Wall;
}

async function lookFor(
  folder: string | undefined,
  { out, environment, wall }: Look,
  signal: AbortSignal,
): Promise<string | undefined> {
  const newerRun = newerRunFinder(folder, out, environment);
  for (;;) {
    if (signal.aborted) return folder;
    wall.comes(await campaignNow(out));
    const next = (await lockHolder(environment)) ?? (await newerRun());
    if (next !== undefined && next !== folder) return next;
    await realClock.sleep(lookEveryMs, signal).catch(() => undefined);
  }
}

async function folderOf(run: string | undefined, out: string): Promise<string> {
  if (run === undefined) {
    const newest = await newerRunFinder(undefined, out)();
    if (newest === undefined)
      throw new ExpectedError(`there is no run in ${out}; start one with firedrill run, or name its folder with --out`);
    return newest;
  }
  const found = [resolve(run), resolve(out, run)].find((folder) => existsSync(join(folder, journalFileName)));
  if (found === undefined) throw noSuchRun(run, out);
  return found;
}

/** The folder of the run that holds a named environment's lock on this machine. */
async function lockHolder(environment: string | undefined): Promise<string | undefined> {
  const held = environment === undefined ? [] : await withStores({}, recordsIn);
  const underWay = held
    .filter(({ record }) => record.environment === environment && existsSync(join(record.folder, journalFileName)))
    .toSorted((a, b) => (a.record.since < b.record.since ? 1 : -1));
  return underWay[0]?.record.folder;
}

/**
 * Returns a search for the newest run in `out`, of the environment if one is named.
 * @param shown the folder of the run being shown, which stays until a newer one begins
 */
export function newerRunFinder(
  shown: string | undefined,
  out: string,
  environment?: string,
): () => Promise<string | undefined> {
  // There may be thousands, and this is asked each second.
  const ofOthers = new Set<string>();
  return async () => {
    for (const name of (await runNames(out)).filter(isRunId)) {
      if (shown !== undefined && name <= basename(shown)) break;
      const folder = resolve(out, name);
      if (ofOthers.has(name) || !existsSync(join(folder, journalFileName))) continue;
      if (environment === undefined) return folder;
      const first = firstEntry(folder);
      if (first?.type !== "run.started") continue;
      if (first.environment.name === environment) return folder;
      ofOthers.add(name);
    }
    return undefined;
  };
}

/** The game day or gate in progress, and its next drill; empty if there is none. */
async function campaignNow(out: string): Promise<string> {
  // By their names: there may be thousands of runs, and this is asked each second.
  for (const name of (await runNames(out)).filter((one) =>
    ["gate", "gameday"].includes(partsOfRunName(one)?.drill ?? ""),
  )) {
    const folder = join(out, name);
    // A day that has only just begun may have an incomplete first line.
    if (existsSync(join(folder, "day.ndjson")))
      return (await ignoreError((error) => error instanceof ExpectedError, dayNow(folder))) ?? "";
    const gate = readGateProgress(folder);
    if (gate) {
      return existsSync(join(folder, "gate.json")) ? "" : wallWords.gate(gate);
    }
  }
  return "";
}

async function dayNow(folder: string): Promise<string> {
  const entries = await readDay(folder);
  const { day, drills } = judgeDay(entries);
  const started = entries[0];
  if (day.outcome !== null || started?.type !== "day.started") return "";
  const { next, cutOff } = progressOf(entries);
  const { steps } = started;
  const coming = steps
    .slice(cutOff && cutOff.step >= next ? cutOff.step + 1 : next)
    .find(({ kind }) => kind === "drill");
  const step = Math.min(steps.length, (cutOff?.step ?? next) + 1);
  return wallWords.day({
    title: day.title,
    step,
    steps: steps.length,
    done: drills.filter(({ state }) => state === "run").length,
    all: drills.length,
    next: coming?.kind === "drill" ? coming.title : undefined,
  });
}
