import { readFileSync } from "node:fs";
import { builtinModules, createRequire } from "node:module";
import { dirname, join } from "node:path";
import type { Plugin } from "esbuild";
import protobuf from "protobufjs";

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

    // In a bundle, `await import()` of CommonJS would come without named exports.
    onResolve({ filter: /^(@grpc\/grpc-js|etcd3|yaml)$/ }, ({ path, kind }) =>
      kind === "dynamic-import" ? { path, namespace: "named-exports" } : null,
    );
    onLoad({ filter: /./, namespace: "named-exports" }, ({ path }) => ({
      contents: `export { ${Object.keys(require(path) as object).join(", ")} } from ${JSON.stringify(path)};`,
      resolveDir: root,
    }));

    // It would read its protobuf messages from files next to it, which takes longer than the rest of its start-up.
    onLoad({ filter: /\/etcd3\/lib\/connection-pool\.js$/ }, ({ path }) => {
      const messages = etcdMessages(join(dirname(path), "../proto/rpc.proto"));
      return {
        contents: patch(path, "loadSync)(`${__dirname}/../proto/rpc.proto`", `fromJSON)(${JSON.stringify(messages)}`),
      };
    });
  },
});

/** The messages of etcd as `@grpc/proto-loader` would read them, in a form that it takes without parsing. */
export function etcdMessages(file: string): protobuf.INamespace {
  return new protobuf.Root().loadSync(file, { keepCase: true }).toJSON();
}

/**
 * Replaces a text in a package's file as it is bundled.
 *
 * @throws when the file doesn't contain it, so that a new version can't silently break the package
 */
function patch(file: string, from: string, to: string): string {
  const text = readFileSync(file, "utf8");
  if (!text.includes(from)) throw new Error(`${file} no longer contains ${from}: check what replaced it`);
  return text.replace(from, () => to);
}
