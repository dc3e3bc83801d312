import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { plainStyle, type Style } from "../../../reports/format.ts";
import { surveyJunit } from "../../../reports/survey/junit.ts";
import { surveyMarkdown } from "../../../reports/survey/markdown.ts";
import { surveyPage } from "../../../reports/survey/page.ts";
import { surveyPlanText, surveyText } from "../../../reports/survey/text.ts";
import type { SkipReason, SurveyResult } from "../../../runner/campaigns/index.ts";
import { hostileTexts } from "../any-run.ts";
import {
  broken,
  dependency,
  largeSurvey,
  otherKinds,
  preStopFix,
  row,
  smallSurvey,
  surveyFullOf,
  surveyOf,
  withoutPreStop,
} from "./sample.ts";

const formats = [surveyText, surveyMarkdown, surveyPage, surveyJunit];
const colour = (code: number) => (text: string) => `\u001b[${code}m${text}\u001b[0m`;
const coloured: Style = {
  held: colour(32),
  broken: colour(31),
  inconclusive: colour(33),
  strong: colour(1),
  faint: colour(2),
};

function xmllint(result: SurveyResult, ...args: string[]): string {
  return execFileSync("xmllint", ["--nonet", ...args, "-"], {
    input: surveyJunit(result),
    encoding: "utf8",
    stdio: "pipe",
  }).trim();
}

