import { median, type Baseline } from "../../runner/campaigns/index.ts";
import { sentenceLines, tableLines } from "../../reports/words/columns.ts";
import { visible } from "../../reports/words/untrusted.ts";
import { count, measuredTime, time } from "../../runner/core/index.ts";

/**
 * How long recovery took when a baseline was made, for the terminal. Pure, and ends in a newline; empty when it has no
 * times.
 *
 * @param columns the terminal's width; undefined without a terminal
 */
export function baselineText({ drills }: Baseline, columns?: number): string {
  const rows = Object.entries(drills).flatMap(([id, { times, runs, environment }]) =>
    Object.entries(times).flatMap(([slo, parts]) =>
      Object.entries(parts).map(([of, { ms, plusMinusMs }]) => [
        visible(id),
        visible(`${slo} (${of})`),
        measuredTime({ min: median(ms) - plusMinusMs, max: median(ms) + plusMinusMs }),
        `${time(ms[0]!)} to ${time(ms.at(-1)!)}`,
        visible(`${count(runs, "run")} in ${environment}`),
      ]),
    ),
  );
  if (rows.length === 0) return "";
  const reasons = Object.entries(drills).flatMap(([id, { accepted = [] }]) =>
    accepted.map(({ on, what, why }) => visible(`${id}: accepted on ${on} (${what}), because: ${why}`)),
  );
  const table = {
    heads: ["drill", "SLO", "median", "from", "of"],
    rows,
    spare: [
      [4, "of"],
      [3, "from"],
    ],
  } as const;
  return [...tableLines(table, columns).flat(), ...reasons.flatMap((reason) => sentenceLines(reason, columns))]
    .map((line) => `${line}\n`)
    .join("");
}
