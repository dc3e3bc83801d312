import { plainStyle } from "../../reports/format.ts";
import { waitingFor, whyOf } from "../../reports/words/gate.ts";
import { retryWords } from "../../reports/words/retries.ts";
import { progressWords } from "../../reports/words/survey-progress.ts";
import { visible } from "../../reports/words/untrusted.ts";
import type { PlannedRun, Reporter, SurveyCell, SurveyPlan } from "../../runner/campaigns/index.ts";
import { realClock } from "../../runner/core/index.ts";
import { beforeWrites } from "../live/output.ts";
import { styleFor } from "../results/judged-run.ts";
import { isPlainTerminal, visibleLines } from "../terminal/output.ts";

interface ProgressInput {
  /** What is left to run. */
  readonly plan: SurveyPlan;
  /** Printed when the first cell starts. */
  readonly intro: string;
  cellOf(id: string): SurveyCell;
}

/** A line for each cell that has ended and, on a terminal, a progress bar below them. */
export async function surveyReporter(
  out: NodeJS.WriteStream,
  { plan, intro, cellOf }: ProgressInput,
): Promise<Reporter<PlannedRun>> {
  const cells = plan.cells.filter(({ entry }) => entry);
  const width = Math.max(...cells.map(({ id }) => id.length));
  const style = (await styleFor(out)) ?? plainStyle;
  const redraws = out.isTTY && !isPlainTerminal(process.env);
  const update = redraws ? (await import("log-update")).createLogUpdate(out) : undefined;
  let done = 0;
  let current: { id: string; startMs: number } | undefined;
  const position = () => {
    const [first = 0, ...others] = cells.slice(done).map(({ estimatedMs = 0 }) => estimatedMs);
    const runningMs = current ? realClock.now() - current.startMs : 0;
    const leftMs = others.reduce((sum, one) => sum + one, Math.max(0, first - runningMs));
    return { done, all: cells.length, runningMs, leftMs };
  };
  const draw = (): void => update?.(style.faint(progressWords.bar(position(), current?.id)));
  const print = (text: string): void => {
    update?.clear();
    out.write(`${text}\n`);
    draw();
  };
  const timer = update && setInterval(draw, 1_000);
  const restore = update && out !== process.stderr ? beforeWrites(process.stderr, () => update.clear()) : undefined;
  return {
    onBegin({ drill, retry }, doneNow) {
      done = doneNow;
      current = { id: drill.id, startMs: realClock.now() };
      if (done === 0 && !retry) print(`${visibleLines(intro)}\n`);
      draw();
    },
    onEnd({ drill }, doneNow) {
      done = doneNow;
      current = undefined;
      print(progressWords.ended(cellOf(drill.id), { ...position(), ...(redraws && { leftMs: 0 }) }, width, style));
    },
    onRetry: (spoiled, count) =>
      print(`  ${visible(`${retryWords.starting(spoiled.drill.id, count)}: ${whyOf(spoiled)}`)}`),
    onWait: (lacks) => print(style.faint(`  ${visible(waitingFor(lacks))}`)),
    onClose() {
      clearInterval(timer);
      restore?.();
      update?.clear();
      update?.done();
    },
  };
}
