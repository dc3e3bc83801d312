import { command, configFrom, env, errorFile, json, lab, out } from "../options.ts";

export const status = command({
  help: "show what is running, the last verdicts, and whether a fault is in force; or the platform's health, or its locks",
  options: {
    health: {
      help: "check that the platform is healthy: etcd members in agreement, groups at their size, nodes and workloads ready, health checks passed",
      conflicts: ["locks", "breakLock"],
    },
    locks: {
      help: "show who holds the lock of the environment, or all locks on this machine: one drill runs at a time",
    },
    breakLock: { value: "<run>", help: "take the lock away from this run, whose process is gone" },
    state: {
      value: "<folder>",
      help: "where the state of a schedule is kept, to show its next slots",
      conflicts: ["health", "locks", "breakLock"],
    },
    out,
    env,
    lab,
    json,
    errorFile,
    configFrom,
  },
  platform: (options) => (options.health ? {} : undefined),
  async action(options): Promise<number> {
    if (options.health) return (await import("./health.ts")).healthCommand(options);
    if (options.locks || options.breakLock !== undefined) return (await import("./locks.ts")).locksCommand(options);
    return (await import("./status.ts")).statusCommand(options);
  },
});

export const health = command({
  help: "the former name of firedrill status --health",
  options: { env, lab, json },
  platform: () => ({}),
  action: (options) => status.action({ ...options, health: true, out: out.default }),
});

export const whole = health;

export const locks = command({
  help: "the former name of firedrill status --locks",
  options: { env, lab, break: status.options.breakLock, json },
  action: (options) => status.action({ ...options, locks: true, breakLock: options.break, out: out.default }),
});
