import type { Metafile } from "esbuild";

/**
 * Keeps the outputs that an entry point can load. esbuild also makes a chunk for an `import()` in code that it has
 * left out.
 */
export function reachableOutputs({ inputs, outputs }: Metafile, entryPoints: readonly string[]): Metafile {
  const reached = new Set(Object.keys(outputs).filter((path) => entryPoints.includes(outputs[path]!.entryPoint ?? "")));
  for (const path of reached)
    for (const imported of outputs[path]!.imports) if (!imported.external) reached.add(imported.path);
  return { inputs, outputs: Object.fromEntries(Object.entries(outputs).filter(([path]) => reached.has(path))) };
}
