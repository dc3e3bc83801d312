// Node's crypto is loaded on first use: `firedrill check` needs none, and starts sooner without it.

/** The same value with its keys sorted, so that it always serialises the same way. */
export function inKeyOrder(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(inKeyOrder);
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(
    Object.entries(value)
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([key, own]) => [key, inKeyOrder(own)]),
  );
}

/** A hash of plain data that ignores key order: its SHA-256 in hexadecimal. */
export function hashOf(value: unknown): string {
  return process.getBuiltinModule("node:crypto").hash("sha256", JSON.stringify(inKeyOrder(value)));
}

const slowHashes = new Map<string, string>();

/**
 * The same for data with private values. Whoever has a plain hash can try billions of passwords a second against it;
 * with scrypt, each try takes 16 MiB and tens of milliseconds.
 */
export function slowHashOf(value: unknown): string {
  return slowHashes.getOrInsertComputed(hashOf(value), (plain) =>
    process.getBuiltinModule("node:crypto").scryptSync(plain, "firedrill", 32).toString("hex"),
  );
}
