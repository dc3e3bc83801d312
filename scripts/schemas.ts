// Writes schema/, which is not in git.
import { resolve } from "node:path";
import { writeSchemas } from "./build/schemas.ts";

await writeSchemas(resolve(import.meta.dirname, ".."));
