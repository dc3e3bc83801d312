import { ExpectedError } from "../../runner/core/index.ts";
import type { NamedPlatform } from "../processes/drill-words.ts";
import { ownLab } from "../platform/own-lab.ts";

/**
 * `--env` and `--lab` as a gate takes them: once for the drills that name no environment, and once for each name of the
 * suite.
 */
export interface PlatformWords {
  readonly env?: readonly string[];
  readonly lab?: readonly string[];
}

/** Which platforms the command line allows. */
export interface NamedPlatforms {
  /** For the drills that name no environment; empty when the command line says nothing of them. */
  readonly own: NamedPlatform;
  /** By the names that the suite gives them. */
  readonly others: ReadonlyMap<string, NamedPlatform>;
  /** The user named a platform, so any other that the suite's file names is refused. */
  readonly closed: boolean;
}

/** `frankfurt=environments/frankfurt.yaml`; a file with such a name is written `./a=b.yaml`. */
const withName = /^([a-z][a-z0-9-]*)=(.*)$/s;

/**
 * Only the text says which environment is meant, never which files exist: a pull request can add files.
 *
 * @param known the environments of the suite
 * @throws ExpectedError when one is named that the suite doesn't have, or is named twice
 */
export function namedPlatforms(words: PlatformWords, known: readonly string[]): NamedPlatforms {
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
        const there =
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

/** The same `--env` arguments, each with its file replaced. */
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
