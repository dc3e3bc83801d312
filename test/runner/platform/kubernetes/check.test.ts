import assert from "node:assert/strict";
import { isNewer } from "../../../../runner/platform/kubernetes/check.ts";

describe("a resource version", () => {
  for (const [earlier, later] of [
    ["9", "10"],
    ["", "1"],
    ["9007199254740992", "9007199254740993"],
    ["1767225600000000001", "1767225600000000002"],
  ] as const)
    it(`"${later}" is newer than "${earlier}"`, () =>
      assert.deepEqual(
        [isNewer(later, earlier), isNewer(earlier, later), isNewer(later, later)],
        [true, false, false],
      ));

  it("that is no number is newer than any other", () =>
    assert.deepEqual([isNewer("a", "b"), isNewer("1", "b"), isNewer("a", "a")], [true, true, false]));
});
