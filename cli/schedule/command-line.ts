import { Option, type Command } from "commander";

/**
 * `firedrill gameday schedule`, added to `firedrill gameday`. Loads what it needs when it runs.
 *
 * @param ends receives the exit code
 */
export function addScheduleCommand(gameday: Command, ends: (exitCode: number) => void): void {
  gameday
    .command("schedule <file>")
    .exitOverride()
    .description(
      "run the drills of a game day's schedule, each slot once, until it is stopped; or export it for an existing scheduler",
    )
    .option(
      "--state <folder>",
      "where the record of slots that have been run is kept; one scheduler at a time can use it",
    )
    .option("--env <file>", "the platform: an environment file; the one that the file names by default")
    .option("--lab <name>", "a running lab")
    .option("--out <folder>", "where runs are kept", "runs")
    .option("--once", "run what is due now and exit, for use with a timer")
    .option("--allow-protected <name>", "the name of the environment, to break one that is protected")
    .addOption(
      new Option("--emit <target>", "export it for this scheduler instead of running it").choices([
        "kubernetes",
        "systemd",
        "github",
      ]),
    )
    .option("--to <folder>", "with --emit: the folder to write; <name>-<target> by default")
    .option("--image <reference>", "with --emit kubernetes: the image, which you build from deploy/Dockerfile")
    .option("--source <address>", "with --emit github: where firedrill is installed from, as git+https://…#<commit>")
    .option("--namespace <name>", "with --emit kubernetes: where it runs", "firedrill")
    .action(async (file: string, options) => {
      if (options.emit !== undefined) {
        const { emitCommand } = await import("../emit/emit.ts");
        return ends(await emitCommand(file, options));
      }
      const { scheduleCommand } = await import("./scheduler.ts");
      ends(await scheduleCommand(file, options));
    });
}
