import { stripVTControlCharacters } from "node:util";
import type { JudgedRun } from "../../runner/judging/index.ts";
import { quoted } from "../../scenarios/shell.ts";
import { plainStyle, type Style } from "../format.ts";
import { visible } from "../escaping/untrusted.ts";
import { briefLines } from "../words/verdict/fields.ts";
import { openFaults } from "../data/faults.ts";
import { details, sentences, slos, title, verdict } from "./sections.ts";
import { paragraphs } from "./columns.ts";

/** Of 24 rows, one is for the prompt, and one for the command's last line. */
const maxRows = 22;
const defaultColumns = 100;

const sections = { ...details, slos };
type Section = keyof typeof sections;

/** How many items each section lists. One without a number is left out. */
type Sizes = Partial<Record<Section, number>>;

/** Notes about something that a person has to check, clean up or pass on. */
const needAttention: ReadonlySet<string | undefined> = new Set([
  "close-error",
  "job-denied",
  "lock-stays",
  "observers-left",
  "proxies-unchecked",
  "refresh-unchecked",
  "services-unchecked",
  "undelivered",
]);

/**
 * A run's result on one screen. It ends with the verdict, what is left to do and the report's path, which are never
 * shortened, even if they need more than a screen. Details get the rows that remain.
 *
 * @param folder the run's, as the user would type it
 */
export function closingSummary(run: JudgedRun, folder: string, style: Style = plainStyle): string {
  const notes = run.notes.filter(({ fact }) => fact?.code !== "calls" && !needAttention.has(fact?.code));
  const warnings = run.notes.filter(({ fact }) => needAttention.has(fact?.code)).map(({ text }) => `Warning: ${text}`);
  const command = `firedrill report ${quoted(folder)}`;
  const { value, fields } = run.verdict;
  const next = [...(fields?.next ?? []), ...(value === "held" ? [] : [command])];
  const ending = [
    ...verdict({ ...run, verdict: { ...run.verdict, fields: { ...fields, next } } }, style, briefLines),
    ...sentences([...new Set(warnings)], style, 0),
  ];
  const render = (sizes: Sizes): string =>
    paragraphs([
      title(run, style),
      ...Object.entries(sections).map(([name, section]) => {
        const max = sizes[name as Section];
        return max === undefined ? [] : section({ ...run, notes }, style, max);
      }),
      ending,
      [
        ...(value === "held" ? [style.faint(`Details: ${visible(command)}`)] : []),
        `Report: ${visible(folder)}/report.html`,
      ],
    ]);

  const sizes: Sizes = {};
  for (const [name, wanted] of priorities(run)) {
    for (let max = Math.min(wanted, maxRows); max > (sizes[name] ?? 0); max -= 1)
      if (rowsOf(render({ ...sizes, [name]: max }), style) <= maxRows) sizes[name] = max;
  }
  return render(sizes);
}

/** Which section gets room first, and for how many items. */
function priorities(run: JudgedRun): (readonly [Section, number])[] {
  // Without a fault, each SLO would only repeat that there was none.
  const judged = run.verdict.basis?.code === "no-baseline" ? [] : run.slos;
  const notHeld = judged.filter((slo) => slo.verdict !== "held");
  const evidence: Section[] = openFaults(run).length > 0 ? ["notes", "outputs"] : ["outputs"];
  if (notHeld.some(({ slo }) => slo.consistent)) evidence.push("consistency");
  if (notHeld.some(({ probe }) => run.writes?.some((one) => one.probe === probe))) evidence.push("writes");
  return [
    ["slos", notHeld.length],
    ["work", 3],
    ...evidence.map((name) => [name, 8] as const),
    ["slos", judged.length],
    ...(["surprises", "comparison", "responses", "notes", "work"] as const).map((name) => [name, 6] as const),
  ];
}

function rowsOf(text: string, { columns = defaultColumns }: Style): number {
  const lines = stripVTControlCharacters(text).trimEnd().split("\n");
  return lines.reduce((rows, line) => rows + Math.max(1, Math.ceil(line.length / columns)), 0);
}
