import assert from "node:assert/strict";
import * as fc from "fast-check";
import { time } from "../../runner/core/durations.ts";
import { durationRemedy, formatDuration, longestDurationMs, parseDuration } from "../../scenarios/duration.ts";
import { percentage } from "../../scenarios/schema.ts";

describe("a duration", () => {
  const cases: [text: string, durationMs: number | undefined][] = [
    ["250ms", 250],
    ["0s", 0],
    ["5s", 5_000],
    ["1.5m", 90_000],
    ["2h", 7_200_000],
    ["30d", 2_592_000_000],
    ["0.0005s", 0.5],
    ["4.35s", 4_350],
    ["1m30s", 90_000],
    ["2h0m0s", 7_200_000],
    ["1m30.5s", 90_500],
    ["1.5h", 5_400_000],
    ["300µs", 0.3],
    ["1d12h", 129_600_000],
    ["2w", 1_209_600_000],
    ["1y", 31_536_000_000],
    ["30 s", 30_000],
    ["3 min 54 s", 234_000],
    ["3\u00a0min 54\u00a0s", 234_000],
    ["2 h 3 min", 7_380_000],
    ["5 minutes", 300_000],
    ["1 hour 1 sec", 3_601_000],
    ["5", undefined],
    ["5s 5s", undefined],
    ["30s1m", undefined],
    ["1m30", undefined],
    ["1,5h", undefined],
    ["2mo", undefined],
    ["-5s", undefined],
    ["+5s", undefined],
    ["1e3s", undefined],
    [".5s", undefined],
    ["5S", undefined],
    [" 5s", undefined],
    ["5s\n", undefined],
    ["", undefined],
  ];
  for (const [text, durationMs] of cases) {
    it(`${JSON.stringify(text)} is ${durationMs === undefined ? "invalid" : `${durationMs} ms`}`, () =>
      assert.equal(parseDuration(text), durationMs));
  }

  it("that is invalid gets an example of what to write", () => {
    const remedies = ["90", 1.5, "1,5h", "1H30M", "30s1m", null].map(durationRemedy);
    const usual = "give a duration with its unit, such as 250ms, 5s, 8m or 1h30m";
    assert.deepEqual(remedies, [
      "its unit is missing; write 90ms, 90s or 90m",
      "its unit is missing; write 1.5ms, 1.5s or 1.5m",
      "write 1.5h",
      "write 1h30m",
      usual,
      usual,
    ]);
  });

  it("is read as reports write it", () => {
    for (const durationMs of [350, 1_240, 30_000, 234_000, 7_380_000])
      assert.equal(parseDuration(time(durationMs)), durationMs);
  });

  it("is written in the largest unit that fits", () => {
    const written = [0, 1, 250, 1_000, 1_500, 60_000, 90_000, 3_600_000, 86_400_000, 0.5].map(formatDuration);
    assert.deepEqual(written, ["0s", "1ms", "250ms", "1s", "1.5s", "1m", "90s", "1h", "1d", "0.5ms"]);
  });

  it("reads back as it was written, to the microsecond", async () => {
    await fc.assert(
      fc.property(fc.nat(longestDurationMs), fc.nat(999), (wholeMs, micros) => {
        const durationMs = Math.round(wholeMs * 1_000 + micros) / 1_000;
        assert.equal(parseDuration(formatDuration(durationMs)), durationMs);
      }),
    );
  });
});

describe("a percentage", () => {
  it("is read as the nearest ratio", () => {
    const ratios = ["0%", "100%", "99.95%", "99.999%", "12.5 %", "0.1%"].map((text) => percentage.parse(text));
    assert.deepEqual(ratios, [0, 1, 0.9995, 0.99999, 0.125, 0.001]);
  });

  it("is refused in any other form", () => {
    for (const text of ["", "50", "0.5", "-1%", "101%", "100.1%", "1e1%", "%", 50, null])
      assert.equal(percentage.safeParse(text).success, false, String(text));
  });
});
