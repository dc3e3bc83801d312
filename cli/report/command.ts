import { command, storeEnv } from "../options.ts";

export const report = command({
  takes: "<run>",
  hint: () => "to list the runs: firedrill history",
  help: "show the result of a run, gate or survey, given its folder or its name in runs or in the store, and regenerate its reports from its journal, in all formats or in one",
  options: {
    format: {
      value: "<format>",
      help: "only this one, such as html, json, markdown, junit, openmetrics or csv; printed unless --out names a file",
    },
    env: storeEnv,
    out: { value: "<path>", help: "where to write: a folder, the run's own by default; with --format a file" },
  },
  action: async (options, folder: string): Promise<number> =>
    (await import("./report.ts")).reportCommand(folder, options),
});
