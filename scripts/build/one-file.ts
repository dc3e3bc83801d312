import { globSync, readFileSync } from "node:fs";
import type { Plugin } from "esbuild";
import { urlOf } from "./own-places.ts";
import { patch } from "./patch.ts";

/** What `runner/kinds/kinds.ts` loads a kind with: by its file's path, below `runner/`. */
const own = "require(`../${folder}/${file}`)";

/** For a single-file command: bundles each kind, initialised on demand, and leaves out the platform clients. */
export const oneFile = (root: string): Plugin => ({
  name: "one-file",
  setup({ onResolve, onLoad }) {
    onLoad({ filter: /\/runner\/kinds\/kinds\.ts$/ }, ({ path }) => {
      const kinds = globSync("{faults,probes}/*.ts", { cwd: `${root}/runner` }).map(
        (file) => `'${file.replace(/\.ts$/, ".js")}': () => require('../${file}')`,
      );
      const table = `const kindsHere: Readonly<Record<string, () => unknown>> = { ${kinds.join(", ")} };`;
      let text = patch(path, readFileSync(path, "utf8"), /^const require = .+$/m, "");
      text = patch(path, text, own, "kindsHere[`${folder}/${file}`]!()");
      text = patch(path, text, "import.meta.url", urlOf("runner/kinds/kinds.js"));
      return { contents: `${text}\n${table}\n`, loader: "ts" };
    });
    onResolve({ filter: /./ }, ({ path, kind, importer }) =>
      kind === "dynamic-import" && importer.includes("/runner/platform/") ? { path, namespace: "elsewhere" } : null,
    );
    onLoad({ filter: /./, namespace: "elsewhere" }, ({ path }) => ({
      contents: `throw new Error(${JSON.stringify(`${path} is not part of this command`)});`,
    }));
  },
});
