/** Set by every shard of tests that doesn't sample: see `scripts/test/shards.ts`. */
export const all = process.env.FIREDRILL_TEST_ALL !== undefined;

/** An even, repeatable sample of a long table, which would take an hour in labs. `npm run test:all` takes all rows. */
export function sample<T>(rows: readonly T[], most: number): T[] {
  return all ? [...rows] : spread(rows, most);
}

/** The same sample even under `npm run test:all`. */
export function spread<T>(rows: readonly T[], most: number): T[] {
  const apart = Math.max(1, Math.ceil(rows.length / most));
  return rows.filter((_, index) => index % apart === Math.floor(apart / 2));
}
