import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import { createWriteStream } from "node:fs";
import { mkdir, mkdtemp, rename, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { promisify } from "node:util";
import { kubePrograms } from "../kubernetes/assets/programs.ts";
import { findProgram } from "../programs.ts";

/** The release that is fetched when no Kubernetes is found. docs/design/lab.md explains the choice. */
export const usualRelease: Release = { version: "1.34.3", condaMegabytes: 62 };
const releases = "https://dl.k8s.io/release/";
const architectures: Partial<Record<NodeJS.Architecture, string>> = { x64: "amd64", arm64: "arm64" };

export interface Release {
  readonly version: string;
  readonly condaMegabytes: number;
}

export interface Fetching {
  readonly release?: Release;
  readonly folder: string;
  readonly say: (line: string) => void;
  readonly signal?: AbortSignal | undefined;
  /** The base URL of Kubernetes releases, with a trailing slash. */
  readonly from?: string;
  readonly micromamba?: string | null;
}

/**
 * From conda-forge or the Kubernetes releases.
 * @returns why each source failed; nothing if one succeeded
 */
export async function fetchKubeAssets({
  release = usualRelease,
  folder,
  say,
  signal,
  from = releases,
  micromamba = findProgram("micromamba") ?? null,
}: Fetching): Promise<string[]> {
  const problems: string[] = [];
  const ways: [what: string, fetchInto: (coming: string) => Promise<string>][] = [
    ["from conda-forge", (coming) => fromConda({ release, micromamba, coming, folder, say, signal })],
    [`from ${from}`, (coming) => fromReleases({ release, from, coming, folder, say, signal })],
  ];
  for (const [what, fetchInto] of ways) {
    await mkdir(dirname(folder), { recursive: true, mode: 0o700 });
    // Next to its destination, so that it can be moved there atomically and no lab finds half a program.
    const coming = await mkdtemp(`${folder}-coming-`);
    try {
      const found = await fetchInto(coming);
      await mkdir(folder, { recursive: true, mode: 0o700 });
      for (const program of kubePrograms) await rename(join(found, program), join(folder, program));
      return [];
    } catch (error) {
      signal?.throwIfAborted();
      problems.push(`${what}: ${reasonOf(error)}`);
    } finally {
      await rm(coming, { recursive: true, force: true });
    }
  }
  return problems;
}

type Way = Pick<Fetching, "folder" | "say" | "signal"> & { readonly release: Release; readonly coming: string };

async function fromConda({
  release,
  micromamba,
  coming,
  folder,
  say,
  signal,
}: Way & { readonly micromamba: string | null }): Promise<string> {
  if (micromamba === null) throw new Error("micromamba is not installed");
  say(`fetching Kubernetes ${release.version} from conda-forge (${release.condaMegabytes} MB) into ${folder}`);
  const environment = join(coming, "environment");
  // A separate root keeps the rest of the package out of the user's cache. The other packages are a node's programs.
  const args = [
    "create",
    "--yes",
    "--quiet",
    "--no-rc",
    "--root-prefix",
    join(coming, "root"),
    "--prefix",
    environment,
  ];
  await promisify(execFile)(
    micromamba,
    [...args, "--override-channels", "--channel", "conda-forge", "--no-deps", `kubernetes-server=${release.version}`],
    { signal },
  );
  return join(environment, "bin");
}

async function fromReleases({
  release,
  from,
  coming,
  folder,
  say,
  signal,
}: Way & { readonly from: string }): Promise<string> {
  const architecture = architectures[process.arch];
  if (architecture === undefined) throw new Error(`Kubernetes has no release for ${process.arch}`);
  const ask = async (file: string, method = "GET"): Promise<Response> => {
    const url = new URL(`v${release.version}/bin/linux/${architecture}/${file}`, from);
    const answer = await fetch(url, { method, signal: signal ?? null });
    if (!answer.ok) throw new Error(`${url.href} answers ${answer.status}`);
    return answer;
  };
  const sizes = await Promise.all(
    kubePrograms.map(async (program) => Number((await ask(program, "HEAD")).headers.get("content-length"))),
  );
  say(
    `fetching Kubernetes ${release.version} from ${from} (${Math.round(sizes.reduce((sum, size) => sum + size) / 1e6)} MB) into ${folder}`,
  );
  for (const program of kubePrograms) {
    const published = (await (await ask(`${program}.sha512`)).text()).trim();
    const { body } = await ask(program);
    const hash = createHash("sha512");
    const counted = Readable.fromWeb(body!).on("data", (part: Buffer) => void hash.update(part));
    await pipeline(counted, createWriteStream(join(coming, program), { mode: 0o755 }));
    if (hash.digest("hex") !== published) throw new Error(`${program} does not match its published SHA-512`);
  }
  return coming;
}

/** In one line: a program's last line on standard error, or why the connection failed. */
function reasonOf(error: unknown): string {
  const { message, stderr, cause } = error as Error & { stderr?: string };
  const said = stderr?.trim().split("\n").at(-1);
  return said || (cause instanceof Error ? `${message}: ${cause.message}` : message);
}
