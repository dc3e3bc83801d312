import { envOfDay, report, run } from "../gameday/command.ts";
import { allowProtected, command, lab, out, type Group } from "../options.ts";

export const schedule = command({
  takes: "<file>",
  runsDrills: true,
  help: "run the drills of a game day's schedule, each slot once, until it is stopped; or export it for an existing scheduler",
  options: {
    state: {
      value: "<folder>",
      help: "where the record of slots that have been run is kept; one scheduler at a time can use it",
    },
    env: envOfDay,
    lab,
    out,
    once: { help: "run what is due now and exit, for use with a timer" },
    allowProtected,
    emit: {
      value: "<target>",
      help: "export it for this scheduler instead of running it",
      choices: ["kubernetes", "systemd", "github"],
    },
    to: { value: "<folder>", help: "with --emit: the folder to write; <name>-<target> by default" },
    image: { value: "<reference>", help: "with --emit kubernetes: the image, which you build from deploy/Dockerfile" },
    source: {
      value: "<address>",
      help: "with --emit github: where firedrill is installed from, as git+https://…#<commit>",
    },
    namespace: { value: "<name>", help: "with --emit kubernetes: where it runs", default: "firedrill" },
  },
  action: async ({ emit, ...options }, file: string): Promise<number> =>
    emit === undefined
      ? (await import("./scheduler.ts")).scheduleCommand(file, options)
      : (await import("./emit/emit.ts")).emitCommand(file, { ...options, emit }),
});

/** Declared here, as a schedule builds on game days. */
export const gameday: Group = {
  help: "drills with people watching (game days), and on a schedule",
  commands: { run, report, schedule },
};
