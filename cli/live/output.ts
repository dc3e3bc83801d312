import { expectsAlert } from "../../scenarios/alerts.ts";
import { sentenceLines } from "../../reports/terminal/columns.ts";
import { lineTeller, phaseLine, stamped, turnLine, type Turn } from "../../reports/words/live.ts";
import { visible } from "../../reports/escaping/untrusted.ts";
import { hashedLines, type Entry } from "../../runner/journal/index.ts";
import { loadColours } from "../terminal/colours.ts";
import { isPlainTerminal } from "../terminal/output.ts";
import { drawBoard } from "./board.ts";
import { follow, newProgress, outlookOf, type Progress } from "./progress.ts";

export interface LiveOutput {
  onEntry(entry: Entry): void;
  end(): void;
}

interface LiveOptions {
  readonly json?: boolean | undefined;
  readonly verbose?: boolean | undefined;
}

const redrawEveryMs = 250;

/**
 * On a terminal, the main events as lines above a board that updates in place; only the lines where nothing may be
 * redrawn, as for a screen reader. On a pipe, every line.
 */
export async function liveOutput(
  out: NodeJS.WriteStream,
  { json, verbose = false }: LiveOptions,
  variables = process.env,
): Promise<LiveOutput> {
  if (json) return { onEntry: (entry) => void out.write(`${JSON.stringify(entry)}\n`), end() {} };
  if (!out.isTTY) return lines(out);
  const progress = newProgress();
  const isPlain = isPlainTerminal(variables);
  const linesOf = terminalLog(progress, { verbose, isPlain });
  if (!isPlain) return board(out, progress, linesOf);
  return { onEntry: (entry) => linesOf(entry).forEach((line) => out.write(`${line}\n`)), end() {} };
}

/** Prints a journal's lines exactly as in its file, so it must get every entry from the first on. */
export function journalLines(out: NodeJS.WriteStream): LiveOutput {
  const lineOf = hashedLines();
  return { onEntry: (entry) => void out.write(lineOf(entry)), end() {} };
}

function lines(out: NodeJS.WriteStream): LiveOutput {
  const progress = newProgress();
  const tellOutages = outageTeller();
  const tellLine = lineTeller();
  return {
    onEntry(entry) {
      follow(progress, entry);
      // After a fault, outages are expected. Before one, or during the work of others, they are news.
      if (progress.measures || progress.firstFaultMs === undefined)
        for (const turn of tellOutages(entry)) out.write(`${entry.at}  ${visible(turnLine(turn))}\n`);
      const line = tellLine(entry, progress.firstFaultMs, progress.measures);
      if (line !== undefined) out.write(`${line}\n`);
    },
    end() {},
  };
}

function terminalLog(
  progress: Progress,
  { verbose, isPlain }: { verbose: boolean; isPlain: boolean },
): (entry: Entry) => string[] {
  const tellLine = lineTeller("time");
  const tellOutages = outageTeller();
  const tookEffect = new Set<string>();
  const isMainEvent = (entry: Entry): boolean => {
    // Only the first target to show a fault's effect is reported, and any that doesn't show it.
    if (entry.type === "fault.effect" && entry.took)
      return !tookEffect.has(entry.fault) && Boolean(tookEffect.add(entry.fault));
    return !["milestone", "phase", "fault.injected", "blind"].includes(entry.type);
  };
  return (entry) => {
    follow(progress, entry);
    const stamp = (said: string): string => stamped(said, entry, progress.firstFaultMs, "time");
    if (isPlain && entry.type === "phase")
      return [stamp(phaseLine(entry.phase, progress.measures, outlookOf(progress, entry.t)))];
    const line = tellLine(entry, progress.firstFaultMs, progress.measures);
    const turns = tellOutages(entry).map((turn) => stamp(turnLine(turn)));
    return line !== undefined && (verbose || isMainEvent(entry)) ? [line] : turns;
  };
}

async function board(
  out: NodeJS.WriteStream,
  progress: Progress,
  linesOf: (entry: Entry) => string[],
): Promise<LiveOutput> {
  const [{ createLogUpdate }, chalk] = await Promise.all([import("log-update"), loadColours()]);
  const update = createLogUpdate(out);
  let lastEntry = { runMs: 0, heardMs: performance.now() };
  const log: string[] = [];
  const draw = (): void => {
    const nowMs = lastEntry.runMs + (progress.ended === undefined ? performance.now() - lastEntry.heardMs : 0);
    const columns = out.columns || 80;
    if (log.length > 0) {
      update.clear();
      out.write(
        `${log
          .splice(0)
          // Further lines of an entry are its commands, and what follows them.
          .map((entry) =>
            entry.replace(/^.*/, (line) => (line.length > columns ? sentenceLines(line, columns).join("\n") : line)),
          )
          .join("\n")}\n`,
      );
    }
    update(`\n${drawBoard(progress, nowMs, { columns, rows: (out.rows || 24) - 2 }, chalk)}`);
  };
  const timer = setInterval(draw, redrawEveryMs);
  const restoreErrors = process.stderr.isTTY ? beforeWrites(process.stderr, () => update.clear()) : undefined;
  return {
    onEntry(entry) {
      log.push(...linesOf(entry));
      lastEntry = { runMs: entry.t, heardMs: performance.now() };
    },
    end() {
      clearInterval(timer);
      restoreErrors?.();
      draw();
      update.done();
    },
  };
}

/**
 * Text on standard error goes above the board, or the next redraw would erase it. Returns a function that stops this.
 */
export function beforeWrites(stream: NodeJS.WriteStream, clear: () => void): () => void {
  const write = stream.write.bind(stream) as (...args: unknown[]) => boolean;
  stream.write = (...args: unknown[]) => {
    // log-update hides the cursor through this stream, at every redraw.
    if (String(args[0]).includes("\n")) clear();
    return write(...args);
  };
  return () => void (stream.write = write);
}

/** A shorter good spell between two bad answers doesn't end an outage: a flapping service is reported once. */
const backForMs = 1_000;

interface Outage {
  readonly fromMs: number;
  /** The first good answer since the last bad one. */
  goodMs: number | undefined;
}

/** Reports an outage at its first bad answer, and again once the service has been back for a second. */
export function outageTeller(): (entry: Entry) => Turn[] {
  const down = new Map<string, Outage>();
  let drill: Parameters<typeof expectsAlert>[0] = { slos: [] };
  return (entry) => {
    if (entry.type === "run.started") drill = entry.scenario;
    if (entry.type !== "observations") return [];
    const said: Turn[] = [];
    for (const [startMs, endMs, value, why] of entry.raw) {
      const known = down.get(entry.stream);
      if (value === "b") {
        if (known) known.goodMs = undefined;
        else {
          down.set(entry.stream, { fromMs: startMs, goodMs: undefined });
          said.push({ stream: entry.stream, why: why ?? "" });
        }
      } else if (value === "g" && known) {
        known.goodMs ??= endMs;
        if (endMs - known.goodMs < backForMs) continue;
        down.delete(entry.stream);
        said.push({ stream: entry.stream, downMs: known.goodMs - known.fromMs });
      }
    }
    return expectsAlert(drill, entry.probe) ? said.map((turn) => ({ ...turn, isAlert: true })) : said;
  };
}
