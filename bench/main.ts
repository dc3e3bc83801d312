/**
 * `npm run bench [-- name…]` runs the benchmarks, all by default, and fails if one misses a limit or crashes, as they
 * do on a wrong answer. A part follows its benchmark's name: `npm run bench -- forecast cost`.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { readdir } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { isMet, readFigures, tableOf, tableVariable, type Figure } from "./figures.ts";

const folder = import.meta.dirname;
const helpers = new Set(["main", "figures"]);
const names = (await readdir(folder))
  .filter((file) => file.endsWith(".ts"))
  .map((file) => basename(file, ".ts"))
  .filter((name) => !helpers.has(name))
  .sort();

/** Benchmarks that take the following arguments, up to the next name. */
const withParts = new Set(["forecast"]);

const asked: { readonly name: string; readonly part: string[] }[] = [];
const unknown: string[] = [];
for (const word of process.argv.slice(2)) {
  const last = asked.at(-1);
  if (names.includes(word)) asked.push({ name: word, part: [] });
  else if (last && withParts.has(last.name)) last.part.push(word);
  else unknown.push(word);
}
if (unknown.length > 0) {
  process.stderr.write(`there is no benchmark ${unknown.join(", ")}; choose from ${names.join(", ")}\n`);
  process.exit(2);
}

const notes = mkdtempSync(join(tmpdir(), "firedrill-bench-table-"));
const figures: Figure[] = [];
const failed: string[] = [];
for (const { name, part } of asked.length > 0 ? asked : names.map((one) => ({ name: one, part: [] }))) {
  process.stdout.write(`\n== ${[name, ...part].join(" ")}\n`);
  const file = join(notes, name);
  writeFileSync(file, "");
  const child = spawn(process.execPath, [join(folder, `${name}.ts`), ...part], {
    stdio: "inherit",
    env: { ...process.env, [tableVariable]: file },
  });
  const [code] = (await once(child, "exit")) as [number | null];
  const own = readFigures(file);
  figures.push(...own.map((figure) => ({ ...figure, what: `${name}: ${figure.what}` })));
  // Otherwise it has reported the limit that it missed.
  if (code !== 0 && own.every(isMet)) failed.push(name);
}
rmSync(notes, { recursive: true });
const missed = figures.filter((figure) => !isMet(figure)).length;
process.stdout.write(`\n== all figures\n${tableOf(figures)}`);
process.stdout.write(
  failed.length > 0
    ? `\ncrashed: ${failed.join(", ")}\n`
    : missed > 0
      ? `\nlimits missed: ${missed}\n`
      : "\nall limits are met\n",
);
process.exitCode = missed + failed.length === 0 ? 0 : 1;
