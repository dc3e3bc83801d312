/**
 * Finds and hashes the files that modules import, without running them. The search is textual, so it may find too much.
 * What it misses can't be loaded: a plugin's process refuses every file that isn't listed here.
 */
import { hash } from "node:crypto";
import { existsSync, readdirSync, realpathSync } from "node:fs";
import { createRequire, isBuiltin } from "node:module";
import { dirname, join } from "node:path";
import { readWhole } from "../../scenarios/read-file.ts";
import { jsonOf, messageOf } from "../core/index.ts";

const importPattern = /\b(?:from|import|require)\s*(?:\(\s*)?["'`]([^"'`\n]+)(?=["'`])/g;
const loadable = /\.(?:[cm]?js|json|node|wasm)$/;
const limitBytes = 256 * 1024 * 1024;

const found = new WeakMap<readonly string[], Record<"hashes" | "links", Readonly<Record<string, string>>>>();

/** The SHA-256 of each file that these modules may load, by real path, from when the environment was read. */
export function moduleHashes(modules: readonly string[]): Readonly<Record<string, string>> {
  return found.get(modules)?.hashes ?? {};
}

/** The real folder of each of their packages that is reached through a symlink, as with pnpm. */
export function moduleLinks(modules: readonly string[]): Readonly<Record<string, string>> {
  return found.get(modules)?.links ?? {};
}

/** The packages that these modules seem to import, and that aren't installed. */
export async function missingPackages(modules: readonly string[]): Promise<string[]> {
  const names: string[] = [];
  await moduleDigests(modules, (name) => names.push(name));
  return names;
}

/** The same in every checkout. A file that is missing or can't be read is no error here. */
export async function moduleDigests(
  modules: readonly string[],
  onMissing?: (name: string) => void,
): Promise<(string | { unhashed: string } | null)[]> {
  const digests: (string | null)[] = [];
  const hashes: Record<string, string> = {};
  const links: Record<string, string> = {};
  const seen = new Set<string>();

  async function read(path: string): Promise<Buffer> {
    const bytes = await readWhole(path, limitBytes).catch((error: unknown) => {
      throw new Error(`${path} ${messageOf(error)}`, { cause: error });
    });
    digests.push((hashes[path] = hash("sha256", bytes)));
    return bytes;
  }

  /** @returns the real path, if it exists and is new */
  function visit(path: string | undefined): string | undefined {
    const real = path !== undefined && existsSync(path) ? realpathSync(path) : undefined;
    if (real === undefined || seen.has(real)) return void digests.push(hashes[real ?? ""] ?? null);
    seen.add(real);
    return real;
  }

  async function addFile(file: string | undefined): Promise<void> {
    const path = visit(file);
    if (path === undefined) return;
    for (const [, specifier = ""] of String(await read(path)).matchAll(importPattern)) {
      if (isBuiltin(specifier) || /^firedrill(\/|$)/.test(specifier)) continue;
      if (/^[./#]/.test(specifier)) await addFile(resolveFile(specifier, path));
      else await addPackage(/^(@[^/]+\/)?[^/]+/.exec(specifier)![0], path);
    }
  }

  /** Packages compute what they load, so all their code counts, and that of their dependencies. */
  async function addPackage(name: string, importer: string): Promise<void> {
    const places = createRequire(importer).resolve.paths(`${name}/package.json`) ?? [];
    const installed = places.map((place) => join(place, name, "package.json")).find((one) => existsSync(one));
    if (installed === undefined) onMissing?.(name);
    else if (realpathSync(installed) !== installed) links[dirname(installed)] = dirname(realpathSync(installed));
    const manifest = visit(installed);
    if (manifest === undefined) return;
    const declared = (jsonOf(String(await read(manifest))) ?? {}) as Record<string, object | undefined>;
    for (const file of codeIn(dirname(manifest))) {
      digests.push(file);
      await read(join(dirname(manifest), file));
    }
    for (const key of ["dependencies", "optionalDependencies", "peerDependencies"])
      for (const other of Object.keys(declared[key] ?? {})) await addPackage(other, manifest);
  }

  try {
    for (const module of modules) await addFile(module);
  } catch (error) {
    return [{ unhashed: `a file can't be hashed, so changes to it would go unnoticed: ${messageOf(error)}` }];
  }
  if (!found.has(modules)) found.set(modules, { hashes, links });
  return digests;
}

function resolveFile(specifier: string, importer: string): string | undefined {
  try {
    return createRequire(importer).resolve(specifier);
  } catch {
    // It only looked like an import, or Node reports it when the module is loaded.
    return undefined;
  }
}

function codeIn(root: string, folder = ""): string[] {
  return readdirSync(join(root, folder), { withFileTypes: true })
    .flatMap((entry) => {
      const path = join(folder, entry.name);
      if (entry.isDirectory()) return path === "node_modules" ? [] : codeIn(root, path);
      return entry.isFile() && loadable.test(path) ? [path] : [];
    })
    .sort();
}
