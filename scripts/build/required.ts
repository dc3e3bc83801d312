import type { Plugin } from "esbuild";

/**
 * Bundles what one file loads with a `require` of its own, which esbuild doesn't follow: that file gets a
 * `createRequire` that looks modules up in a table. They are still initialised on demand.
 *
 * @param modules for each id that the file asks for, the specifier to bundle
 * @param resolveDir where those specifiers are resolved
 */
export const required = (file: string, modules: Readonly<Record<string, string>>, resolveDir: string): Plugin => ({
  name: `required by ${file}`,
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^node:module$/ }, ({ importer }) =>
      importer.endsWith(`/${file}`) ? { path: file, namespace: `required by ${file}` } : null,
    );
    const table = Object.entries(modules).map(
      ([id, to]) => `${JSON.stringify(id)}: () => require(${JSON.stringify(to)})`,
    );
    onLoad({ filter: /./, namespace: `required by ${file}` }, () => ({
      contents: `const modules = { ${table.join(", ")} };
        export const createRequire = () => Object.assign((id) => modules[id](), { resolve: (id) => id });`,
      resolveDir,
    }));
  },
});
