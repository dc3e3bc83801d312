import { execFile } from "node:child_process";
import { copyFileSync, existsSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { promisify } from "node:util";
import { parseDocument } from "yaml";
import { branchCopyAround, messageOf } from "../../runner/core/index.ts";
import { environmentLimitBytes, missingPackages } from "../../runner/environment/index.ts";
import { textOrEmpty } from "../../scenarios/read-file.ts";
import { warn } from "../terminal/output.ts";

const lockFile = "package-lock.json";
const installTimeoutMs = 10 * 60_000;

/**
 * Installs the packages that an environment's plugins import and a branch's copy lacks, from that branch's own lock
 * file. The checkout's `node_modules` won't do: a pull request decides what is in there. A failure is only a warning,
 * as it shows again when a plugin is loaded.
 */
export async function installPluginPackages(file: string): Promise<void> {
  const copy = branchCopyAround(file);
  if (copy === undefined) return;
  const document = parseDocument(await textOrEmpty(file, environmentLimitBytes));
  // Mistakes are reported when the environment is read.
  const listed: unknown = document.errors.length === 0 && document.has("plugins") ? document.toJS().plugins : [];
  for (const plugin of [listed].flat().map((one) => resolve(dirname(file), String(one)))) {
    const folder = projectOf(plugin, copy);
    if (!folder || existsSync(join(folder, "node_modules")) || (await missingPackages([plugin])).length === 0) continue;
    warn("installing the packages of plugins with npm ci --ignore-scripts, in the copy of the branch");
    await install(folder, copy).catch((error: unknown) => warn(`warning: ${messageOf(error)}`));
  }
}

/** The nearest folder with a lock file, within the copy. */
function projectOf(path: string, copy: string): string | undefined {
  const folder = dirname(path);
  if (!`${folder}/`.startsWith(`${copy}/`)) return undefined;
  return existsSync(join(folder, lockFile)) ? folder : projectOf(folder, copy);
}

/** Beside the copy, so that another job on this machine never finds half of them. */
async function install(folder: string, copy: string): Promise<void> {
  const beside = mkdtempSync(`${copy}-`);
  const target = join(folder, "node_modules");
  try {
    for (const name of ["package.json", lockFile, ".npmrc"].filter((one) => existsSync(join(folder, one))))
      copyFileSync(join(folder, name), join(beside, name));
    // `npm run` in the checkout passes its project's settings on in these.
    const inherited = Object.entries(process.env).filter(
      ([name]) => !("npm_lifecycle_event" in process.env && name.startsWith("npm_")),
    );
    await promisify(execFile)("npm", ["ci", "--ignore-scripts", "--include=dev", "--no-audit", "--prefix", beside], {
      cwd: beside,
      env: Object.fromEntries(inherited),
      timeout: installTimeoutMs,
    });
    renameSync(join(beside, "node_modules"), target);
  } catch (error) {
    // That other job may have been quicker.
    if (!existsSync(target)) throw error;
  } finally {
    rmSync(beside, { recursive: true, force: true });
  }
}
