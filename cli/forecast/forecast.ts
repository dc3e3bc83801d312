import { forecastText } from "../../reports/forecast/text.ts";
import {
  exitCodes,
  ExpectedError,
  keepHeapSmall,
  messageOf,
  realClock,
  writeNamedFile,
} from "../../runner/core/index.ts";
import {
  compareForecasts,
  exitCodeOf,
  forecast as forecastOf,
  withAccepted,
  withProofs,
  type Comparison,
  type Forecast,
  type Snapshot,
} from "../../runner/forecast/index.ts";
import { inOwnLab } from "../platform/own-lab.ts";
import { visibleLines } from "../terminal/visible-lines.ts";
import { styleFor } from "../report/write-reports.ts";
import { readAccepted, readSaved } from "./files.ts";
import { withFittingProofs } from "./fitting-proofs.ts";
import { lookAtPlatform, namedPlatform, type NamedPlatform } from "./platform.ts";
import type { OptionsOf } from "../options.ts";
import type { forecast as declared } from "./command.ts";

type ForecastOptions = OptionsOf<typeof declared>;

/**
 * `firedrill forecast`: what would break. Changes nothing on the platform, except with `--prove`.
 *
 * @returns 0; with `--fail-on` 1 when its condition is met, 4 when that is unknown
 * @throws ExpectedError for bad input, or a platform of which nothing can be read
 */
export async function forecast(options: ForecastOptions): Promise<number> {
  requireFitting(options);
  const before = options.compare === undefined ? undefined : forecastOf(await readSaved(options.compare));
  const platform = options.from === undefined ? await namedPlatform(options) : undefined;
  if (options.from === undefined && !platform)
    return inOwnLab({ quiet: options.json === true, kubernetes: true, specimen: true, events: false });
  const snapshot = await see(options, platform);
  if (options.save !== undefined) await write(options.save, `${JSON.stringify(snapshot)}\n`);

  const claimed = forecastOf(snapshot);
  const { provingRuns, prove } = await import("./prove.ts");
  let made = withProofs(claimed, await provingRuns(claimed, options.out));
  let proved: number = exitCodes.held;
  if (options.prove && platform) {
    proved = await prove(made, platform.environment, options);
    made = withProofs(claimed, await provingRuns(claimed, options.out));
  }
  const today = new Date(realClock.wall()).toISOString().slice(0, 10);
  made = {
    ...made,
    risks: withAccepted(made.risks, await readAccepted(options.accepted, platform?.file ?? options.env), today),
  };
  if (platform) made = { ...made, risks: await withFittingProofs(made.risks, platform.environment) };
  const compared = before && compareForecasts(before, made);
  await tell(made, compared, options);
  return proved === exitCodes.held ? exitCodeOf(made, options.failOn, compared) : proved;
}

/** @throws ExpectedError for options that don't go together */
function requireFitting({ failOn, compare, from, lab, kubeconfig, prove }: ForecastOptions): void {
  if (failOn === "worse" && compare === undefined)
    throw new ExpectedError("--fail-on worse needs something to compare with: give --compare a file that --save wrote");
  if (from !== undefined && (lab !== undefined || kubeconfig !== undefined))
    throw new ExpectedError("--from reads a saved snapshot: omit --lab and --kubeconfig");
  if (prove && (from !== undefined || kubeconfig !== undefined))
    throw new ExpectedError(
      "--prove breaks something: name a live platform with an environment file, which defines what may be hit; firedrill init writes one",
    );
}

async function see({ from }: ForecastOptions, platform: NamedPlatform | undefined): Promise<Snapshot> {
  if (from !== undefined) return readSaved(from);
  keepHeapSmall();
  return lookAtPlatform(platform!);
}

async function tell(
  made: Forecast,
  compared: Comparison | undefined,
  { json, html, junit, sarif }: ForecastOptions,
): Promise<void> {
  const files: [string | undefined, () => Promise<string>][] = [
    [html, async () => (await import("../../reports/forecast/page.ts")).forecastPage(made, compared)],
    [junit, async () => (await import("../../reports/forecast/junit.ts")).forecastJunit(made)],
    [sarif, async () => (await import("../../reports/forecast/sarif.ts")).forecastSarif(made)],
  ];
  for (const [path, render] of files) if (path !== undefined) await write(path, await render());
  if (json)
    process.stdout.write(
      `${visibleLines(JSON.stringify({ schemaVersion: 1, ...made, ...(compared && { compared }) }, null, 2))}\n`,
    );
  else process.stdout.write(forecastText(made, await styleFor(process.stdout), compared));
}

/** @throws ExpectedError when it can't be written */
async function write(path: string, text: string): Promise<void> {
  try {
    writeNamedFile(path, text);
  } catch (error) {
    throw new ExpectedError(`${path} could not be written: ${messageOf(error)}`, undefined, { cause: error });
  }
}
