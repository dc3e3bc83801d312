// Tests share the command line's compile cache, which also spares them stripping types. It is written when they end.
import { enableCompileCache } from "node:module";
import { ownFolder } from "../runner/core/own-folder.js";

const folder = ownFolder("cache", process.env);
if (folder) {
  enableCompileCache(folder);
  // For the threads and programs that they start.
  process.env["NODE_COMPILE_CACHE"] ??= folder;
}
