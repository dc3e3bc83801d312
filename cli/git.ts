import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { mkdir, realpath } from "node:fs/promises";
import { basename, dirname, relative, resolve } from "node:path";
import { promisify } from "node:util";
import { ExpectedError, messageOf, privateFolder } from "../runner/core/index.ts";
import type { DrillOrigin } from "../runner/journal/index.ts";
import { shellWords } from "./terminal/arguments.ts";

const run = promisify(execFile);
const mostBytes = 256 * 1024 * 1024;

/** A repository's settings can name programs, and so can those of a bare repository among a checkout's files. */
const settings = [
  ...["--no-pager", "--no-replace-objects", "--no-optional-locks"],
  ...["-c", "core.fsmonitor=false", "-c", "core.hooksPath=/dev/null", "-c", "safe.bareRepository=explicit"],
];

/** Git refuses a checkout that belongs to another user. The message includes git's own remedy. */
export class UnsafeRepository extends ExpectedError {}

/** @throws ExpectedError with git's reason */
async function git(
  folder: string,
  what: string,
  args: readonly string[],
  { variables = {}, timeoutMs = 0 }: { readonly variables?: NodeJS.ProcessEnv; readonly timeoutMs?: number } = {},
): Promise<string> {
  try {
    const { stdout } = await run("git", ["-C", folder, ...settings, ...args], {
      maxBuffer: mostBytes,
      timeout: timeoutMs,
      env: { ...process.env, ...variables },
    });
    return stdout;
  } catch (error) {
    const { code, stderr = "" } = error as { code?: unknown; stderr?: string };
    const lines = stderr.trim().split(/\s*\n\s*/);
    if (stderr.includes("safe.directory"))
      throw new UnsafeRepository(`${what}: ${lines.join(" ")}`, undefined, { cause: error });
    const why = code === "ENOENT" ? "git is not installed" : lines.at(-1);
    throw new ExpectedError(`${what}: ${why || "git failed"}`, undefined, { cause: error });
  }
}

/** Undefined outside a repository. */
export async function repositoryTop(folder: string): Promise<string | undefined> {
  return requireRepository(folder, "the repository").catch(() => undefined);
}

/** The repository's root. @throws ExpectedError with git's reason, after `what` */
export async function requireRepository(folder: string, what: string): Promise<string> {
  return (await git(folder, what, ["rev-parse", "--show-toplevel"])).trimEnd();
}

/**
 * Relative to the repository's root; includes both names of a renamed file.
 *
 * @throws ExpectedError for a range that git can't resolve, or that is empty by mistake
 */
export async function changedPaths(range: string): Promise<string[]> {
  if (!/^[^\s-]\S*$/.test(range))
    throw new ExpectedError(`--changed is "${range}"; give a git range, such as origin/main...HEAD`);
  const what = `--changed ${range}`;
  if (range.startsWith(".."))
    throw new ExpectedError(
      `--changed is "${range}", a range without a start; is a variable empty? Give both ends, such as origin/main...HEAD`,
    );
  for (const name of range.split(/\.{2,3}/).map((end) => end.replace(/[~^].*/, ""))) {
    const [tag, ...branches] = await Promise.all(
      ["tags", "heads", "remotes"].map((kind) => commitAt(".", what, `refs/${kind}/${name}`)),
    );
    if (tag !== undefined && branches.some(Boolean))
      throw new ExpectedError(
        `${what}: ${name} is both a branch and a tag; delete the tag, or give the full name, which begins with refs/`,
      );
  }
  // Settings could hide what is outside the working directory, and submodules.
  const diff = ["diff", "--name-only", "--no-renames", "--no-relative", "--ignore-submodules=dirty", "-z"];
  const listed = await git(".", what, [...diff, range, "--"]).catch(async (error: unknown) => {
    if ((await git(".", what, ["rev-parse", "--is-shallow-repository"])).trim() !== "true") throw error;
    throw new ExpectedError(
      `${messageOf(error)}; this clone is shallow: run git fetch --unshallow, or set fetch-depth: 0 on GitHub, GIT_DEPTH: 0 on GitLab`,
    );
  });
  const [start, end = ""] = range.split(/\.{2,3}/);
  const hasCommits = async (span: string) => (await git(".", what, ["rev-list", "-1", span, "--"])) !== "";
  // A reversed range is only recognised if it starts with `HEAD`. Any other one may select nothing without an error.
  if (listed === "" && start === "HEAD" && (await hasCommits(`${end}..HEAD`)))
    throw new ExpectedError(
      `${what} is reversed, so it would select nothing; put the base first, as in origin/main...HEAD`,
    );
  // It may be reversed, or the base may be checked out. Git can't tell which, so both sides count.
  const own = range.startsWith("HEAD...") ? await git(".", what, [...diff, `${end}...HEAD`, "--"]) : "";
  return [...new Set((listed + own).split("\0").filter(Boolean))];
}

/** The files and submodules of the repository, relative to its root, also those that a sparse checkout leaves out. */
export async function trackedPaths(): Promise<string[]> {
  return (await git(".", "the repository's files", ["ls-files", "--full-name", "-z", ":/"]))
    .split("\0")
    .filter(Boolean);
}

