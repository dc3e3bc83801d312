import { posix } from "node:path";
import { stringify } from "yaml";
import { timerGroups, type EmitInput, type EmittedFile } from "./schedule.ts";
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
  checkout: "actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683", // v4.2.2
  setupNode: "actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020", // v4.4.0
  restore: "actions/cache/restore@5a3ec84eff668545956fd18022155c47e93e2684", // v4.2.3
  save: "actions/cache/save@5a3ec84eff668545956fd18022155c47e93e2684",
  uploadArtifact: "actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02", // v4.6.2
};

/**
 * GitHub's cron is UTC only, so a zone with daylight saving time gets a line per offset. firedrill knows the zone, and
 * does nothing when the wrong line starts it.
 */
export function emitGithub({
  name,
  title,
  recurring,
  gamedayFile,
  source,
  fromMs,
  folder,
  environmentFile,
}: GithubInput): EmittedFile[] {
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
      { uses: actions.setupNode, with: { "node-version": "24.21.0" } },
      // Outside of the checkout, whose .npmrc could name programs.
      { run: `cd "$(mktemp -d)" && npm install --global --ignore-scripts "$(npm pack --silent '${source}')"` },
      {
        name: "Restore the record of slots already run",
        uses: actions.restore,
        with: { path: ".firedrill/state", key: `firedrill-${name}-never`, "restore-keys": `firedrill-${name}-` },
      },
      {
        name: "Run the slots that are due",
        run: `exec firedrill gameday schedule ${at(gamedayFile)} --once --env ${at(environmentFile)} --state .firedrill/state --out .firedrill/runs`,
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
${stringify({ permissions: { contents: "read" }, concurrency: { group: `firedrill-${name}`, "cancel-in-progress": false }, jobs: { schedule: job } }, { lineWidth: 0 })}`;
  return [{ path: `.github/workflows/firedrill-${name}.yaml`, text }];
}

function offsetText(minutes: number): string {
  if (minutes === 0) return "";
  const size = Math.abs(minutes);
  return `${minutes < 0 ? "-" : "+"}${String(Math.floor(size / 60)).padStart(2, "0")}:${String(size % 60).padStart(2, "0")}`;
}
