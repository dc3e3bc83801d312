import { existsSync } from "node:fs";
import { basename, dirname, relative, resolve } from "node:path";
import { ExpectedError } from "../../runner/core/index.ts";
import { nearest } from "../../scenarios/nearest.ts";
import { nearestPath } from "../../scenarios/read-file.ts";
import { out as runs, usualEnvironmentFile } from "../options.ts";

/**
 * For a run that can't be found: names the nearest one.
 *
 * @param out where runs are kept
 */
export function noSuchRun(
  name: string,
  out: string,
  remedy = "give its folder, or specify where runs are kept with --out",
): ExpectedError {
  const near = nearestPath(name, out);
  const shown = near && name === basename(name) ? basename(near) : near;
  return new ExpectedError(`there is no run ${name} in ${out}; ${shown ? `did you mean ${shown}?` : remedy}`);
}

/** For a folder of runs that doesn't exist: names the nearest one. */
export function noSuchFolder(folder: string, flag: string): ExpectedError {
  const near = nearestPath(folder);
  const hint = near ? `did you mean ${near}?` : `specify where runs are kept with ${flag}`;
  return new ExpectedError(`there is no folder ${folder}; ${hint}`);
}

/**
 * Replaces the error of a command that failed over a file, lab or machine that was typed on the command line and
 * doesn't exist, if one with a similar name does. Any other error is returned as it is.
 */
export async function withNearestName(
  error: unknown,
  options: { readonly lab?: string | readonly string[]; readonly machine?: string },
  args: readonly unknown[],
): Promise<unknown> {
  const causes: NodeJS.ErrnoException[] = [];
  for (let one = error; one instanceof Error; one = one.cause) causes.push(one);
  const { code, path } = causes.at(-1) ?? {};
  const orNearest = (what: string, word: string, near: string | undefined): unknown =>
    near === undefined || near === word
      ? error
      : new ExpectedError(`there is no ${what} ${word}; did you mean ${near}?`, undefined, { cause: error });

  if (code === "ENOENT" && path !== undefined) {
    const word = valuesOf([args, Object.values(options)]).find(
      (one) => !existsSync(one) && [resolve(path), dirname(resolve(path))].includes(resolve(one)),
    );
    if (word === undefined) return error;
    const isFolder = relative(word, path) !== "";
    const usualFolder = isFolder ? [runs.default] : "env" in options ? [dirname(usualEnvironmentFile)] : [];
    return orNearest(isFolder ? "folder" : "file", word, nearestPath(word, ...usualFolder));
  }
  if (code !== "not-up" && code !== "unknown-instance") return error;
  const { labList, labStatus } = await import("../../lab/index.ts");
  const labs = valuesOf([options.lab]);
  const running = labList().map(({ name }) => name);
  const lab = labs.find((name) => !running.includes(name));
  if (lab !== undefined) return orNearest("lab", lab, nearest(lab, running));
  if (code === "not-up") return error;
  const { members, kubernetes } = await labStatus(labs[0]!);
  const machine = options.machine ?? String(args[0]);
  const names = [...members, ...(kubernetes?.nodes ?? [])].map(({ name }) => name);
  // Another number is another machine, not a typo.
  const digits = (name: string): string => name.replaceAll(/\D/g, "");
  const candidates = names.filter((name) => digits(name) === digits(machine));
  return orNearest("machine", machine, nearest(machine, candidates));
}

/** A gate takes `<name>=<file>` and `<name>=<lab>`. */
function valuesOf(typed: readonly unknown[]): string[] {
  return typed.flat(2).flatMap((word) => (typeof word === "string" ? [word.replace(/^[a-z][a-z0-9-]*=/, "")] : []));
}
