<<<<<<< Updated upstream
// Writes all files that are generated from the code: schema/, which is not in git, and the reference parts of docs/.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { writeSchemas } from "../build/schemas.ts";
import { generatedFiles } from "./generated-files.ts";

const root = resolve(import.meta.dirname, "../..");
await writeSchemas(root);
for (const { path, text } of await generatedFiles(root)) {
  const file = join(root, path);
  if (existsSync(file) && readFileSync(file, "utf8") === text) continue;
  writeFileSync(file, text);
  process.stdout.write(`${path} is up to date now\n`);
}
=======
// Writes schema/, which is not in git.
import { resolve } from "node:path";
import { writeSchemas } from "./build/schemas.ts";

await writeSchemas(resolve(import.meta.dirname, ".."));
>>>>>>> Stashed changes
