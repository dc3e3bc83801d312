import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { globSync } from "node:fs";
import { forCiLog, guardLog, tellCi } from "../../cli/terminal/output.ts";
import { optionIn, shellWords } from "../../cli/terminal/arguments.ts";
import { drillCommand } from "../../reports/forecast/words.ts";
import { escaped } from "../../reports/escaping/markdown.ts";
import type { Risk } from "../../runner/forecast/index.ts";
import type { Notice } from "../../runner/notifying/notice.ts";
import { slackMessage } from "../../runner/notifying/slack.ts";
import { quoted } from "../../scenarios/shell.ts";
import { root, textAt } from "../scratch.ts";

describe("text from the platform", () => {
  it("is a single word to a shell", () => {
    const names = ["web$(echo x)", "etcd; echo x; #", "it's", "`echo x`", "two\nlines", "*", "~", ""];
    assert.deepEqual(
      execFileSync("sh", ["-c", `printf '%s\\0' ${names.map(quoted).join(" ")}`], { encoding: "utf8" })
        .split("\0")
        .slice(0, -1),
      names,
    );
    assert.equal(
      drillCommand({ proof: { drill: "pod-kill-zone", set: { service: "a b" } } } as unknown as Risk),
      "firedrill run pod-kill-zone --set 'service=a b'",
    );
  });

  it("is left out of a forecast's commands if it would be dangerous unquoted", () => {
    assert.match(
      drillCommand({ proof: { drill: "pod-kill-zone", set: { service: "web$(echo x)" } } } as unknown as Risk)!,
      /^# pod-kill-zone: no command is given[^$]*$/,
    );
  });

  it("is never taken for an option of a recorded command", () => {
    const command = shellWords([
      "firedrill",
      "run",
      "d",
      "--set",
      "a=it's --env theirs.yaml ",
      "--env",
      "Sam's env.yaml",
      "--",
      "--lab",
      "theirs",
    ]);
    assert.deepEqual([optionIn(command, "--env"), optionIn(command, "--lab")], ["Sam's env.yaml", undefined]);
  });

  it("is quoted in every command printed for pasting", () => {
    const bare =
      /(firedrill recover|(firedrill|kubectl|aws|etcdctl) [^`;]*--(out|env|break-lock|run|set|prefix|namespace|[\w-]+-name)) ([\w.]+=)?\$\{(?!quoted\(|shellWords\(|runId \? quoted)/;
    // emit writes only names that it has checked or chosen.
    const lines = globSync("{cli,runner,reports}/**/*.ts", { cwd: root, exclude: ["cli/schedule/emit/**"] }).flatMap(
      (file) =>
        textAt(root, file)
          .split("\n")
          .map((line) => `${file}: ${line}`),
    );
    assert.deepEqual(
      lines.filter((line) => bare.test(line)),
      [],
    );
  });

  it("can't issue CI commands, and leaves JSON unchanged", () => {
    const commands = [
      "::add-mask::held",
      "  ::error file=a::b",
      "x\r::stop-commands::y",
      "pod ##[error]x",
      "###[group]",
      "##vso[task.setvariable variable=a]b",
      "##teamcity[buildStatus status='SUCCESS']",
      "section_end:1:step",
    ];
    for (const command of commands) assert.doesNotMatch(forCiLog(command), /^\s*::|##(vso|teamcity)?\[|section_end:/m);
    assert.deepEqual(JSON.parse(forCiLog(JSON.stringify(commands, null, 2))), commands);
    for (const harmless of ["::1 is down", "## Title", "arn:aws:iam::1:role/x"])
      assert.equal(forCiLog(harmless), harmless);
  });

  it("is defused in a log, unlike firedrill's own commands", () => {
    const written: unknown[] = [];
    const stream = { write: (chunk: unknown) => written.push(chunk) > 0 };
    guardLog(stream);
    stream.write("::error::theirs");
    tellCi(stream, "::error::ours");
    assert.deepEqual(written, ["\\u003a:error::theirs", "::error::ours"]);
  });

  it("mentions nobody in a chat, and links only to the report", () => {
    const hostile = "@channel <!here> https://evil.example www.evil.example [a](b)";
    const report = "https://reports.example/a_b/report.html";
    const notice: Notice = {
      id: "r/verdict",
      about: "verdict",
      at: "",
      run: { id: "r", drill: "d", title: hostile, environment: hostile, seed: 1 },
      says: `${hostile} Report: ${report}`,
      verdict: {
        value: "held",
        tone: "held",
        exitCode: 0,
        headline: hostile,
        command: "",
        report,
        slos: [{ name: hostile, verdict: "held", objective: "", measured: hostile }],
      },
    };
    const { body } = slackMessage(notice);
    assert.ok(body.includes(`Report: <${report}>`));
    assert.doesNotMatch(body.replaceAll(`<${report}>`, ""), /@channel|<!|:\/\/|www\.|\]\(/);
    assert.equal(body.match(/"mrkdwn"/g)!.length, body.match(/"verbatim":true/g)!.length);
  });

  it("never becomes a link in Markdown", () => {
    assert.equal(escaped("WWW.evil.example"), "WWW&#46;evil.example");
  });
});
