import { command, usualEnvironmentFile, yes } from "../options.ts";

export const trust = command({
  takes: "[file]",
  help: `agree to the programs that an environment file runs and the secrets it sends, so that it needs no --env; by default ${usualEnvironmentFile}`,
  options: { revoke: { help: "revoke everything you have agreed to for this file" }, yes },
  action: async (options, file: string = usualEnvironmentFile) =>
    (await import("./trust.ts")).trustCommand(file, options),
});
