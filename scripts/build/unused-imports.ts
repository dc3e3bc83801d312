import { posix } from "node:path";
import type { Metafile } from "esbuild";

/** Other people's code, and the two files of ours that set it up. zod only sets up itself. */
const hasSideEffects = /(^|\/)node_modules\/(?!zod\/)|^scenarios\/values\.ts$|\/reflect-metadata\.ts$/;

/**
 * esbuild makes each entry point import every chunk that its doors lead to, in case one has a side effect. Node would
 * load them all, and resolve them again for each kind. This removes those from which it imports no name.
 *
 * @param path of the output, as `metafile` has it
 */
export function withoutUnusedImports(text: string, path: string, { outputs }: Metafile): string {
  const { entryPoint } = outputs[path]!;
  return text.replaceAll(/^import "(\.[^"]+)";\n/gm, (statement, chunk: string) => {
    const inputs = Object.keys(outputs[posix.join(posix.dirname(path), chunk)]!.inputs);
    const isNeeded = (input: string): boolean => input === entryPoint || hasSideEffects.test(input);
    return inputs.some(isNeeded) ? statement : "";
  });
}
