import { allowProtected, command, env, lab, out, seed } from "../options.ts";

export const envOfDay = { ...env, help: `${env.help}; by default the one that the game day names` } as const;

export const run = command({
  takes: "[file]",
  runsDrills: true,
  help: "guide you through a game day: announcement, go/no-go, countdown, each drill, notes, one report",
  options: {
    env: envOfDay,
    lab,
    seed: { ...seed, help: "draw the same drills and the same targets again" },
    out,
    allowProtected,
    resume: { value: "<folder>", help: "resume a day that was killed or interrupted, with the same plan" },
    yes: { help: "ask no questions: every step is a go, which the record notes" },
  },
  action: async (options, file?: string): Promise<number> =>
    (await import("./run.ts")).gamedayRunCommand(file, options),
});

export const report = command({
  takes: "<folder>",
  help: "regenerate a day's report from its journal; what was filled in at the end of report.md is kept",
  options: {},
  action: async (_options, folder: string) => (await import("./report.ts")).gamedayReportCommand(folder),
});