/** Whether a file, a link or submodule that leads to it, or its target is among {@link changedPaths}. */
export async function isAmong(file: string, changed: readonly string[]): Promise<boolean> {
  const top = (await repositoryTop(".")) ?? ".";
  const names = [resolve(file), await realpath(file)].map((path) => relative(top, path));
  return changed.some((path) => names.some((name) => `${name}/`.startsWith(`${path}/`)));
}

export async function hasBranch(folder: string, branch: string): Promise<boolean> {
  return (await repositoryTop(folder)) !== undefined && (await tipOf(folder, `branch ${branch}`, branch)) !== undefined;
}

async function tipOf(folder: string, what: string, branch: string): Promise<string | undefined> {
  return (
    (await commitAt(folder, what, `refs/remotes/origin/${branch}`)) ?? commitAt(folder, what, `refs/heads/${branch}`)
  );
}

/** From `origin`'s branch, or from the local one if that wasn't fetched. Undefined if it has no such file. */
export async function fileOn(branch: string, path: string): Promise<string | undefined> {
  const [folder, what] = [dirname(path), `${path} on branch ${branch}`];
  const commit = await tipOf(folder, what, branch);
  if (commit === undefined)
    throw new ExpectedError(`${what}: this repository has no such branch; fetch it: ${fetchCommand(branch)}`);
  if ((await git(folder, what, ["ls-tree", commit, "--", `./${basename(path)}`])) === "") return undefined;
  return git(folder, what, ["show", `${commit}:./${basename(path)}`]);
}

/**
 * Uses `origin`'s branch, since a pull request may be checked out under any name; the local one only if there is no
 * such remote.
 */
export async function commitOfBranch(branch: string): Promise<string> {
  const what = `branch ${branch}`;
  const hasOrigin = (await git(".", what, ["remote"])).split("\n").includes("origin");
  const name = `refs/${hasOrigin ? "remotes/origin" : "heads"}/${branch}`;
  const commit = await commitAt(".", what, name);
  if (commit !== undefined) return commit;
  throw new ExpectedError(
    `this repository has no ${name}; give --env-from the name of your protected branch${hasOrigin ? `, or fetch this one: ${fetchCommand(branch)}` : ""}`,
  );
}

/**
 * Resolves exactly this ref. Otherwise git prefers a tag of the same name, which anybody with push access can create.
 */
async function commitAt(folder: string, what: string, ref: string): Promise<string | undefined> {
  const listed = await git(folder, what, ["for-each-ref", "--format=%(refname) %(objectname)", ref]);
  return listed
    .split("\n")
    .find((line) => line.startsWith(`${ref} `))
    ?.slice(ref.length + 1);
}

function fetchCommand(branch: string): string {
  return shellWords(["git", "fetch", "origin", `+refs/heads/${branch}:refs/remotes/origin/${branch}`]);
}

/**
 * Leaves the checkout and its index alone.
 * @param index the path for a temporary index
 */
export async function copyCommit(
  top: string,
  commit: string,
  { to, index }: { readonly to: string; readonly index: string },
): Promise<void> {
  await mkdir(to, privateFolder);
  // With a work tree of its own, git uses the commit's .gitattributes, not the checkout's.
  const variables = { GIT_INDEX_FILE: index, GIT_WORK_TREE: to };
  await git(
    top,
    `commit ${commit}`,
    ["-c", "core.sparseCheckout=false", "read-tree", "--reset", "-u", "--no-recurse-submodules", commit],
    { variables },
  );
}

/**
 * git is only asked for names and hashes, and the file is hashed here: to compare files itself, git would run the
 * filters and monitors that the repository's settings name.
 */
export async function commitOf(
  file: string,
  bytes: Buffer,
): Promise<Pick<DrillOrigin, "path" | "commit" | "changed"> | undefined> {
  // A run may have the file from a snapshot.
  if (!existsSync(file)) return undefined;
  const real = await realpath(resolve(file));
  const head = await tryGit(dirname(real), "rev-parse", "--show-toplevel", "--show-object-format", "HEAD");
  const [top, format, commit] = head?.split("\n") ?? [];
  if (!top || !format || !commit) return undefined;
  const path = relative(await realpath(top), real);
  const listed = await tryGit(top, "ls-tree", "-z", "--full-tree", commit, "--", path);
  if (listed === undefined) return { path, commit };
  const [, committed] = /^\d+ blob ([0-9a-f]+)\t/.exec(listed) ?? [];
  // If git is set to write Windows line endings, the commit has Unix ones.
  const plain = Buffer.from(bytes.toString("latin1").replaceAll("\r\n", "\n"), "latin1");
  return { path, commit, changed: ![bytes, plain].some((one) => blobId(one, format) === committed) };
}

function blobId(bytes: Buffer, format: string): string {
  return createHash(format).update(`blob ${bytes.length}\0`).update(bytes).digest("hex");
}

/** git's output about a repository that may be anybody's; undefined if git is not installed or fails. */
function tryGit(folder: string, ...args: string[]): Promise<string | undefined> {
  const variables = {
    // If a git hook started us, its variables point to another repository.
    GIT_DIR: undefined,
    GIT_WORK_TREE: undefined,
    GIT_INDEX_FILE: undefined,
    // A partial clone would fetch missing objects, using programs named in its settings.
    GIT_NO_LAZY_FETCH: "1",
    GIT_ALLOW_PROTOCOL: "none",
    GIT_TERMINAL_PROMPT: "0",
  };
  return git(folder, folder, args, { variables, timeoutMs: 30_000 }).catch(() => undefined);
}
