// Layers of images from other people's packages. Each is built once, and kept with the cluster's programs.
import { createHash } from "node:crypto";
import { createReadStream, existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { put } from "../../scratch.ts";
import { fromCondaForge, fromDebian } from "./install.ts";
import { inPrograms } from "./layout.ts";
import { run, runOutside } from "./processes.ts";

/** Its steps are taken in this order. It is built again when any of them changes. */
export interface Layer {
  /** Unpacked with the libraries that they depend on. Their install scripts don't run. */
  readonly debian?: readonly string[];
  /** An environment in /opt/conda. */
  readonly conda?: readonly string[];
  /** Contents by path. */
  readonly files?: Readonly<Record<string, string>>;
  /** A shell line that runs on this machine, in the layer's folder, such as `npm install` or `pip install --target`. */
  readonly fetch?: string;
  /** A shell line that runs with the layer as its root and no network, as `RUN` does. It needs Debian's `dash`. */
  readonly run?: string;
}

export interface BuiltLayer {
  /** An uncompressed tar archive. */
  readonly file: string;
  readonly digest: string;
}

export const hashOf = (value: unknown): string => createHash("sha256").update(JSON.stringify(value)).digest("hex");

export async function buildLayer(layer: Layer): Promise<BuiltLayer> {
  const folder = inPrograms("layers", hashOf(layer).slice(0, 16));
  if (!existsSync(folder)) {
    mkdirSync(inPrograms("layers"), { recursive: true });
    const scratch = mkdtempSync(`${folder}-`);
    try {
      const [root, downloads, result] = ["root", "downloads", "result"].map((name) => join(scratch, name));
      for (const one of [root!, downloads!, result!]) mkdirSync(one);
      await fill(root!, downloads!, layer);
      await pack(root!, result!);
      // Another checkout may have built it meanwhile.
      if (!existsSync(folder)) renameSync(result!, folder);
    } finally {
      rmSync(scratch, { recursive: true });
    }
  }
  const [name] = readdirSync(folder);
  return { file: join(folder, name!), digest: `sha256:${name!.replace(".tar", "")}` };
}

async function fill(root: string, downloads: string, layer: Layer): Promise<void> {
  if (layer.debian) await fromDebian(await withLibraries(layer.debian), root, downloads);
  if (layer.conda) {
    const prefix = "/opt/conda";
    await fromCondaForge([`--relocate-prefix=${prefix}`, ...layer.conda], join(root, prefix), downloads);
  }
  for (const [path, content] of Object.entries(layer.files ?? {})) put(root, path, content, 0o755);
  if (layer.fetch) await runOutside(["sh", "-ec", layer.fetch], { cwd: root });
  if (layer.run) {
    // Python's and Java's caches only count for files with the time that they will have in the image.
    await run(["find", root, "-exec", "touch", "--no-dereference", "--date=@0", "{}", "+"]);
    mkdirSync(join(root, "proc"));
    const isolated = ["--fork", "--pid", "--net", "--mount-proc", `--root=${root}`];
    await run(["unshare", ...isolated, "/bin/sh", "-ec", layer.run]);
  }
}

/** Large, and only for PostgreSQL's compiler and for install scripts. */
const unusedLibraries = /^lib(llvm|z3|perl|.*-perl$|c-l10n)/;

async function withLibraries(packages: readonly string[]): Promise<string[]> {
  const onEmptySystem = ["--simulate", "--no-install-recommends", "--option=Dir::State::status=/dev/null"];
  const caches = ["pkgcache", "srcpkgcache"].map((name) => `--option=Dir::Cache::${name}=`);
  const simulate = () => run(["apt-get", "install", ...onEmptySystem, ...caches, ...packages]);
  const plan = await simulate().catch(() => runOutside(["apt-get", "update"]).then(simulate));
  const libraries = plan.match(/(?<=^Inst )(z?lib|python3)\S*/gm) ?? [];
  return [...new Set([...packages, ...libraries.filter((name) => !unusedLibraries.test(name))])];
}

/** Archives `root` into `folder`, under the name of its digest. */
export async function pack(root: string, folder: string): Promise<BuiltLayer> {
  const [packing, hash] = [join(folder, "packing"), createHash("sha256")];
  const unused = ["share/doc", "share/man", "share/locale", "lib/*/gconv", "lib/postgresql/*/lib/bitcode"];
  const options = ["--sort=name", "--mtime=@0", "--mode=a+rX", ...unused.map((path) => `--exclude=./usr/${path}`)];
  await run(["tar", "--create", ...options, "--file", packing, "."], { cwd: root });
  await pipeline(createReadStream(packing), hash);
  const hex = hash.digest("hex");
  renameSync(packing, join(folder, `${hex}.tar`));
  return { file: join(folder, `${hex}.tar`), digest: `sha256:${hex}` };
}
