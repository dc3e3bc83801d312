import { join } from "node:path";
import { build, type Plugin } from "esbuild";
import protobuf from "protobufjs";
import { packages } from "./packages.ts";

/** An observer gets only the clients that its probes use, and only what it imports from each room. */
const onlyProbes: Plugin = {
  name: "only-probes",
  setup({ onResolve }) {
    onResolve({ filter: /^\.\.?\/.+\.ts$/ }, ({ path, kind, importer, resolveDir }) =>
      kind === "dynamic-import" &&
      importer.endsWith("/runner/platform/clients.ts") &&
      !/^\.\/((credentials|dns|http|etcd)\/client|patterns)\.ts$/.test(path)
        ? { path, external: true }
        : { path: join(resolveDir, path), sideEffects: kind === "entry-point" },
    );
  },
};

/**
 * etcd3 has proto-loader read its definitions from files next to it. An observer is a single file on a read-only disk,
 * so there the loader gets the same definitions as JSON.
 */
const etcdDefinitions = (root: string): Plugin => ({
  name: "etcd-definitions",
  setup({ onResolve, onLoad }) {
    const etcd3 = join(root, "node_modules/etcd3/");
    onResolve({ filter: /^@grpc\/proto-loader$/ }, ({ path, importer }) =>
      importer.startsWith(etcd3) ? { path, namespace: "etcd-definitions" } : null,
    );
    onLoad({ filter: /./, namespace: "etcd-definitions" }, () => {
      const definitions = new protobuf.Root().loadSync(join(etcd3, "proto/rpc.proto"), { keepCase: true });
      return {
        contents: `import { fromJSON } from "@grpc/proto-loader";
          export const loadSync = (_file, options) => fromJSON(${JSON.stringify(definitions.toJSON())}, options);`,
        resolveDir: etcd3,
      };
    });
  },
});

/** One file that needs nothing but Node. Compressed, it has to fit into a Secret, which holds 1 MiB. */
export const bundleObserver = (root: string) =>
  build({
    absWorkingDir: root,
    entryPoints: ["runner/execution/observers/main.ts"],
    format: "cjs",
    platform: "node",
    // Observers run on the platform's own machines and images, whose Node may be older than firedrill's.
    target: "node22",
    bundle: true,
    minify: true,
    legalComments: "none",
    mainFields: ["module", "main"],
    preserveSymlinks: true,
    write: false,
    metafile: true,
    logLevel: "error",
    plugins: [packages(root), onlyProbes, etcdDefinitions(root)],
  });
