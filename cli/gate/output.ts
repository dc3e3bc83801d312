import type { Style } from "../../reports/format.ts";
import { annotations, stepSummary } from "../../reports/gate/github.ts";
import { endedLine, gateText, nameOfRun } from "../../reports/gate/text.ts";
import { selectionWords } from "../../reports/words/gate-selection.ts";
import { waitingFor, unhealthyInWords, verdictOf, whyOf } from "../../reports/words/gate.ts";
import { retryWords } from "../../reports/words/retries.ts";
import { visible } from "../../reports/escaping/untrusted.ts";
import type { GateDrill, GateResult, PlannedRun, Reporter } from "../../runner/campaigns/index.ts";
import { tellCi } from "../terminal/output.ts";
import { appendStepSummary } from "../terminal/step-summary.ts";

interface GateOutput extends Reporter<PlannedRun> {
  /** @param files those that the gate wrote, by their labels */
  printResult(result: GateResult, files: Readonly<Record<string, string>>): void;
}

export function textOutput(out: NodeJS.WriteStream, all: number, style: Style): GateOutput {
  const print = (line: string): void => void out.write(`${line}\n`);
  return {
    onBegin(run) {
      // Progress only matters when somebody is watching.
      if (out.isTTY) print(style.faint(`  ${nameOfRun(run)} …`));
    },
    onEnd: (run, done) => print(endedLine(run, done, all, style)),
    onRetry: (spoiled, count) => print(`  ${retryWords.starting(visible(nameOfRun(spoiled)), count)}`),
    onWait: (lacks) => print(style.faint(`  ${visible(waitingFor(lacks))}`)),
    printResult(result, files) {
      out.write(`\n${gateText(result, style)}`);
      const lines = Object.entries(files).map(([label, path]) => `${label}: ${path}\n`);
      if (lines.length > 0) out.write(`\n${lines.join("")}`);
    },
  };
}

export function jsonOutput(out: NodeJS.WriteStream): GateOutput {
  const print = (type: string, body: object): void => void out.write(`${JSON.stringify({ type, ...body })}\n`);
  const which = ({ drill, round, retry }: PlannedRun) => ({ drill: drill.id, round, retry });
  return {
    onBegin: (run) => print("run.begun", which(run)),
    onEnd(ended) {
      const { stalled, run, exitCode, startedAt, tookMs, judged } = ended;
      const slos = judged?.slos.map(({ name, verdict, measured, times }) => ({ name, verdict, measured, times })) ?? [];
      const { summary, fields } = verdictOf(ended);
      print("run.ended", {
        ...which(ended),
        stalled,
        run,
        exitCode,
        startedAt,
        tookMs,
        why: whyOf(ended),
        summary,
        fields,
        slos,
      });
    },
    onRetry: (spoiled, count) =>
      print("run.retry", { ...which(spoiled), ...count, replaces: spoiled.run, why: whyOf(spoiled) }),
    onWait: (lacks, environment) => print("waiting", { environment, lacks: lacks.map(unhealthyInWords) }),
    printResult({ runs, retried, notRun, ...rest }, files) {
      for (const { drill, round, why } of notRun) print("run.not-run", { drill: drill.id, round, why });
      const paths = Object.values(files);
      print("gate.ended", { ...rest, runs: runs.length, retried: retried.length, notRun: notRun.length, paths });
    },
  };
}

/** For `--plan`. */
export function printSelection(
  out: NodeJS.WriteStream,
  { suite, selected, notes }: Pick<GateResult, "suite" | "notes"> & { readonly selected: readonly GateDrill[] },
  json: boolean,
): void {
  const drills = selected.map(({ id, title, repeat }) => ({ id, title, repeat }));
  const lines = json
    ? [JSON.stringify({ type: "gate.planned", schemaVersion: 1, suite, drills, notes })]
    : [...notes, selectionWords.wouldRun(suite, drills.length), ...drills.map(selectionWords.drill)].map((line) =>
        visible(line),
      );
  out.write(`${lines.join("\n")}\n`);
}

/** On GitHub Actions: writes the step summary, and annotates the drills' lines with what broke. */
export function tellGitHub(result: GateResult, variables: NodeJS.ProcessEnv, out: NodeJS.WriteStream): void {
  appendStepSummary(variables, () => stepSummary(result));
  if (variables["GITHUB_ACTIONS"] === "true") for (const line of annotations(result)) tellCi(out, `${line}\n`);
}
