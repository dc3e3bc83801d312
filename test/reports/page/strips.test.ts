import assert from "node:assert/strict";
import { drawable, timeAxis } from "../../../reports/page/lanes.ts";

describe("the strip of a stream", () => {
  const good = (fromMs: number, toMs: number) => ({ fromMs, toMs, value: "good", why: "" }) as const;

  it("joins good answers, but not across a time without any", () => {
    const drawn = drawable([good(0, 1_000), good(1_001, 2_000), good(8_000, 9_000)], timeAxis(0, 10_000));
    assert.deepEqual(drawn, [good(0, 2_000), good(8_000, 9_000)]);
  });
});
