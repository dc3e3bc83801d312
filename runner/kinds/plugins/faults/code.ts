/** A checkout may be edited or wiped while a fault is in force, so a plugin's code is copied before it breaks anything. */
import { hash } from "node:crypto";
import { existsSync, realpathSync } from "node:fs";
import { mkdir, readFile, symlink, utimes } from "node:fs/promises";
import { dirname, join } from "node:path";
import { copiesFolder, ExpectedError, hashOf, privateFolder, replaceFile, type Clock } from "../../../core/index.ts";
import { moduleDigests, moduleHashes, moduleLinks } from "../../../environment/index.ts";
import type { World } from "../../../platform/index.ts";
import type { PluginFile } from "../protocol.ts";

/** One plugin, without the files of the others. */
export interface PluginCode extends PluginFile {
  /** The same in every checkout. */
  readonly digest: string;
  readonly links: Readonly<Record<string, string>>;
}

/** As it is now. */
export async function readCode(listed: string): Promise<PluginCode> {
  if (!existsSync(listed)) throw new ExpectedError(`plugin ${listed} does not exist`);
  const modules = [listed];
  const digest = hashOf(await moduleDigests(modules));
  return {
    file: realpathSync(listed),
    cwd: dirname(listed),
    digest,
    hashes: moduleHashes(modules),
    links: moduleLinks(modules),
  };
}

/** @throws ExpectedError unless it still is what was trusted */
export async function readTrustedCode({ file, hashes }: PluginFile): Promise<PluginCode> {
  const code = await readCode(file);
  const changed = Object.keys(code.hashes).find((path) => code.hashes[path] !== hashes[path]);
  if (changed === undefined) return code;
  throw new ExpectedError(`${changed} has changed since the environment file was read; start again`);
}

/** `/plugins/pause.ts was deleted`; undefined if all its files are as they were. */
export async function whatChanged({ hashes }: PluginFile): Promise<string | undefined> {
  for (const [path, expected] of Object.entries(hashes)) {
    const found = await readFile(path).then(
      (bytes) => hash("sha256", bytes),
      () => undefined,
    );
    if (found !== expected) return `${path} was ${existsSync(path) ? "changed" : "deleted"}`;
  }
  return undefined;
}

/**
 * Beside the copies of runs, which also removes it after a month.
 * The copy has only code and packages, so an undo that needs a data file has to find its absolute path in the state.
 */
export function keptPath(name: string, { variables }: Pick<World, "variables">): string {
  const folder = copiesFolder(variables);
  if (folder !== undefined) return join(folder, `plugin-${name}`);
  throw new ExpectedError("there is no private folder for what a plugin's undo needs; set one with XDG_STATE_HOME");
}

export async function keepCopy({ hashes, links }: PluginCode, world: World, clock: Clock): Promise<void> {
  const root = keptPath(hashOf(hashes), world);
  for (const path of [...Object.keys(hashes), ...Object.keys(links)]) {
    const copy = join(root, path);
    if (existsSync(copy)) continue;
    await mkdir(dirname(copy), privateFolder);
    if (links[path] !== undefined) await symlink(join(root, links[path]), copy);
    else {
      const bytes = await readFile(path);
      if (hash("sha256", bytes) !== hashes[path])
        throw new ExpectedError(`${path} has changed since the plan; start again`);
      replaceFile(copy, [bytes]);
    }
  }
  await utimes(root, new Date(clock.wall()), new Date(clock.wall()));
}

/** It works in the original's folder while that exists. */
export function copyOf({ file, cwd, hashes }: PluginFile, world: World): PluginFile {
  const kept = keptPath(hashOf(hashes), world);
  if (!existsSync(kept))
    throw new ExpectedError(
      `plugin ${file} is no longer as it was, and its copy is gone; put it back, or recover with --env`,
    );
  const root = realpathSync(kept);
  return {
    file: join(root, file),
    ...(cwd !== undefined && existsSync(cwd) && { cwd }),
    hashes: Object.fromEntries(Object.entries(hashes).map(([path, one]) => [join(root, path), one])),
  };
}
