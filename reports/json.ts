import { defineFormat } from "./format.ts";
import { visibleJson } from "./escaping/untrusted.ts";

/** The report without its observations, which are in `csv`. Declared in `runner/judging/judged-run.ts`. */
export default defineFormat({
  summary: "For programs: the judged run as it is, with a schema version.",
  extension: "json",
  // Stringifying turns an infinite bound into null.
  render: ({ observations: _, ...told }) => `${visibleJson(JSON.stringify(told, null, 2))}\n`,
});
