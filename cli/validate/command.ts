import { command, env, set } from "../options.ts";

export const validate = command({
  takes: "[drills...]",
  help: "check drills, suites, game days and environments, by name, file or folder, without touching anything; the whole catalogue by default",
  completes: "drills",
  options: { set, env: { ...env, help: "the environment whose plugins the drills use" } },
  action: async (options, drills: string[]): Promise<number> =>
    (await import("./validate.ts")).validateCommand(drills, options),
});
