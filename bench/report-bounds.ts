/**
 * The journal of a one-hour drill with 1,000 observations a second: its size, and the cost of judging it and writing
 * its reports. The limit applies to CPU time, which other load doesn't affect.
 */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { printFigures } from "./figures.ts";
import type { Measured } from "./report-bounds/measure.ts";

const program = join(import.meta.dirname, "report-bounds/measure.ts");

/** In its own process: memory is measured by its peak. */
const { status, stdout, stderr } = spawnSync(process.execPath, ["--disable-warning=ExperimentalWarning", program], {
  encoding: "utf8",
});
if (status !== 0) throw new Error(`measuring exited with ${status}: ${stderr}`);
const { observations, journalMB, cpuMs, wallMs, memoryMB, htmlMB, parts } = JSON.parse(stdout) as Measured;

process.stdout.write(
  `${observations} observations; ${(wallMs / 1_000).toFixed(1)} s elapsed: ${Object.entries(parts)
    .map(([what, ms]) => `${what} ${ms.toFixed(0)} ms`)
    .join(", ")}\n`,
);
printFigures([
  { what: "journal of an hour with 1,000 observations a second", measured: journalMB, limit: 120, unit: "MB" },
  { what: "to judge it and write all reports: CPU", measured: cpuMs / 1_000, limit: 10, unit: "s" },
  { what: "to judge it and write all reports: memory", measured: memoryMB, limit: 300, unit: "MB" },
  { what: "report.html", measured: htmlMB, limit: 2, unit: "MB" },
]);
