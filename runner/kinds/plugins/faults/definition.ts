import { z } from "zod";
import type { World } from "../../../platform/index.ts";
import { defineFault, type Fault, type FaultDefinition } from "../../fault.ts";
import type { OwnTarget } from "../../plugin.ts";
import { settingsAmong } from "../../lifecycle/steps.ts";
import { shapeOf, type FaultDescription, type FaultMethod } from "../protocol.ts";
import type { Settings } from "../session.ts";
import type { CallContext, RemoteFault } from "./remote.ts";

/** The plain data of the public contract. Any other key is ignored, so that a plugin can't switch off a check of the engine. */
const publicKeys = {
  name: true,
  noun: true,
  together: true,
  concurrency: true,
  timeouts: true,
  summary: true,
  description: true,
  notes: true,
  example: true,
  undoneBy: true,
  wording: true,
} satisfies Record<Exclude<keyof FaultDescription, "schema" | "methods">, true>;

/** A fault whose functions call those of a plugin, in other processes. */
export function defineRemoteFault(
  description: FaultDescription,
  remoteOf: (world: World, fault: string) => RemoteFault,
): Fault {
  const { name, schema, methods } = description;
  const shape = shapeOf(schema);
  const calling = (method: FaultMethod) => (settings: Settings, context: CallContext & { readonly world: World }) =>
    remoteOf(context.world, context.fault!).call(method, settingsAmong(settings, shape), context);
  const definition = {
    wording: { clause: `${name} was injected into {targets}` },
    ...Object.fromEntries(Object.entries(description).filter(([key]) => Object.hasOwn(publicKeys, key))),
    ...Object.fromEntries(methods.map((method) => [method, calling(method)])),
    example: {
      ...Object.fromEntries((schema.required ?? []).map((key) => [key, `<${key}>`])),
      ...(methods.includes("undo") && { for: "30s" }),
      select: { pick: 1 },
      ...description.example,
    },
    schema: z.strictObject(shape),
    claims: ({ targets }: { targets: readonly OwnTarget[] }) => targets.map(({ id }) => `${id} with ${name}`),
  };
  return defineFault(definition as unknown as FaultDefinition);
}
