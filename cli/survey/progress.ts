import { plainStyle } from "../../reports/format.ts";
import { endedLine, progressBar } from "../../reports/survey/progress.ts";
import { waitingFor, whyOf } from "../../reports/words/gate.ts";
import { retryWords } from "../../reports/words/retries.ts";
import { visible } from "../../reports/escaping/untrusted.ts";
import {
  isZoneRun,
  zoneRunId,
  type PlannedRun,
  type Reporter,
  type SurveyCell,
  type SurveyPlan,
} from "../../runner/campaigns/index.ts";
import { realClock } from "../../runner/core/index.ts";
import { beforeWrites } from "../live/output.ts";
import { styleFor } from "../results/judged-run.ts";
import { isPlainTerminal, visibleLines } from "../terminal/output.ts";

interface ProgressInput {
  /** What is left to run. */
  readonly plan: SurveyPlan;
  /** Printed when the first cell starts. */
  readonly intro: string;
  /** One, except for a zone's run. */
  cellsOf(run: string): readonly SurveyCell[];
}

/** A line for each cell that has ended and, on a terminal, a progress bar below them. */
export async function surveyReporter(
  out: NodeJS.WriteStream,
  { plan, intro, cellsOf }: ProgressInput,
): Promise<Reporter<PlannedRun>> {
  const running = plan.cells.filter(({ entry }) => entry);
  const zones = plan.zoneOutage?.zones ?? [];
  const zonesMs = running.filter(isZoneRun).reduce((sum, { estimatedMs = 0 }) => sum + estimatedMs, 0);
  const runs = [
    ...running.filter((cell) => !isZoneRun(cell)),
    ...zones.map((zone) => ({ id: zoneRunId(zone), estimatedMs: zonesMs / zones.length })),
  ];
  const width = Math.max(...running.map(({ id }) => id.length));
  const style = (await styleFor(out)) ?? plainStyle;
  const redraws = out.isTTY && !isPlainTerminal(process.env);
  const update = redraws ? (await import("log-update")).createLogUpdate(out) : undefined;
  let done = 0;
  let current: { id: string; startMs: number } | undefined;
  const position = () => {
    const [first = 0, ...others] = runs.slice(done).map(({ estimatedMs = 0 }) => estimatedMs);
    const runningMs = current ? realClock.now() - current.startMs : 0;
    const leftMs = others.reduce((sum, one) => sum + one, Math.max(0, first - runningMs));
    return { done, all: runs.length, runningMs, leftMs };
  };
  const draw = (): void => update?.(style.faint(progressBar(position(), current?.id)));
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
      for (const cell of cellsOf(drill.id)) {
        const service = plan.services.find(({ id }) => id === cell.service)!;
        print(endedLine(cell, service, { ...position(), ...(redraws && { leftMs: 0 }) }, width, style));
      }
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
