/** Judging an hour with 1,000 observations a second and writing all reports, beside only parsing its journal. */
import "../test/isolation/script.ts";
import { statSync } from "node:fs";
import { join } from "node:path";
import { journalFileName } from "../runner/journal/read-journal.ts";
import { printFigures } from "./figures.ts";
import { writeHour } from "./judge/journal.ts";
import { byTurns, node, root, scratch, scratchFile } from "./measure.ts";

writeHour(scratch);
const journal = join(scratch, journalFileName);
const judges = scratchFile(
  "judge.mjs",
  `import { reportOf, writeReports } from ${JSON.stringify(join(root, "cli/results/judged-run.ts"))};
  const { failures } = await writeReports(process.argv[2], (await reportOf(process.argv[2])).run);
  if (failures.length > 0) throw new Error(failures.join("; "));`,
);
const parses = 'for (const line of fs.readFileSync(process.argv[1], "utf8").trimEnd().split("\\n")) JSON.parse(line)';
const of = await byTurns(
  5,
  { judge: () => node([judges, scratch]), parse: () => node(["-e", parses, journal]) },
  { warmUp: false },
);
const parsing = (key: Parameters<typeof of>[1]) => ({ what: "JSON.parse alone", measured: of("parse", key) });
const beside = parsing("seconds");
printFigures([
  {
    what: "an hour, and all reports",
    measured: of("judge", "seconds"),
    unit: "s",
    maxRatio: 2.5,
    beside,
  },
  { what: "… CPU", measured: of("judge", "cpuSeconds"), unit: "s", beside: parsing("cpuSeconds") },
  {
    what: "… memory",
    measured: of("judge", "megabytes"),
    unit: "MB",
    maxRatio: 1.25,
    beside: parsing("megabytes"),
  },
  { what: "… the journal", measured: statSync(journal).size / 1e6, unit: "MB on disk", limit: 120 },
  { what: "… report.html", measured: statSync(join(scratch, "report.html")).size / 1e6, unit: "MB on disk", limit: 2 },
]);
