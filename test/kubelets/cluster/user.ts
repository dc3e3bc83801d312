import { spawn } from "node:child_process";
import { dirname, join } from "node:path";
import { parse } from "yaml";
import { usualEnvironmentFile } from "../../../cli/options.ts";
import { ownFolder } from "../../../runner/core/own-folder.js";
import type { JudgedRun } from "../../../runner/judging/judged-run.ts";
import { collect, expectEnded, main, RunsFolder, type Ended, type Running } from "../../e2e/firedrill.ts";
import { afterTest, put, tempFolder, textAt } from "../../scratch.ts";
import { clusterAdmin, programPath } from "./layout.ts";
import { from, run, type Place } from "./processes.ts";

/** Someone with this checkout's firedrill, kubectl, a kubeconfig and an empty folder. */
export interface User {
  readonly folder: string;
  /** Writes a file in the folder, an object as JSON. @returns its path */
  write(name: string, content: string | object): string;
  start(...args: string[]): Running;
  firedrill(...args: string[]): Promise<Ended>;
  /** Fails with firedrill's output on any other exit code. */
  expectExit(code: number, ...args: string[]): Promise<Ended>;
  /** Runs a line as if it were pasted. @returns what it printed @throws if it fails */
  shell(line: string): Promise<string>;
  /** Of the newest run. */
  report(): JudgedRun;
}

/** For drills that only read a state: the environment that `init` writes would refuse them. */
export function requireNoRequests(user: User): void {
  const environment = parse(textAt(user.folder, usualEnvironmentFile)) as object;
  user.write(usualEnvironmentFile, { ...environment, requireRequests: false });
}

export function newUser({
  kubeconfig = clusterAdmin,
  place = "laptop",
}: { kubeconfig?: string; place?: Place } = {}): User {
  const folder = tempFolder();
  const env = {
    PATH: `${dirname(process.execPath)}:${programPath}`,
    HOME: tempFolder(),
    // Each has a machine of their own: they share no local lock, and a failed test leaves none to the next.
    XDG_RUNTIME_DIR: tempFolder(),
    TMPDIR: tempFolder(),
    KUBECONFIG: kubeconfig,
    NODE_COMPILE_CACHE: ownFolder("cache", process.env),
    AWS_EC2_METADATA_DISABLED: "true",
  };
  function start(...args: string[]): Running {
    const [program, ...rest] = from(place, process.execPath, main, ...args);
    const running = collect(spawn(program, rest, { cwd: folder, env, stdio: ["ignore", "pipe", "pipe"] }));
    afterTest(() => running.child.kill() && running.ended);
    return running;
  }
  return {
    folder,
    write: (name, content) => put(folder, name, typeof content === "string" ? content : JSON.stringify(content), 0o644),
    start,
    firedrill: (...args) => start(...args).ended,
    expectExit: async (code, ...args) => expectEnded(code, args, await start(...args).ended),
    shell: (line) => run(from(place, "sh", "-c", line), { cwd: folder, env }),
    report: () => new RunsFolder(join(folder, "runs")).report(),
  };
}
