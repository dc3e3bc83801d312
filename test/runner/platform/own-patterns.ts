import assert from "node:assert/strict";
import { realClock } from "../../../runner/core/clock.ts";
import { openPatterns, type Patterns } from "../../../runner/platform/patterns.ts";

/** For tests of what asks them: they have no note to take, and end with the tests. */
export function ownPatterns(): Patterns {
  const patterns = openPatterns({ clock: realClock, note: (text) => assert.fail(text), answeredWithinMs: 600_000 });
  after(() => patterns.close());
  return patterns;
}
