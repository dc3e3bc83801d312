import { command, env, lab, out, verbose } from "../options.ts";

export const watch = command({
  takes: "[run]",
  help: "follow a run as it happens, by its name or folder; the newest by default. It only reads, so any number of people can watch",
  options: {
    out,
    serve: {
      value: "<port>",
      help: "serve it as a page for a wall display, on this machine only; 0 picks any free port",
      range: [0, 65_535],
    },
    env: {
      ...env,
      help: "the run's platform, for the page's stop button: an environment file; needed if its lock is not on this machine",
    },
    lab,
    verbose,
    json: { help: "print the journal's lines" },
  },
  action: async (options, run?: string): Promise<number> => (await import("./watch.ts")).watchCommand(run, options),
});
