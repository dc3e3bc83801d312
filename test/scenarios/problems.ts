import assert from "node:assert/strict";
import { loadScenario, ScenarioError } from "../../scenarios/load.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import { goodDrill, vocabulary } from "./vocabulary.ts";

export type Set = Record<string, string>;

export function load(text: string, set: Set = {}): Scenario {
  return loadScenario(text, { file: "d.yaml", set, vocabulary });
}

/** The message's lines, without the file's name. */
export function problemsOf(text: string, set: Set = {}): string[] {
  try {
    load(text, set);
  } catch (error) {
    assert(error instanceof ScenarioError, String(error));
    assert.equal(error.exitCode, 2);
    const lines = error.message.split("\n");
    assert.equal(lines.length, error.problems.length);
    return lines.map((line) => line.replace("d.yaml:", ""));
  }
  throw new assert.AssertionError({ message: `this drill was accepted:\n${text}` });
}

export function change(from: string | RegExp, to: string): string {
  const changed = goodDrill.replace(from, () => to);
  assert.notEqual(changed, goodDrill, `the drill has no ${String(from)}`);
  return changed;
}

/** A problem of a scalar or a key must point at its first character. */
function assertPointsAtIt(text: string, problem: string): void {
  const [, line, column, path, what] = /^(\d+):(\d+) (\S+) (.*)$/.exec(problem)!;
  const there = text.split("\n")[Number(line) - 1]!.slice(Number(column) - 1);
  const key = path!.split(/[.[]/).at(-1)!;
  const value = /^is (?:"([^"]+)"|([\d.$][\w.$]*))[;,]/.exec(what!);
  if (value) assert.ok(there.replace(/^"/, "").startsWith(value[1] ?? value[2]!), `${problem} points at ${there}`);
  else if (/^(is|are) (not known|not used|given twice|a merge key|not allowed)|^means nothing/.test(what!)) {
    assert.ok(there.startsWith(key), `${problem} points at ${there}`);
  }
}

export type Case = [what: string, text: string, problems: string | string[], set?: Set];

export function table(cases: Case[]): void {
  for (const [what, text, problems, set] of cases) {
    it(what, () => {
      const found = problemsOf(text, set);
      assert.deepEqual(found, [problems].flat());
      for (const problem of found) assertPointsAtIt(text, problem);
    });
  }
}
