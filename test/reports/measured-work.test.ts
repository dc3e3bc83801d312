import assert from "node:assert/strict";
import html from "../../reports/html.ts";
import markdown from "../../reports/markdown.ts";
import text from "../../reports/text.ts";
import { upgrade } from "../runner/upgrade-run.ts";
import { verdictText } from "../verdict-text.ts";

describe("the report of a measured command", () => {
  const run = upgrade(1_200, { exitCode: 3 });

  it("says how it ended, what was down, and after which line of its output", () => {
    for (const rendered of [text.render(run), markdown.render(run)])
      assert.match(rendered, /your command “\.\/upgrade\.sh” ran for 9 s from .*, and failed with exit code 3/);
    assert.match(
      text.render(run),
      /^Outages\n.* after the output\n  t\+2\.\d+ s {2}writes +1\.\d+ s.* {2}replacing peer-1$/m,
    );
    assert.match(
      markdown.render(run),
      /## Outages\n\n.*\n.*\n\| t\+2\.\d+ s \| <code>writes<\/code> \| 1\.\d+ s.*<code>replacing peer-1<\/code> \|/,
    );
  });

  it("counts the verdict's times from the command, as there is no fault", () => {
    const told = verdictText(upgrade(40_000).verdict);
    assert.match(told, /^Recovery: everything had recovered 43 s after the command began$/m);
    assert.doesNotMatch(told, /the fault/);
  });

  it("shows the command and its output on the timeline, and mentions no fault", () => {
    const page = html.render(run);
    assert.match(page, /<span>the command<\/span>/);
    assert.match(page, /<g class="output"><title>t\+1\.500 s: replacing peer-1<\/title>/);
    assert.match(page, /All times count from the start of the command/);
    for (const rendered of [page, markdown.render(run), text.render(run)])
      assert.doesNotMatch(
        rendered.replace(/<style>[^]*?<\/style>|<script[^]*?<\/script>/g, ""),
        /first fault|(?<!none )was injected|## Faults|>Faults<|nothing to undo/,
      );
  });
});
