import type { FaultContext } from "../../../kinds/index.ts";
import { isConflict, type ObjectRef } from "../../../platform/index.ts";
import { isOwn, retry } from "../../../undoing/index.ts";

/**
 * Creates an object that carries the fault's annotations. It may exist already, if the answer to an earlier attempt was
 * lost.
 *
 * @param around runs the attempts, for example to time them
 */
export async function createOwned(
  ref: ObjectRef & { readonly namespace: string },
  object: object,
  context: FaultContext & { readonly fault: string },
  around = (create: () => Promise<unknown>): Promise<unknown> => create(),
): Promise<void> {
  const { fault, signal } = context;
  const client = await context.world.kubernetes();
  try {
    await around(() => retry(context, () => client.create(ref.resource, ref.namespace, object, { signal })));
  } catch (error) {
    const existing = isConflict(error) ? await client.find(ref, { signal }) : undefined;
    if (!existing || !isOwn(existing, fault, context)) throw error;
  }
}
