/** The shells and tools that firedrill's scripts meet on users' machines. */
import { execFileSync } from "node:child_process";
import { chmodSync, existsSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { quoted } from "../scenarios/shell.ts";

/** The program behind each command, as on Debian, Red Hat and Alpine. All other commands are this machine's. */
const programs = {
  mawk: () => ({ sh: "dash", awk: "mawk" }),
  gawk: () => ({ sh: "bash", awk: "gawk" }),
  busybox() {
    const commands = execFileSync("busybox", ["--list"], { encoding: "utf8" }).trim().split("\n");
    // dependency-failure refuses its setpriv.
    return Object.fromEntries(
      commands.filter((command) => command !== "setpriv").map((command) => [command, "busybox"]),
    );
  },
};
export type Toolset = keyof typeof programs;
export const toolsets = Object.keys(programs) as Toolset[];

const chosen = process.env["FIREDRILL_TEST_TOOLS"] as Toolset | undefined;
const folders = new Map<Toolset, string>();

/** A folder for PATH. It isn't in /tmp or /run, as the tests' machines have their own. */
function toolFolder(toolset: Toolset): string {
  if (folders.has(toolset)) return folders.get(toolset)!;
  const folder = mkdtempSync("/var/tmp/firedrill-tools-");
  process.once("exit", () => rmSync(folder, { recursive: true }));
  chmodSync(folder, 0o755);
  for (const [command, program] of Object.entries(programs[toolset]())) {
    const path = [`/usr/bin/${program}`, `/bin/${program}`].find(existsSync);
    if (!path) throw new Error(`${program} is missing; run sh scripts/setup.sh tools`);
    symlinkSync(path, join(folder, command));
  }
  folders.set(toolset, folder);
  return folder;
}

/** For firedrill's own ways to a machine, which get the chosen tools but keep this machine's shell. */
export const pathWithTools = (): string => `${chosen ? `${toolFolder(chosen)}:` : ""}${process.env["PATH"]}`;

/** Makes a script, and those that it starts, use a toolset: by default that in `FIREDRILL_TEST_TOOLS`, if any. */
export function withTools(script: string, toolset = chosen): string {
  if (!toolset) return script;
  const folder = toolFolder(toolset);
  return `PATH=${folder}:$PATH exec ${folder}/sh -c ${quoted(script.replaceAll("/bin/sh ", `${folder}/sh `))} "$0" "$@"`;
}
