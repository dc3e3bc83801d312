import { exitCodes, ExpectedError, listed, messageOf, shortName } from '../../core/index.ts';
import { isConflict, isDenied, isGone, isPassing, missingRight } from '../../platform/index.ts';

/**
 * Makes sure that groups can be put back before they are changed. Auto Scaling has no dry run, so the undo itself is tried while all is
 * as it will leave it.
 *
 * @param undo the very call, with which a group stays as it is
 * @param right that it needs, where the service doesn't name the one that is missing
 * @throws ExpectedError when it is denied
 */
export async function requireToUndo<T extends { readonly name: string }>(groups: readonly T[], undo: (group: T) => Promise<void>, right: (group: T) => string | Promise<string>): Promise<void> {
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
  const needs = [...Map.groupBy(denied, (one) => one.needs)].map(([right, groups]) => `${right} for ${listed(groups.map(({ name }) => name), 3)}`);
  throw new ExpectedError(`refused: its undo needs ${needs.join(' and ')}, which these credentials may not do; grant it, see firedrill permissions`, exitCodes.refused);
}

/**
 * Makes sure that Kubernetes would accept an undo. Being allowed the verb is not enough: an admission policy may reject today what was
 * accepted when the object was made.
 *
 * @param dryRun the undo's own call, as a dry run
 * @throws ExpectedError when it is rejected
 */
export async function requireAdmitted(dryRun: () => Promise<unknown>): Promise<void> {
  try {
    await dryRun();
  } catch (error) {
    if (isPassing(error) || !(error instanceof ExpectedError) || isGone(error) || isConflict(error)) throw error;
    throw new ExpectedError(`refused: its undo would be rejected: ${messageOf(error)}`, exitCodes.refused, { cause: error });
  }
}
