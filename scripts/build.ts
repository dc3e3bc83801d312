/**
 * node scripts/build.ts [folder]
 *
 * Bundles firedrill and what it uses of other packages into `dist/`, so that nothing else has to be installed. What is
 * loaded by path keeps its place: kinds, formats, the lab machines' programs, and the report page's functions. Also
 * writes the types, the licences, a list of components, and `schema/`.
 */
import { spawnSync } from "node:child_process";
import { chmodSync, cpSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, relative, resolve } from "node:path";
import { gzipSync } from "node:zlib";
import { build, transform, type BuildOptions, type Plugin } from "esbuild";
import { kindFiles } from "../runner/kinds/kind-files.ts";
import { declarations } from "./build/declarations.ts";
import { licences, packagesIn, softwareBill } from "./build/sbom.ts";
import { bundleObserver } from "./build/observer.ts";
import { packages } from "./build/packages.ts";
import { reachableOutputs } from "./build/reachable.ts";
import { writeSchemas } from "./build/schemas.ts";
import { withoutUnusedImports } from "./build/unused-imports.ts";

const root = join(import.meta.dirname, "..");
const dist = resolve(process.argv[2] ?? join(root, "dist"));

const byPath = [
  "cli/{main.js,library.ts,*/command.ts}",
  ...[...kindFiles("faults"), ...kindFiles("probes")].map(({ path }) => path),
  "runner/kinds/{plugin,testing,plugins/main}.ts",
  "reports/!(format).ts",
  "lab/world/main.ts",
  "lab/aws/load-balancing/node/main.ts",
  "lab/roles/etcd-member-boot.ts",
  "lab/lies/etcd-layer-main.ts",
  "lab/kubernetes/{control-plane,node}.ts",
  "lab/autoscaling/{metrics-server,thumbnails}.ts",
  "lab/specimen/{linkerd,services}/main.ts",
];
/** As entry points they get chunks of their own, which keeps zod out of `firedrill check`. */
const apart = [
  "runner/core/{failover,fault-timing,remedy,scaling,services,shapes,surge,traits}.ts",
  "runner/consistency/facts.ts",
  "scenarios/duration.ts",
];
/** The report page embeds their functions as Node has them in memory. */
const forPages = ["reports/page/browser/*.ts", "reports/words/lengths.ts", "runner/core/durations.ts"];
/** Schemas are built at load time: without this, everything that imports core's index would pull in zod. */
const onlyWhatIsUsed: Plugin = {
  name: "only-what-is-used",
  setup({ onResolve }) {
    // Whoever imports it: esbuild keeps the first answer for a file, and which import comes first varies.
    onResolve({ filter: /^\.\.?\/.+\.ts$/ }, ({ path, resolveDir }) => {
      const file = join(resolveDir, path);
      return /\/runner\/core\/(?!index\.ts$)/.test(file) ? { path: file, sideEffects: false } : null;
    });
  },
};

const making = {
  absWorkingDir: root,
  outdir: dist,
  outbase: root,
  format: "esm",
  platform: "node",
  target: "node26",
  write: false,
  logLevel: "warning",
} satisfies BuildOptions;
const joining = {
  ...making,
  bundle: true,
  splitting: true,
  legalComments: "none",
  mainFields: ["module", "main"],
  preserveSymlinks: true,
  chunkNames: "shared/[name]-[hash]",
  define: { __dirname: "import.meta.dirname" },
  metafile: true,
} satisfies BuildOptions;

const all = (patterns: readonly string[]): string[] => globSync(patterns, { cwd: root });
const entryPoints = all([...byPath, ...apart]);
const [together, pages, observer] = await Promise.all([
  build({ ...joining, plugins: [onlyWhatIsUsed, packages(root)], entryPoints }),
  build({ ...making, entryPoints: all(forPages) }),
  bundleObserver(root),
]);

const metafile = reachableOutputs(together.metafile, entryPoints);

rmSync(dist, { recursive: true, force: true });
const write = (place: string, text: string): void => {
  mkdirSync(dirname(join(dist, place)), { recursive: true });
  writeFileSync(join(dist, place), text);
};
for (const { path, text } of together.outputFiles) {
  const output = relative(root, path);
  if (!(output in metafile.outputs)) continue;
  const code = withoutUnusedImports(text, output, metafile);
  // Nearly every command loads these two. V8 keeps their source, at twice the size if a comment isn't ASCII.
  const inputs = Object.keys(metafile.outputs[output]!.inputs);
  const isCompact = inputs.length > 0 && inputs.every((input) => /^node_modules\/(zod|yaml)\//.test(input));
  // Minifying drops the comments that say where the code is from.
  const banner = [...new Set(inputs.map((input) => `// ${dirname(input)}/`))].join("\n");
  const compact = isCompact ? await transform(code, { minify: true, lineLimit: 200, banner }) : undefined;
  write(relative(dist, path), compact?.code ?? code);
}
for (const { path, text } of pages.outputFiles)
  write(relative(dist, path), text.replaceAll(/(?<= from "\.[^"]+)\.ts(?=";$)/gm, ".js"));
// Bundled code can be in any file, so the source names its own files as `#own/<path in the checkout>`.
const { version, repository } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as Record<string, unknown>;
const imports = { "#own/*.ts": "./*.js", "#own/*": "./*" };
write("package.json", `${JSON.stringify({ version, repository, type: "module", imports }, null, 2)}\n`);
writeFileSync(join(dist, "observer.cjs.gz"), gzipSync(observer.outputFiles[0]!.contents, { level: 9 }));
// etcd3, which is in shared/, reads its protobuf definitions from `${__dirname}/../proto`.
cpSync(join(root, "node_modules/etcd3/proto"), join(dist, "proto"), { recursive: true });
// npm makes the command executable when it links it, not when an existing link gets a new build.
chmodSync(join(dist, "cli/main.js"), 0o755);

const types = mkdtempSync(join(tmpdir(), "firedrill-types-"));
try {
  const { stdout } = spawnSync(
    process.execPath,
    [
      join(root, "node_modules/typescript/bin/tsc"),
      "-p",
      "tsconfig.build.json",
      // Checking the types is the job of `npm run typecheck`. Those that can't be declared are still reported.
      "--noCheck",
      // With several threads, the members of a union come out in a different order from one build to the next.
      "--singleThreaded",
      "--outDir",
      types,
      "--pretty",
      "false",
    ],
    { cwd: root, encoding: "utf8" },
  );
  const seen = declarations(
    types,
    ["cli/library.d.ts", "runner/kinds/plugin.d.ts", "runner/kinds/testing.d.ts"],
    join(root, "node_modules/zod"),
  );
  // The compiler writes declarations for the whole library: unnameable types only matter if they are visible to users.
  const wrong = stdout.split("\n").filter((line) => seen.has(line.replace(/\.ts\(.*/, ".d.ts")));
  if (wrong.length > 0) throw new Error(`types that the package would lack:\n${wrong.join("\n")}`);
  for (const [place, text] of seen) write(place, text);
} finally {
  rmSync(types, { recursive: true });
}

const nameless = Object.values(metafile.outputs).find(
  ({ entryPoint = "", exports }) => entryPoint.startsWith("node_modules/") && exports.join() === "default",
);
if (nameless)
  throw new Error(
    `${nameless.entryPoint} is CommonJS, so "await import()" would get no named exports: add it where scripts/build/packages.ts does that`,
  );
const parts = packagesIn([metafile, observer.metafile]);
write("LICENSES", licences(root, parts));
write("sbom.cdx.json", softwareBill(root, parts));
await writeSchemas(dirname(dist));
