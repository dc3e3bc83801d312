import { createHash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Metafile } from "esbuild";

/** The folders of the packages that contribute to the bundle, such as `node_modules/zod`, sorted. */
export function packagesIn(metafiles: readonly Metafile[]): string[] {
  const inputs = metafiles.flatMap(({ outputs }) =>
    Object.values(outputs).flatMap((output) => Object.entries(output.inputs)),
  );
  const folders = inputs.flatMap(([path, { bytesInOutput }]) =>
    bytesInOutput > 0 ? (/^node_modules\/(?:.*\/node_modules\/)?(?:@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? []) : [],
  );
  return [...new Set(folders)].sort();
}

/** Each licence text once, below the names of its packages. */
export function licences(root: string, folders: readonly string[]): string {
  const texts = folders.flatMap((folder) => {
    const { name, license, author } = JSON.parse(readFileSync(join(root, folder, "package.json"), "utf8")) as {
      name: string;
      license: string;
      author?: string | { name: string };
    };
    const files = readdirSync(join(root, folder))
      .filter((file) => /^(licen[cs]e|notice|copying)/i.test(file))
      .sort();
    // Some packages only name their licence.
    if (files.length === 0) return [{ name, text: `${license}, ${typeof author === "object" ? author.name : author}` }];
    return files.map((file) => ({ name, text: readFileSync(join(root, folder, file), "utf8").trim() }));
  });
  return [...Map.groupBy(texts, ({ text }) => text)]
    .map(([text, some]) => `${[...new Set(some.map(({ name }) => name))].join(", ")}\n\n${text}\n`)
    .join("\n\n");
}

interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly description?: string;
  readonly license?: string;
}

interface Installed extends Omit<Manifest, "name"> {
  readonly integrity?: string;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly peerDependencies?: Readonly<Record<string, string>>;
}

/**
 * A reproducible CycloneDX bill of materials.
 * @param folders of the bundled packages, such as `node_modules/zod`
 */
export function softwareBill(root: string, folders: readonly string[]): string {
  const read = <T>(file: string): T => JSON.parse(readFileSync(join(root, file), "utf8")) as T;
  const own = read<Manifest>("package.json");
  const { dependencies } = read<{ dependencies: object }>("bundled/package.json");
  // npm's record of what it has installed.
  const { packages } = read<{ packages: Readonly<Record<string, Installed>> }>("node_modules/.package-lock.json");
  const refOf = (folder: string): string => `${nameOf(folder)}@${packages[folder]!.version}`;
  /** A package's dependencies that are in the bundle, resolved as Node would. */
  const askedBy = (folder: string, names: object): string[] =>
    Object.keys(names).flatMap((name) => {
      for (let above = folder; ; above = above.slice(0, above.lastIndexOf("node_modules/"))) {
        const found = `${above}node_modules/${name}`;
        if (packages[found]) return folders.includes(found) ? [refOf(found)] : [];
        if (above === "") return [];
      }
    });

  const components = new Map(
    folders.map((folder) => [
      refOf(folder),
      component("library", { ...packages[folder]!, name: nameOf(folder) }, packages[folder]!.integrity),
    ]),
  );
  const links = new Map(
    folders.map((folder) => [
      refOf(folder),
      askedBy(`${folder}/`, { ...packages[folder]!.dependencies, ...packages[folder]!.peerDependencies }),
    ]),
  );
  const bom = {
    metadata: { lifecycles: [{ phase: "build" }], component: component("application", own) },
    components: [...components.values()],
    dependencies: [[`${own.name}@${own.version}`, askedBy("", dependencies)] as const, ...links].map(
      ([ref, dependsOn]) => ({ ref, dependsOn }),
    ),
  };
  const digest = createHash("sha256").update(JSON.stringify(bom)).digest("hex");
  // A UUID of version 8: derived from the content.
  const serialNumber = `urn:uuid:${digest.slice(0, 8)}-${digest.slice(8, 12)}-8${digest.slice(13, 16)}-a${digest.slice(17, 20)}-${digest.slice(20, 32)}`;
  const head = {
    $schema: "http://cyclonedx.org/schema/bom-1.5.schema.json",
    bomFormat: "CycloneDX",
    specVersion: "1.5",
    serialNumber,
    version: 1,
  };
  return `${JSON.stringify({ ...head, ...bom }, null, 2)}\n`;
}

const nameOf = (folder: string): string => folder.slice(folder.lastIndexOf("node_modules/") + "node_modules/".length);

function component(type: string, { name, version, description, license }: Manifest, integrity?: string): object {
  return {
    type,
    "bom-ref": `${name}@${version}`,
    name,
    version,
    ...(description === undefined ? {} : { description }),
    ...(integrity === undefined
      ? {}
      : {
          hashes: [
            { alg: "SHA-512", content: Buffer.from(integrity.replace("sha512-", ""), "base64").toString("hex") },
          ],
        }),
    ...(license === undefined
      ? {}
      : { licenses: [/ /.test(license) ? { expression: license } : { license: { id: license } }] }),
    purl: `pkg:npm/${name.replace("@", "%40")}@${version}`,
  };
}
