import { createReadStream, existsSync, readdirSync, realpathSync, statSync } from "node:fs";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { ExpectedError } from "../../runner/core/index.ts";
import { recognize, type Change } from "../../runner/forecast/index.ts";
import { FileRefused, readWhole } from "../../scenarios/read-file.ts";
import { quoted } from "../../scenarios/shell.ts";
import { isFolder } from "../terminal/arguments.ts";

const mebibyte = 2 ** 20;
/** For all input of one option. Just below the longest string that Node can hold. */
const maxBytes = 500 * mebibyte;
/** For the manifests among it, as YAML is far slower to parse than a plan's JSON. */
const maxManifestBytes = 50 * mebibyte;
const headBytes = 256;
const producers = "tofu show -json plan.out, helm template or kubectl kustomize";
export const standardInput = "standard input";

/**
 * Reads what `--change` and `--previous` name: files, folders, pipes, or `-`.
 * @throws ExpectedError for anything but plans and manifests, and for too much of them
 */
export async function readChange(paths: readonly string[], previousPaths: readonly string[] = []): Promise<Change> {
  if ([...paths, ...previousPaths].filter((path) => path === "-").length > 1)
    throw new ExpectedError("standard input can only be read once; save the other input in a file");
  const change = await readAll("--change", paths, `give the output of ${producers}`);
  if (previousPaths.length === 0) return change;
  const previous = await readAll(
    "--previous",
    previousPaths,
    "give the old manifests, or omit --previous for a first install",
  );
  if (previous.plans.length > 0 || change.manifests.length === 0)
    throw new ExpectedError("--previous is only for manifests; a plan already says what it removes");
  return { ...change, previous: previous.manifests };
}

async function readAll(option: string, paths: readonly string[], remedy: string): Promise<Change> {
  if (paths.includes("")) throw new ExpectedError(`a file name is empty; ${remedy}`);
  const listed = new Map(paths.map((path) => [path, isFolder(path) ? filesIn(path) : [path]]));
  const files = new Map([...listed.values()].flat().map((file) => [nameOf(file), file]));
  checkSize(
    option,
    [...files.values()].reduce((sum, file) => sum + sizeOf(file), 0),
    0,
  );
  const inputs = new Map<string, NonNullable<ReturnType<typeof recognize>>>();
  let [totalBytes, manifestBytes] = [0, 0];
  for (const [name, file] of files) {
    const bytes = await bytesOf(file, (sizeBytes, head) =>
      checkSize(
        option,
        totalBytes + sizeBytes,
        manifestBytes + (option === "--change" && mayBePlan(head) ? 0 : sizeBytes),
      ),
    );
    const input = recognize(name, bytes);
    if (input) inputs.set(name, input);
    totalBytes += bytes.length;
    if (input && "text" in input) manifestBytes += bytes.length;
    checkSize(option, totalBytes, manifestBytes);
  }
  for (const [path, own] of listed)
    if (!own.some((file) => inputs.has(nameOf(file))))
      throw new ExpectedError(`${nameOf(path)} is empty, so the command that makes it may have failed; ${remedy}`);
  const all = [...inputs.values()];
  return { plans: all.filter((one) => "plan" in one), manifests: all.filter((one) => "text" in one) };
}

function checkSize(option: string, totalBytes: number, manifestBytes: number): void {
  if (totalBytes > maxBytes)
    throw new ExpectedError(
      `${option} has more than ${maxBytes / mebibyte} MiB in all; give one plan or release at a time`,
    );
  if (manifestBytes > maxManifestBytes)
    throw new ExpectedError(
      `${option} has more than ${maxManifestBytes / mebibyte} MiB of manifests; give one release or namespace at a time`,
    );
}

/** By its first bytes, in UTF-8 or UTF-16. */
function mayBePlan(head: Buffer): boolean {
  return /^[^!-~]*(?:\{|\[command\])|"format_version"/.test(head.toString("latin1").replaceAll("\0", ""));
}

/** Zero for a pipe, and for a file that is missing. */
const sizeOf = (path: string): number => (path !== "-" && existsSync(path) ? statSync(path).size : 0);

const nameOf = (path: string): string => (path === "-" ? standardInput : join(path));

/** Terraform source is included so that it is refused: leaving it out would pass over a part of the change. */
function filesIn(folder: string, visited = new Set<string>()): string[] {
  if (visited.has(realpathSync(folder))) return [];
  visited.add(realpathSync(folder));
  const names = readdirSync(folder)
    .filter((name) => !name.startsWith("."))
    .sort();
  if (names.includes("Chart.yaml"))
    throw new ExpectedError(`${folder} is a Helm chart; render it: helm template <release> ${quoted(folder)}`);
  if (names.some((name) => /^kustomization(\.ya?ml)?$/i.test(name)))
    throw new ExpectedError(`${folder} is a kustomization; render it: kubectl kustomize ${quoted(folder)}`);
  return names
    .map((name) => join(folder, name))
    .flatMap((path) =>
      isFolder(path) ? filesIn(path, visited) : /\.(ya?ml|json|tf|tofu|tfplan)$/i.test(path) ? [path] : [],
    );
}

/** Throws if an input that starts with `head` may not be this large. */
type SizeCheck = (sizeBytes: number, head: Buffer) => void;

async function bytesOf(path: string, check: SizeCheck): Promise<Buffer> {
  if (path === "-" && process.stdin.isTTY)
    throw new ExpectedError(`- reads standard input, which is a terminal; pipe in the output of ${producers}`);
  try {
    if (path === "-") return await readStream(process.stdin, check);
    // As in --previous <(helm get manifest shop).
    if (/^\/(dev|proc)\//.test(path) && existsSync(path) && statSync(path).isFIFO())
      return await readStream(createReadStream(path), check);
    if (sizeOf(path) > maxManifestBytes)
      check(sizeOf(path), await buffer(createReadStream(path, { end: headBytes - 1 })));
    return await readWhole(path, maxBytes);
  } catch (error) {
    if (error instanceof FileRefused)
      throw new ExpectedError(`${nameOf(path)} ${error.message}`, undefined, { cause: error });
    throw error;
  }
}

async function readStream(stream: AsyncIterable<Buffer>, check: SizeCheck): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let sizeBytes = 0;
  for await (const chunk of stream) {
    sizeBytes += chunk.length;
    chunks.push(chunk);
    check(sizeBytes, Buffer.concat(chunks.slice(0, headBytes), headBytes));
  }
  return Buffer.concat(chunks);
}
