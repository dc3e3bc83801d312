import {
  allowProtected,
  command,
  env,
  envFrom,
  configFrom,
  errorFile,
  json,
  lab,
  out,
  recoveryTimeout,
  seed,
  set,
  undoEarly,
  withoutResponses,
} from "../options.ts";

export const plan = command({
  takes: "<drill>",
  help: "show what a drill would hit and why that is safe; touches nothing",
  completes: "drills",
  troubleshoots: true,
  options: {
    env,
    envFrom,
    lab,
    seed,
    set,
    recoveryTimeout,
    undoEarly,
    withoutResponses,
    out: { ...out, help: "where runs are kept; a run there that left a fault in force must be recovered first" },
    json,
    skipProbes: { help: "don't try the read-only probes" },
    allowProtected,
    errorFile,
    configFrom,
  },
  platform: () => ({}),
  async action(options, drill: string): Promise<number> {
    return (await import("./plan.ts")).planCommand(drill, options);
  },
});
