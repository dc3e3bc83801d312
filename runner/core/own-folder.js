// Plain JavaScript: cli/main.js calls it before the compile cache is on, when TypeScript would be slow to load.
import { lstatSync, mkdirSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, isAbsolute, join } from "node:path";

/**
 * A private folder, mode 0700, for what firedrill keeps on this machine: `runtime` for what lives only as long as the
 * processes that created it, such as locks; `cache` for what can be recreated; `state` for what must survive a reboot.
 * It is created if it is missing.
 *
 * A folder that someone else could have planted is skipped, as is one in another user's home, which `sudo` may point
 * to.
 *
 * @param {'runtime' | 'cache' | 'state'} kind
 * @param {NodeJS.ProcessEnv} variables
 * @returns {string | undefined} undefined when there is none, as on a read-only disk
 */
export function ownFolder(kind, variables) {
  const {
    FIREDRILL_RUNTIME_DIR: named,
    XDG_RUNTIME_DIR: runtime,
    XDG_STATE_HOME: state,
    XDG_CACHE_HOME: cache,
    HOME: home,
  } = variables;
  if (kind !== "runtime") {
    const found = kind === "cache" ? below(cache, home, ".cache") : below(state, home, ".local/state");
    if (found !== undefined) return found;
  }
  const inTemporary = join(temporaryFolder(variables), `firedrill-${process.getuid?.() ?? "own"}`);
  const folder = (named && own(named)) || below(runtime) || own(inTemporary) || below(state, home, ".local/state");
  return kind === "cache" && folder ? own(join(folder, ".cache")) : folder || undefined;
}

/**
 * The temporary folder, which all users of the machine share.
 *
 * @param {NodeJS.ProcessEnv} variables
 */
export function temporaryFolder({ TMPDIR: named }) {
  return named || tmpdir();
}

/**
 * `firedrill` in a folder that must also belong to this user.
 *
 * @param {string | undefined} base the value of an XDG base directory variable
 * @param {string} [home]
 * @param {string} [usual] the default, relative to the home folder
 */
function below(base, home, usual) {
  const parent = base && isAbsolute(base) ? base : home && usual && isAbsolute(home) ? join(home, usual) : undefined;
  if (parent === undefined) return undefined;
  const folder = join(parent, "firedrill");
  return isOwn(folder) || isSafeToMakeIn(parent) ? own(folder) : undefined;
}

/** @param {string} folder */
function own(folder) {
  try {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
  } catch {
    // Whatever the reason, another location may work.
    return undefined;
  }
  return isOwn(folder) ? folder : undefined;
}

/**
 * Whether it is a real folder, not a symlink, that no other user can read.
 *
 * @param {string} folder
 */
function isOwn(folder) {
  const found = look(lstatSync, folder);
  return found !== undefined && found.isDirectory() && belongsToUs(found, 0o077);
}

/**
 * Whether it, or its nearest existing ancestor, belongs to this user and is not writable by others.
 *
 * @param {string} folder
 * @returns {boolean}
 */
function isSafeToMakeIn(folder) {
  const found = look(statSync, folder);
  if (!found) return dirname(folder) !== folder && isSafeToMakeIn(dirname(folder));
  return found.isDirectory() && belongsToUs(found, 0o022);
}

/**
 * @param {import('node:fs').Stats} found
 * @param {number} forbidden the mode bits that must not be set
 */
function belongsToUs({ uid, mode }, forbidden) {
  // Windows has no uids, and gives each user private folders.
  return !process.getuid || (uid === process.getuid() && (mode & forbidden) === 0);
}

/**
 * @param {(path: string) => import('node:fs').Stats} how
 * @param {string} path
 */
function look(how, path) {
  try {
    return how(path);
  } catch {
    // It doesn't exist, or this user may not access it.
    return undefined;
  }
}
