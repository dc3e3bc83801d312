// Surveys a namespace as a user would, pastes each printed fix and check, and compares all with what was planted.
import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { resolve } from "node:path";
import { usualEnvironmentFile } from "../../../cli/options.ts";
import type { Cause, SurveyCell, SurveyResult } from "../../../runner/campaigns/index.ts";
import type { Dependency } from "../../../runner/campaigns/survey/dependencies/dependency.ts";
import { quoted } from "../../../scenarios/shell.ts";
import { main } from "../../e2e/firedrill.ts";
import { put, textAt } from "../../scratch.ts";
import { createNamespace, newUser } from "../cluster/index.ts";
import type { User } from "../cluster/user.ts";

export interface ExpectedService {
  /** Absent if it is sound. */
  readonly cause?: Cause["code"];
  /** Other true names for the same weakness: a pod without a probe is both ready too early and ready when it hangs. */
  readonly also?: readonly Cause["code"][];
  /** No command can safely fix it, so none may be printed. */
  readonly onlyAdvice?: true;
  readonly dependencies?: Readonly<Record<string, Dependency["strength"]>>;
}

export interface NamespaceDescription {
  objects(namespace: string): readonly object[];
  /** By the name of each workload. */
  readonly expected: Readonly<Record<string, ExpectedService>>;
  /** The workloads or cells to survey. Default: all. */
  readonly only?: readonly string[];
}

/**
 * With FIREDRILL_TEST_KEEP=<folder>, the runs and all output are kept there.
 *
 * @param args more for `firedrill survey`
 * @throws with all mismatches
 */
