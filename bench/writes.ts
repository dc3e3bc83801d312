/** Judging a million writes, beside only parsing their journal. Both are timed once their code is loaded. */
import "../test/isolation/script.ts";
import { randomUUID } from "node:crypto";
import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { seeded } from "../runner/core/rng.ts";
import { hashedLines } from "../runner/journal/journal-file.ts";
import { journalFileName } from "../runner/journal/read-journal.ts";
import { journalOfWrites, type SampleWrite } from "../test/runner/judging/sample-writes.ts";
import { printFigures } from "./figures.ts";
import { byTurns, memoryFigure, node, root, scratch, scratchFile } from "./measure.ts";

const rng = seeded(3);
// 2,000 a second, answered out of order. Those of 7 s are lost, then none is answered for 15 s, and a few are doubled.
const writes = Array.from({ length: 1e6 }, (_, n): SampleWrite => {
  const sentMs = n / 2 - 5_000 + 0.125;
  return {
    id: randomUUID(),
    sentMs,
    endMs: sentMs + 2 + 3 * rng.next(),
    outcome: sentMs > 7_000 && sentMs < 22_000 ? "unanswered" : "acknowledged",
    attempts: 1,
    copies: sentMs > 0 && sentMs < 22_000 ? 0 : n % 1_000 === 0 ? 2 : 1,
  };
});
const entries = journalOfWrites(writes, { outage: [7_000, 22_000], endMs: 495_000 });
const journal = scratchFile(journalFileName, entries.map(hashedLines()).join(""));

const took = join(scratch, "took");
function timed(name: string, imports: string, work: string, after = "") {
  const script = scratchFile(
    `${name}.mjs`,
    `import fs from "node:fs";
    ${imports}
    const [folder, journal, took] = process.argv.slice(2);
    const before = process.cpuUsage();
    ${work}
    const { user, system } = process.cpuUsage(before);
    fs.writeFileSync(took, String((user + system) / 1e6));
    ${after}`,
  );
  return async () => ({
    ...(await node([script, scratch, journal, took])),
    seconds: Number(readFileSync(took, "utf8")),
  });
}

const of = await byTurns(
  7,
  {
    judge: timed(
      "judge",
      `import { reportOf, writeReports } from ${JSON.stringify(join(root, "cli/results/judged-run.ts"))};`,
      "const { run } = await reportOf(folder);",
      `const { failures } = await writeReports(folder, run);
      if (failures.length > 0 || run.writes[0].lost.count !== 14000) throw new Error(failures + run.verdict.headline);`,
    ),
    parse: timed(
      "parse",
      "",
      'for (const line of fs.readFileSync(journal, "utf8").trimEnd().split("\\n")) JSON.parse(line);',
    ),
  },
  { warmUp: false },
);
const parseSeconds = of("parse", "seconds");
printFigures([
  {
    what: "a million writes: CPU",
    measured: of("judge", "seconds"),
    unit: "s",
    maxRatio: 3,
    beside: { what: "JSON.parse alone", measured: parseSeconds },
  },
  await memoryFigure("… memory, with all reports", of("judge", "megabytes"), 6.25),
  { what: "… the journal", measured: statSync(journal).size / 1e6, unit: "MB on disk", limit: 80 },
  { what: "… report.html", measured: statSync(join(scratch, "report.html")).size / 1e6, unit: "MB on disk", limit: 2 },
]);
