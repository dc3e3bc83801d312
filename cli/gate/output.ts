import { plainStyle, type Style } from "../../reports/format.ts";
import { annotations, stepSummary } from "../../reports/gate/github.ts";
import { endedLine, gateText, nameOfRun } from "../../reports/gate/text.ts";
import { waitingFor, unhealthyInWords, whyOf } from "../../reports/words/gate.ts";
import { retryWords } from "../../reports/words/retries.ts";
import { visible } from "../../reports/words/untrusted.ts";
import type { GateEvent, GateResult } from "../../runner/campaigns/index.ts";
import { tellCi } from "../terminal/output.ts";
import { appendStepSummary } from "../terminal/step-summary.ts";
import { styleFor } from "../results/judged-run.ts";

/** The files that a gate wrote, by their labels. */
type GateFiles = Readonly<Partial<Record<"Result" | "Report" | "JUnit", string>>>;

interface GateOutput {
  onEvent(event: GateEvent): void;
  end(result: GateResult, files: GateFiles): void;
}

export async function gateOutput(
  out: NodeJS.WriteStream,
  { json, all }: { json: boolean; all: number },
): Promise<GateOutput> {
  return json ? jsonOutput(out) : textOutput(out, all, (await styleFor(out)) ?? plainStyle);
}

function textOutput(out: NodeJS.WriteStream, all: number, style: Style): GateOutput {
  const print = (line: string): void => void out.write(`${line}\n`);
  return {
    onEvent(event) {
      if (event.type === "ended") print(endedLine(event.ended, event.done, all, style));
      if (event.type === "retry") print(`  ${retryWords.starting(visible(nameOfRun(event.spoiled)), event)}`);
      if (event.type === "waiting") print(style.faint(`  ${waitingFor(event.lacks)}`));
      // Progress only matters when somebody is watching.
      if (event.type === "begun" && out.isTTY) print(style.faint(`  ${nameOfRun(event.planned)} …`));
    },
    end(result, files) {
      out.write(`\n${gateText(result, style)}`);
      const lines = Object.entries(files).map(([label, path]) => `${label}: ${path}\n`);
      if (lines.length > 0) out.write(`\n${lines.join("")}`);
    },
  };
}

function jsonOutput(out: NodeJS.WriteStream): GateOutput {
  const print = (type: string, body: object): void => void out.write(`${JSON.stringify({ type, ...body })}\n`);
  return {
    onEvent(event) {
      switch (event.type) {
        case "begun":
          return print("run.begun", {
            drill: event.planned.drill.id,
            round: event.planned.round,
            retry: event.planned.retry,
          });
        case "ended": {
          const { drill, round, retry, stalled, run, exitCode, startedAt, tookMs, judged } = event.ended;
          const slos =
            judged?.slos.map(({ name, verdict, measured, times }) => ({ name, verdict, measured, times })) ?? [];
          return print("run.ended", {
            drill: drill.id,
            round,
            retry,
            stalled,
            run,
            exitCode,
            startedAt,
            tookMs,
            why: whyOf(event.ended),
            slos,
          });
        }
        case "retry": {
          const { spoiled, retry, of } = event;
          return print("run.retry", {
            drill: spoiled.drill.id,
            round: spoiled.round,
            retry,
            of,
            replaces: spoiled.run,
            why: whyOf(spoiled),
          });
        }
        case "waiting":
          return print("waiting", { environment: event.environment, lacks: event.lacks.map(unhealthyInWords) });
      }
    },
    end({ runs, retried, notRun, ...rest }, files) {
      for (const { drill, round, why } of notRun) print("run.not-run", { drill: drill.id, round, why });
      const paths = Object.values(files);
      print("gate.ended", { ...rest, runs: runs.length, retried: retried.length, notRun: notRun.length, paths });
    },
  };
}

/** On GitHub Actions: writes the step summary, and annotates the drills' lines with what broke. */
export function tellGitHub(result: GateResult, variables: NodeJS.ProcessEnv, out: NodeJS.WriteStream): void {
  appendStepSummary(variables, () => stepSummary(result));
  if (variables["GITHUB_ACTIONS"] === "true") for (const line of annotations(result)) tellCi(out, `${line}\n`);
}
