import { builtinModules, createRequire } from "node:module";
import { join } from "node:path";
import type { Plugin } from "esbuild";

const isBuiltIn = new Set(builtinModules);
const builtIn = (path: string): string | undefined =>
  [path.replace(/^node:/, ""), path].find((name) => isBuiltIn.has(name));

/** Makes packages work in a bundle, and inlines the files they would look for next to themselves. */
export const packages = (root: string): Plugin => ({
  name: "packages",
  setup({ onResolve, onLoad, resolve }) {
    const require = createRequire(join(root, "package.json"));

    // Node's built-in modules are loaded where something uses them; `require` would not exist.
    onResolve({ filter: /^(node:)?[a-z][\w/]*$/ }, ({ path, kind }) => {
      const name = builtIn(path);
      if (name === undefined) return null;
      return kind === "require-call"
        ? { path: name, namespace: "built-in" }
        : { path: `node:${name.replace(/^node:/, "")}`, external: true, sideEffects: false };
    });
    onLoad({ filter: /./, namespace: "built-in" }, ({ path }) => ({
      contents: `module.exports = process.getBuiltinModule(${JSON.stringify(path)});`,
    }));

    // `debug` uses it if it happens to be installed, and only development tools install it.
    onResolve({ filter: /^supports-color$/ }, () => ({ external: true }));

    // Its WebAssembly module, inlined instead of read from a file next to it.
    onResolve({ filter: /^@platformatic\/wasm-utils$/ }, ({ kind, resolveDir }) =>
      resolve("@platformatic/wasm-utils/bundled", { kind, resolveDir }),
    );

    // Its index also exports clients and schema registries, which we don't use. It doesn't say that they can be left out.
    onResolve({ filter: /^\.\.?\/.+\.js$/ }, ({ path, resolveDir }) =>
      resolveDir.includes("/node_modules/@platformatic/kafka/")
        ? { path: join(resolveDir, path), sideEffects: false }
        : null,
    );

    // In a bundle, `await import()` of CommonJS would come without named exports.
    onResolve({ filter: /^yaml$/ }, ({ path, kind }) =>
      kind === "dynamic-import" ? { path, namespace: "named-exports" } : null,
    );
    onLoad({ filter: /./, namespace: "named-exports" }, ({ path }) => ({
      contents: `export { ${Object.keys(require(path) as object).join(", ")} } from ${JSON.stringify(path)};`,
      resolveDir: root,
    }));
  },
});
