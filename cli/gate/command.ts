import {
  allowProtected,
  command,
  env,
  envFrom,
  json,
  jsonLines,
  lab,
  lockTimeout,
  out,
  storeEnv,
  requireRequests,
  retries,
  seed,
  yes,
  type Group,
} from "../options.ts";

export const gate = command({
  takes: "<what...>",
  help: "run a suite, or drills one after another, before a change: fails when an SLO breaks or recovery became slower; without --env, --lab or a suite's environments it runs in one temporary lab, not on environments/default.yaml",
  completes: "drills",
  runsDrills: true,
  troubleshoots: true,
  options: {
    env: { ...env, help: `${env.help}, or <name>=<file> for an environment that the suite names`, repeats: true },
    envFrom,
    lab: { ...lab, help: "a running lab, or <name>=<lab>", repeats: true },
    repeat: { value: "<number>", help: "how many times each drill is run, overriding the suite", range: [1, 50] },
    retries: { ...retries, help: `${retries.help}, or what the suite says` },
    baseline: {
      value: "<file>",
      help: "compare recovery times with this: a file, a folder, a branch such as main for the file as it is there, or none",
    },
    junit: { value: "<file>", help: "write all runs into one JUnit file" },
    failFast: { help: "stop after the first drill that does not hold" },
    requireRequests,
    shard: { value: "<which>", help: "run one part of the drills, such as 2/4 for the second of four" },
    only: { value: "<tag>", help: "run only drills with any of these tags", repeats: true, default: [] },
    within: {
      value: "<duration>",
      help: "how long the whole gate may take, such as 90m: drills that have not begun by then are not run; the suite's limit by default",
    },
    changed: {
      value: "<range>",
      help: "run only the drills that the suite's gate.paths selects for the files changed in this git range",
    },
    change: {
      value: "<file>",
      help: "run only the drills that concern this Terraform or OpenTofu plan as JSON, or these rendered manifests",
      repeats: true,
    },
    previous: { value: "<file>", help: "with --change: the manifests before the change", repeats: true },
    plan: { help: "show which drills would run, and why; touches nothing", conflicts: ["junit"] },
    lockTimeout,
    seed,
    out,
    json: jsonLines,
    allowProtected,
    yes,
  },
  action: async (options, what: string[]): Promise<number> => (await import("./gate.ts")).gateCommand(what, options),
});

export const update = command({
  takes: "[gate]",
  help: "save a gate's measurements as the new baseline; uses the latest gate on this machine, unless you give a name or a folder",
  options: {
    baseline: {
      value: "<file>",
      help: "the file to write, or a folder for one file per drill; next to the suite by default",
    },
    acceptRegression: {
      value: "<why>",
      help: "also accept runs that were broken, slower than before or too few; the reason is saved in the file",
    },
    env: storeEnv,
    out,
  },
  action: async (options, name?: string): Promise<number> =>
    (await import("./baseline.ts")).updateCommand(name, options),
});

const show = command({
  takes: "[baseline]",
  help: "show a baseline: a file, a folder, or a branch such as main for firedrill.baseline.json as it is there",
  options: { json },
  action: async (options, source: string = "firedrill.baseline.json") =>
    (await import("./baseline.ts")).showCommand(source, options),
});

export const baseline: Group = {
  help: "show or update baselines: how long recovery takes when all is well",
  commands: { update, show },
};
