/**
 * `npm run bench [-- name…]`: runs the benchmarks, all of them by default, and prints their figures at the end. Fails
 * when a limit is missed, or a benchmark crashes, as they do when an answer is wrong. Other words go to the benchmark
 * before them: `npm run bench -- forecast cost`.
 */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { isMet, readFigures, tableOf, tableVariable, type Figure } from "./figures.ts";
import { scratchFile } from "./measure.ts";

const names = [
  "clone",
  "validate",
  "history",
  "plan",
  "pod-kills",
  "judge",
  "writes",
  "error-bar",
  "partial-outages",
  "chaos-toolkit",
  "etcd-writes",
  "ssh",
  "http",
  "events",
  "observers",
  "observer-pods",
  "check",
  "forecast",
  "survey-plan",
  "coverage",
  "margin",
  "gate",
  "busy-gate",
  "lab",
  "busy-lab",
  "aws",
];
const takesWords = [
  "events",
  "gate",
  "busy-gate",
  "busy-lab",
  "forecast",
  "error-bar",
  "chaos-toolkit",
  "observers",
  "lab",
  "aws",
];

const words = process.argv.slice(2);
if (words[0] === "--list") {
  process.stdout.write(`${names.join("\n")}\n`);
  process.exit(0);
}
const asked: [name: string, ...words: string[]][] = [];
for (const word of words.length > 0 ? words : names) {
  const last = asked.at(-1);
  const isPart = word === "plan" && last?.join() === "forecast";
  if (names.includes(word) && !isPart) asked.push([word]);
  else if (last && takesWords.includes(last[0])) last.push(word);
  else {
    process.stderr.write(`there is no benchmark ${word}; choose from ${names.join(", ")}\n`);
    process.exit(2);
  }
}

const figures: Figure[] = [];
const crashed: string[] = [];
for (const [name, ...rest] of asked) {
  process.stdout.write(`\n== ${[name, ...rest].join(" ")}\n`);
  const file = scratchFile(name, "");
  const startMs = performance.now();
  const { status } = spawnSync(process.execPath, [join(import.meta.dirname, `${name}.ts`), ...rest], {
    stdio: "inherit",
    env: { ...process.env, [tableVariable]: file },
  });
  process.stdout.write(`${name} took ${((performance.now() - startMs) / 1e3).toFixed(0)} s\n`);
  const own = readFigures(file);
  figures.push(...own.map((figure) => ({ ...figure, what: `${name}: ${figure.what}` })));
  // Otherwise it has reported the limit that it missed.
  if (status !== 0 && own.every(isMet)) crashed.push(name);
}
if (asked.length > 1) process.stdout.write(`\n== all figures\n${tableOf(figures)}`);
const missed = figures.filter((figure) => !isMet(figure)).length;
process.stdout.write(`\n${missed > 0 ? `limits missed: ${missed}` : "no limit was missed"}\n`);
if (crashed.length > 0) process.stdout.write(`crashed: ${crashed.join(", ")}\n`);
process.exitCode = missed + crashed.length === 0 ? 0 : 1;
