import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { searchManual, searchResultsText } from "../../cli/terminal/manual-search.ts";
import { findPage } from "../../cli/terminal/manual.ts";
import { firedrill } from "../e2e/firedrill.ts";
import { manualTasks } from "../manual-tasks.ts";
import { root } from "../scratch.ts";

describe("the search of the manual", () => {
  for (const [words, page] of Object.entries(manualTasks))
    it(`finds ${page} for “${words}”`, () => {
      const found = searchManual(words).map(({ topic }) => topic);
      assert.ok(found.slice(0, 3).includes(page), found.join(", "));
    });

  it("finds the definition of a key before the examples that use it", () => {
    const [first] = searchManual("stableFor");
    assert.equal(first?.topic, "reference/drill-files");
    assert.match(first.excerpt, /^`recovery.stableFor`: How long/);
  });

  it("leads to the explanation of one fault, and not to the page of all", () => {
    assert.match(searchResultsText(searchManual("process-pause"), undefined), /^ +firedrill explain process-pause$/m);
  });

  it("tolerates a typo", () => {
    assert.match(searchManual("kuberentes")[0]?.heading ?? "", /Kubernetes/);
  });

  it("searches for an option", async () => {
    const { code, stdout } = await firedrill("help", "--lock-timeout");
    assert.equal(code, 0);
    assert.match(stdout, /^ {2}.*`--lock-timeout/m);
  });

  it("prints a sentence of each page, and the command that shows the page", async () => {
    const { code, stdout } = await firedrill("help", "signing", "webhooks");
    assert.equal(code, 0);
    assert.match(stdout, /^Notifications.*\n {2}.*webhook.*\n {2}firedrill help reference\/notifications$/im);
    for (const [, topic] of stdout.matchAll(/^ {2}firedrill help (\S+)$/gm)) assert.ok(findPage(topic!), topic);
  });
});

describe("the links that released versions print", () => {
  it("are still files, if version 0.4.0 printed them", () => {
    const commands = "during forecast gameday gate margin recover survey".split(" ").map((name) => `how-to/${name}`);
    const others = "evidence glossary history lab troubleshooting".split(" ").map((name) => `reference/${name}`);
    for (const page of [...commands, ...others, "how-to/etcd-chores", "README"])
      assert.ok(existsSync(join(root, `docs/${page}.md`)), page);
  });

  it("lead to a page with firedrill help, if that page has moved", () => {
    for (const page of "etcd glossary troubleshooting tutorial gate gameday forecast lab survey".split(" "))
      assert.ok(findPage(`/usr/lib/node_modules/firedrill/docs/${page}.md`), page);
    for (const topic of "ci credentials during glossary manual troubleshooting tutorial".split(" "))
      assert.ok(findPage(topic), topic);
  });
});
