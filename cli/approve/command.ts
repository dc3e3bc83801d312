import { allowProtected, command, env, lab, set, yes } from "../options.ts";

export const approve = command({
  takes: "<hash> [drill]",
  usage: "[options] [hash] <drill>",
  help: "approve a plan for someone else to run: show it again, ask for confirmation, and write the approval to a file; without a hash, approve all plans of the drill; touches nothing",
  completes: "drills",
  options: {
    env,
    lab,
    set,
    key: { value: "<file>", help: "sign it with this SSH key; for a key in your agent, its public key is enough" },
    out: {
      value: "<file>",
      help: "the file to write; by default in the environment's requireApproval.folder, or else in runs",
    },
    allowProtected,
    yes,
  },
  platform: () => ({}),
  action: async (options, hash: string, drill?: string): Promise<number> =>
    (await import("./approve.ts")).approveCommand(hash, drill, options),
});
