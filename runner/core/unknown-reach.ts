import type { Target } from "./shapes.ts";

/**
 * Whether any part of the platform may suffer from a fault with these targets: it has none, or only those that a command
 * names under `hits.external`, of which firedrill knows nothing but their names.
 */
export function mayHitAnything(targets: readonly Pick<Target, "external">[]): boolean {
  return targets.every(({ external }) => external?.isDeclared === true);
}
