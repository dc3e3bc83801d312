// Checks the import directions of the checkout it runs in, or of the folder given: `node scripts/check-imports.ts
// [folder]`.
import { globSync, readFileSync, readdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { checkIdParsing } from "./id-parsing.ts";
import { checkImports } from "./import-rules.ts";
import { checkKindNames } from "./kind-names.ts";
import { readImports } from "./read-imports.ts";
import { readSentences } from "./read-sentences.ts";

const root = resolve(process.argv[2] ?? join(import.meta.dirname, ".."));
const madeByTools = ["node_modules", "dist", "runs", "coverage"];
const folders = readdirSync(root, { withFileTypes: true })
  .filter((entry) => entry.isDirectory() && !entry.name.startsWith(".") && !madeByTools.includes(entry.name))
  .map((entry) => entry.name);

const declared = (manifest: string, key: string): string[] =>
  Object.keys((JSON.parse(readFileSync(join(root, manifest), "utf8")) as Record<string, object>)[key] ?? {});
const dependencies = declared("bundled/package.json", "dependencies");
const tools = declared("package.json", "devDependencies");
const files = globSync(
  folders.map((folder) => `${folder}/**/*.{ts,js}`),
  { cwd: root, exclude: ["test/programs", "site"] },
)
  .sort()
  .map((path) => {
    const source = readFileSync(join(root, path), "utf8");
    return { path, source, imports: readImports(source), sentences: readSentences(source) };
  });

const violations = [...checkImports(files, dependencies, tools), ...checkKindNames(files), ...checkIdParsing(files)];
for (const { file, line, message } of violations) console.error(`${file}:${line} ${message}`);
if (files.length === 0) console.error(`no source files in ${root}`);

const count = files.reduce((sum, file) => sum + file.imports.length, 0);
if (violations.length === 0 && files.length > 0)
  console.log(`${files.length} files, ${count} imports, all in the right direction`);
process.exitCode = violations.length === 0 && files.length > 0 ? 0 : 1;
