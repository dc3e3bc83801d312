import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { fillPage, type Part } from "../../scripts/generate/fill-page.ts";
import { generatedFiles } from "../../scripts/generate/generated-files.ts";

const root = resolve(import.meta.dirname, "../..");

describe("files that are made from the code", () => {
  it("are up to date: the reference parts of docs/", async () => {
    const files = await generatedFiles(root);
    const outdated = files
      .filter(({ path, text }) => readFileSync(join(root, path), "utf8") !== text)
      .map(({ path }) => path);
    assert.deepEqual(outdated, [], "they are out of date; run: npm run generate");
  });
});

describe("the generated parts of a page", () => {
  const kinds: Part = { name: "kinds", text: "a, b\n" };
  const place = "<!-- kinds: made by npm run generate -->\n<!-- end of kinds -->\n";
  const page = `# Page\n\n## One\n\nBefore.\n\n${place}\nAfter.\n\n## Two\n`;

  it("are written in their places, again and again, and the text around them stays", () => {
    const filled = fillPage(page, [kinds]);
    assert.equal(filled, page.replace("<!-- end", "a, b\n<!-- end"));
    assert.equal(fillPage(filled, [kinds]), filled);
    assert.equal(
      fillPage(filled, [{ ...kinds, text: "a, $& c\n" }]),
      page.replace("<!-- end", () => "a, $& c\n<!-- end"),
    );
  });

  it("get a section at the end of their chapter when they are new", () => {
    const filled = fillPage(page, [kinds, { name: "b", text: "B.\n", besides: "kinds" }]);
    assert.match(
      filled,
      /\nAfter\.\n\n### b\n\n<!-- b: made by npm run generate -->\nB\.\n<!-- end of b -->\n\n## Two\n$/,
    );
  });

  it("get a section at the end of the page in its last chapter", () => {
    assert.match(
      fillPage(`# Page\n\n${place}`, [kinds, { name: "b", text: "B.\n", besides: "kinds" }]),
      /<!-- end of kinds -->\n\n### b\n\n<!-- b: made .*\nB\.\n<!-- end of b -->\n$/,
    );
  });

  it("are refused where the page has no place for one, half a place, or one that nothing makes", () => {
    assert.throws(() => fillPage("# Page\n", [kinds]), /no place for the part kinds/);
    assert.throws(() => fillPage(page.replace("<!-- end of kinds -->", ""), [kinds]), /no place for the part kinds/);
    assert.throws(() => fillPage(page, []), /nothing makes the part kinds any more/);
  });
});
