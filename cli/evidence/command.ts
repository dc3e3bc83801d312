import { command, json, out, store, storeEnv } from "../options.ts";

const signers = {
  value: "<file>",
  help: "an allowed signers file, in the format git uses; a record that none of them signed counts as changed",
} as const;
const against = {
  value: "<path>",
  help: "receipts that were kept elsewhere: any file that contains them, such as a webhook's log, or a folder of such files",
} as const;

export const verify = command({
  takes: "[run]",
  help: "check whether the record of a run or game day (by name, folder or journal; all in --out by default) has been modified, truncated or extended, and who signed it; exits with 1 if it finds a change, and with 4 if no trusted key or receipt vouches for it",
  options: {
    signers,
    against,
    receipts: { help: "only print the receipts, to be kept elsewhere", conflicts: ["against", "signers", "json"] },
    env: storeEnv,
    out,
    json,
  },
  action: async (options, run?: string): Promise<number> => (await import("./verify.ts")).verifyCommand(run, options),
});

export const evidence = command({
  help: "write a folder for an auditor: what was tested, by whom, what was found, what was addressed, and the hashes",
  options: {
    since: {
      value: "<time>",
      help: "include what started at or after this time: 2026-09-01, 2026-09-01T10:00Z, or how long ago, 90d",
      default: "365d",
    },
    until: { value: "<time>", help: "include what started before this time; now by default" },
    env: {
      value: "<environment>",
      help: "only runs on this platform, including those in its store: an environment file, or its name",
    },
    runs: out,
    store,
    signers,
    against,
    journals: { default: true, help: "leave out the journals, but not their hashes" },
    out: { value: "<folder>", help: "the folder to write; evidence-<from>-to-<until> by default" },
  },
  action: async (options): Promise<number> => (await import("./evidence.ts")).evidenceCommand(options),
});
