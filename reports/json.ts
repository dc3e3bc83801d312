import { defineFormat } from "./format.ts";
import { visibleJson } from "./escaping/untrusted.ts";

/** The report without its observations, which are in `csv`. Declared in `runner/judging/judged-run.ts`. */
export default defineFormat({
  summary: "For programs: the judged run as it is, with a schema version.",
  extension: "json",
  render({ observations: _, ...report }) {
    // The file identifies a step of a rolling fault by its id alone.
    const faults = report.faults.map(({ step: _step, ...fault }) => fault);
    // Stringifying turns an infinite bound into null.
    return `${visibleJson(JSON.stringify({ ...report, faults }, null, 2))}\n`;
  },
});
