#!/usr/bin/env node
// Plain JavaScript, like everything it imports before the cache is on: a first TypeScript file would make Node load its
// type stripper, whereas later files come from the cache already stripped.
import module from "node:module";

const args = process.argv.slice(2);
if (Number.parseInt(process.versions.node, 10) < 26) {
  const remedy = "use 26 or newer; in a checkout: npm run -s firedrill -- …";
  process.stderr.write(`firedrill needs a newer Node than ${process.versions.node}; ${remedy}\n`);
  process.exitCode = 2;
} else if (["--version", "-V"].includes(args.filter((word) => word !== "--json").join(" "))) {
  // Answered before anything else is loaded, the cache included: scripts ask this often.
  const { installation, version } = await import("./version.js");
  process.stdout.on("error", () => {
    // The reader is gone.
  });
  process.stdout.write(`${args.includes("--json") ? JSON.stringify(installation(), null, 2) : version()}\n`);
} else if (!(await atOnce())) {
  const { runProgram } = await import("./program.ts");
  process.exitCode = await runProgram(args);
  // Everything is done and written: a connection that hangs in a network that was cut must not keep this process alive
  // for minutes.
  const { exitNow } = await import("./terminal/exit.ts");
  setTimeout(exitNow, 2_000).unref();
}

async function atOnce() {
  // Before loading grows the heap for good, and before the cache is on: its code is only valid under the same V8 flags.
  if (["run", "plan", "during", "watchdog"].includes(args[0] ?? ""))
    (await import("../runner/core/heap.js")).keepHeapSmall();
  await enableCache();
  const exitCode = await answer(args[0], args.slice(1));
  if (exitCode !== undefined) process.exitCode = exitCode;
  return exitCode !== undefined;
}

/**
 * @param {string | undefined} command
 * @param {string[]} words what follows it
 * @returns the exit code; undefined where the whole program is needed
 */
async function answer(command, words) {
  if (command === "check") return (await import("./check/check-at-once.ts")).checkAtOnce(words);
  if (command !== "validate") return undefined;
  // Building the schemas would grow V8's young generation by 10 MB. The rest of `keepHeapSmall` would only cost time.
  // The optimizing compiler takes 5 MB, and the command ends before its work pays off.
  process.getBuiltinModule("node:v8").setFlagsFromString("--semi-space-growth-factor=1 --no-turbofan");
  return (await import("./validate/validate-at-once.ts")).validateAtOnce(words);
}

/**
 * Whoever can write to the cache controls what runs here, and Node's default, in the shared temporary folder, is open
 * to anybody.
 */
async function enableCache() {
  const { ownFolder } = await import("../runner/core/own-folder.js");
  const { NODE_COMPILE_CACHE: named } = process.env;
  const folder = named || ownFolder("cache", process.env);
  if (folder) module.enableCompileCache(folder);
}
