import assert from "node:assert/strict";
import type { WellAgain } from "../../runner/core/index.ts";
import type { JudgedResponses, JudgedRun } from "../../runner/judging/index.ts";
import { comparisonTable } from "../../reports/words/recoveries.ts";
import { heldRun } from "./sample-runs.ts";

const well = (minMs: number, maxMs?: number, more: Partial<WellAgain> = {}): WellAgain => ({
  probe: "customers",
  minMs,
  ...(maxMs === undefined ? {} : { maxMs }),
  ...more,
});

/** Each row as `probe | with | without | difference`, and then the note. */
function worth(
  own: readonly WellAgain[],
  others: readonly (readonly WellAgain[])[],
  more: Partial<JudgedResponses> = {},
): string[] {
  const counterparts = others.map((one, index) => ({ run: `run-${index + 1}`, well: one }));
  const run: JudgedRun = {
    ...heldRun,
    run: { ...heldRun.run, command: "firedrill run d --seed 7" },
    responses: { given: [], leftOut: false, well: own, counterparts, ...more },
  };
  const { rows, notes = [] } = comparisonTable(run);
  return [...rows.map((row) => Object.values(row).join(" | ")), ...notes];
}

describe("the wording of a response's benefit", () => {
  const quick = [well(4_000, 4_200)];
  const oneRun = "Compared with 1 earlier run; the latest is run-1.";
  const table: readonly (readonly [what: string, said: readonly string[], expected: readonly string[]])[] = [
    [
      "says how much sooner the platform recovered",
      worth(quick, [[well(12_200, 12_400)]]),
      ["customers | recovered after 4.1 s ± 0.1 s | recovered after 12.3 s ± 0.1 s | 8.2 s ± 0.2 s sooner", oneRun],
    ],
    [
      "combines several runs",
      worth(quick, [[well(12_000, 12_200)], [well(14_000, 14_200)]]),
      [
        "customers | recovered after 4.1 s ± 0.1 s | recovered after 13.1 s ± 1.1 s | 9 s ± 1.2 s sooner",
        "Compared with 2 earlier runs; the latest is run-1.",
      ],
    ],
    [
      "gives a lower bound if only the undo ended the outage",
      worth(quick, [[well(40_000, 40_400, { onceUndone: true })]]),
      [
        "customers | recovered after 4.1 s ± 0.1 s | recovered after 40.2 s ± 0.2 s (only once the fault was undone) | at least 35.8 s sooner",
        oneRun,
      ],
    ],
    [
      "claims nothing that lies within the error bars",
      worth([well(4_000, 9_000)], [[well(8_000, 12_000)]]),
      ["customers | recovered after 6.5 s ± 2.5 s | recovered after 10 s ± 2 s | no measurable difference", oneRun],
    ],
    [
      "claims nothing for a response after which nothing got better",
      worth([well(40_000, 40_400, { onceUndone: true })], [[well(40_000, 40_400, { onceUndone: true })]]),
      [
        "customers | recovered after 40.2 s ± 0.2 s (only once the fault was undone) | recovered after 40.2 s ± 0.2 s (only once the fault was undone) | the response did not help",
        oneRun,
      ],
    ],
    [
      "says how to make the missing run",
      worth(quick, []),
      [
        "customers | recovered after 4.1 s ± 0.1 s |  | ",
        "There is no run to compare with yet. To make one: firedrill run d --seed 7 --without-responses",
      ],
    ],
    [
      "compares the other way round for a run without them",
      worth([well(12_200, 12_400)], [quick], { leftOut: true }),
      ["customers | recovered after 4.1 s ± 0.1 s | recovered after 12.3 s ± 0.1 s | 8.2 s ± 0.2 s sooner", oneRun],
    ],
  ];
  for (const [what, said, expected] of table) it(what, () => assert.deepEqual(said, expected));

  it("covers each affected probe, as a response may help only some", () => {
    const targets = { probe: "targets" };
    const said = worth(
      [...quick, well(41_000, 41_500, targets)],
      [[well(12_200, 12_400), well(41_100, 41_400, targets)]],
    );
    assert.deepEqual(said.slice(0, -1), [
      "customers | recovered after 4.1 s ± 0.1 s | recovered after 12.3 s ± 0.1 s | 8.2 s ± 0.2 s sooner",
      "targets | recovered after 41.25 s ± 0.25 s | recovered after 41.25 s ± 0.15 s | no measurable difference",
    ]);
  });
});
