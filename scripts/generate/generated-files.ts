import { readFileSync } from "node:fs";
import { join } from "node:path";
import { schemaKinds } from "../../cli/choices.ts";
import { schemaText } from "../../cli/schema.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import { fillPage } from "./fill-page.ts";
import { referenceParts } from "./reference-parts.ts";

/**
 * All files that are generated from the code, in whole or in part, as they should be.
 *
 * @param root of the checkout
 */
export async function generatedFiles(root: string): Promise<{ path: string; text: string }[]> {
  const schemas = schemaKinds.map(async (kind) => ({
    path: `schema/${kind === "drill" ? "scenario" : kind}.schema.json`,
    text: await schemaText(kind),
  }));
  const pages = Object.entries(referenceParts(await loadKinds())).map(([path, parts]) => ({
    path,
    text: fillPage(readFileSync(join(root, path), "utf8"), parts),
  }));
  return [...(await Promise.all(schemas)), ...pages];
}
