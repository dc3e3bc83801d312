import { existsSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { changeAnnotations, changeMarkdown } from "../../reports/forecast/change-github.ts";
import { changeText } from "../../reports/forecast/change-text.ts";
import { forecastText } from "../../reports/forecast/text.ts";
import { asBadFile, exitCodes, ExpectedError, keepHeapSmall, realClock } from "../../runner/core/index.ts";
import { environmentSchema, type Environment } from "../../runner/environment/index.ts";
import {
  acceptedSchema,
  changeExitCode,
  compareForecasts,
  exitCodeOf,
  forecast as forecastOf,
  forecastChange,
  overlayChange,
  readPlatform,
  snapshotSchema,
  withAccepted,
  withAcceptedFindings,
  withProofs,
  type Acceptance,
  type ApiServer,
  type Comparison,
  type Forecast,
  type Snapshot,
} from "../../runner/forecast/index.ts";
import { readKubeconfig } from "../../runner/platform/index.ts";
import { loadJsonDocument, readDocument } from "../../scenarios/document.ts";
import { suggest } from "../../scenarios/nearest.ts";
import { readText } from "../../scenarios/read-file.ts";
import type { OptionsOf } from "../options.ts";
import { withWorld } from "../platform/connect.ts";
import { chooseEnvironment } from "../platform/environment-file.ts";
import { ownNamespaces } from "../platform/kube-access.ts";
import { inOwnLab } from "../platform/own-lab.ts";
import { readChange } from "../platform/read-change.ts";
import { styleFor } from "../results/judged-run.ts";
import { printJson, tellCi } from "../terminal/output.ts";
import { writeOutputFile } from "../terminal/output-file.ts";
import { appendStepSummary } from "../terminal/step-summary.ts";
import type { forecast as declared } from "./command.ts";
import { prove, provingRuns, withFittingProofs } from "./prove.ts";
import { withLocations } from "./locations.ts";
import { withVerifiedWorld } from "../platform/inspect.ts";

type ForecastOptions = OptionsOf<typeof declared>;

/**
 * Read-only, except with `--prove`.
 * @returns with `--fail-on`, 1 if its condition is met and 4 if that is unknown
 */
export async function forecast(options: ForecastOptions): Promise<number> {
  requireFittingChange(options);
  requireFitting(options);
  if (options.change !== undefined) return forecastOfChange(options.change, options);
  const before = options.compare === undefined ? undefined : forecastOf(await readSaved(options.compare));
  const platform = options.from === undefined ? await namedPlatform(options) : undefined;
  if (options.from === undefined && !platform)
    return inOwnLab({ quiet: options.json === true, kubernetes: true, specimen: true, events: false });
  const snapshot = await see(options, platform);
  const claimed = forecastOf(snapshot);

  let made = withProofs(claimed, await provingRuns(claimed, options.out));
  let proved: number = exitCodes.held;
  if (options.prove && platform) {
    proved = await prove(made, platform.environment, options);
    made = withProofs(claimed, await provingRuns(claimed, options.out));
  }
  made = {
    ...made,
    risks: withAccepted(made.risks, await readAccepted(options.accepted, platform?.file ?? options.env), today()),
  };
  if (platform) made = { ...made, risks: await withFittingProofs(made.risks, platform.environment) };
  const compared = before && compareForecasts(before, made);
  await tell(made, compared, options);
  return proved === exitCodes.held ? exitCodeOf(made, options.failOn, compared) : proved;
}

async function forecastOfChange(paths: readonly string[], options: ForecastOptions): Promise<number> {
  const { from, previous, namespace, env, accepted, failOn, html, junit, sarif, markdown, json } = options;
  const given = await readChange(paths, previous, { forDryRun: from === undefined });
  const platform = from === undefined ? await namedPlatform(options) : undefined;
  if (from === undefined && !platform)
    throw new ExpectedError(
      "--change needs the platform that it changes: give --env, --kubeconfig, or --from with a snapshot that firedrill forecast --save wrote",
    );
  // `--env-from` only applies to an environment file. With `--from` alone, the accepted risks come from the checkout.
  const acceptances = await readAccepted(accepted, platform?.file ?? env ?? from);
  const snapshot = await see(options, platform);
  const overlay = await withApiServer(given.manifests.length > 0 ? platform : undefined, (server) =>
    overlayChange(snapshot, given, namespace?.[0], server),
  );
  const made = forecastChange(snapshot, await withLocations(overlay, given, process.env), failOn);
  const after = { ...made.after, risks: withAccepted(made.after.risks, acceptances, today()) };
  const change = {
    ...withAcceptedFindings(made.change, acceptances, today()),
    ...(from !== undefined && { snapshotAgeMs: Math.max(0, realClock.wall() - Date.parse(snapshot.seenAt)) }),
  };
  await writeReports([
    [html, async () => (await import("../../reports/forecast/page.ts")).changePage(change, after)],
    [junit, async () => (await import("../../reports/forecast/junit.ts")).changeJunit(change)],
    [sarif, async () => (await import("../../reports/forecast/sarif.ts")).changeSarif(change)],
    [markdown, async () => changeMarkdown(change)],
  ]);
  if (json) printForecastJson({ ...after, compared: compareForecasts(made.before, after), change });
  else process.stdout.write(changeText(change, await styleFor(process.stdout)));
  appendStepSummary(process.env, () => changeMarkdown(change));
  if (process.env["GITHUB_ACTIONS"] === "true")
    for (const line of changeAnnotations(change)) tellCi(json ? process.stderr : process.stdout, `${line}\n`);
  return changeExitCode(change, after, failOn);
}

function withApiServer<T>(platform: NamedPlatform | undefined, work: (server: ApiServer) => Promise<T>): Promise<T> {
  if (!platform) return work({ unavailable: "--from reads a snapshot" });
  if (!platform.environment.kubernetes) return work({ unavailable: "the environment has no Kubernetes cluster" });
  return withVerifiedWorld(platform.environment, async (world) =>
    work(
      await world.kubernetes().then(
        ({ connection }) => connection,
        (error: unknown) => {
          // The forecast has already listed the cluster as unread, with this error.
          if (error instanceof ExpectedError) return { unavailable: "there is no connection to the cluster" };
          throw error;
        },
      ),
    ),
  );
}

const today = (): string => new Date(realClock.wall()).toISOString().slice(0, 10);

function requireFittingChange({ change, previous, markdown, compare, prove: proves }: ForecastOptions): void {
  if (change === undefined) {
    if ((previous ?? markdown) !== undefined)
      throw new ExpectedError(`${previous ? "--previous" : "--markdown"} needs --change, with a plan or manifests`);
  } else if (compare !== undefined)
    throw new ExpectedError(
      "--change compares with the platform before the change: give a snapshot with --from, not --compare",
    );
  else if (proves)
    throw new ExpectedError(
      "--prove can't test a change before it is applied: apply it to staging, and run firedrill gate --change",
    );
}

function requireFitting({ failOn, compare, change, from, lab, kubeconfig, prove: proves }: ForecastOptions): void {
  if (failOn === "worse" && (compare ?? change) === undefined)
    throw new ExpectedError(
      "--fail-on worse needs something to compare with: give --compare a file that --save wrote, or --change a plan or manifests",
    );
  if (from !== undefined && (lab !== undefined || kubeconfig !== undefined))
    throw new ExpectedError("--from reads a saved snapshot: omit --lab and --kubeconfig");
  if (proves && (from !== undefined || kubeconfig !== undefined))
    throw new ExpectedError(
      "--prove breaks something: name a live platform with an environment file, which defines what may be hit; firedrill init writes one",
    );
}

async function see(options: ForecastOptions, platform: NamedPlatform | undefined): Promise<Snapshot> {
  const snapshot = await readSnapshot(options, platform);
  if (options.save !== undefined) await writeOutputFile(options.save, `${JSON.stringify(snapshot)}\n`);
  return snapshot;
}

async function readSnapshot({ from }: ForecastOptions, platform: NamedPlatform | undefined): Promise<Snapshot> {
  if (from !== undefined) return readSaved(from);
  keepHeapSmall();
  return withVerifiedWorld(platform!.environment, (world) => readPlatform(world, realClock));
}

async function tell(
  made: Forecast,
  compared: Comparison | undefined,
  { json, html, junit, sarif }: ForecastOptions,
): Promise<void> {
  await writeReports([
    [html, async () => (await import("../../reports/forecast/page.ts")).forecastPage(made, compared)],
    [junit, async () => (await import("../../reports/forecast/junit.ts")).forecastJunit(made)],
    [sarif, async () => (await import("../../reports/forecast/sarif.ts")).forecastSarif(made)],
  ]);
  if (json) printForecastJson({ ...made, ...(compared && { compared }) });
  else process.stdout.write(forecastText(made, await styleFor(process.stdout), compared));
}

/** Risks, findings and edits have these keys for firedrill's own use. They are not part of the JSON format. */
const internalKeys = new Set(["subject", "listedAs", "lostZone", "zoneMove", "restatesCause"]);

function printForecastJson(made: object): void {
  printJson({ schemaVersion: 1, ...made }, (key, value) => (internalKeys.has(key) ? undefined : value));
}

async function writeReports(
  files: readonly [path: string | undefined, render: () => Promise<string>][],
): Promise<void> {
  for (const [path, render] of files) if (path !== undefined) await writeOutputFile(path, await render());
}

interface NamedPlatform {
  readonly environment: Environment;
  /** Undefined for a kubeconfig alone. */
  readonly file: string | undefined;
}

/** Undefined if none is named. */
async function namedPlatform({
  kubeconfig,
  context,
  namespace,
  ...options
}: ForecastOptions): Promise<NamedPlatform | undefined> {
  if (kubeconfig === undefined) {
    if (context !== undefined) throw new ExpectedError("--context needs --kubeconfig, the file that has it");
    if (namespace !== undefined && options.change === undefined)
      throw new ExpectedError("--namespace needs --kubeconfig; an environment file lists its own namespaces");
    return chooseEnvironment(options);
  }
  if (options.env !== undefined || options.lab !== undefined)
    throw new ExpectedError("give only one of --kubeconfig, --env and --lab");
  const chosen = await contextOf(kubeconfig, context);
  const kubernetes = { kubeconfig: resolve(kubeconfig), context: chosen };
  const whole = environmentSchema.parse({ name: chosen, kubernetes });
  const namespaces = await withWorld(whole, (world) => ownNamespaces(world, namespace ?? []));
  return { environment: namespaces ? { ...whole, kubernetes: { ...kubernetes, namespaces } } : whole, file: undefined };
}

/** The current context may change at any time, which is harmless when only reading. */
async function contextOf(kubeconfig: string, named: string | undefined): Promise<string> {
  const { currentContext, contexts } = await readKubeconfig(kubeconfig, "");
  if (named !== undefined && !contexts.has(named))
    throw new ExpectedError(
      `${kubeconfig} has no context ${named}; ${suggest(named, [...contexts.keys()], "contexts")}`,
    );
  const name = named ?? currentContext;
  if (name === undefined) throw new ExpectedError(`${kubeconfig} has no current context; name one with --context`);
  return name;
}

/** Enough for a platform with hundreds of thousands of pods. */
const mostSavedBytes = 256 * 1024 * 1024;
const usualName = "accepted-risks.yaml";

async function readSaved(path: string): Promise<Snapshot> {
  const text = await readText(path, mostSavedBytes).catch(asBadFile(`the snapshot ${path}`));
  const remedy = "give a file that firedrill forecast --save wrote";
  return loadJsonDocument(text, path, { schema: snapshotSchema, what: "the snapshot" }, remedy);
}

/** @param named defaults to the file next to the environment file, if there is one */
async function readAccepted(
  named: string | undefined,
  environmentFile: string | undefined,
): Promise<readonly Acceptance[]> {
  const beside = environmentFile === undefined ? undefined : join(dirname(environmentFile), usualName);
  const path = named ?? (beside !== undefined && existsSync(beside) ? beside : undefined);
  if (path === undefined) return [];
  return (
    await readDocument(path, { schema: acceptedSchema, what: "the file of accepted risks", having: " with accepted" })
  ).accepted;
}
