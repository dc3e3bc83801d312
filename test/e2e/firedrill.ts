import assert from "node:assert/strict";
import { spawn, type ChildProcess, type ChildProcessByStdio } from "node:child_process";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Readable } from "node:stream";
import type { JudgedRun } from "../../runner/judging/judged-run.ts";
import { root, failedRunsKeeper } from "../scratch.ts";

export { root };
/** The command line under test: the source, unless a built or installed one is named. */
export const main = process.env["FIREDRILL_TEST_MAIN"] || join(root, "cli/main.js");

/** The URL and the stop token in the output of `watch --serve`. */
export const livePage = /(?<url>http:\S+)[^]*token for the stop button: (?<token>\w+)/;

export interface Ended {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface Running {
  readonly child: ChildProcess;
  readonly ended: Promise<Ended>;
  /** Waits for a match in standard output and error together; rejects if the program exits first. */
  says(pattern: RegExp): Promise<RegExpExecArray>;
}

/**
 * Leaves it to the command line to turn on the same compile cache. With the variable, Node does that before a command has
 * set its V8 flags, so commands with different flags would keep replacing each other's code.
 */
function withOwnCache(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const isSame = ["HOME", "XDG_CACHE_HOME", "NODE_COMPILE_CACHE"].every((name) => env[name] === process.env[name]);
  return isSame ? { ...env, NODE_COMPILE_CACHE: undefined } : env;
}

/** Starts the real command line, as a user would. */
export function startFiredrill(
  args: readonly string[],
  options: { env?: NodeJS.ProcessEnv; cwd?: string } = {},
): Running {
  return collect(
    spawn(process.execPath, [main, ...args], {
      stdio: ["ignore", "pipe", "pipe"],
      cwd: options.cwd ?? root,
      env: withOwnCache(options.env ?? process.env),
    }),
  );
}

export function collect(child: ChildProcessByStdio<null, Readable, Readable>): Running {
  let stdout = "";
  let stderr = "";
  let heard = (): void => {};
  child.stdout.setEncoding("utf8").on("data", (text: string) => {
    stdout += text;
    heard();
  });
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    stderr += text;
    heard();
  });
  const ended = new Promise<Ended>((resolve, reject) => {
    child.on("error", reject);
    child.on("close", (code) => {
      resolve({ code: code ?? -1, stdout, stderr });
      heard();
    });
  });
  return {
    child,
    ended,
    says: (pattern) =>
      new Promise((resolve, reject) => {
        heard = () => {
          const match = pattern.exec(stdout + stderr);
          if (match) resolve(match);
          else if (child.exitCode !== null)
            reject(new Error(`ended with ${child.exitCode} before saying ${pattern}\n${stdout}${stderr}`));
        };
        heard();
      }),
  };
}

export function firedrill(...args: string[]): Promise<Ended> {
  return startFiredrill(args).ended;
}

/** How much of the end of standard output a failure shows. */
const mostTold = 6_000;

/** Runs the command line, and fails with its output on any other exit code. */
export async function expectExit(code: number, ...args: string[]): Promise<Ended> {
  return expectEnded(code, args, await firedrill(...args));
}

/** The same check for a command that has already ended. */
export function expectEnded(code: number, args: readonly string[], ended: Ended): Ended {
  assert.equal(ended.code, code, `firedrill ${args.join(" ")}\n${ended.stdout.slice(-mostTold)}\n${ended.stderr}`);
  assert.doesNotMatch(ended.stderr, /^\s+at .*:\d+:\d+\)?$/m, "a stack trace in front of a user");
  return ended;
}

/** A temporary folder for a test's runs. */
export class RunsFolder {
  readonly path: string;
  readonly #keepFailed: () => void;
  #drills: string | undefined;

  constructor(path = mkdtempSync(join(tmpdir(), "firedrill-runs-"))) {
    this.path = path;
    this.#keepFailed = failedRunsKeeper(path);
  }

  /** A temporary folder for the drills that a test writes. */
  drills(): string {
    return (this.#drills ??= mkdtempSync(join(tmpdir(), "firedrill-drills-")));
  }

  newest(): string {
    const newest = readdirSync(this.path).sort().at(-1);
    assert.ok(newest, "no run was written");
    return join(this.path, newest);
  }

  isEmpty(): boolean {
    return !existsSync(this.path) || readdirSync(this.path).length === 0;
  }

  report(): JudgedRun {
    return JSON.parse(readFileSync(join(this.newest(), "report.json"), "utf8")) as JudgedRun;
  }

  journal(): string {
    return readFileSync(join(this.newest(), "journal.ndjson"), "utf8");
  }

  remove(): void {
    this.#keepFailed();
    rmSync(this.path, { recursive: true });
    if (this.#drills !== undefined) rmSync(this.#drills, { recursive: true });
  }
}
