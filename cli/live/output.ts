import { lineTeller, turnLine } from "../../reports/words/live.ts";
import { visible } from "../../reports/words/untrusted.ts";
import { hashedLines, type Entry } from "../../runner/journal/index.ts";
import { outageTeller } from "./outages.ts";
import { drawBoard } from "./board.ts";
import { follow, newProgress } from "./progress.ts";

/** Shows a run as it happens. */
export interface LiveOutput {
  onEntry(entry: Entry): void;
  /** Leaves the last state on the screen. */
  end(): void;
}

const redrawEveryMs = 100;

/**
 * A view that updates in place on a terminal, plain lines on a pipe, with `json` entries as they were read from a
 * journal.
 *
 * @param out where it goes: standard output
 */
export async function liveOutput(out: NodeJS.WriteStream, json: boolean): Promise<LiveOutput> {
  if (json) return { onEntry: (entry) => void out.write(`${JSON.stringify(entry)}\n`), end() {} };
  return out.isTTY ? board(out) : lines(out);
}

/** Prints a journal's lines exactly as they are in its file: it must be given every entry, from the first on. */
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
      // In a drill, outages are expected; somebody watching the work of others wants to know at once.
      if (progress.measures)
        for (const turn of tellOutages(entry)) out.write(`${entry.at}  ${visible(turnLine(turn))}\n`);
      const line = tellLine(entry, progress.firstFaultMs);
      if (line !== undefined) out.write(`${line}\n`);
    },
    end() {},
  };
}

async function board(out: NodeJS.WriteStream): Promise<LiveOutput> {
  const [{ createLogUpdate }, { default: chalk }] = await Promise.all([import("log-update"), import("chalk")]);
  const update = createLogUpdate(out);
  const progress = newProgress();
  const originMs = performance.now();
  let lastEntry = { runMs: 0, heardMs: originMs };
  const draw = (): void => {
    const nowMs = lastEntry.runMs + (performance.now() - lastEntry.heardMs);
    update(drawBoard(progress, nowMs, out.columns || 80, chalk));
  };
  const timer = setInterval(draw, redrawEveryMs);
  return {
    onEntry(entry) {
      follow(progress, entry);
      lastEntry = { runMs: entry.t, heardMs: performance.now() };
    },
    end() {
      clearInterval(timer);
      draw();
      update.done();
    },
  };
}
