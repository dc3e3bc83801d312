import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { schemaKinds } from "../../cli/reference/command.ts";
import { schemaText } from "../../cli/reference/schema.ts";

/** Users' files point editors at these paths, so the names must never change. */
export async function writeSchemas(root: string): Promise<void> {
  mkdirSync(join(root, "schema"), { recursive: true });
  for (const kind of schemaKinds)
    writeFileSync(join(root, "schema", `${kind === "drill" ? "scenario" : kind}.schema.json`), await schemaText(kind));
}
