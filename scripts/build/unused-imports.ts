import { posix } from "node:path";
import type { Metafile } from "esbuild";

/** Other people's code, and a file of ours that sets it up. zod and yaml only set up themselves. */
const hasSideEffects = /(^|\/)node_modules\/(?!zod\/|yaml\/)|\/reflect-metadata\.ts$/;
/** Its only side effect is to configure zod, so an output that loads no zod doesn't need it. */
const zodSettings = "scenarios/values.ts";

/**
 * esbuild makes each entry point import every chunk that its doors lead to, in case one has a side effect. Node would
 * load them all, and resolve them again for each kind. This removes those from which it imports no name.
 *
 * @param path of the output, as `metafile` has it
 */
export function withoutUnusedImports(text: string, path: string, { outputs }: Metafile): string {
  const { entryPoint } = outputs[path]!;
  const used = [...text.matchAll(/\bfrom "(\.[^"]+)";$/gm)].map(([, chunk]) => posix.join(posix.dirname(path), chunk!));
  const usesZod = loadsZod(used, outputs);
  return text.replaceAll(/^import "(\.[^"]+)";\n/gm, (statement, chunk: string) => {
    const inputs = Object.keys(outputs[posix.join(posix.dirname(path), chunk)]!.inputs);
    const isNeeded = (input: string): boolean =>
      input === entryPoint || hasSideEffects.test(input) || (usesZod && input === zodSettings);
    return inputs.some(isNeeded) ? statement : "";
  });
}

/** Whether one of these chunks contains zod, or imports it statically. */
function loadsZod(chunks: readonly string[], outputs: Metafile["outputs"]): boolean {
  const loaded = new Set(chunks);
  for (const chunk of loaded) {
    const { inputs = {}, imports = [] } = outputs[chunk] ?? {};
    if (Object.keys(inputs).some((input) => input.includes("node_modules/zod/"))) return true;
    for (const { path, kind } of imports) if (kind === "import-statement") loaded.add(path);
  }
  return false;
}
