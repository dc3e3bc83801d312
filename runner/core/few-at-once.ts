/**
 * Runs `act` on each item, a few at a time. Nothing new is started after a failure.
 *
 * @returns the failures: there may be several if others were in progress
 */
export async function fewAtOnce<T extends object>(
  all: readonly T[],
  most: number,
  act: (one: T) => Promise<void>,
): Promise<unknown[]> {
  const waiting = [...all];
  const failures: unknown[] = [];
  const work = async (): Promise<void> => {
    for (let next = waiting.shift(); next && failures.length === 0; next = waiting.shift())
      await act(next).catch((error: unknown) => failures.push(error));
  };
  await Promise.all(Array.from({ length: most }, work));
  return failures;
}
