import assert from "node:assert/strict";
import { cpSync, globSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { put, textAt, root, tempFolder } from "../scratch.ts";

/** The READMEs of the test rigs. `test/programs/` is left out, because it holds unpacked third-party programs. */
export const rigReadmes = globSync("test/!(programs)/**/README.md", { cwd: root }).sort();

/** The text of CONTRIBUTING.md and of the pages in `docs/contributing/`. */
export const guide = ["CONTRIBUTING.md", ...globSync("docs/contributing/*.md", { cwd: root }).sort()]
  .map((page) => textAt(root, page))
  .join("\n");

/**
 * Copies parts of this checkout and adds the examples that the guide shows.
 *
 * @returns the copy's folder, and the files that are new in it
 */
export function checkoutWithExamples(parts: readonly string[]): { checkout: string; added: readonly string[] } {
  const checkout = tempFolder();
  const filter = (path: string): boolean => path !== join(root, "test/programs");
  for (const part of [...parts, "tsconfig.json", "package.json"])
    cpSync(join(root, part), join(checkout, part), { recursive: true, filter });
  symlinkSync(join(root, "node_modules"), join(checkout, "node_modules"));

  const files = [...guide.matchAll(/^```ts\n\/\/ (\S+)\n(.*?)^```/gms)].map(([, path, code]) => ({
    path: path!,
    code: code!,
  }));
  assert.deepEqual(
    files.map(({ path }) => path),
    [
      "runner/faults/kubernetes/deployment-pause/deployment-pause.ts",
      "runner/platform/vault.ts",
      "runner/probes/security/vault-unsealed/vault-unsealed.ts",
      "reports/tap.ts",
      "runner/judging/slo/max-outages.ts",
      "test/runner/faults/kubernetes/deployment-pause.test.ts",
    ],
  );
  const isCopied = (path: string): boolean => parts.some((part) => path.startsWith(`${part}/`));
  const added = files.filter(({ path }) => isCopied(path));
  for (const { path, code } of added) put(checkout, path, code);
  for (const [, path, lines] of guide.matchAll(/^```diff\n \/\/ (\S+)\n(.*?)^```/gms))
    if (isCopied(path!)) insert(join(checkout, path!), lines!.trimEnd().split("\n"));
  return { checkout, added: added.map(({ path }) => path) };
}

/** Applies a diff: inserts the lines with a plus after those without. */
function insert(path: string, lines: readonly string[]): void {
  const before = lines
    .filter((line) => line.startsWith(" "))
    .map((line) => line.slice(1))
    .join("\n");
  const text = readFileSync(path, "utf8");
  assert.ok(text.includes(`${before}\n`), `${path} has the line ${before}`);
  writeFileSync(
    path,
    text.replace(`${before}\n`, () => `${lines.map((line) => line.slice(1)).join("\n")}\n`),
  );
}
