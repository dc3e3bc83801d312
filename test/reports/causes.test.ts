import assert from "node:assert/strict";
import { annotations } from "../../reports/gate/github.ts";
import html from "../../reports/html.ts";
import junit from "../../reports/junit.ts";
import markdown from "../../reports/markdown.ts";
import text from "../../reports/text.ts";
import type { JudgedRun } from "../../runner/judging/judged-run.ts";
import { endedRun, gateDrill, gateResult } from "../runner/campaigns/gate/sample-gate.ts";
import { brokenRun } from "./sample-runs.ts";

const cause = "no new machine could be launched for peer-5: “We currently do not have sufficient m4.large capacity”";
const run: JudgedRun = {
  ...brokenRun,
  slos: brokenRun.slos.map((slo) => (slo.verdict === "broken" ? { ...slo, cause } : slo)),
};

describe("the cause of a broken SLO", () => {
  for (const [name, format] of Object.entries({ text, html, markdown, junit })) {
    it(`appears next to the symptom in ${name}`, () => {
      assert.doesNotMatch(format.render(brokenRun), /We currently do not have sufficient/);
      assert.match(format.render(run), /We currently do not have sufficient/);
    });
  }

  it("appears in the GitHub annotation", () => {
    const [first] = annotations(gateResult({ runs: [endedRun(gateDrill("leader"), 1, { judged: run })] }));
    assert.match(first!, /^::error .*; no new machine could be launched for peer-5: “We currently/);
  });

  it("is the JUnit failure message", () => {
    assert.match(
      junit.render(run),
      /<failure message="[^"]*; no new machine could be launched for peer-5: “We currently/,
    );
  });
});
