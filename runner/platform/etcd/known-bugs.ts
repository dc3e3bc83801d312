/**
 * The bugs of released etcd versions that lose or corrupt data. The affected releases are from the table in etcd's
 * `tests/robustness/README.md`, and the fixes from its `CHANGELOG/CHANGELOG-3.*.md`, which list the pull requests below.
 */
import { listedInProse } from "../../core/index.ts";

/** What a drill can do that sets a bug off. `outage` is any fault on a member: it may crash, or need a snapshot. */
export type Trigger = "outage" | "kill-in-defragmentation" | "kill-in-compaction" | "write-with-compacted-read";

interface KnownBug {
  /** The number of its issue in etcd's repository. */
  readonly issue: number;
  /** The first affected release, if it is later than 3.4.0. */
  readonly since?: string;
  /** The first fixed release of each minor version that got the fix, oldest first. Later minor versions have it too. */
  readonly fixedIn: readonly string[];
  readonly trigger: Trigger;
  readonly onlyWith?: "one-member" | "auth";
}

const knownBugs: readonly KnownBug[] = [
  // Members differ after a crash under load. Pull request 13908.
  { issue: 13766, trigger: "outage", since: "3.5.0", fixedIn: ["3.5.3"] },
  // A crash loses an acknowledged write. Pull requests 14423 and 14424.
  { issue: 14370, trigger: "outage", fixedIn: ["3.4.21", "3.5.5"], onlyWith: "one-member" },
  // Members differ after one has recovered from a snapshot. Pull requests 14649 and 14648.
  { issue: 14571, trigger: "outage", fixedIn: ["3.4.22", "3.5.6"], onlyWith: "auth" },
  // Members differ after a crash during a defragmentation. Pull request 14733.
  { issue: 14685, trigger: "kill-in-defragmentation", since: "3.5.0", fixedIn: ["3.5.6"] },
  // The revision decreases after a crash during a compaction. Pull requests 17864 and 17865.
  { issue: 17780, trigger: "kill-in-compaction", fixedIn: ["3.4.32", "3.5.14"] },
  // Members differ after a transaction that reads a compacted revision. Pull request 21432.
  { issue: 18667, trigger: "write-with-compacted-read", fixedIn: ["3.7.0"] },
];

const byVersion = (a: string, b: string): number => a.localeCompare(b, "en", { numeric: true });
const minorOf = (version: string): string => version.split(".", 2).join(".");

/** The nearest later release without the bug; undefined if this one doesn't have it. */
function fixFor(version: string, { since = "0", fixedIn }: KnownBug): string | undefined {
  const fix = fixedIn.find((one) => byVersion(minorOf(one), minorOf(version)) >= 0);
  return fix !== undefined && byVersion(since, version) <= 0 && byVersion(version, fix) < 0 ? fix : undefined;
}

/** What tells the members' releases. */
export interface EtcdReleases {
  readonly members: readonly {
    readonly learner?: boolean;
    readonly status?: { readonly version: string } | undefined;
  }[];
}

type Members = EtcdReleases["members"];

function bugsOfSetup(members: Members, hasAuth: boolean): KnownBug[] {
  const applies = { "one-member": members.filter(({ learner }) => !learner).length === 1, auth: hasAuth };
  return knownBugs.filter(({ onlyWith }) => onlyWith === undefined || applies[onlyWith]);
}

const releaseOf = ({ status }: Members[number]): string | undefined =>
  /^\d+\.\d+\.\d+/.exec(status?.version ?? "")?.[0];

/**
 * The issues of the bugs that this may set off in some member. A silent member is taken to run a release that another
 * runs. If no member tells its release, every bug counts.
 */
export function bugsTriggeredBy(trigger: Trigger, etcd: EtcdReleases | undefined, hasAuth: boolean): number[] {
  const members = etcd?.members ?? [];
  // The members of a lab that is only described have an empty version, as nothing runs yet.
  if (members.some(({ status }) => status?.version === "")) return [];
  const releases = members.flatMap((member) => releaseOf(member) ?? []);
  return bugsOfSetup(members, hasAuth)
    .filter((bug) => bug.trigger === trigger)
    .filter((bug) => releases.length === 0 || releases.some((release) => fixFor(release, bug) !== undefined))
    .map(({ issue }) => issue);
}

/** One warning for each affected release that a member runs. A build with a backported fix gets it too. */
export function releaseWarnings(etcd: EtcdReleases | undefined, hasAuth: boolean): string[] {
  const members = etcd?.members ?? [];
  const bugs = bugsOfSetup(members, hasAuth);
  const versions = new Set(members.flatMap((member) => releaseOf(member) ?? []));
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
