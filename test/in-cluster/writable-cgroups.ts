import { mkdirSync, readdirSync, rmdirSync } from "node:fs";
import { join } from "node:path";
import { cgroupTrees } from "../../lab/cgroups.ts";

/** The control group trees for memory and CPU, if this user may create groups with limits there. */
export function writableTrees(): { memory: string; cpu: string } | undefined {
  const { memory, cpu, unified } = cgroupTrees();
  const trees = { memory: memory ?? unified, cpu: cpu ?? unified };
  if (trees.memory === undefined || trees.cpu === undefined) return undefined;
  try {
    const has = [
      [trees.memory, "memory."],
      [trees.cpu, "cpu.m"],
      [trees.cpu, "cpu.cfs_"],
    ].map(([tree, prefix]) => {
      const trial = join(tree!, `firedrill-trial-${process.pid}`);
      mkdirSync(trial);
      const found = readdirSync(trial).some((name) => name.startsWith(prefix!));
      rmdirSync(trial);
      return found;
    });
    return has[0] && (has[1] || has[2]) ? { memory: trees.memory, cpu: trees.cpu } : undefined;
  } catch (error) {
    if (error instanceof Error && "code" in error && ["EACCES", "EPERM", "EROFS"].includes(String(error.code)))
      return undefined;
    throw error;
  }
}
