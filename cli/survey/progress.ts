import { plainStyle } from "../../reports/format.ts";
import { waitingFor, whyOf } from "../../reports/words/gate.ts";
import { retryWords } from "../../reports/words/retries.ts";
import { progressWords } from "../../reports/words/survey-progress.ts";
import { visible } from "../../reports/words/untrusted.ts";
import type { GateEvent, SurveyCell, SurveyPlan } from "../../runner/campaigns/index.ts";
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
export async function surveyProgress(
  out: NodeJS.WriteStream,
  { plan, intro, cellOf }: ProgressInput,
): Promise<{ onEvent(event: GateEvent): void; end(): void }> {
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
  };
  const timer = update && setInterval(draw, 1_000);
  const restore = update && out !== process.stderr ? beforeWrites(process.stderr, () => update.clear()) : undefined;
  return {
    onEvent(event) {
      ({ done } = event);
      if (event.type === "waiting") print(style.faint(`  ${visible(waitingFor(event.lacks))}`));
      if (event.type === "retry")
        print(`  ${visible(`${retryWords.starting(event.spoiled.drill.id, event)}: ${whyOf(event.spoiled)}`)}`);
      if (event.type === "begun") {
        if (done === 0 && !event.planned.retry) print(`${visibleLines(intro)}\n`);
        current = { id: event.planned.drill.id, startMs: realClock.now() };
      }
      if (event.type === "ended") {
        current = undefined;
        const cell = cellOf(event.ended.drill.id);
        print(progressWords.ended(cell, { ...position(), ...(redraws && { leftMs: 0 }) }, width, style));
      }
      draw();
    },
    end() {
      clearInterval(timer);
      restore?.();
      update?.clear();
      update?.done();
    },
  };
}
