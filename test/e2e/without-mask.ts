/** Preloaded into the command line (`node --import`): disables the mask, to show what it prevents. */
import { registerHooks } from "node:module";

registerHooks({
  load(url, context, nextLoad) {
    if (!url.endsWith("/runner/core/mask.ts")) return nextLoad(url, context);
    const source = `export * from './mask.ts?real'; export const createMask = () => ({ add() {}, text: (text) => text, data: (data) => data }); export const maskForProgram = createMask;`;
    return { format: "module", source, shortCircuit: true };
  },
});
