import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";

/** Prints each loaded file on exit. */
const recorder = `data:text/javascript,${encodeURIComponent(`
  import { registerHooks } from 'node:module';
  import { writeSync } from 'node:fs';
  const files = [];
  registerHooks({ load: (url, context, next) => (files.push(url), next(url, context)) });
  process.on('exit', () => writeSync(2, JSON.stringify(files)));`)}`;

/** The URLs of the modules that a successful command loads. */
export function loadedFiles(main: string, args: readonly string[]): string[] {
  const { status, stdout, stderr } = spawnSync(process.execPath, ["--import", recorder, main, ...args], {
    encoding: "utf8",
  });
  assert.equal(status, 0, stdout);
  return JSON.parse(stderr) as string[];
}
