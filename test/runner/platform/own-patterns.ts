import assert from "node:assert/strict";
import { realClock } from "../../../runner/core/clock.ts";
import { openPatterns, type Patterns } from "../../../runner/platform/patterns.ts";

/** Patterns for tests of their callers: they take no notes, and close when the tests end. */
export function ownPatterns(): Patterns {
  const patterns = openPatterns({ clock: realClock, note: (text) => assert.fail(text), answeredWithinMs: 600_000 });
  after(() => patterns.close());
  return patterns;
}
