import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { schemaKinds } from "../../cli/reference/command.ts";
import { schemaText } from "../../cli/reference/schema.ts";

/**
 * Writes `schema/`. Users' files point editors at these paths, so the names never change.
 *
 * @param root of the package or the checkout
 */
export async function writeSchemas(root: string): Promise<void> {
  mkdirSync(join(root, "schema"), { recursive: true });
  for (const kind of schemaKinds)
    writeFileSync(join(root, "schema", `${kind === "drill" ? "scenario" : kind}.schema.json`), await schemaText(kind));
}
