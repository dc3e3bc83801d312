import { z } from "zod";
import type { World } from "../../../platform/index.ts";
import type { Adapted } from "../../fault-adapter/binding.ts";
import { faultKind } from "../../fault-adapter/fault-kind.ts";
import { machinesOrPods, ownTargets } from "../../fault-adapter/sources.ts";
import type { Fault } from "../../fault.ts";
import type { OwnTarget } from "../../plugin.ts";
import { selectsPods } from "../../pod-selection.ts";
import { inventoryRules } from "../../rbac.ts";
import { settingsAmong, shapeOf, type FaultDescription, type FaultMethod } from "../protocol.ts";
import type { Settings } from "../session.ts";
import type { CallContext, RemoteFault } from "./remote.ts";

/** The adapter's kind for a definition whose functions are in other processes. */
export function adapt(
  { schema, methods, ...about }: FaultDescription,
  remoteOf: (world: World, fault: string) => RemoteFault,
): Fault {
  const { name, noun } = about;
  const shape = shapeOf(schema);
  const calling = (method: FaultMethod) => (settings: Settings, context: CallContext & { readonly world: World }) =>
    remoteOf(context.world, context.fault!).call(method, settings, context);
  const functions = Object.fromEntries(methods.map((method) => [method, calling(method)]));
  const example = {
    ...Object.fromEntries((schema.required ?? []).map((key) => [key, `<${key}>`])),
    ...(methods.includes("undo") && { for: "30s" }),
    select: { pick: 1 },
    ...about.example,
  };
  const definition = {
    ...about,
    ...functions,
    example,
    schema: z.strictObject(shape),
  } as unknown as Adapted["definition"];
  const claims: Fault["claims"] = (record) => (record["targets"] as OwnTarget[]).map(({ id }) => `${id} with ${name}`);
  if (!methods.includes("targets"))
    return faultKind(definition, {
      source: machinesOrPods,
      claims,
      requirements: (select) =>
        selectsPods(select) || select.node !== undefined
          ? { needs: ["kubernetes"], permissions: { iam: [], rbac: inventoryRules } }
          : { permissions: { iam: [] } },
    });
  const source = ownTargets(
    (spec, { world, signal }) =>
      calling("targets")(settingsAmong(spec, shape), { world, fault: spec.id, ...(signal && { signal }) }) as Promise<
        OwnTarget[]
      >,
    noun,
  );
  return faultKind(definition, { source, claims });
}