export async function expectSurvey(
  { objects, expected, only }: NamespaceDescription,
  ...args: string[]
): Promise<void> {
  const namespace = await createNamespace("survey", { labels: { drills: "allowed" } });
  await namespace.apply(...objects(namespace.name));
  const workloads = await namespace.kubectl("get", "deployments,statefulsets,daemonsets", "--output=name");
  for (const ref of workloads.trim().split("\n")) await namespace.kubectl("rollout", "status", ref, "--timeout=5m");

  const user = newUser();
  await user.expectExit(0, "init", "--namespace", namespace.name);
  if (args.includes("--dependencies")) {
    // All pods of a workload lose a dependency together.
    const environment = textAt(user.folder, usualEnvironmentFile);
    user.write(usualEnvironmentFile, environment.replace(/podsOfWorkload: \S*50%["']?/, "podsOfWorkload: all"));
  }
  const out = resolve(process.env["FIREDRILL_TEST_KEEP"] ?? user.folder, namespace.name);
  const words = ["firedrill", "survey", "--namespace", namespace.name, "--out", out, ...args];
  words.push(...(only ?? []).map((name) => `--only=${name}`));
  const surveyed = Object.entries(expected).filter(([name]) => only?.some((one) => one.split("/")[0] === name) ?? true);
  const { result, output } = await survey(user, out, words.map(quoted).join(" "));
  const mismatches = [
    ...(result.exitCode === exitCodeFor(surveyed.map(([, service]) => service))
      ? []
      : [`the survey's exit code is ${result.exitCode}`]),
    ...result.services.filter(({ id }) => !(id in expected)).map(({ id }) => `${id} is no workload`),
    ...surveyed.flatMap(([name, service]) => [
      ...causeMismatches(name, service, result),
      ...(args.includes("--dependencies") ? dependencyMismatches(name, service, result) : []),
    ]),
  ];

  const fixable = result.cells.filter(({ service, causes }) => causes.length > 0 && !expected[service]?.onlyAdvice);
  const unchecked = new Set(fixable.map(({ id }) => id));
  // Two causes of one cell share their commands.
  const fixes = new Map(printedFixes(output).map((fix) => [JSON.stringify(fix), fix]));
  for (const { commands, check } of fixes.values()) {
    if (commands.length === 0) continue;
    try {
      for (const command of commands) await user.shell(`timeout 300 sh -c ${quoted(command)}`);
      for (const cell of selected((await survey(user, out, check)).result)) {
        unchecked.delete(cell.id);
        if (cell.state !== "held") mismatches.push(`after its fix, ${describeCell(cell)}`);
      }
    } catch (error) {
      mismatches.push(String(error));
    }
  }
  mismatches.push(...[...unchecked].map((id) => `${id} was not fixed and checked`));
  assert.ok(mismatches.length === 0, `${mismatches.join("\n")}\n\n${output}`);
}

function exitCodeFor(services: readonly ExpectedService[]): number {
  if (services.some(({ cause }) => cause !== undefined)) return 1;
  return services.some(({ dependencies = {} }) => Object.values(dependencies).includes("not-exercised")) ? 4 : 0;
}

/** Runs a line that begins with `firedrill survey`, and whose `--out` is `out`. */
export async function survey(user: User, out: string, line: string): Promise<{ result: SurveyResult; output: string }> {
  const results = () => globSync("*/survey.json", { cwd: out });
  const before = results();
  const program = quoted(main);
  // The exit code is in the result.
  const output = await user.shell(`firedrill() { node ${program} "$@" --yes; }; ${line} 2>&1 || true`);
  put(out, `output-${before.length}.txt`, `$ ${line}\n${output}`);
  const file = results().find((one) => !before.includes(one));
  assert.ok(file, `${line} left no result:\n${output}`);
  return { result: JSON.parse(textAt(out, file)) as SurveyResult, output };
}

export function printedFixes(output: string): { commands: string[]; check: string }[] {
  return [...output.matchAll(/^ +fix +(.*?)^ +check +(firedrill [^\n]*)/gms)].map(([, fix, check]) => ({
    commands: fix!.match(/(?<=^ *)kubectl .*/gm) ?? [],
    check: check!,
  }));
}

export function selected({ cells }: SurveyResult): SurveyCell[] {
  return cells.filter(({ skipped }) => skipped?.code !== "not-selected");
}

export function describeCell({ id, state, causes, headline, skipped }: SurveyCell): string {
  return `${id} is ${state} (${causes.map(({ code }) => code).join(", ") || "no cause"}): ${headline ?? JSON.stringify(skipped)}`;
}

/** Each cell has to be green, or to name the planted weakness and nothing else. */
function causeMismatches(
  name: string,
  { cause, also = [], onlyAdvice }: ExpectedService,
  result: SurveyResult,
): string[] {
  const cells = selected(result).filter(({ service }) => service === name);
  if (cells.length === 0) return [`${name} was not surveyed`];
  // Taking away what no request uses proves nothing, so that cell must not be green.
  const unused = (result.dependencies ?? [])
    .filter(({ strength }) => strength === "not-exercised")
    .map(({ cell }) => cell);
  const isRight = ({ id, state, causes }: SurveyCell): boolean =>
    causes.length === 0
      ? state === (unused.includes(id) ? "inconclusive" : "held")
      : causes.every(({ code, fix }) => (code === cause || also.includes(code)) && !(onlyAdvice && fix.commands[0]));
  const isFound = cause === undefined || cells.some(({ causes }) => causes.some(({ code }) => code === cause));
  return [
    ...(isFound ? [] : [`${name}: ${cause} was not found`]),
    ...cells.filter((cell) => !isRight(cell)).map(describeCell),
    // Without a mesh, a frozen pod always costs requests.
    ...cells.filter(({ failure, requests }) => failure === "pod-frozen" && requests?.failed === 0).map(describeCell),
  ];
}

function dependencyMismatches(name: string, { dependencies = {} }: ExpectedService, result: SurveyResult): string[] {
  const own = (result.dependencies ?? []).filter(({ service }) => service === name);
  const found = Object.fromEntries(own.map((one) => [one.name, one.strength]));
  return Object.keys({ ...dependencies, ...found })
    .filter((to) => found[to] !== dependencies[to])
    .map((to) => `${name} -> ${to} is ${found[to] ?? "missing"}, and should be ${dependencies[to] ?? "absent"}`);
}
