import { readdirSync, rmdirSync } from "node:fs";
import { join } from "node:path";
import { ignoreCodes, systemCode } from "./errors.ts";
import { hasEnded, readProc, type ProcessRef } from "./procfs.ts";

/** Where the kernel shows control groups: a tree for each controller in version 1, one for all in version 2. */
export interface CgroupTrees {
  readonly memory: string | undefined;
  readonly cpu: string | undefined;
  readonly unified: string | undefined;
}

export function cgroupTrees(mounts: string = readProc("/proc/self/mounts") ?? ""): CgroupTrees {
  const all = mounts.split("\n").map((line) => line.split(" "));
  const version1 = (controller: string) =>
    all.find(([, , type, options = ""]) => type === "cgroup" && options.split(",").includes(controller))?.[1];
  return {
    memory: version1("memory"),
    cpu: version1("cpu"),
    unified: all.find(([, , type]) => type === "cgroup2")?.[1],
  };
}

/** The name of a lab's folder in these trees. It identifies its owner, as it outlives a lab that is killed. */
export const cgroupName = (lab: string, { pid, startTime }: ProcessRef): string =>
  `firedrill-${lab}-${pid}-${startTime}`;

function ownerOf(name: string): ProcessRef | undefined {
  const [, pid, startTime] = /^firedrill-.+-(\d+)-(\d+)$/.exec(name) ?? [];
  return pid === undefined ? undefined : { pid: Number(pid), startTime: Number(startTime) };
}

/** Removes what dead labs left there, except what we aren't allowed to remove. */
export function sweepCgroups({ memory, cpu, unified }: CgroupTrees = cgroupTrees()): void {
  for (const tree of [memory, cpu, unified]) {
    for (const name of tree === undefined ? [] : foldersIn(tree)) {
      const owner = ownerOf(name);
      if (owner && hasEnded(owner)) removeCgroup(join(tree!, name));
    }
  }
}

/**
 * The kernel only allows removing folders, and only once nothing runs in them.
 * @returns whether it is gone
 */
export function removeCgroup(path: string): boolean {
  for (const name of foldersIn(path)) removeCgroup(join(path, name));
  try {
    rmdirSync(path);
    return true;
  } catch (error) {
    const code = systemCode(error) ?? "";
    if (!["ENOENT", "ENOTDIR", "EBUSY", "ENOTEMPTY", "EACCES", "EPERM", "EROFS"].includes(code)) throw error;
    return code === "ENOENT";
  }
}

function foldersIn(path: string): string[] {
  const unreadable = ["ENOENT", "ENOTDIR", "ENODEV", "EACCES", "EPERM"];
  const entries = ignoreCodes(unreadable, () => readdirSync(path, { withFileTypes: true })) ?? [];
  return entries.flatMap((entry) => (entry.isDirectory() ? [entry.name] : []));
}
