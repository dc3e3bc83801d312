import { existsSync } from "node:fs";
import { faultBase, probeBase } from "../../../scenarios/schema.ts";
import type { Path } from "../../../scenarios/yaml-tree.ts";
import { ExpectedError, hashOf, messageOf } from "../../core/index.ts";
import { moduleHashes, unhashedScripts } from "../../environment/index.ts";
import type { Fault } from "../fault.ts";
import type { Probe } from "../probe.ts";
import { writesShape } from "../writes/define.ts";
import { asKind } from "./as-kind.ts";
import { pluginFault } from "./faults/kind.ts";
import { queryPlugin, startPlugin } from "./plugin-process.ts";
import { settingsAmong } from "../lifecycle/steps.ts";
import { shapeOf, type Description, type FaultDescription, type PluginFile } from "./protocol.ts";
import type { Inspection, Settings } from "./session.ts";

/** Keys that the engine reads from any probe. */
const reservedKeys = [...Object.keys(probeBase.shape), "observers", "from", "via", "proxy"];
/** Existing fault plugins may have settings of these names, which then replace the common keys. */
const overridableKeys = ["until", "repeat"];

/**
 * Adds the kinds of an environment's `plugins`.
 *
 * @throws ExpectedError when one is missing, fails to load, or is neither a probe nor a fault
 */
export function loadPlugins(
  files: readonly string[],
  kinds: { readonly faults: Record<string, Fault>; readonly probes: Record<string, Probe> },
): void {
  const [unhashed] = unhashedScripts(files);
  if (unhashed !== undefined) throw new ExpectedError(`plugins: ${unhashed}`);
  for (const file of new Set(files)) {
    if (!existsSync(file))
      throw new ExpectedError(
        `plugin ${file} does not exist; paths under plugins are relative to the environment file`,
      );
    const plugin = { file, hashes: moduleHashes(files) };
    const description = queryPlugin(plugin, { type: "describe" }) as Description | FaultDescription;
    const { name, schema } = description;
    const isFault = "methods" in description;
    const what = isFault ? "fault" : "probe";
    if (Object.hasOwn(kinds[`${what}s`], name))
      throw new ExpectedError(`plugin ${file}: there is already a ${what} named ${name}; give it another name`);
    const common = isFault
      ? Object.keys(faultBase.shape).filter((key) => !overridableKeys.includes(key))
      : [...reservedKeys, ...(description.store ? Object.keys(writesShape) : [])];
    const reserved = common.find((key) => key in (schema.properties ?? {}));
    if (reserved)
      throw new ExpectedError(`plugin ${file}: firedrill itself uses the key ${reserved}; rename it in the schema`);
    const inspect = inspector(plugin);
    if (isFault)
      kinds.faults[name] = pluginFault(
        plugin,
        description,
        (spec, path) => inspect(settingsAmong(spec, shapeOf(schema)), path).problems,
      );
    else kinds.probes[name] = probeOf(plugin, description, inspect);
  }
}

type Inspect = (settings: Settings, path: Path) => Inspection;

function inspector(plugin: PluginFile): Inspect {
  // Filled as the drill is loaded, so that a run never waits for it.
  const inspections = new Map<string, Inspection>();
  return (settings, path) => {
    const key = hashOf(settings);
    const found = inspections.get(key) ?? (queryPlugin(plugin, { type: "inspect", settings, path }) as Inspection);
    if (found.problems.length === 0) inspections.set(key, found);
    return found;
  };
}

function probeOf(plugin: PluginFile, { schema, ...description }: Description, inspect: Inspect): Probe {
  return asKind({
    example: Object.fromEntries((schema.required ?? []).map((key) => [key, `<${key}>`])),
    ...description,
    shape: shapeOf(schema),
    runsInObservers: false,
    inspect,
    async open(settings, context, isPrivate) {
      // Its other answers can't be believed either, and stop conditions may depend on them.
      const onBug = (error: unknown): void =>
        context.failRun?.(new ExpectedError(`the plugin of probe ${context.name} failed: ${messageOf(error)}`));
      const dnsServer = context.world.environment.dns?.server;
      const access = await context.world.programs();
      return {
        ...(await startPlugin(plugin, { ...context, access, settings, dnsServer, isPrivate, onFailure: onBug })),
        onBug,
      };
    },
  });
}
