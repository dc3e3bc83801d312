/** Prints the observer's program. A checkout runs this; the package has `dist/observer.cjs.gz`. */
import { globSync } from "node:fs";
import { join } from "node:path";
import { cached } from "./build/cached.ts";

const root = join(import.meta.dirname, "..");

process.stdout.write(
  await cached(root, "observer", async () => {
    const { bundleObserver } = await import("./build/observer.ts");
    const { outputFiles, metafile } = await bundleObserver(root);
    const settings = globSync(["*.json", "scripts/build/*.ts"], { cwd: root });
    return { text: outputFiles[0]!.text, inputs: [...Object.keys(metafile.inputs), ...settings] };
  }),
);
