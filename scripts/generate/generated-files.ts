import { readFileSync } from "node:fs";
import { join } from "node:path";
import { loadKinds } from "../../runner/kinds/index.ts";
import { fillPage } from "./fill-page.ts";
import { referenceParts } from "./reference-parts.ts";

/**
 * The pages that have generated parts, as they should be.
 *
 * @param root of the checkout
 */
export async function generatedFiles(root: string): Promise<{ path: string; text: string }[]> {
  return Object.entries(referenceParts(await loadKinds())).map(([path, parts]) => ({
    path,
    text: fillPage(readFileSync(join(root, path), "utf8"), parts),
  }));
}