describe("a survey in the terminal", () => {
  it("begins with the table, weak services first, and ends with the verdict", () => {
    const lines = surveyText(smallSurvey).trimEnd().split("\n");
    assert.deepEqual(lines.filter((line) => !line.startsWith("  GET")).slice(0, 4), [
      "workload  evicted     rollout      pod killed  pod frozen  zone's pods killed  depends on",
      "checkout  ✗ 4 failed  ✗ 14 failed  ✓ 0 failed  △ 2.1 s     ✓ 0 failed          payments (hard), reviews (soft)",
      "reviews   ! forecast  ✓ 0 failed   ! forecast  ! forecast  ! forecast          db (hard), cache (unknown)",
      "payments  ✓ 0 failed  ✓ 0 failed   ✓ 0 failed  △ 2.1 s     – exempt            db (hard), bank.example:443 (not exercised)",
    ]);
    assert.equal(
      lines.at(-1),
      "✗ A weakness was found in 2 of 3 services: checkout and reviews. 3 dependencies are hard. (exit 1)",
    );
  });

  it("marks the dependency whose cell broke, so that the row isn't all green", () => {
    const cells = smallSurvey.cells.map((cell) =>
      cell.id === "payments/without-db" ? { ...cell, state: "broken" as const } : cell,
    );
    assert.match(surveyText({ ...smallSurvey, cells }), /^payments .* ✗ db \(hard\), bank/m);
  });

  it("gives groups and etcd their own columns", () => {
    assert.match(
      surveyText(surveyOf(otherKinds)),
      /^group +machine lost +zone's machines lost\n.*\n.*\n\ncluster +member lost +leader lost\n/,
    );
  });

  for (const columns of [50, 80, 120])
    it(`fits ${columns} columns with long names, wraps no command, and says the same without colour`, () => {
      const text = surveyText(largeSurvey(20), { ...plainStyle, columns });
      assert.deepEqual(
        text.split("\n").filter((line) => line.length > columns && !/kubectl|firedrill survey/.test(line)),
        [],
      );
      assert.ok(text.includes(` ${preStopFix("cart-api")}\n`));
      assert.match(text, /^recommendations-personalised-api\s/m);
      assert.equal(stripVTControlCharacters(surveyText(largeSurvey(20), { ...coloured, columns })), text);
    });

  it("names a cause once for a service, with a check of all its cells", () => {
    const text = surveyText(smallSurvey);
    assert.equal(text.split(preStopFix("checkout")).length, 2);
    assert.match(
      text,
      /^ {2}check +firedrill survey --namespace shop --only checkout\/evicted --only checkout\/rollout$/m,
    );
  });

  it("shows the lines for the manifest between a fix and its check, as do the other formats", () => {
    const fix = {
      commands: ["kubectl patch"],
      manifest: [{ object: "deployment/web", yaml: "spec:\n  replicas: 2\n" }],
    };
    const survey = surveyOf([row("web", { evicted: broken(1, { code: "one-replica", fix }) })]);
    assert.match(
      surveyText(survey),
      / kubectl patch\n {2}yaml {4}# deployment\/web\n {10}spec:\n {12}replicas: 2\n {2}check /,
    );
    assert.ok(surveyMarkdown(survey).includes("```yaml\n# deployment/web\nspec:\n  replicas: 2\n```"));
    assert.ok(surveyPage(survey).includes("># deployment/web\nspec:\n  replicas: 2</pre>"));
  });

  it("quotes a check so that the shell passes the cell's name on unchanged", () => {
    const text = surveyText(surveyOf([row("it's $HOME", { rollout: broken(1) })], { command: "printf %s," }));
    assert.equal(
      execFileSync("sh", ["-c", /check +(.*)/.exec(text)![1]!], { encoding: "utf8" }),
      "--only,it's $HOME/rollout,",
    );
    assert.match(text, /no cause was found/);
    assert.doesNotMatch(text, /^ {2}fix/m);
  });

  it("sums up 300 services by cause on the last screen", () => {
    const last = surveyText(largeSurvey(), { ...plainStyle, columns: 80 })
      .split("\n")
      .slice(-20)
      .join("\n");
    assert.match(last, /^no preStop +\S+, \S+ and 16 more$/m);
  });

  it("plans each cell with its duration, and warns of outages", () => {
    const { exitCode: _, ...plan } = surveyOf([
      row("web", { evicted: { skipped: { code: "exempt" } }, rollout: { forecast: { code: "recreate" } } }),
    ]);
    const text = surveyPlanText(plan);
    assert.match(text, /^web +– exempt +! 15 s +15 s/m);
    assert.match(text, /1 cell won't run/);
    assert.match(text, /take their service down.*: web\/rollout\.\n4 drills on 1 service will take about 60 s/);
  });
});

describe("a survey in every format", () => {
  const reasons: SkipReason[] = [
    { code: "exempt" },
    { code: "pending" },
    { code: "out-of-time" },
    { code: "refused", detail: "it is Friday" },
  ];
  for (const skipped of reasons)
    it(`is never green if nothing ran, and says why once: ${skipped.code} @linux`, () => {
      const result = surveyOf([row("a", { "*": { skipped } }), row("b", { "*": { skipped } })], { exitCode: 0 });
      const text = surveyText(result, { ...plainStyle, held: (green) => assert.fail(green) });
      assert.deepEqual(text.match(/\d+ cells? didn't run/g), ["10 cells didn't run"]);
      assert.doesNotMatch(text + surveyMarkdown(result), /✓/);
      assert.match(surveyPage(result), /<title>inconclusive/);
      assert.equal(xmllint(result, "--xpath", "count(//error)"), skipped.code === "exempt" ? "1" : "11");
    });

  it("names a qualified pass in the headline, even if other cells didn't run", () => {
    const exempt = row("db", { "*": { skipped: { code: "exempt" } } });
    const result = surveyOf([row("web", { "*": { qualifications: [{ code: "no-requests" }] } }), exempt]);
    assert.match(surveyText(result), /5 of 10 cells held \(no requests in web\); the rest /);
  });

  it("says what was left in force or unread, even if every cell held", () => {
    const cases: [Partial<SurveyResult>, RegExp][] = [
      [{ exitCode: 6 }, /may still be in force/],
      [{ unhealthy: ["web has 2 of 3 pods"] }, /web has 2 of 3 pods/],
      [{ unread: [{ part: "StatefulSets", detail: "forbidden" }] }, /Services may be missing/],
      [{ unfinished: true }, /has not finished/],
    ];
    for (const [given, expected] of cases)
      for (const format of formats) assert.match(format(surveyOf([row("web")], { exitCode: 4, ...given })), expected);
  });

  it("says so where no requests were sent", () => {
    const result = surveyOf([row("db", {}, { measures: "connections", noRequests: "not-http" })]);
    for (const format of [surveyText, surveyPlanText, surveyMarkdown, surveyPage])
      assert.match(format(result), /No requests are sent to db.*--set db\.path=/);
  });

  it("is an error in JUnit if a dependency stays unknown for lack of requests @linux", () => {
    const notRun = { state: "not-run", skipped: { code: "needs-requests" } } as const;
    const cells = smallSurvey.cells.map((cell) =>
      ["payments/without-db", "payments/pod-frozen"].includes(cell.id) ? { ...cell, ...notRun } : cell,
    );
    const testWith = (outcome: string): string =>
      xmllint(
        { ...smallSurvey, cells },
        "--xpath",
        `string(//${outcome}[contains(@message, 'only requests')]/../@name)`,
      );
    assert.match(testWith("error"), /db/);
    assert.match(testWith("skipped"), /frozen/);
  });

  it("fails a JUnit test for each weakness, and none if all held @linux", () => {
    assert.equal(xmllint(smallSurvey, "--xpath", "count(//failure[contains(., 'kubectl')])"), "6");
    assert.equal(xmllint(surveyOf([row("web")], { exitCode: 0 }), "--xpath", "count(//testcase/*)"), "0");
  });

  it("passes in JUnit, as its exit code does, if only a Secret wasn't searched for dependencies @linux", () => {
    const unread = [{ service: "web", source: "configuration", code: "secret" }] as const;
    const result = surveyOf([row("web")], { exitCode: 0, dependencySearch: { candidates: [], unread } });
    assert.equal(xmllint(result, "--xpath", "count(//testcase/*)"), "0");
  });

  it("prints a long fix whole", () => {
    const command = `kubectl patch ${"x".repeat(2_000)}`;
    for (const format of formats) assert.ok(format(surveyOf([withoutPreStop("web", [command])])).includes(command));
  });

  it("fits 300 services in a comment on GitHub", () => {
    assert.ok(surveyMarkdown(largeSurvey()).length < 65_536);
  });

  it("draws services that call each other, themselves, or one service on several ports", () => {
    const dependencies = ["ab", "ba", "aa", "ab", "ab"].map(([from, to]) => dependency(from!, to!, "hard", true));
    const page = surveyPage(surveyOf([row("a"), row("b")], { dependencies }));
    assert.equal(page.match(/<g class="edge/g)?.length, 5);
    assert.doesNotMatch(page, /NaN/);
  });

  it("escapes hostile names, and copes with no services @linux", () => {
    for (const result of [...hostileTexts.map(surveyFullOf), surveyOf([])]) {
      for (const format of [...formats, surveyPlanText])
        assert.doesNotMatch(format(result), /(?!\n)[\p{Cc}\u202e\p{Surrogate}]/u);
      assert.doesNotMatch(surveyPage(result), /<script>alert|<img|<svg onload|' onmouseover|href="(?!#|\.\/)/);
      assert.doesNotMatch(
        surveyMarkdown(result).replaceAll(/^(`{3,})sh\n.*\n\1$/gm, ""),
        /<script|<img|\]\(|@everyone|a\|b/,
      );
      xmllint(result, "--noout", "--schema", join(import.meta.dirname, "../junit.xsd"));
    }
  });
});
