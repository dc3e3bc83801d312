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

/**
 * The licences of packages, each text once, below the names of those that it is for.
 *
 * @param root the checkout
 * @param folders of the packages, from there
 */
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
