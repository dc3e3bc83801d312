import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { root, textAt } from "../scratch.ts";

const { version } = JSON.parse(textAt(root, "package.json")) as { version: string };
const files = globSync("deploy/**/*", { cwd: root, withFileTypes: true })
  .filter((entry) => entry.isFile())
  .map((entry) => join(entry.parentPath, entry.name));

/** What a template fetches: `image: x`, `value: x` of a parameter called image, `--build-arg` defaults. */
const images = (text: string): string[] =>
  [
    ...text.matchAll(
      /(?:\bimage: |^ +FIREDRILL_IMAGE: |\bimage, (?:type: string, )?(?:value|default): |^ARG \w+_IMAGE=)'?([\w./-]+(?::[\w.-]+)?(?:@sha256:\w+)?)/gm,
    ),
  ].map(([, image]) => image!);
const actions = (text: string): string[] =>
  [...text.matchAll(/\buses: ([\w./-]+@\S+)/g)]
    .map(([, action]) => action!)
    .filter((action) => !action.startsWith("<owner>"));

describe("what templates and manifests fetch", () => {
  const all = files.map((path) => ({ path: path.slice(root.length + 1), text: readFileSync(path, "utf8") }));

  it("are official images of an exact version, or firedrill under an unclaimable name, with a note if unpinned", () => {
    const found = all.flatMap(({ path, text }) =>
      images(text).map((image) => ({ path, image, first: text.split("\n")[0]! })),
    );
    assert.ok(found.length >= 6, JSON.stringify(found));
    for (const { path, image, first } of found) {
      assert.match(
        image,
        image.includes("firedrill")
          ? new RegExp(`^registry\\.invalid/firedrill:${version.replaceAll(".", "\\.")}$`)
          : /^(docker\.io\/library|gcr\.io\/distroless)\/.*:(\d+\.\d+\.\d+|nonroot)/,
        path,
      );
      if (!image.includes("@sha256:")) assert.match(first, /^(#|\/\/) Pin .*image/, `${path}: ${image}`);
    }
  });

  it("is never firedrill by a public name, nor is it in generated files or the docs", () => {
    const texts = [
      ...files,
      ...globSync(["{cli,runner}/**/*.ts", "docs/**/*.md", "*.md"], { cwd: root, exclude: ["CHANGELOG.md"] }),
    ];
    for (const path of texts)
      assert.doesNotMatch(
        readFileSync(resolve(root, path), "utf8"),
        /(?<![\w/.>])firedrill\/firedrill\b|\bnpx firedrill|npm (install|i)( -[\w-]+)* firedrill\b/,
        path,
      );
  });

  it("runs no install script", () => {
    const { allowScripts } = JSON.parse(textAt(root, "package.json")) as {
      allowScripts: Record<string, boolean>;
    };
    assert.deepEqual(
      Object.keys(allowScripts).filter((name) => allowScripts[name]),
      [],
    );
  });

  it("are third-party actions pinned to a commit", () => {
    const found = all.flatMap(({ text }) => actions(text));
    assert.ok(found.length >= 3);
    for (const action of found) assert.match(action, /@[0-9a-f]{40}$/);
  });

  it("is firedrill itself at a commit that the reader fills in, as the first line says", () => {
    const installing = all.filter(({ text }) => text.includes("npm install --global"));
    assert.deepEqual(installing.map(({ path }) => path).sort(), [
      "deploy/ci/Jenkinsfile",
      "deploy/ci/github/action.yml",
      "deploy/ci/github/change.yml",
      "deploy/ci/github/during/action.yml",
      "deploy/ci/github/sweep.yml",
      "deploy/ci/gitlab-change.yml",
      "deploy/ci/gitlab-during.yml",
      "deploy/ci/gitlab.yml",
    ]);
    for (const { text } of installing) assert.match(text, /^(#|\/\/) Pin <commit> below[^]*#<commit>/);
    // Without its prepare script, npm installs no command from a git address.
    for (const { text } of installing) assert.doesNotMatch(text, /npm install.*--ignore-scripts/);
  });
});

describe("the lock file", () => {
  const { packages } = JSON.parse(textAt(root, "package-lock.json")) as {
    packages: Record<string, { dependencies?: object }>;
  };

  it("has no dependency that users would install beside the bundle", () => {
    assert.equal(packages[""]!.dependencies, undefined, "move them to bundled/package.json");
  });

  it("puts the declared version of each library where the source finds it", () => {
    assert.deepEqual(
      Object.keys(packages).filter((path) => path.startsWith("bundled/")),
      [],
    );
  });
});
