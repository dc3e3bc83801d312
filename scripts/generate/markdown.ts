import type { Key } from "../../scenarios/keys.ts";

export function code(text: string): string {
  return `\`${text}\``;
}

export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |\n`;
  return `${line(head)}|${"---|".repeat(head.length)}\n${rows.map(line).join("")}`;
}

/** Keys to look up, a row each. */
export function keyTable(keys: readonly Key[]): string {
  const rows = keys.map(({ name, type, required, default: value, description }) => [
    code(name),
    type,
    required ? "required" : value === undefined ? "" : code(value),
    description,
  ]);
  return table(["key", "type", "default", "means"], rows);
}

/** The few keys of one thing, an item each. */
export function keyList(keys: readonly Key[]): string {
  return keys
    .map(({ name, type, required, default: value, description }) => {
      const asides = [
        type,
        ...(required ? ["required"] : []),
        ...(value === undefined ? [] : [`default ${code(value)}`]),
      ];
      return `- ${code(name)} (${asides.join("; ")}): ${description}\n`;
    })
    .join("");
}
