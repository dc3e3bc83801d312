/** Prints the observer's program. A checkout runs this; the package has `dist/observer.cjs.gz`. */
import { join } from "node:path";
import { bundleObserver } from "./build/observer.ts";

process.stdout.write((await bundleObserver(join(import.meta.dirname, ".."))).outputFiles[0]!.text);
