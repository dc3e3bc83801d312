import { dirname, join, resolve } from "node:path";
import type { GateDrill } from "../../runner/campaigns/index.ts";
import { ExpectedError } from "../../runner/core/index.ts";
import { platformKey, type Environment } from "../../runner/environment/index.ts";
import type { Suite, SuitePlatform } from "../../scenarios/suite.ts";
import { platformWords, type NamedPlatform } from "../processes/drill-words.ts";
import { chooseEnvironment } from "../platform/environment-file.ts";
import { shellWords } from "../terminal/shell-words.ts";
import { requireMayRun } from "../trust/may-run.ts";
import type { NamedPlatforms } from "./named-platforms.ts";

/** A platform, in the form that commands take it. */
export interface Platform {
  readonly environment: Environment;
  /** `--env <file>` or `--lab <name>`. */
  readonly flags: readonly string[];
}

/** Keyed by the drills' environment names; null is the one from the command line. */
export type Platforms = ReadonlyMap<string | null, Platform>;

export interface PlatformInput {
  readonly suite: Suite;
  readonly file: string | undefined;
  readonly drills: readonly GateDrill[];
  readonly named: NamedPlatforms;
  readonly yes: boolean | undefined;
}

/**
 * The platforms that these drills need. One that the command line names overrides the suite's.
 *
 * @throws ExpectedError when one can't be found, two are the same, or the command line names only some of them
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
    const chosen = await chooseEnvironment(platform);
    if (!chosen) throw new ExpectedError("specify the platform to run on with --env or --lab");
    if (key !== null && platform === bySuite.get(key) && platform.env !== undefined)
      await requireMayRun({ ...chosen, by: file ?? "", yes, words: wordsFor(key, platform) });
    platforms.set(key, { environment: chosen.environment, flags: platformWords(platform) });
  }
  refuseOneTwice(platforms);
  return platforms;
}

/** Paths in a suite are relative to its folder. */
function fromFolderOf(file: string | undefined, { env, lab }: SuitePlatform): NamedPlatform {
  if (env === undefined) return { lab };
  return { env: resolve(env) === env ? env : join(file === undefined ? "." : dirname(file), env) };
}

function notNamed(platforms: ReadonlyMap<string, NamedPlatform>, file: string | undefined): string {
  const names = [...platforms.keys()].join(", ");
  const words = [...platforms].map(([key, platform]) => wordsFor(key, platform)).join(" ");
  return `${file} has drills for ${platforms.size === 1 ? "environment" : "environments"} ${names}, but the command line names only others, and firedrill won't use a platform that it doesn't name. To use the suite's, add: ${words}`;
}

/** As the command line names it. */
function wordsFor(key: string, { env, lab }: NamedPlatform): string {
  return shellWords(env === undefined ? ["--lab", `${key}=${lab}`] : ["--env", `${key}=${env}`]);
}

/** Run side by side, one drill would measure what the other breaks; and the lock would refuse the second. */
function refuseOneTwice(platforms: Platforms): void {
  const seen = new Map<string, string>();
  for (const [key, { environment }] of platforms) {
    const name = key ?? "the one on the command line";
    const lock =
      environment.lock?.file ??
      JSON.stringify([environment.lock?.lease ?? platformKey(environment), environment.kubernetes?.context]);
    for (const same of [platformKey(environment), lock]) {
      const other = seen.get(same);
      if (other !== undefined && other !== name)
        throw new ExpectedError(
          `environments ${other} and ${name} are the same platform or share a lock, so only one drill can run there at a time; name it once`,
        );
      seen.set(same, name);
    }
  }
}
