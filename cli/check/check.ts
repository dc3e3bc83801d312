import { findingInWords, operationLines } from "../../reports/words/findings.ts";
import { counterexamplesOf } from "../../reports/data/counterexamples.ts";
import { budgetOf, loadChecks, type Budget, type Finding, type ReadHistory } from "../../runner/consistency/index.ts";
import { exitCodes, ExpectedError, realClock, type ExitCode } from "../../runner/core/index.ts";
import type { JudgedFinding } from "../../runner/judging/index.ts";
import { givenDuration } from "../terminal/arguments.ts";
import { print, printJson } from "../terminal/output.ts";
import { writeOutputFile } from "../terminal/output-file.ts";
import type { OptionsOf } from "../options.ts";
import type { check as declared } from "./command.ts";

type CheckOptions = OptionsOf<typeof declared>;

/** @returns 0 if the history is linearizable and nothing else is wrong, 1 if not, 4 if that is unknown */
export async function checkCommand(path: string, options: CheckOptions): Promise<ExitCode> {
  const budget = budgetOf(realClock, givenDuration("--within", options.within), parseSize(options.memory));
  const { readHistory } = await loadChecks();
  const read = await readHistory(path, options.format, budget);
  const findings = (await judge(path, read, options, budget)).map(findingInWords);
  const broken = findings.find(({ counterexample }) => counterexample);
  if (options.json === true) printJson({ history: path, verdict: overall(findings), findings });
  else print(textOf(findings));
  if (options.svg !== undefined && broken?.counterexample) {
    const { counterexamplePicture } = await import("../../reports/page/counterexample.ts");
    await writeOutputFile(options.svg, counterexamplePicture(broken.counterexample));
    if (options.json !== true) print(`diagram written to ${options.svg}`);
  }
  return { held: exitCodes.held, broken: exitCodes.broken, unknown: exitCodes.inconclusive }[overall(findings)];
}

async function judge(
  path: string,
  read: ReadHistory,
  { model, initial }: CheckOptions,
  budget: Budget,
): Promise<readonly Finding[]> {
  const { checkEtcd, judgePlain } = await loadChecks();
  if (read.kind === "unknown") return [{ check: "linearizability", verdict: "unknown", basis: read.why }];
  if (read.kind === "etcd") {
    if (model !== undefined && model !== "etcd")
      throw new ExpectedError(`${path} is a history of etcd; --model ${model} is for one without revisions`);
    if (initial !== undefined)
      throw new ExpectedError(`${path} is a history of etcd, which records its initial state; omit --initial`);
    return checkEtcd(read.history, budget);
  }
  if (model === "etcd") throw new ExpectedError(`${path} has no revisions; give --model register, cas-register or kv`);
  return [judgePlain(read.operations, model ?? read.usual, budget, initial)];
}

/** A check with no data (no watches, no leases) doesn't change the verdict of the others. */
function overall(findings: readonly JudgedFinding[]): Finding["verdict"] {
  if (findings.some(({ verdict }) => verdict === "broken")) return "broken";
  return findings[0]!.verdict;
}

function textOf(findings: readonly JudgedFinding[]): string {
  const words = { held: "held", broken: "BROKEN", unknown: "unknown" } as const;
  const lines: string[] = [];
  for (const counterexample of findings.flatMap(counterexamplesOf)) {
    lines.push(counterexample.says, ...operationLines(counterexample).map((line) => `  ${line}`), "");
  }
  const answer = { held: "linearizable", broken: "not linearizable", unknown: "unknown" }[findings[0]!.verdict];
  lines.push(...findings.map(({ check, verdict, says }) => `${words[verdict].padEnd(8)} ${check}: ${says}`), answer);
  return lines.join("\n");
}

const unitBytes = { KB: 1e3, MB: 1e6, GB: 1e9 } as const;

function parseSize(text: string): number {
  const match = /^(\d{1,9}(?:\.\d{1,3})?)(KB|MB|GB)$/.exec(text);
  if (!match) throw new ExpectedError(`--memory is "${text}"; give a size such as 512MB or 1GB`);
  return Number(match[1]) * unitBytes[match[2] as keyof typeof unitBytes];
}
