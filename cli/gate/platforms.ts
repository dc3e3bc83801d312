import { dirname, join, resolve } from "node:path";
import type { GateDrill } from "../../runner/campaigns/index.ts";
import { ExpectedError } from "../../runner/core/index.ts";
import { platformKey } from "../../runner/environment/index.ts";
import type { Kinds } from "../../runner/kinds/index.ts";
import { lockIdentities } from "../../runner/recovery/index.ts";
import { meant } from "../../scenarios/nearest.ts";
import type { Suite, SuitePlatform } from "../../scenarios/suite.ts";
import type { Platform, Platforms } from "../campaign/host.ts";
import { pluginsOnDemand, type KindsFor } from "../drills/drill.ts";
import { requireEnvironment, ownLab } from "../platform/environment-file.ts";
import { platformWords, shellWords, type NamedPlatform } from "../terminal/arguments.ts";
import { requireMayRun } from "../trust/may-run.ts";

interface PlatformInput {
  readonly suite: Suite;
  readonly file: string | undefined;
  readonly drills: readonly GateDrill[];
  readonly named: NamedPlatforms;
  readonly yes: boolean | undefined;
}

/**
 * The command line overrides the suite.
 *
 * @throws ExpectedError if one is missing, two are the same, or the command line names only some
 */
export async function platformsFor({ suite, file, drills, named, yes }: PlatformInput): Promise<Platforms> {
  const keys = [...new Set(drills.map(({ environment }) => environment))];
  const bySuite = new Map(
    keys.flatMap((key) =>
      key === null || named.others.has(key) ? [] : [[key, fromFolderOf(file, suite.environments[key]!)] as const],
    ),
  );
  if (named.closed && bySuite.size > 0) throw new ExpectedError(notNamed(bySuite, file));
  const platforms = new Map<string | null, Platform>();
  for (const key of keys) {
    const platform = key === null ? named.own : (named.others.get(key) ?? bySuite.get(key)!);
    const chosen = await requireEnvironment(platform, "to run on");
    if (key !== null && platform === bySuite.get(key) && platform.env !== undefined)
      await requireMayRun({ ...chosen, by: file ?? "", yes, words: wordsFor(key, platform) });
    platforms.set(key, { environment: chosen.environment, flags: platformWords(platform) });
  }
  refuseOneTwice(platforms);
  return platforms;
}

/** The kinds in each of a suite's environments, by its name; undefined is the one from the command line. */
export function kindsByEnvironment(
  { suite, file }: Pick<PlatformInput, "suite" | "file">,
  named: Pick<NamedPlatforms, "own" | "others">,
  builtIn: Kinds,
): Map<string | undefined, KindsFor> {
  const all = new Map<string | undefined, KindsFor>([[undefined, pluginsOnDemand(builtIn, named.own)]]);
  for (const [key, listed] of Object.entries(suite.environments)) {
    const given = named.others.get(key);
    all.set(
      key,
      given ? pluginsOnDemand(builtIn, given) : pluginsOnDemand(builtIn, fromFolderOf(file, listed), file ?? ""),
    );
  }
  return all;
}

/** Paths in a suite are relative to its folder. */
function fromFolderOf(file: string | undefined, { env, lab }: SuitePlatform): NamedPlatform {
  if (env === undefined) return { lab };
  return { env: resolve(env) === env ? env : join(file === undefined ? "." : dirname(file), env) };
}

function notNamed(platforms: ReadonlyMap<string, NamedPlatform>, file: string | undefined): string {
  const names = [...platforms.keys()].join(", ");
  const words = [...platforms].map(([key, platform]) => wordsFor(key, platform)).join(" ");
  // Not about a run: bad input.
  return `${file} has drills for ${platforms.size === 1 ? "environment" : "environments"} ${names}, but the command line names only others, and firedrill won't use a platform that it doesn't name. To use the suite's, add: ${words}`;
}

function wordsFor(key: string, { env, lab }: NamedPlatform): string {
  return shellWords(env === undefined ? ["--lab", `${key}=${lab}`] : ["--env", `${key}=${env}`]);
}

/** Run side by side, one drill would measure what the other breaks; and the lock would refuse the second. */
function refuseOneTwice(platforms: Platforms): void {
  const seen = new Map<string, string>();
  for (const [key, { environment }] of platforms) {
    const name = key ?? "the one on the command line";
    for (const same of [platformKey(environment), ...lockIdentities(environment)]) {
      const other = seen.get(same);
      if (other !== undefined && other !== name)
        throw new ExpectedError(
          `environments ${other} and ${name} are the same platform or share a lock, so only one drill can run there at a time; name it once`,
        );
      seen.set(same, name);
    }
  }
}

interface NamedPlatforms {
  /** For the drills that name no environment; empty when the command line names no platform for them. */
  readonly own: NamedPlatform;
  /** By the names that the suite gives them. */
  readonly others: ReadonlyMap<string, NamedPlatform>;
  /** The user named a platform, so any other that the suite's file names is refused. */
  readonly closed: boolean;
}

/** `frankfurt=environments/frankfurt.yaml`; a file with such a name is written `./a=b.yaml`. */
const withName = /^([a-z][a-z0-9-]*)=(.*)$/s;

/**
 * Only the text decides which environment is meant, never which files exist: a pull request can add files.
 *
 * @param known the suite's environments
 */
export function namedPlatforms(
  words: Partial<Record<"env" | "lab", readonly string[]>>,
  known: readonly string[],
): NamedPlatforms {
  let own: NamedPlatform = {};
  const others = new Map<string, NamedPlatform>();
  for (const flag of ["env", "lab"] as const) {
    for (const word of words[flag] ?? []) {
      const [, name, value] = withName.exec(word) ?? [];
      if (name === undefined || value === undefined) {
        own = { ...own, [flag]: word };
        continue;
      }
      const said = `--${flag} ${word}`;
      if (!known.includes(name)) {
        const hint = meant(name, known);
        if (hint) throw new ExpectedError(`${said} is for the environment ${name}; ${hint}`);
        const there =
          // Not about a run: bad input.
          known.length === 0 ? "none of the drills names an environment" : `the suite has ${known.join(", ")}`;
        throw new ExpectedError(
          `${said} is for the environment ${name}, and ${there}; ${flag === "env" ? `for a file of that name, write --env ./${word}` : "give the name of a lab"}`,
        );
      }
      if (value === "")
        throw new ExpectedError(`${said} names nothing; give --env ${name}=<file> or --lab ${name}=<lab>`);
      if (others.has(name)) throw new ExpectedError(`${said} names environment ${name} a second time; name it once`);
      others.set(name, { [flag]: value });
    }
  }
  // In a temporary lab, --env was added by this program, not by the user.
  const chosen = own.env !== undefined || own.lab !== undefined;
  return { own, others, closed: others.size > 0 || (chosen && !ownLab()) };
}

export async function withEachFile(
  words: readonly string[],
  other: (file: string) => Promise<string>,
): Promise<string[]> {
  const changed: string[] = [];
  for (const word of words) {
    const [, name, file = word] = withName.exec(word) ?? [];
    changed.push(file === "" ? word : `${name === undefined ? "" : `${name}=`}${await other(file)}`);
  }
  return changed;
}
