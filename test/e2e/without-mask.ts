/**
 * Loaded into the command line before it (`node --import`): its mask hides nothing, which shows what the mask is for.
 */
import { registerHooks } from "node:module";

registerHooks({
  load(url, context, nextLoad) {
    if (!url.endsWith("/runner/core/mask.ts")) return nextLoad(url, context);
    const source = `export * from './mask.ts?real'; export const createMask = () => ({ add() {}, text: (text) => text, data: (data) => data });`;
    return { format: "module", source, shortCircuit: true };
  },
});
