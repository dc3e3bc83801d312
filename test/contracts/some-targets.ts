import type { z } from "zod";
import type { Fault } from "../../runner/kinds/fault.ts";

/** Keys of its own that a drill can't leave out, as its example has them. */
export function neededKeys({ schema, example }: Pick<Fault, "schema" | "example">): Record<string, unknown> {
  const needed = Object.entries(schema.shape as Record<string, z.ZodType>).filter(
    ([, key]) => !key.safeParse(undefined).success,
  );
  return Object.fromEntries(needed.map(([name]) => [name, (example as Record<string, unknown>)[name]]));
}

/**
 * What such a drill says: a selection that the kind takes: all of one zone, or a workload that stands in all.
 *
 * @param pick how many of them, where the kind can pick; all when left out
 */
export function someTargets(
  { selects, ...fault }: Pick<Fault, "selects" | "schema" | "example">,
  pick?: number,
): { readonly select: Record<string, unknown> } {
  const own = neededKeys(fault);
  if (!selects.includes("zone"))
    return { ...own, select: selects.includes("owner") ? { owner: "deployment/web" } : {} };
  return {
    ...own,
    select: {
      ...(selects.includes("role") ? { role: "etcd" } : {}),
      zone: "eu-west-1b",
      ...(pick !== undefined && selects.includes("pick") ? { pick } : {}),
    },
  };
}
