import { spawn } from "node:child_process";
import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { ownFolder } from "../../../runner/core/own-folder.js";
import { collect, expectEnded, main, RunsFolder, type Ended, type Running } from "../../e2e/firedrill.ts";
import { put, textAt, afterTest, failedRunsKeeper } from "../../scratch.ts";
import type { Hosts } from "./hosts.ts";

export interface User {
  /** The working folder, with `environments/default.yaml` and a script `firedrill`. */
  readonly home: string;
  readonly runs: RunsFolder;
  /** Writes a drill, with a name, a title and a reason unless it has them. @returns its path */
  drill(keys: object): string;
  /** Signal it with `kill`: its `child` is only nsenter. */
  start(...args: string[]): Running & { kill(signal: NodeJS.Signals): void };
  expectExit(code: number, ...args: string[]): Promise<Ended>;
}

/**
 * Somebody who runs firedrill on the laptop.
 *
 * @param environment keys to add, replace or (`undefined`) leave out
 * @param exported more variables of their shell
 */
export function newUser(hosts: Hosts, environment: object = {}, exported: Record<string, string> = {}): User {
  const home = mkdtempSync(join(hosts.folder, "user-"));
  afterTest(failedRunsKeeper(home));
  const keys = { ...hosts.environment, ...environment };
  put(home, "environments/default.yaml", stringify(keys, { aliasDuplicateObjects: false }));
  // All platforms have the same cluster id, so they must not share a folder for locks.
  const variables = `PATH="$PATH" HOME='${home}' TMPDIR=/run ETCDCTL_API=3 AWS_EC2_METADATA_DISABLED=true`;
  const more = Object.entries(exported)
    .map(([name, value]) => `${name}='${value}'`)
    .join(" ");
  const cache = `NODE_COMPILE_CACHE='${ownFolder("cache", process.env) ?? ""}'`;
  const program = `'${process.execPath}' '${main}'`;
  const script = `#!/bin/sh\ncd '${home}'\nexec '${hosts.folder}/on' laptop env -i ${variables} ${more} ${cache} ${program} "$@"\n`;
  const firedrill = put(home, "firedrill", script, 0o755);
  const start: User["start"] = (...args) => {
    const running = collect(spawn(firedrill, args, { stdio: ["ignore", "pipe", "pipe"] }));
    const { pid } = running.child;
    return {
      ...running,
      kill: (signal) => void process.kill(Number.parseInt(textAt(`/proc/${pid}/task/${pid}/children`)), signal),
    };
  };
  return {
    home,
    runs: new RunsFolder(join(home, "runs")),
    drill(own) {
      const drill = { name: "drill", title: "A drill on hosts", why: "It is a test.", ...own };
      return put(home, `${drill.name}.yaml`, stringify(drill, { aliasDuplicateObjects: false }));
    },
    start,
    expectExit: async (code, ...args) => expectEnded(code, args, await start(...args).ended),
  };
}
