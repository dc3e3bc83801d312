import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { join } from "node:path";
import { parseAllDocuments } from "yaml";
import { referencePages } from "../../scripts/reference-pages.ts";
import { testFiles } from "../../scripts/test/shards.ts";
import { isShown, stepsOf } from "../e2e/follow-page.ts";
import { expectAnswer } from "../e2e/in-process.ts";
import { explainingPages } from "../e2e/reference-examples.ts";
import { root, textAt } from "../scratch.ts";

const textOf = (pattern: string): string =>
  globSync(pattern, { cwd: root })
    .map((path) => textAt(root, path))
    .join("\n");

describe("the manual", () => {
  it("has a current reference of every fault and probe", async () => {
    for (const [path, text] of Object.entries(await referencePages()))
      assert.ok(textAt(root, path) === text, `${path} is out of date: npm run reference`);
  });

  it("shows a command and its output on every page of the reference", () => {
    const hasExample = (page: string): boolean => stepsOf(textAt(root, page)).some(({ shown }) => shown !== undefined);
    assert.ok(explainingPages.length > 30);
    assert.deepEqual(
      explainingPages.filter((page) => !hasExample(page)),
      [],
    );
  });

  it("has a test that types the commands of each how-to", () => {
    const followers = testFiles("**/*")
      .map((file) => textAt(root, file))
      .filter((text) => /^import \{ followPage\b/m.test(text));
    const notFollowed = globSync("docs/how-to/*.md", { cwd: root })
      .filter((page) => /^```sh$/m.test(textAt(root, page)))
      .filter((page) => !followers.some((text) => text.includes(`"${page}"`)));
    assert.deepEqual(notFollowed.sort(), [
      "docs/how-to/etcd.md", // test/e2e/etcd-how-to.test.ts types its commands on a terminal, to answer the prompt
    ]);
  });

  it("quotes only messages that firedrill has, on the page for refused and inconclusive runs", () => {
    const source = textOf("{runner,reports}/**/*.ts");
    const cells = textAt(root, "docs/reference/troubleshooting.md").match(/^\| `[^|]+/gm)!;
    const quoted = [...cells.join("").matchAll(/`([^`]+)`/g)].map((match) => match[1]!);
    assert.deepEqual(
      quoted.filter((words) => !source.includes(words)),
      [],
    );
  });

  it("shows the tutorial's files as they are", () => {
    const files = textOf("examples/tutorial/**/*.{yaml,mjs}");
    const shown = textAt(root, "docs/start/tutorial.md").match(/(?<=^```(?:yaml|js)\n).*?(?=^```)/gms)!;
    assert.deepEqual(
      shown.filter((block) => !files.includes(block)),
      [],
    );
  });

  it("may show other figures than a command prints, but no other words", () => {
    assert.ok(isShown("…\nHELD  after 1.5 s", "starting\nHELD after 900 ms\n"));
    assert.ok(!isShown("…\nHELD  after 1.5 s", "starting\nBROKEN after 1.5 s\n"));
    assert.ok(!isShown("HELD", "warning\nHELD\n"));
  });
});

describe("the examples", () => {
  for (const path of globSync("examples/**/*.yaml", { cwd: root })) {
    it(`${path} is valid`, async () => {
      const text = textAt(root, path);
      // Only a cluster can say more about a manifest.
      if (text.startsWith("apiVersion:"))
        return assert.deepEqual(
          parseAllDocuments(text).flatMap(({ errors }) => errors),
          [],
        );
      const hasPlugin = /^examples\/(plugin|toxiproxy)\//.test(path);
      const env = hasPlugin ? ["--env", join(root, path, "../local.yaml")] : [];
      await expectAnswer(0, ["validate", path, ...env]);
    });
  }
});
