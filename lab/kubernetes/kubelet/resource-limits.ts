import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { cgroupTrees, removeCgroup, type CgroupTrees } from "../../cgroups.ts";
import { messageOf } from "../../errors.ts";
import { readQuantity } from "../quantity.ts";
import type { ContainerSpec } from "./spec.ts";

export interface ResourceLimits {
  /** @param run names this run of the container among all on the node. @returns undefined when nothing is enforced */
  hold(container: ContainerSpec, run: string): Cgroup | undefined;
}

interface LimitOptions {
  /** Below each tree of control groups; nobody else's. What an earlier kubelet left there goes. */
  readonly folder: string;
  /** Reports that limits aren't enforced, and why; each reason once. */
  readonly tell: (message: string) => void;
  readonly trees?: CgroupTrees;
}

export function createResourceLimits({ folder, tell, trees = cgroupTrees() }: LimitOptions): ResourceLimits {
  const told = new Set<string>();
  for (const tree of [trees.memory, trees.cpu, trees.unified]) if (tree !== undefined) removeCgroup(join(tree, folder));
  return {
    hold({ resources }, run) {
      const limits = limitsOf(resources?.limits);
      if (!limits) return undefined;
      const { cgroup, obstacles } = makeCgroup(trees, join(folder, run), limits);
      for (const obstacle of obstacles) {
        // The same for every container, except for its name.
        const reason = obstacle.replaceAll(run, "…");
        if (!told.has(reason))
          tell(`Limits of containers are not enforced on this node, but count for the scheduler: ${reason}`);
        told.add(reason);
      }
      return cgroup;
    },
  };
}

export interface Limits {
  readonly memoryBytes: number | undefined;
  /** In cores. */
  readonly cpus: number | undefined;
}

export interface Cgroup {
  /** A process that writes `0` to each of these files joins it, along with all its children. */
  readonly joins: readonly string[];
  holds(limit: keyof Limits): boolean;
  /** Changes the limits that are enforced for the run. @throws the kernel's error */
  change(limits: Limits): void;
  oomKills(): number;
  /**
   * To be called when the run has ended. Processes started from outside may need a moment more: then it is removed a
   * little later.
   */
  remove(): void;
}

interface Group {
  readonly path: string;
  /** By the files that they are written to, in this order. An optional one is skipped if the kernel doesn't have it. */
  readonly settings: readonly { file: string; value: string; optional?: boolean }[];
  readonly counter: string | undefined;
  /** For version 2: the controllers that its ancestors must delegate. */
  readonly controllers: readonly string[];
  readonly tree: string;
}

const periodUs = 100_000;
/** The kernel takes no less. */
const leastQuotaUs = 1_000;

const againMs = 2_000;

/** The prefix of the files that enforce a limit, in both versions. */
const prefixes: Readonly<Record<keyof Limits, string>> = { memoryBytes: "memory.", cpus: "cpu." };

export function limitsOf(limits: Readonly<Record<string, string>> = {}): Limits | undefined {
  const amount = (name: string): number | undefined =>
    readQuantity(limits[name]) > 0 ? readQuantity(limits[name]) : undefined;
  const [memory, cpus] = [amount("memory"), amount("cpu")];
  return memory === undefined && cpus === undefined ? undefined : { memoryBytes: memory && Math.floor(memory), cpus };
}

/**
 * Enforces each limit as far as this system allows.
 *
 * @returns the group, undefined if no limit can be enforced, and the reason for each that can't
 */
export function makeCgroup(
  trees: CgroupTrees,
  name: string,
  limits: Limits,
): { cgroup: Cgroup | undefined; obstacles: string[] } {
  const made: Group[] = [];
  const obstacles: string[] = [];
  for (const group of groupsFor(trees, name, limits, obstacles)) {
    try {
      make(group);
      made.push(group);
    } catch (error) {
      removeCgroup(group.path);
      obstacles.push(messageOf(error));
    }
  }
  if (made.length === 0) return { cgroup: undefined, obstacles };
  return {
    cgroup: {
      joins: made.map(({ path }) => join(path, "cgroup.procs")),
      holds: (limit) => made.some(({ settings }) => settings.some(({ file }) => file.startsWith(prefixes[limit]))),
      change(next) {
        for (const { path, settings } of groupsFor(trees, name, next, []))
          if (made.some((group) => group.path === path)) write(path, settings);
      },
      oomKills: () =>
        made.reduce((sum, { path, counter }) => sum + (counter === undefined ? 0 : killsIn(join(path, counter))), 0),
      remove() {
        const left = made.filter(({ path }) => !removeCgroup(path));
        if (left.length > 0) setTimeout(() => left.forEach(({ path }) => removeCgroup(path)), againMs).unref();
      },
    },
    obstacles,
  };
}

