import { command, env, envFrom, jsonLines, lab, out, yes } from "../options.ts";

export const recover = command({
  withoutPlugins: true,
  takes: "[run]",
  help: "undo the faults that a dead run left, given its name or folder; by default the newest run that left something",
  options: {
    env: { ...env, help: "the run's platform; by default the one that its command named" },
    envFrom,
    lab,
    job: {
      value: "<id>",
      help: "for a CI job's cleanup step: stop what was started with FIREDRILL_JOB=<id> and undo what it left, and nothing else",
      conflicts: ["sweep", "dryRun"],
    },
    sweep: {
      help: "without a journal: find everything on the platform that has ownership tags, whatever the run, and undo it",
    },
    expired: { help: "with --sweep: undo only what is overdue, which is safe from a timer while drills run" },
    dryRun: { help: "with --sweep: only list what would be undone" },
    yes: { ...yes, help: "follow a journal that wasn't written on this machine without asking; needs --env or --lab" },
    out,
    json: jsonLines,
  },
  async action(given, run?: string): Promise<number> {
    const options = given.sweep
      ? given
      : await (await import("./recorded-environment.ts")).withRecordedEnvironment(given);
    const exitCode = await (options.job === undefined
      ? (await import("./recover.ts")).recoverCommand(run, options)
      : (await import("./job.ts")).recoverJob(options.job, run, options));
    if (!options.sweep) await (await import("./observer-pools.ts")).removeDeadPools(options);
    return exitCode;
  },
});

export const watchdog = command({
  takes: "[run]",
  help: "undo the faults of a run whose process is gone; firedrill run starts it, and stays in touch over standard input",
  options: {
    env,
    lab,
    secret: { value: "<namespace/name>", help: "in a pod: the Secret with which the run shares its undo records" },
  },
  action: async (options, folder?: string): Promise<number> =>
    (await import("./watchdog.ts")).watchdogCommand(folder, options),
});
