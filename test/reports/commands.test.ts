import assert from "node:assert/strict";
import { loadFormats, plainStyle } from "../../reports/format.ts";
import { command as annotation } from "../../reports/gate/github.ts";
import { escaped } from "../../reports/escaping/markdown.ts";
import { visible } from "../../reports/escaping/untrusted.ts";
import { commandLines, truncated } from "../../runner/core/index.ts";
import type { JudgedRun } from "../../runner/judging/index.ts";
import type { Notice } from "../../runner/notifying/notice.ts";
import { slackMessage } from "../../runner/notifying/slack.ts";
import { commandsIn } from "../printed-commands.ts";
import { abortedRun } from "./sample/early-ends.ts";

const formats = await loadFormats();

describe("the commands in a message", () => {
  const commands = [
    "kubectl --context me@staging_1 -n shop scale deployment/web --replicas=3",
    `aws ec2 start-instances --instance-ids ${"i-0123456789abcdef0 ".repeat(12)}--region eu-west-1`,
  ];
  const said = `it failed; by hand:${commandLines(...commands)}; and so did another.`;
  const run: JudgedRun = {
    ...abortedRun,
    verdict: { ...abortedRun.verdict, headline: said, summary: said, fields: { cause: [said] } },
    faults: abortedRun.faults.map((one) => (one.undone ? { ...one, undone: { ...one.undone, said } } : one)),
    notes: [{ atMs: 1, text: said }],
  };

  for (const columns of [undefined, 40]) {
    it(`stand whole on their own lines, on ${columns ? "a narrow terminal" : "a pipe"}`, () => {
      const text = formats["text"]!.render(run, { ...plainStyle, ...(columns && { columns }) });
      assert.deepEqual([...new Set(commandsIn(text))], commands);
      assert.equal(commandsIn(text).length, text.match(/kubectl|aws ec2/g)!.length);
      assert.match(text, /^\s*and so did another\./m);
    });
  }

  it("are in code blocks in Markdown, and on their own lines in a table", () => {
    const text = formats["markdown"]!.render(run);
    for (const indent of ["", "  ", "    "])
      assert.ok(text.includes(["", "```sh", ...commands, "```"].join(`\n${indent}`)), text);
    assert.ok(escaped(said).includes(`<br><code>${commands[1]}</code><br>`));
  });

  it("are blocks in HTML", () => {
    const page = formats["html"]!.render(run);
    const blocks = [...page.matchAll(/<code class="paste">([^<]*)/g)].map(([, text]) => text);
    assert.deepEqual([...new Set(blocks)], commands);
    assert.doesNotMatch(
      page.replaceAll(/<code class="paste">[^<]*|<(script|title)[^]*?<\/\1>|<[^>]*>/g, ""),
      /kubectl/,
    );
  });

  it("are in code blocks in Slack, without the invisible characters that keep names from becoming mentions", () => {
    const about = { id: "r", drill: "d", title: "t", environment: "e", seed: 1 };
    const notice: Notice = { id: "r/broken", about: "broken", at: "", run: about, says: said };
    const { text } = JSON.parse(slackMessage(notice).body) as { text: string };
    assert.deepEqual(text.match(/(?<=```\n)\w.*(?=\n```)/g), commands);
  });

  it("have their own lines in a GitHub annotation", () => {
    assert.deepEqual(commandsIn(annotation("error", undefined, "t", said).replaceAll("%0A", "\n")), commands);
  });

  it("are kept apart where only one line fits", () => {
    assert.equal(visible(said), `it failed; by hand: ${commands.join("; ")}; and so did another.`);
  });

  it("are not offered if they were cut off", () => {
    assert.doesNotMatch(escaped(truncated(said, 150)), /<code>aws/);
  });
});
