/**
 * The bugs of released etcd versions that lose or corrupt data. The affected releases are from the table in etcd's
 * `tests/robustness/README.md`, and the fixes from its `CHANGELOG/CHANGELOG-3.*.md`, which list the pull requests below.
 */
import { listedInProse, type EtcdState } from "../../core/index.ts";

interface KnownBug {
  /** The number of its issue in etcd's repository. */
  readonly issue: number;
  /** The first affected release, if it is later than 3.4.0. */
  readonly since?: string;
  /** The first fixed release of each minor version that got the fix, oldest first. Later minor versions have it too. */
  readonly fixedIn: readonly string[];
  readonly onlyWith?: "one-member" | "auth";
}

const knownBugs: readonly KnownBug[] = [
  // Members differ after a crash under load. Pull request 13908.
  { issue: 13766, since: "3.5.0", fixedIn: ["3.5.3"] },
  // A crash loses an acknowledged write. Pull requests 14423 and 14424.
  { issue: 14370, fixedIn: ["3.4.21", "3.5.5"], onlyWith: "one-member" },
  // Members differ after one has recovered from a snapshot. Pull requests 14649 and 14648.
  { issue: 14571, fixedIn: ["3.4.22", "3.5.6"], onlyWith: "auth" },
  // Members differ after a crash during a defragmentation. Pull request 14733.
  { issue: 14685, since: "3.5.0", fixedIn: ["3.5.6"] },
  // The revision decreases after a crash during a compaction. Pull requests 17864 and 17865.
  { issue: 17780, fixedIn: ["3.4.32", "3.5.14"] },
  // Members differ after a transaction that reads a compacted revision. Pull request 21432.
  { issue: 18667, fixedIn: ["3.7.0"] },
];

const byVersion = (a: string, b: string): number => a.localeCompare(b, "en", { numeric: true });
const minorOf = (version: string): string => version.split(".", 2).join(".");

/** The nearest later release without the bug; undefined if this one doesn't have it. */
function fixFor(version: string, { since = "0", fixedIn }: KnownBug): string | undefined {
  const fix = fixedIn.find((one) => byVersion(minorOf(one), minorOf(version)) >= 0);
  return fix !== undefined && byVersion(since, version) <= 0 && byVersion(version, fix) < 0 ? fix : undefined;
}

/** One warning for each affected release that a member runs. A build with a backported fix gets it too. */
export function releaseWarnings(etcd: Pick<EtcdState, "members"> | undefined, hasAuth: boolean): string[] {
  const members = etcd?.members ?? [];
  const applies = { "one-member": members.filter(({ learner }) => !learner).length === 1, auth: hasAuth };
  const bugs = knownBugs.filter(({ onlyWith }) => onlyWith === undefined || applies[onlyWith]);
  const versions = new Set(members.flatMap(({ status }) => /^\d+\.\d+\.\d+/.exec(status?.version ?? "")?.[0] ?? []));
  return [...versions].sort(byVersion).flatMap((version) => {
    const found = bugs.flatMap((bug) => {
      const fix = fixFor(version, bug);
      return fix === undefined ? [] : { issue: String(bug.issue), fix };
    });
    if (found.length === 0) return [];
    const upgrades = [...Map.groupBy(found, ({ fix }) => minorOf(fix)).values()].map((some) => {
      const latest = some
        .map(({ fix }) => fix)
        .sort(byVersion)
        .at(-1)!;
      return `${latest} fixes ${some.length === 1 ? "issue" : "issues"} ${listedInProse(some.map(({ issue }) => issue))}`;
    });
    return `etcd ${version} has known bugs that can lose or corrupt data: ${upgrades.join("; ")}`;
  });
}
