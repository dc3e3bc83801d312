/** What can be checked without calling a fault. */
import assert from "node:assert/strict";
import { fileJsonSchema } from "../../../scenarios/json-schema.ts";
import { keysOf } from "../../../scenarios/keys.ts";
import { loadScenario } from "../../../scenarios/load.ts";
import { ExpectedError } from "../../core/index.ts";
import { moduleDigests } from "../../environment/index.ts";
import { drillWithFault } from "../example-drills.ts";
import type { Fault } from "../fault.ts";
import { loadKinds, type Kinds } from "../kinds.ts";
import { readCode } from "../plugins/faults/code.ts";
import { queryPlugin } from "../plugins/plugin-process.ts";
import type { Description, FaultDescription, PluginFile } from "../plugins/protocol.ts";
import type { Inspection } from "../plugins/session.ts";
import type { ContractOptions } from "./options.ts";

export interface Subject {
  readonly plugin: PluginFile;
  readonly description: FaultDescription;
  readonly options: ContractOptions;
}

const minDescriptionLength = 10;

export async function loadSubject(file: string, options: ContractOptions): Promise<Subject> {
  if (typeof options?.target !== "string" || typeof options.snapshot !== "function")
    throw new ExpectedError("give the options target, a name, and snapshot, a function that reads a target");
  const plugin = await readCode(file);
  const description = queryPlugin(plugin, { type: "describe" }) as Description | FaultDescription;
  if (!("methods" in description)) throw new ExpectedError(`plugin ${file} is a probe, not a fault`);
  if (description.methods.includes("targets") === (options.targets !== undefined))
    throw new ExpectedError(
      `plugin ${file} lists ${options.targets ? "its targets; remove" : "no targets; give"} the option targets`,
    );
  const { settings = {} } = options;
  const unknown = Object.keys(settings).find((key) => !Object.hasOwn(description.schema.properties ?? {}, key));
  if (unknown !== undefined) throw new ExpectedError(`settings: ${description.name} has no key ${unknown}`);
  const { problems } = queryPlugin(plugin, { type: "inspect", settings, path: ["settings"] }) as Inspection;
  if (problems.length > 0) throw new ExpectedError(problems.map(([, , text]) => text).join("\n"));
  return { plugin, description, options };
}

export async function checkDefinition({ plugin, description: { name, example } }: Subject): Promise<void> {
  const plugins = [plugin.file];
  // Only files that were hashed can be loaded.
  await moduleDigests(plugins);
  const kinds = await loadKinds({ plugins });
  assertKeysDescribed(name, kinds.faults[name]!);
  if (example) assertExampleLoads(name, kinds);
}

export function assertKeysDescribed(kind: string, { schema }: Fault): void {
  for (const { name, description } of keysOf(fileJsonSchema(schema, kind)))
    assert.ok(
      description.length >= minDescriptionLength,
      `the key ${name} needs .describe("…"), with at least ${minDescriptionLength} characters`,
    );
}

export function assertExampleLoads(kind: string, kinds: Kinds): void {
  const drill = loadScenario(drillWithFault(kinds, kind), { file: `the example of ${kind}`, vocabulary: kinds });
  const [spec] = kinds.faults[kind]!.responds ? drill.respond! : drill.faults;
  assert.equal(spec!.kind, kind);
}
