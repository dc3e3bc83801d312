import assert from "node:assert/strict";
import { matchesPattern, seeded } from "../../../runner/core/index.ts";

describe("a pattern with wildcards", () => {
  it("matches like the equivalent regular expression", () => {
    const rng = seeded(7);
    const text = (letters: string): string =>
      Array.from({ length: Math.floor(rng.next() * 7) }, () => letters[Math.floor(rng.next() * letters.length)]).join(
        "",
      );
    let matching = 0;
    for (let count = 0; count < 20_000; count += 1) {
      const [value, pattern] = [text("ab."), text("ab.**")];
      const expected = new RegExp(`^${pattern.replaceAll(".", String.raw`\.`).replaceAll("*", ".*")}$`, "s").test(
        value,
      );
      assert.equal(matchesPattern(value, pattern), expected, `${JSON.stringify(value)} and ${JSON.stringify(pattern)}`);
      if (expected) matching += 1;
    }
    assert.ok(matching > 1_000, `${matching} matched`);
  });

  it("matches quickly, however many wildcards it has", () => {
    assert.equal(matchesPattern("a".repeat(256), `${"*a".repeat(60)}*b`), false);
  });
});
