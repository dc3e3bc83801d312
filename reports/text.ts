import { defineFormat, plainStyle } from "./format.ts";
import { details, provenance, slos, title, verdict } from "./terminal/sections.ts";
import { paragraphs } from "./terminal/columns.ts";

/** The other formats have the rest. */
const most = { rows: 12, slos: 40 };

export default defineFormat({
  summary: "For the terminal: short, and the verdict comes last.",
  extension: null,
  render: (run, style = plainStyle) =>
    paragraphs([
      [...title(run, style), ...provenance(run, style)],
      ...Object.values(details).map((section) => section(run, style, most.rows)),
      slos(run, style, most.slos),
      verdict(run, style),
    ]),
});
