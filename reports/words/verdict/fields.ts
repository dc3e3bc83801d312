// The fixed fields of a verdict, as every format shows them.
import { commandLines, messageParts, type MessagePart } from "../../../runner/core/command-lines.ts";
import type { VerdictFields } from "../../../runner/judging/index.ts";

export const fieldLabels = {
  fault: "Fault",
  impact: "Impact",
  recovery: "Recovery",
  cause: "Cause",
  notTested: "Not tested",
  next: "Next",
} as const satisfies Record<keyof VerdictFields, string>;

export interface Field {
  readonly label: string;
  /** Each is a clause, the commands that follow it, or both. */
  readonly items: readonly MessagePart[];
}

/** How many lines of a field are shown outside of a run's own report. */
export const briefLines = 3;
/** How long each of them may be there. What a platform says can be of any length. */
const briefLength = 300;

/**
 * The fields that have something to say, in their order.
 *
 * @param fields missing in what earlier versions stored
 * @param maxLines for each field, except that no step of `next` and no command is ever left out
 */
export function fieldsOf(fields: VerdictFields | undefined, maxLines = Infinity): Field[] {
  return Object.entries(fieldLabels).flatMap(([key, label]) => {
    const lines = fields?.[key as keyof VerdictFields] ?? [];
    if (lines.length === 0) return [];
    if (key === "next") return { label, items: lines.flatMap(messageParts) };
    const shown = lines.filter((line, index) => index < maxLines || lines.length === maxLines + 1 || hasCommand(line));
    const more = shown.length < lines.length ? [`and ${lines.length - shown.length} more lines in the report`] : [];
    const items = [...shown, ...more].flatMap(messageParts);
    return { label, items: maxLines === Infinity ? items : items.map(shortened) };
  });
}

/** The middle is left out, because a long command or error usually ends with what matters most. */
function shortened({ text, commands }: MessagePart): MessagePart {
  const all = Array.from(text);
  if (all.length > briefLength) all.splice(briefLength / 2, all.length - briefLength + 3, " … ");
  return { text: all.join(""), commands };
}

/** A verdict as one message, where lines can't be laid out: `The run failed. Cause: the disk is full.` */
export function inOneMessage(sentence: string, fields: VerdictFields | undefined): string {
  const parts = fieldsOf(fields, briefLines).map(
    ({ label, items }) => `${label}: ${items.map(({ text, commands }) => text + commandLines(...commands)).join("; ")}`,
  );
  return [sentence, ...parts.map((part) => (/[.\n]$/.test(part) ? part : `${part}.`))].join(" ");
}

function hasCommand(line: string): boolean {
  return messageParts(line).some(({ commands }) => commands.length > 0);
}
