import { command, env, envFrom, json, lab, out, seed, set, yes } from "../options.ts";

export const margin = command({
  takes: "<drill>",
  help: "run a drill at different values until it is known where it begins to break, and whether the platform recovers from there; breaks things on purpose, and is refused in a protected environment",
  runsDrills: true,
  completes: "drills",
  options: {
    vary: {
      value: "<name=lowest..highest>",
      help: "what to vary (required): a parameter of the drill, or the path of a number, duration or rate in it, such as probes.requests.rate=100/s..5000/s",
    },
    peak: {
      value: "<value>",
      help: "today's peak, such as 1400/s: the highest value that held is given as a multiple of it",
    },
    runs: { value: "<number>", help: "the most runs to make; 12 by default", range: [1, 200] },
    within: {
      value: "<duration>",
      help: "the most time to take, such as 2h: a run in progress is then ended and undone",
    },
    fresh: { help: "start over, instead of continuing a search that was killed or interrupted" },
    env,
    envFrom,
    lab,
    seed,
    set,
    out,
    json,
    yes,
  },
  platform: () => ({ measures: true }),
  action: async (options, drill: string): Promise<number> =>
    (await import("./margin.ts")).marginCommand(drill, options),
});
