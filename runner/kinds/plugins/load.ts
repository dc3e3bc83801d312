import { existsSync } from "node:fs";
import { z } from "zod";
import { probeBase } from "../../../scenarios/schema.ts";
import { ExpectedError, hashOf, messageOf } from "../../core/index.ts";
import { moduleHashes, unhashedScripts } from "../../environment/index.ts";
import type { Probe } from "../probe.ts";
import { writesShape } from "../writes/define.ts";
import { asKind } from "./as-kind.ts";
import { queryPlugin, startPlugin } from "./plugin-process.ts";
import type { Description, PluginFile } from "./protocol.ts";
import type { Inspection } from "./session.ts";

/** Keys that the engine reads from any probe. */
const reservedKeys = [...Object.keys(probeBase.shape), "observers", "from", "via", "proxy"];

/**
 * The kinds of an environment's `plugins`.
 *
 * @param builtIn the names that are taken
 * @throws ExpectedError when one is missing, fails to load, or isn't a probe
 */
export function loadPlugins(files: readonly string[], builtIn: readonly string[]): Record<string, Probe> {
  const [unhashed] = unhashedScripts(files);
  if (unhashed !== undefined) throw new ExpectedError(`plugins: ${unhashed}`);
  const kinds: Record<string, Probe> = {};
  for (const file of new Set(files)) {
    if (!existsSync(file))
      throw new ExpectedError(
        `plugin ${file} does not exist; paths under plugins are relative to the environment file`,
      );
    const plugin = { file, hashes: moduleHashes(files) };
    const description = queryPlugin(plugin, { type: "describe" }) as Description;
    const { name, schema } = description;
    if (builtIn.includes(name) || Object.hasOwn(kinds, name))
      throw new ExpectedError(`plugin ${file}: there is already a probe named ${name}; give it another name`);
    const reserved = [...reservedKeys, ...(description.store ? Object.keys(writesShape) : [])].find(
      (key) => key in (schema.properties ?? {}),
    );
    if (reserved)
      throw new ExpectedError(`plugin ${file}: firedrill itself uses the key ${reserved}; rename it in the schema`);
    kinds[name] = kindOf(plugin, description);
  }
  return kinds;
}

function kindOf(
  plugin: PluginFile,
  { schema: { properties = {}, required = [] }, ...description }: Description,
): Probe {
  // The real schema is code, so the plugin's process checks the values. This one only names and explains the keys.
  const keys = Object.entries(properties).map(([key, written]) => {
    const any = z.unknown().meta({ ...(written as object), id: undefined });
    return [key, required.includes(key) ? any : any.optional()] as const;
  });
  // Filled as the drill is loaded, so that a run never waits for it.
  const inspections = new Map<string, Inspection>();
  return asKind({
    example: Object.fromEntries(required.map((key) => [key, `<${key}>`])),
    ...description,
    shape: Object.fromEntries(keys),
    runsInObservers: false,
    inspect(settings, path) {
      const key = hashOf(settings);
      const found = inspections.get(key) ?? (queryPlugin(plugin, { type: "inspect", settings, path }) as Inspection);
      if (found.problems.length === 0) inspections.set(key, found);
      return found;
    },
    async open(settings, context, isPrivate) {
      // Its other answers can't be believed either, and stop conditions may depend on them.
      const onBug = (error: unknown): void =>
        context.failRun?.(new ExpectedError(`the plugin of probe ${context.name} failed: ${messageOf(error)}`));
      const dnsServer = context.world.environment.dns?.server;
      return {
        ...(await startPlugin(plugin, { ...context, settings, dnsServer, isPrivate, onFailure: onBug })),
        onBug,
      };
    },
  });
}
