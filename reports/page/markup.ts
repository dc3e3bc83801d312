import { count } from "../../runner/core/counts.ts";
import { visible } from "../words/untrusted.ts";

/** HTML or SVG that is safe to put in a page as it is. Made only by {@link html}, so that nothing unescaped gets in. */
export class Markup {
  readonly text: string;
  constructor(text: string) {
    this.text = text;
  }
}

/**
 * The values that a template accepts: texts and numbers are escaped, lists are joined, and absent values show nothing.
 */
export type Content = string | number | Markup | null | undefined | false | readonly Content[];

/**
 * A template for HTML and SVG in which every value is escaped, for elements and for quoted attributes alike. Values in
 * attributes must be quoted by the template.
 */
export function html(parts: TemplateStringsArray, ...values: readonly Content[]): Markup {
  return new Markup(parts.reduce((text, part, index) => `${text}${written(values[index - 1])}${part}`));
}

/** A name from the platform amid other words: right-to-left letters in it don't reorder those. */
export function name(text: string): Markup {
  return html`<bdi>${text}</bdi>`;
}

/** The same, with figures that aren't parted from their units or error bars where a line breaks. */
export function figures(text: string): Markup {
  return name(
    text.replaceAll(/(?<=\d) (?=(?:ms|s|min|h|d|%)(?!\w))/g, "\u00a0").replaceAll(/(?<= ±) | (?=± )/g, "\u00a0"),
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

/** A column's title and, where it has one, its look: `num` for figures, `chart` for drawings. */
type Column = readonly [title: Content, look?: string];

/**
 * The head of a table. Roles are written out in all tables, as a table that the style sheet turns into blocks on a
 * narrow page is no table any more to a screen reader.
 */
export function tableHead(columns: readonly Column[]): Markup {
  const cells = columns.map(
    ([title, look]) => html`<th scope="col" role="columnheader"${look && html` class="${look}"`}>${title}</th>`,
  );
  return html`<thead role="rowgroup"><tr role="row">${cells}</tr></thead>`;
}

/** A cell, and a row header. */
export function cell(content: Content, look = ""): Markup {
  return html`<td role="cell"${look !== "" && html` class="${look}"`}>${content}</td>`;
}

export function rowHead(content: Content): Markup {
  return html`<th scope="row" role="rowheader">${content}</th>`;
}

/** Says how many items a list leaves out; nothing when it is complete. */
export function andMore(more: number, item: string, of?: string): Content {
  return (
    more > 0 &&
    html`<p class="more">and ${count(more, `more ${item}`)}${of !== undefined && ` of ${of}`}, in report.json</p>`
  );
}

/** A table that scrolls sideways where the page is too narrow for it. */
export function plainTable(columns: readonly Column[], rows: Content, look?: string): Markup {
  return html`<div class="scroll"><table class="plain${look !== undefined && ` ${look}`}" role="table">
${tableHead(columns)}
<tbody role="rowgroup">${rows}</tbody></table></div>`;
}
