import { execFile } from "node:child_process";
import { mkdir } from "node:fs/promises";
import { basename, dirname } from "node:path";
import { promisify } from "node:util";
import { ExpectedError, privateFolder } from "../../runner/core/index.ts";
import { shellWords } from "../terminal/arguments.ts";

const run = promisify(execFile);
const mostBytes = 32 * 1024 * 1024;

/** @throws ExpectedError with git's last line */
async function git(
  folder: string,
  what: string,
  args: readonly string[],
  variables: NodeJS.ProcessEnv = {},
): Promise<string> {
  try {
    // A checkout may have a bare repository among its files, whose settings name programs.
    const { stdout } = await run("git", ["-C", folder, "-c", "safe.bareRepository=explicit", ...args], {
      maxBuffer: mostBytes,
      env: { ...process.env, ...variables },
    });
    return stdout;
  } catch (error) {
    const { code, stderr = "" } = error as { code?: unknown; stderr?: string };
    const why = code === "ENOENT" ? "git is not installed" : (stderr.trim().split("\n").at(-1) ?? "");
    throw new ExpectedError(`${what}: ${why || "git failed"}`, undefined, { cause: error });
  }
}

/** Undefined outside a repository. */
export async function repositoryTop(folder: string): Promise<string | undefined> {
  try {
    return (await git(folder, "the repository", ["rev-parse", "--show-toplevel"])).trimEnd();
  } catch (error) {
    if (error instanceof ExpectedError) return undefined;
    throw error;
  }
}

/** Relative to the repository's root; includes both names of a renamed file. */
export async function changedPaths(range: string): Promise<string[]> {
  if (!/^[^\s-]\S*$/.test(range))
    throw new ExpectedError(`--changed is "${range}"; give a git range, such as origin/main...HEAD`);
  const what = `--changed ${range}`;
  for (const name of range.split(/\.{2,3}/).map((end) => end.replace(/[~^].*/, ""))) {
    const [tag, ...branches] = await Promise.all(
      ["tags", "heads", "remotes"].map((kind) => commitAt(".", what, `refs/${kind}/${name}`)),
    );
    if (tag !== undefined && branches.some(Boolean))
      throw new ExpectedError(
        `${what}: ${name} is both a branch and a tag; delete the tag, or give the full name, which begins with refs/`,
      );
  }
  const listed = await git(".", what, ["diff", "--name-only", "--no-renames", "-z", range, "--"]);
  return listed.split("\0").filter((path) => path !== "");
}

/** From `origin`'s branch, or from the local one if that wasn't fetched. */
export async function fileOn(branch: string, path: string): Promise<string> {
  const [folder, what] = [dirname(path), `${path} on branch ${branch}`];
  const commit =
    (await commitAt(folder, what, `refs/remotes/origin/${branch}`)) ??
    (await commitAt(folder, what, `refs/heads/${branch}`));
  if (commit === undefined)
    throw new ExpectedError(`${what}: this repository has no such branch; fetch it: ${fetchCommand(branch)}`);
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
    variables,
  );
}
