import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import { realpath } from "node:fs/promises";
import { dirname, relative, resolve } from "node:path";
import { promisify } from "node:util";
import type { DrillOrigin } from "../../runner/journal/index.ts";
import type { DrillFile } from "../../scenarios/find.ts";
import { version } from "../version.js";

const run = promisify(execFile);
const deadlineMs = 30_000;

/** The drill's file and, if git knows it, the commit it belongs to. */
export async function drillOrigin({ file, bytes, catalogueName }: DrillFile): Promise<DrillOrigin> {
  const sha256 = createHash("sha256").update(bytes).digest("hex");
  if (catalogueName !== undefined) return { path: catalogueName, sha256, commit: `firedrill ${version()}` };
  return { path: file, sha256, ...(await commitOf(file, bytes)) };
}

/**
 * git is only asked for names and hashes, and the file is hashed here: to compare files itself, git would run the
 * filters and monitors that the repository's settings name.
 */
async function commitOf(
  file: string,
  bytes: Buffer,
): Promise<Pick<DrillOrigin, "path" | "commit" | "changed"> | undefined> {
  const real = await realpath(resolve(file));
  const head = await git(dirname(real), "rev-parse", "--show-toplevel", "--show-object-format", "HEAD");
  const [top, format, commit] = head?.split("\n") ?? [];
  if (!top || !format || !commit) return undefined;
  const path = relative(await realpath(top), real);
  const listed = await git(top, "ls-tree", "-z", "--full-tree", commit, "--", path);
  if (listed === undefined) return { path, commit };
  const [, committed] = /^\d+ blob ([0-9a-f]+)\t/.exec(listed) ?? [];
  // If git is set to write Windows line endings, the commit has Unix ones.
  const plain = Buffer.from(bytes.toString("latin1").replaceAll("\r\n", "\n"), "latin1");
  return { path, commit, changed: ![bytes, plain].some((one) => blobId(one, format) === committed) };
}

function blobId(bytes: Buffer, format: string): string {
  return createHash(format).update(`blob ${bytes.length}\0`).update(bytes).digest("hex");
}

/** git's output; undefined if git is not installed or fails. */
async function git(folder: string, ...args: string[]): Promise<string | undefined> {
  // If a git hook started us, its variables point to another repository.
  const { GIT_DIR: _dir, GIT_WORK_TREE: _tree, GIT_INDEX_FILE: _index, ...variables } = process.env;
  // A partial clone would fetch missing objects, using programs named in its settings.
  const env = { ...variables, GIT_NO_LAZY_FETCH: "1", GIT_ALLOW_PROTOCOL: "none", GIT_TERMINAL_PROMPT: "0" };
  const settings = [
    "--no-pager",
    "--no-replace-objects",
    "--no-optional-locks",
    "-c",
    "core.fsmonitor=false",
    "-c",
    "core.hooksPath=/dev/null",
  ];
  try {
    return (await run("git", ["-C", folder, ...settings, ...args], { env, timeout: deadlineMs })).stdout;
  } catch {
    return undefined;
  }
}
