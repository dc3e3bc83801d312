import { command, json } from "../options.ts";

export const check = command({
  takes: "<history>",
  help: "check whether a recorded history of operations is linearizable; an etcd history is also checked for watches, durability, stale reads, members and leases",
  options: {
    model: {
      value: "<model>",
      help: "the data model of the operations; by default it follows from the format",
      choices: ["etcd", "register", "cas-register", "kv"],
    },
    initial: {
      value: "<value>",
      help: "the initial value of each register, such as 0 for (cas-register 0) in Jepsen; empty by default",
    },
    format: {
      value: "<format>",
      help: "the file's format: firedrill's own, Jepsen's log or history, or the lines of porcupine's key-value tests",
      choices: ["auto", "firedrill", "jepsen", "porcupine"],
      default: "auto",
    },
    within: { value: "<duration>", help: "time limit, after which the answer is unknown", default: "60s" },
    memory: {
      value: "<size>",
      help: "memory limit of the search, such as 512MB, beyond which the answer is unknown",
      default: "1GB",
    },
    svg: { value: "<file>", help: "draw the counterexample, when there is one" },
    json,
  },
  action: async (options, history: string): Promise<number> =>
    (await import("./check.ts")).checkCommand(history, options),
});
