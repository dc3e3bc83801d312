import { exitCodes, ExpectedError, listed, messageOf, shortName } from "../../core/index.ts";
import { isConflict, isDenied, isGone, isPassing, missingRight } from "../../platform/index.ts";

/**
 * Makes sure that groups can be restored before changing them. Auto Scaling has no dry run, so the real undo is called
 * while it is still a no-op.
 *
 * @param undo the actual undo call, which leaves the group unchanged
 * @param right the permission it needs, in case the service doesn't name the missing one
 * @throws ExpectedError when it is denied
 */
export async function requireToUndo<T extends { readonly name: string }>(
  groups: readonly T[],
  undo: (group: T) => Promise<void>,
  right: (group: T) => string | Promise<string>,
): Promise<void> {
  const denied: { readonly name: string; readonly needs: string }[] = [];
  for (const group of groups) {
    try {
      await undo(group);
    } catch (error) {
      if (!isDenied(error)) throw error;
      denied.push({ name: shortName(group.name), needs: missingRight(error) ?? (await right(group)) });
    }
  }
  if (denied.length === 0) return;
  const needs = [...Map.groupBy(denied, (one) => one.needs)].map(
    ([right, groups]) =>
      `${right} for ${listed(
        groups.map(({ name }) => name),
        3,
      )}`,
  );
  throw new ExpectedError(
    `refused: its undo needs ${needs.join(" and ")}, which these credentials lack; grant it, see firedrill permissions`,
    exitCodes.refused,
  );
}

/**
 * Makes sure that Kubernetes would accept an undo. Being allowed the verb is not enough: an admission policy may reject
 * today what was accepted when the object was made.
 *
 * @param dryRun the undo's own call, as a dry run
 * @throws ExpectedError when it is rejected
 */
export async function requireAdmitted(dryRun: () => Promise<unknown>): Promise<void> {
  try {
    await dryRun();
  } catch (error) {
    if (isPassing(error) || !(error instanceof ExpectedError) || isGone(error) || isConflict(error)) throw error;
    throw new ExpectedError(`refused: its undo would be rejected: ${messageOf(error)}`, exitCodes.refused, {
      cause: error,
    });
  }
}
