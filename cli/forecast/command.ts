import { Command, Option } from "commander";
import { usualEnvironmentFile } from "../platform/usual-environment.ts";

/** What `--fail-on` takes; docs/forecast.md explains each. */
const failOn = ["down", "risk", "worse"] as const;

/**
 * `firedrill forecast`.
 *
 * @param ends receives the exit code
 */
export function forecastCommand(ends: (exitCode: number) => void): Command {
  return new Command("forecast")
    .description(
      `forecast what would break, without breaking anything: what takes each service down, and what makes that likely; by default on the platform of ${usualEnvironmentFile}, or in a temporary lab if there is no such file`,
    )
    .exitOverride()
    .option("--env <file>", "the platform: an environment file")
    .option("--lab <name>", "a running lab")
    .option("--kubeconfig <file>", "a Kubernetes cluster, in place of an environment file")
    .option("--context <name>", "the context of the kubeconfig; its current one by default")
    .option("--from <file>", "a snapshot written by --save, instead of a live platform")
    .option("--save <file>", "save a snapshot of the platform, to forecast from it anywhere")
    .option("--compare <file>", "show what has got worse since this snapshot")
    .option("--accepted <file>", "the accepted risks; accepted-risks.yaml next to the environment file by default")
    .addOption(
      new Option(
        "--fail-on <what>",
        "exit with 1 when one failure takes a service down, when there is any risk, or when something has got worse",
      ).choices([...failOn]),
    )
    .option("--json", "print it as JSON")
    .option("--html <file>", "write it as an HTML page")
    .option("--junit <file>", "write it as JUnit: a test for each service")
    .option("--sarif <file>", "write its risks as SARIF, for code review")
    .option("--prove", "run the drills that test its most important claims, after asking")
    .option("--yes", "with --prove: do not ask before breaking something")
    .option("--allow-protected <name>", "with --prove: the name of the environment, to break one that is protected")
    .option("--out <folder>", "where runs are kept: what they have proved is part of the forecast", "runs")
    .action(async (options) => {
      const { forecast } = await import("./forecast.ts");
      ends(await forecast(options));
    });
}
