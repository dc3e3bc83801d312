import { Command } from "commander";

/**
 * `firedrill baseline …`: how long recovery took when all was well.
 *
 * @param ends receives the exit code
 */
export function baselineCommand(ends: (exitCode: number) => void): Command {
  const command = new Command("baseline")
    .description("show or update baselines: how long recovery takes when all is well")
    .exitOverride();

  command
    .command("update [gate]")
    .description("save a gate's measurements as the new baseline; uses the latest gate unless you name one")
    .exitOverride()
    .option("--baseline <file>", "the file to write, or a folder for one file per drill; next to the suite by default")
    .option(
      "--accept-regression <why>",
      "also accept runs that were broken, slower than before or too few; the reason is saved in the file",
    )
    .option("--out <folder>", "where runs are kept", "runs")
    .action(
      async (gate: string | undefined, options: { out: string; baseline?: string; acceptRegression?: string }) => {
        const { updateCommand } = await import("./baseline.ts");
        ends(await updateCommand(gate, options));
      },
    );

  command
    .command("show [baseline]")
    .description("show a baseline: a file, a folder, or main for firedrill.baseline.json as it is on that branch")
    .exitOverride()
    .option("--json", "print the JSON, as stored in the file")
    .action(async (source: string | undefined, options: { json?: boolean }) => {
      const { showCommand } = await import("./baseline.ts");
      ends(await showCommand(source ?? "firedrill.baseline.json", options));
    });

  return command;
}