function groupsFor(
  { memory, cpu, unified }: CgroupTrees,
  name: string,
  { memoryBytes, cpus }: Limits,
  obstacles: string[],
): Group[] {
  const groups: Group[] = [];
  const quotaUs = cpus === undefined ? "" : String(Math.max(leastQuotaUs, Math.round(cpus * periodUs)));
  const second: Group["settings"][number][] = [];
  const controllers: string[] = [];
  if (memoryBytes !== undefined && memory !== undefined) {
    // Without the second one it would continue in swap, if there is any.
    const settings = [
      { file: "memory.limit_in_bytes", value: String(memoryBytes) },
      { file: "memory.memsw.limit_in_bytes", value: String(memoryBytes), optional: true },
    ];
    groups.push({ path: join(memory, name), settings, counter: "memory.oom_control", controllers: [], tree: memory });
  } else if (memoryBytes !== undefined && unified !== undefined) {
    controllers.push("memory");
    second.push(
      { file: "memory.max", value: String(memoryBytes) },
      { file: "memory.swap.max", value: "0", optional: true },
    );
    // As with real kubelets: a container is OOM-killed as a whole.
    second.push({ file: "memory.oom.group", value: "1", optional: true });
  } else if (memoryBytes !== undefined) obstacles.push("no control groups for memory are mounted");
  if (cpus !== undefined && cpu !== undefined) {
    const settings = [
      { file: "cpu.cfs_period_us", value: String(periodUs) },
      { file: "cpu.cfs_quota_us", value: quotaUs },
    ];
    groups.push({ path: join(cpu, name), settings, counter: undefined, controllers: [], tree: cpu });
  } else if (cpus !== undefined && unified !== undefined) {
    controllers.push("cpu");
    second.push({ file: "cpu.max", value: `${quotaUs} ${periodUs}` });
  } else if (cpus !== undefined) obstacles.push("no control groups for cpu are mounted");
  if (second.length > 0)
    groups.push({
      path: join(unified!, name),
      settings: second,
      counter: "memory.events",
      controllers,
      tree: unified!,
    });
  return groups;
}

function make({ path, settings, controllers, tree }: Group): void {
  mkdirSync(dirname(path), { recursive: true });
  if (controllers.length > 0) handDown(tree, dirname(path), controllers);
  mkdirSync(path, { recursive: true });
  write(path, settings);
}

function write(path: string, settings: Group["settings"]): void {
  const present = settings.filter(({ file, optional = false }) => !optional || existsSync(join(path, file)));
  for (const { file, value } of rises(path, present) ? present.toReversed() : present)
    writeFileSync(join(path, file), value);
}

/** In version 1 memory may never be above memory plus swap, so the latter is set first when both rise. */
function rises(path: string, [first]: Group["settings"]): boolean {
  if (first?.file !== "memory.limit_in_bytes" || !existsSync(join(path, first.file))) return false;
  return Number(readFileSync(join(path, first.file), "utf8")) < Number(first.value);
}

/** A version 2 group only has the controllers that all its ancestors delegate. */
function handDown(tree: string, to: string, controllers: readonly string[]): void {
  const steps = relative(tree, to)
    .split("/")
    .filter((step) => step !== "");
  for (let depth = 0; depth <= steps.length; depth++) {
    const file = join(tree, ...steps.slice(0, depth), "cgroup.subtree_control");
    const has = readFileSync(file, "utf8").split(/\s+/);
    const lacking = controllers.filter((controller) => !has.includes(controller));
    if (lacking.length > 0) writeFileSync(file, lacking.map((controller) => `+${controller}`).join(" "));
  }
}

/** Both versions have a line such as `oom_kill 1`. */
const killsIn = (file: string): number =>
  Number(/^oom_kill (\d+)$/m.exec(existsSync(file) ? readFileSync(file, "utf8") : "")?.[1] ?? 0);
