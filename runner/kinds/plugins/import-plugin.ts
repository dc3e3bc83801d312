/** Loads a plugin's code. Only the plugin's own process may import this. */
import { hash } from "node:crypto";
import { readFileSync, realpathSync } from "node:fs";
import { registerHooks } from "node:module";
import { fileURLToPath, pathToFileURL } from "node:url";
import { z } from "zod";
import { check } from "../../../scenarios/problem.ts";
import { branchCopyAround, messageOf } from "../../core/index.ts";
import type { FaultPlugin, ProbePlugin } from "../plugin.ts";
import type { PluginFile } from "./protocol.ts";
import type { AnyPlugin } from "./session.ts";

const aFunction = z.custom((value) => typeof value === "function", { error: "give a function" });
const milliseconds = z.number().min(1).optional();
const phrase = z.string({ error: "give a phrase on one line, of up to 80 characters" }).regex(/^\P{C}{1,80}$/u);
const pluginSchema = z.strictObject({
  name: z.string().regex(/^[a-z][a-z0-9]*(-[a-z0-9]+)*$/, { error: "give lower-case letters, digits and hyphens" }),
  schema: z.instanceof(z.ZodObject, { error: "give z.object({ … }), with z from firedrill/plugin" }),
  check: aFunction,
  connect: aFunction.optional(),
  close: aFunction.optional(),
  addresses: aFunction.optional(),
  requests: aFunction.optional(),
  writes: z.union([z.boolean(), aFunction], { error: "give true, false or a function" }).optional(),
  caveat: aFunction.optional(),
  summary: z.string().optional(),
  description: z.string().optional(),
  example: z.record(z.string(), z.unknown()).optional(),
  wording: z.strictObject({ failed: phrase, still: phrase, fine: phrase, stalled: phrase.optional() }).optional(),
  defaults: z.strictObject({ everyMs: milliseconds, timeoutMs: milliseconds }).optional(),
} satisfies Record<keyof ProbePlugin, z.ZodType>);
const writesPluginSchema = pluginSchema
  .omit({ check: true, writes: true })
  .extend({ write: aFunction, readBack: aFunction, seesDuplicates: z.boolean().optional() });
const faultPluginSchema = z.strictObject({
  ...pluginSchema.pick({ name: true, schema: true, summary: true, description: true, example: true }).shape,
  targets: aFunction.optional(),
  prepare: aFunction.optional(),
  inject: aFunction,
  isActive: aFunction,
  undo: aFunction.optional(),
  describe: aFunction.optional(),
  together: z.boolean().optional(),
  concurrency: z.int().min(1).optional(),
  timeouts: z
    .strictObject({ injectMs: milliseconds, checkMs: milliseconds, effectMs: milliseconds, undoMs: milliseconds })
    .optional(),
  noun: phrase.optional(),
  notes: z.array(z.string()).optional(),
  undoneBy: phrase.optional(),
  wording: z
    .union([z.strictObject({ participle: phrase }), z.strictObject({ clause: phrase })], {
      error: "give { participle } or { clause }",
    })
    .optional(),
} satisfies Record<keyof FaultPlugin, z.ZodType>);

/** @throws if it is neither a probe nor a fault, or loads a file that differs from what was trusted */
export async function importPlugin({ file, hashes }: PluginFile): Promise<AnyPlugin | FaultPlugin> {
  const contract = import.meta.resolve("#own/runner/kinds/plugin.ts");
  // Loaded now, as the hook would refuse its imports.
  await import(contract);
  const main = realpathSync(file);
  const verified = new Set<string>();
  registerHooks({
    resolve(specifier, context, nextResolve) {
      if (specifier === "firedrill/plugin") return { url: contract, shortCircuit: true };
      const resolved = nextResolve(specifier, context);
      if (!resolved.url.startsWith("file:")) return resolved;
      const path = realpathSync(fileURLToPath(resolved.url));
      if (!verified.has(path)) verify(path, hashes[path]);
      verified.add(path);
      // Whatever a package.json above it says, which may belong to another project.
      if (path.endsWith(".ts")) return { ...resolved, format: "module-typescript" };
      return path === main && path.endsWith(".js") ? { ...resolved, format: "module" } : resolved;
    },
  });
  const { default: probe } = (await import(pathToFileURL(main).href).catch(withBranchAdvice(main))) as {
    default?: unknown;
  };
  if (probe === undefined)
    throw new Error("it has no default export; write export default defineProbe({ … }) or defineFault({ … })");
  const problems: string[] = [];
  const has = (key: string): boolean => key in Object(probe);
  const ofProbe = has("readBack") || (has("write") && !has("check")) ? writesPluginSchema : pluginSchema;
  const schema: z.ZodType = ["inject", "isActive", "undo"].some(has) ? faultPluginSchema : ofProbe;
  check({
    schema,
    value: probe,
    path: [],
    what: "its default export",
    report: (_path, _of, text) => problems.push(text),
  });
  if (problems.length > 0) throw new Error(problems.join("\n"));
  return probe as AnyPlugin | FaultPlugin;
}

function withBranchAdvice(main: string): (error: unknown) => never {
  return (error) => {
    const [missing] = /^Cannot find package '.*?'/.exec(messageOf(error)) ?? [];
    if (missing === undefined || branchCopyAround(main) === undefined) throw error;
    throw new Error(
      `${missing}: --env-from loads plugins from a copy of the branch, without the checkout's node_modules; commit a package.json and a package-lock.json with that package to the branch, in the plugin's folder or above, and firedrill installs it there with npm`,
    );
  };
}

function verify(path: string, expected: string | undefined): void {
  if (expected === undefined)
    throw new Error(`${path} is not among the files that were hashed; import it, or its package, by a literal name`);
  if (hash("sha256", readFileSync(path)) !== expected)
    throw new Error(`${path} has changed since the environment file was read; start again`);
}
