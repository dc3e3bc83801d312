import { count } from "../../runner/core/counts.ts";
import { visible } from "../escaping/untrusted.ts";
import { messageParts } from "../../runner/core/command-lines.ts";

/** HTML or SVG that is safe to put in a page as it is. Made only by {@link html}, so that nothing unescaped gets in. */
export class Markup {
  readonly text: string;
  constructor(text: string) {
    this.text = text;
  }
}

/** Strings and numbers are escaped, lists are joined, and absent values render nothing. */
export type Content = string | number | Markup | null | undefined | false | readonly Content[];

/** Escapes every value, for elements and quoted attributes alike. The template must quote its attributes. */
export function html(parts: TemplateStringsArray, ...values: readonly Content[]): Markup {
  return new Markup(parts.reduce((text, part, index) => `${text}${written(values[index - 1])}${part}`));
}

/** Isolates a name from the platform, so that right-to-left letters can't reorder the words around it. The commands of a message become blocks. */
export function name(text: string): Markup {
  return withCommands(text, (words) => words);
}

function withCommands(message: string, typeset: (words: string) => string): Markup {
  return html`${messageParts(message).map(
    ({ text, commands }) =>
      html`<bdi>${typeset(text)}</bdi>${commands.map((command) => html`<code class="paste">${command}</code>`)}`,
  )}`;
}

/** Keeps figures on one line with their units and error bars. */
export function figures(text: string): Markup {
  return withCommands(text, (words) =>
    words.replaceAll(/(?<=\d) (?=(?:ms|s|min|h|d|%)(?!\w))/g, "\u00a0").replaceAll(/(?<= ±) | (?=± )/g, "\u00a0"),
  );
}

export function joined(items: readonly Content[], separator: Content): Content[] {
  return items.flatMap((item, index) => (index === 0 ? [item] : [separator, item]));
}

function written(content: Content): string {
  if (content === null || content === undefined || content === false) return "";
  if (content instanceof Markup) return content.text;
  if (typeof content === "object") return content.map(written).join("");
  return escaped(String(content));
}

function escaped(text: string): string {
  return visible(text)
    .replaceAll("&", "&amp;")
    .replaceAll("<", "&lt;")
    .replaceAll(">", "&gt;")
    .replaceAll('"', "&quot;")
    .replaceAll("'", "&#39;");
}

/** The look is `num` for figures, `chart` for drawings. */
type Column = readonly [title: Content, look?: string];

/**
 * All tables have explicit roles: once the style sheet turns a table into blocks on a narrow page, screen readers no
 * longer treat it as one.
 */
export function tableHead(columns: readonly Column[]): Markup {
  const cells = columns.map(
    ([title, look]) => html`<th scope="col" role="columnheader"${look && html` class="${look}"`}>${title}</th>`,
  );
  return html`<thead role="rowgroup"><tr role="row">${cells}</tr></thead>`;
}

export function cell(content: Content, look = ""): Markup {
  return html`<td role="cell"${look !== "" && html` class="${look}"`}>${content}</td>`;
}

/** A cell of a `stacked` table, which has no heads on a narrow page. */
export function labelledCell(label: string, content: Content, look = "num left"): Markup {
  return html`<td role="cell" class="${look}" data-label="${label}">${content}</td>`;
}

export function rowHead(content: Content): Markup {
  return html`<th scope="row" role="rowheader">${content}</th>`;
}

export function andMore(more: number, item: string, of?: string): Content {
  return (
    more > 0 &&
    html`<p class="more">and ${count(more, `more ${item}`)}${of !== undefined && ` of ${of}`}, in report.json</p>`
  );
}

export function plainTable(columns: readonly Column[], rows: Content, look?: string): Markup {
  return html`<div class="scroll"><table class="plain${look !== undefined && ` ${look}`}" role="table">
${tableHead(columns)}
<tbody role="rowgroup">${rows}</tbody></table></div>`;
}
