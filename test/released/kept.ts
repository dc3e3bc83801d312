import assert from "node:assert/strict";

/** Everything reported then is still reported; more may have been added. */
export function assertKept(then: unknown, now: unknown, where: string): void {
  if (!isObject(then)) return assert.deepEqual(now, then, where);
  assert.ok(isObject(now), `${where} is ${JSON.stringify(now)}`);
  for (const [key, value] of Object.entries(then)) assertKept(value, now[key], `${where}.${key}`);
}

/** A value may differ where a wrong result was corrected; its key and type may not. */
export function assertSameKeys(then: unknown, now: unknown, where: string): void {
  assert.equal(typeof now, typeof then, where);
  if (!isObject(then) || !isObject(now)) return;
  for (const [key, value] of Object.entries(then)) {
    if (Array.isArray(now) && Number(key) >= now.length) return;
    assertSameKeys(value, now[key], `${where}.${key}`);
  }
}

const isObject = (value: unknown): value is Record<string, unknown> => typeof value === "object" && value !== null;
