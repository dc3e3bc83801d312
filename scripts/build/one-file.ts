import { globSync, readFileSync } from "node:fs";
import type { Plugin } from "esbuild";

/** What `runner/kinds/kinds.ts` loads a kind with: by its file's path, below `runner/`. */
const own = "require(`../${folder}/${file}`)";

/**
 * For a single-file command: each kind is bundled, and initialised on demand. Such a command reaches no platform, so
 * the platform clients are left out.
 *
 * @param root the checkout
 */
export const oneFile = (root: string): Plugin => ({
  name: "one-file",
  setup({ onResolve, onLoad }) {
    onLoad({ filter: /\/runner\/kinds\/kinds\.ts$/ }, ({ path }) => {
      const text = readFileSync(path, "utf8");
      if (!text.includes(own)) throw new Error(`${path} no longer contains ${own}: check how it loads a kind now`);
      const kinds = globSync("{faults,probes}/*.ts", { cwd: `${root}/runner` }).map(
        (file) => `'${file.replace(/\.ts$/, ".js")}': () => require('../${file}')`,
      );
      const table = `const kindsHere: Readonly<Record<string, () => unknown>> = { ${kinds.join(", ")} };`;
      return {
        contents: `${text
          .replace(/^const require = .+$/m, "")
          .replace(own, "kindsHere[`${folder}/${file}`]!()")
          .replace("import.meta.url", `new URL('../runner/kinds/kinds.js', import.meta.url).href`)}\n${table}\n`,
        loader: "ts",
      };
    });
    onResolve({ filter: /./ }, ({ path, kind, importer }) =>
      kind === "dynamic-import" && importer.includes("/runner/platform/") ? { path, namespace: "elsewhere" } : null,
    );
    onLoad({ filter: /./, namespace: "elsewhere" }, ({ path }) => ({
      contents: `throw new Error(${JSON.stringify(`${path} is not part of this command`)});`,
    }));
  },
});
