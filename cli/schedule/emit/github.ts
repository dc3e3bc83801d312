import { posix } from "node:path";
import { stringify } from "yaml";
import { shellWords } from "../../terminal/arguments.ts";
import { variablesIn } from "./environment.ts";
import { scheduleArguments, timerGroups, type EmitInput, type EmittedFile } from "./schedule.ts";
import { utcCrons } from "./cron.ts";

interface GithubInput extends EmitInput {
  /** Where firedrill is installed from: a repository and a commit, as npm takes them. */
  readonly source: string;
  /** The UTC times must be correct from this moment on. */
  readonly fromMs: number;
  /** Where the game day's file is in the repository; its drills and the environment file are next to it. */
  readonly folder: string;
  readonly environmentFile: string;
}

/** Pinned to the commits of their releases: a tag can be moved. */
const actions = {
  checkout: "actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1", // v7.0.1
  setupNode: "actions/setup-node@820762786026740c76f36085b0efc47a31fe5020", // v7.0.0
  restore: "actions/cache/restore@27d5ce7f107fe9357f9df03efb73ab90386fccae", // v5.0.5
  save: "actions/cache/save@27d5ce7f107fe9357f9df03efb73ab90386fccae",
  uploadArtifact: "actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f", // v7.0.0
};

/**
 * GitHub's cron is UTC only, so a zone with daylight saving time gets a line per offset. firedrill knows the zone, and
 * does nothing when the wrong line starts it.
 */
export function emitGithub(input: GithubInput): EmittedFile[] {
  const { name, title, recurring, gamedayFile, fromMs, folder, environmentFile } = input;
  const lines = timerGroups(recurring).flatMap((group) => {
    const offsets = utcCrons(group.cron, group.timeZone, fromMs);
    return offsets.flatMap(({ crons, offsetMinutes }) =>
      crons.map((cron) => ({
        cron,
        says: `${group.of.map((slot) => slot.name).join(", ")}: "${group.cron}" in ${group.timeZone} while it is UTC${offsetText(offsetMinutes)}`,
      })),
    );
  });
  const once = [...Map.groupBy(lines, ({ cron }) => cron)].map(
    ([cron, all]) => `    # ${all.map(({ says }) => says).join("; ")}\n    - cron: '${cron}'\n`,
  );
  const at = (path: string): string => posix.join(folder, path);
  const environment = at(environmentFile);
  const env = { ...secretsOf(input), FIREDRILL_JOB: "${{ github.run_id }}-${{ github.run_attempt }}" };
  const job = {
    "runs-on": "ubuntu-latest",
    "timeout-minutes": 350,
    steps: [
      { uses: actions.checkout },
      // These paths are cached and uploaded whatever fails later, and links are followed.
      {
        name: "Remove committed files where state and runs go",
        run: "[ ! -L .firedrill ] || rm .firedrill; rm -rf .firedrill/state .firedrill/runs",
      },
      ...installSteps(input),
      {
        name: "Restore the record of slots already run",
        uses: actions.restore,
        with: { path: ".firedrill/state", key: `firedrill-${name}-never`, "restore-keys": `firedrill-${name}-` },
      },
      {
        name: "Run the slots that are due",
        env,
        run: `exec firedrill ${shellWords(scheduleArguments(input, { gameday: at(gamedayFile), environment, data: ".firedrill" }))}`,
      },
      {
        name: "Stop and undo this job's runs",
        if: "always()",
        env,
        run: `firedrill recover --job "$FIREDRILL_JOB" --yes ${shellWords(["--env", environment])} --out .firedrill/runs`,
      },
      {
        name: "Save the record of slots already run",
        if: "always()",
        uses: actions.save,
        with: { path: ".firedrill/state", key: `firedrill-${name}-\${{ github.run_id }}-\${{ github.run_attempt }}` },
      },
      {
        if: "always()",
        uses: actions.uploadArtifact,
        with: { name: "runs", path: ".firedrill/runs", "if-no-files-found": "ignore", "include-hidden-files": true },
      },
    ],
  };
  const text = `# Pinned: the actions and firedrill, each by its commit.
#
# The schedule "${title.replaceAll(/\s+/g, " ")}", written by firedrill gameday schedule --emit github.
#
# GitHub's cron is UTC only and ignores daylight saving time. If a zone changes its clocks, there is one line for each of
# its offsets: firedrill checks the zone itself (see ${gamedayFile}), and exits at once when no slot is due. GitHub starts
# late when it is busy: a slot that is later than "late" allows is reported as missed. It disables the schedules of repositories
# that have been inactive for 60 days. The record of slots already run is kept in this repository's cache; if GitHub evicts
# it, a slot still runs only once each time GitHub starts this workflow.
name: ${JSON.stringify(`firedrill: ${title}`)}
on:
  schedule:
${once.join("")}  workflow_dispatch: {}
${stringify({ permissions: { contents: "read" }, concurrency: { group: `firedrill-${name}`, "cancel-in-progress": false }, jobs: { schedule: job } }, { lineWidth: 0, aliasDuplicateObjects: false })}`;
  return [{ path: `.github/workflows/firedrill-${name}.yaml`, text }, sweepWorkflow(input, environment)];
}

function installSteps({ source }: GithubInput): object[] {
  return [
    { uses: actions.setupNode, with: { "node-version": "26.15.1", "package-manager-cache": false } },
    // Outside of the checkout, whose .npmrc could name programs.
    { run: `cd "$(mktemp -d)" && npm install --global '${source}'` },
  ];
}

/** Without a secret of that name, a variable keeps the value that an earlier step gave it, as a login does. */
function secretsOf({ environment }: GithubInput): Record<string, string> {
  return Object.fromEntries(variablesIn(environment).map((name) => [name, `\${{ secrets.${name} || env.${name} }}`]));
}

function sweepWorkflow(input: GithubInput, environment: string): EmittedFile {
  const env = secretsOf(input);
  const sweep = {
    ...(Object.keys(env).length > 0 && { env }),
    run: shellWords(["firedrill", "recover", "--sweep", "--expired", "--yes", "--env", environment]),
  };
  const steps = [{ uses: actions.checkout }, ...installSteps(input), sweep];
  const workflow = {
    name: `firedrill sweep: ${input.title}`,
    on: { schedule: [{ cron: "3/30 * * * *" }], workflow_dispatch: {} },
    permissions: { contents: "read" },
    concurrency: { group: `firedrill-${input.name}.sweep`, "cancel-in-progress": false },
    jobs: { sweep: { "runs-on": "ubuntu-latest", "timeout-minutes": 30, steps } },
  };
  return {
    path: `.github/workflows/firedrill-${input.name}.sweep.yaml`,
    text: `# Undoes overdue faults, such as those of a lost runner. Each start uses runner minutes: limit it to your drills' days.\n${stringify(workflow, { lineWidth: 0 })}`,
  };
}

function offsetText(minutes: number): string {
  if (minutes === 0) return "";
  const size = Math.abs(minutes);
  return `${minutes < 0 ? "-" : "+"}${String(Math.floor(size / 60)).padStart(2, "0")}:${String(size % 60).padStart(2, "0")}`;
}
