import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync, globSync } from "node:fs";
import { join } from "node:path";
import { CLI_LAYERS, ROOMS } from "../../scripts/import-rules.ts";
import { root, put, textAt } from "../scratch.ts";
import { checkoutWithExamples, guide, rigReadmes } from "./guide-examples.ts";

describe("the contributors' guide", () => {
  it("lists the rooms from the bottom up, as their doors describe them", () => {
    const [table] = /^\| room \|.*?\n\n/ms.exec(guide)!;
    const rows = [...table.matchAll(/^\| `([a-z-]+)` \| (.*) \|$/gm)].map(([, room, has]) => [room, has]);
    const doors = ROOMS.map((room) => {
      const [, comment = ""] = /^\/\*\*(.*?)\*\//s.exec(textAt(root, "runner", room, "index.ts"))!;
      return [room, /^.*?\.(?= |$)/.exec(comment.replaceAll(/\s+(\* )?/g, " ").trim())![0]];
    });
    assert.deepEqual(rows, doors);
  });

  it("lists the layers of cli/ with the parts that the import check gives them", () => {
    for (const [layer, parts] of Object.entries(CLI_LAYERS)) {
      const [, row] = new RegExp(`^\\| ${layer} \\| (.*?) \\|`, "m").exec(guide)!;
      const listed = [...row!.matchAll(/`(.*?)`/g)].map(([, part]) => part);
      assert.deepEqual(listed, parts);
    }
  });

  it("names only files and folders that exist", () => {
    const pages = ["DESIGN.md", ...globSync("docs/design/*.md", { cwd: root }), ...rigReadmes];
    const text = [guide, ...pages.map((page) => textAt(root, page))].join("\n");
    const named = [...text.matchAll(/`((?:cli|runner|reports|scenarios|scripts|test|docs)\/[\w./-]*)`/g)].map(
      ([, path]) => path!,
    );
    assert.ok(named.length > 20);
    // Only exists after a script has unpacked it.
    const made = ["test/programs/"];
    assert.deepEqual(
      named.filter((path) => !made.includes(path) && !existsSync(join(root, path))),
      [],
    );
  });

  it("has examples that type-check @nightly", function () {
    this.timeout(180_000);
    const { checkout, added } = checkoutWithExamples(["scenarios", "runner", "reports"]);
    // With all that they import, which is a third of the work of checking everything.
    put(
      checkout,
      "tsconfig.examples.json",
      JSON.stringify({
        extends: "./tsconfig.json",
        include: [],
        files: [...added, "runner/platform/clients.ts"],
      }),
    );
    const { status, stdout } = spawnSync(
      join(root, "node_modules/.bin/tsc"),
      ["--pretty", "false", "-p", "tsconfig.examples.json"],
      { cwd: checkout, encoding: "utf8" },
    );
    assert.equal(status, 0, stdout);
  });
});
