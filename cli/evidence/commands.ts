import { Command, Option } from "commander";

const againstHelp =
  "receipts that were kept elsewhere: any file that contains them, such as a webhook's log, or a folder of such files";

/**
 * `firedrill verify`.
 *
 * @param ends receives the exit code
 */
export function verifyCommand(ends: (exitCode: number) => void): Command {
  return new Command("verify")
    .description(
      "check whether the record of a run or game day has been modified, truncated or extended, and who signed it; exits with 1 if it was changed",
    )
    .argument("[run]", "its name or folder, or its journal; all runs in --out by default")
    .exitOverride()
    .option(
      "--signers <file>",
      "an allowed signers file, in the format git uses; a record that none of them signed counts as changed",
    )
    .option("--against <path>", againstHelp)
    .addOption(
      new Option("--receipts", "only print the receipts, to be kept elsewhere").conflicts([
        "against",
        "signers",
        "json",
      ]),
    )
    .option("--out <folder>", "where runs are kept", "runs")
    .option("--json", "print it as JSON")
    .action(async (run: string | undefined, options) => {
      const verify = await import("./verify.ts");
      ends(await verify.verifyCommand(run, options));
    });
}

/**
 * `firedrill evidence`.
 *
 * @param ends receives the exit code
 */
export function evidenceCommand(ends: (exitCode: number) => void): Command {
  return new Command("evidence")
    .description(
      "write a folder for an auditor: what was tested, by whom, what was found, what was addressed, and the hashes",
    )
    .exitOverride()
    .option(
      "--since <time>",
      "include what started at or after this time: 2026-09-01, 2026-09-01T10:00Z, or how long ago, 90d",
      "365d",
    )
    .option("--until <time>", "include what started before this time; now by default")
    .option("--env <environment>", "only runs on this platform: an environment file, or its name")
    .option("--runs <folder>", "where runs are kept", "runs")
    .option(
      "--signers <file>",
      "an allowed signers file, in the format git uses; a record that none of them signed counts as changed",
    )
    .option("--against <path>", againstHelp)
    .option("--no-journals", "leave out the journals, but not their hashes")
    .option("--out <folder>", "the folder to write; evidence-<from>-to-<until> by default")
    .action(async (options) => {
      const evidence = await import("./evidence.ts");
      ends(await evidence.evidenceCommand(options));
    });
}
