import { realpathSync, statSync } from "node:fs";
import { delimiter, join } from "node:path";
import { LabError } from "../errors.ts";
import {
  kubePrograms,
  minorOf,
  oldestMinor,
  type KubeAssets,
  type KubeProgram,
} from "../kubernetes/assets/programs.ts";
import { canRun, programPath } from "../programs.ts";
import { fetchKubeAssets, type Fetching } from "./fetch-kube-assets.ts";
import { belongsToUs, runtimeFolder } from "./registry.ts";
import { firstLine, runVersion } from "./requirements.ts";

interface Wanted extends Pick<Fetching, "say" | "signal" | "from" | "micromamba"> {
  readonly folder?: string | undefined;
  readonly path?: string;
}

/**
 * Looks in the named folder, `KUBEBUILDER_ASSETS`, the PATH and the user's cache, in that order, and otherwise fetches
 * the programs into the cache.
 */
export async function findKubeAssets({ folder, path = programPath, ...fetching }: Wanted): Promise<KubeAssets> {
  const variable = process.env.KUBEBUILDER_ASSETS;
  if (folder !== undefined) return checkKubeAssets(folder);
  if (variable && !isOfEnvtest(variable)) return checkKubeAssets(variable);
  const cache = join(cacheFolder(), "kubernetes");
  const found = findFolder([...path.split(delimiter), cache]);
  if (found) return found;
  const problems = await fetchKubeAssets({ ...fetching, folder: cache });
  if (problems.length === 0) return checkKubeAssets(cache);
  throw new LabError(
    "missing-program",
    `a lab with Kubernetes needs ${listed}, which are not on the PATH, and could not be fetched:\n${problems.map((problem) => `  ${problem}\n`).join("")}` +
      `put them into ${cache}, or name their folder with --kube-assets; any release from 1.${oldestMinor} on will do, such as that of https://kubernetes.io/releases/download`,
  );
}

function findFolder(folders: readonly string[]): KubeAssets | undefined {
  for (const folder of folders) {
    if (!kubePrograms.every((program) => canRun(join(folder, program)))) continue;
    const { problems, version } = askAll(folder);
    if (problems.length === 0) return { folder: realpathSync(folder), version };
  }
  return undefined;
}

/** For envtest, the variable names a folder with an API server and no controllers: it isn't meant for the lab. */
const isOfEnvtest = (folder: string): boolean =>
  kubePrograms.every((program) => canRun(join(folder, program)) === (program === "kube-apiserver"));

/** This user's: after `sudo`, the variables may name another's. */
function cacheFolder(): string {
  const { XDG_CACHE_HOME: cache, HOME: home } = process.env;
  const isOwn = (folder: string | undefined): boolean =>
    belongsToUs(folder ? statSync(folder, { throwIfNoEntry: false }) : undefined);
  if (isOwn(cache)) return join(cache!, "firedrill");
  return isOwn(home) ? join(home!, ".cache/firedrill") : join(runtimeFolder(), ".cache");
}

/** Checks, before anything starts, that a folder has a Kubernetes release's programs and that they run here. */
export function checkKubeAssets(folder: string): KubeAssets {
  const path = folderAt(folder);
  const obstacles = kubePrograms.flatMap((program) => named(program, obstacle(join(path, program))));
  if (obstacles.length > 0) throw refusal(folder, obstacles);
  const { problems, version } = askAll(path);
  if (problems.length > 0) throw refusal(folder, problems);
  return { folder: path, version };
}

function askAll(folder: string): { version: string; problems: string[] } {
  const versions = kubePrograms.map((program) => ({ program, ...askVersion(join(folder, program)) }));
  const [apiServer] = versions;
  const problems = versions.flatMap(({ program, version, minor, problem }) => {
    if (problem !== undefined) return named(program, problem);
    if (minor < oldestMinor) return named(program, `is ${version}, and 1.${oldestMinor} is the oldest supported`);
    return minor > apiServer!.minor
      ? named(program, `is ${version}, newer than kube-apiserver (${apiServer!.version})`)
      : [];
  });
  return { version: apiServer!.version, problems };
}

function folderAt(folder: string): string {
  const found = statSync(folder, { throwIfNoEntry: false });
  if (!found) throw refusal(folder, ["there is no such folder"]);
  if (!found.isDirectory()) throw refusal(folder, ["it is not a folder"]);
  return realpathSync(folder);
}

function obstacle(path: string): string | undefined {
  const found = statSync(path, { throwIfNoEntry: false });
  if (found === undefined) return "is missing";
  if (!found.isFile()) return "is not a file";
  return canRun(path) ? undefined : "is not executable";
}

interface Answer {
  readonly version: string;
  readonly minor: number;
  readonly problem?: string;
}

function askVersion(path: string): Answer {
  const answer = runVersion(path);
  const { error, stdout } = answer;
  const unknown = { version: "", minor: NaN };
  if (error) return { ...unknown, problem: `can't be run here: ${error.message}` };
  const [, version = ""] = /^Kubernetes (v\S+)$/m.exec(stdout) ?? [];
  const minor = minorOf(version);
  if (!Number.isNaN(minor)) return { version, minor };
  return { ...unknown, problem: `is not a Kubernetes 1 program: its --version printed "${firstLine(answer)}"` };
}

const listed = kubePrograms.join(", ");
const named = (program: KubeProgram, problem: string | undefined): string[] =>
  problem === undefined ? [] : [`${program} ${problem}`];

function refusal(folder: string, problems: readonly string[]): LabError {
  return new LabError(
    "bad-assets",
    `the lab can't run Kubernetes from ${folder}: ${problems.join("; ")}\n` +
      `it needs ${listed} of one release from 1.${oldestMinor} on, and --kube-assets or KUBEBUILDER_ASSETS to name their folder; ` +
      "without either, it looks on the PATH, and fetches what it does not find",
  );
}
