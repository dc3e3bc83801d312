// What `firedrill explain` says about each kind and drill, as the Markdown pages of docs/reference/.
import { dirname, relative } from "node:path";
import { byGroup, catalogueEntries, type CatalogueEntry } from "../cli/reference/catalogue.ts";
import { usageOf } from "../cli/reference/drill-usage.ts";
import { faultPage, groupKeys, permissionRows, probePage, type Page } from "../cli/reference/explanation.ts";
import { manualPath } from "../cli/terminal/manual.ts";
import { loadKinds, type Kinds, type Permissions } from "../runner/kinds/index.ts";
import type { Key } from "../scenarios/keys.ts";

/** The text of each page, by its path from the root. */
export async function referencePages(): Promise<Record<string, string>> {
  const kinds = await loadKinds();
  const faults = Object.keys(kinds.faults)
    .sort()
    .map((name) => faultPage(kinds, name));
  const probes = Object.keys(kinds.probes)
    .sort()
    .map((name) => probePage(kinds, name));
  return {
    "docs/reference/drills.md": await cataloguePage(kinds),
    "docs/reference/faults.md": reference("faults", faults),
    "docs/reference/probes.md": reference("probes", probes),
  };
}

async function cataloguePage(kinds: Kinds): Promise<string> {
  const row = async ({ name, title, tags, lab }: CatalogueEntry): Promise<string[]> => {
    const { needs, set } = await usageOf(name, kinds);
    const parameters = set.map((one) => `\`${one.split("=")[0]}\``).join(", ");
    return [
      `[\`${name}\`](../../scenarios/catalogue/${name}.yaml)`,
      title,
      needs,
      parameters,
      lab === "none" ? "no" : "yes",
      tags.join(", "),
    ];
  };
  const groups = byGroup(await catalogueEntries()).map(async ([{ title, page }, entries]) => [
    `## ${title}`,
    `See [the guide](${relative(`${dirname(import.meta.dirname)}/docs/reference`, manualPath(page))}).`,
    table(["drill", "what it does", "needs", "set", "lab", "tags"], await Promise.all(entries.map(row))),
  ]);
  return `${[
    "<!-- Generated from the catalogue. Don't edit it: run `npm run reference`. -->",
    "# All drills",
    "`firedrill list drills postgres` searches the built-in drills for a word. Add `--tag` to filter them by a tag, or `--fits` to see which ones your platform can run. Add `--all` to include the last two groups on this page, which are written for [the lab](lab.md) and for `firedrill survey`. `firedrill explain <drill>` prints a drill's parameters, faults and SLOs, and the command that runs it.",
    'The column *needs* lists the sections that your [environment file](environments.md) must have. Some drills run on several platforms. For example, "`aws`, `etcd`; on hosts, `etcd`, `reach`" means that you need `aws` and `etcd` on AWS, but `etcd` and `reach` on plain hosts.',
    "The column *set* lists the parameters to give with `--set`, and *lab* says whether the lab can run the drill. The tag `gray` marks a gray failure, in which the target keeps running but works badly.",
    ...(await Promise.all(groups)).flat(),
  ].join("\n\n")}\n`;
}

function reference(title: "faults" | "probes", pages: readonly Page[]): string {
  // A response describes its common keys differently, so they are listed with its own.
  const ordinary = pages.filter(({ what }) => what !== "response").map(groupKeys);
  // The defaults are each kind's own.
  const common = unique(ordinary.flatMap((keys) => keys.common)).map((key) =>
    key.name.includes(".") ? key : { ...key, default: undefined },
  );
  return `${[
    "<!-- Generated from the schemas. Don't edit it: run `npm run reference`. -->",
    `# All ${title}`,
    `\`firedrill explain <kind>\` prints a section of this page in a terminal. For an introduction, see [the guide to ${title}](${title.slice(0, -1)}-behaviour.md). The [glossary](glossary.md) explains terms such as observer, opt-in and watchdog.`,
    "Some keys and platforms need more permissions than are listed here. `firedrill permissions <drill>` prints all that a drill needs.",
    table(
      ["kind", "what it does"],
      pages.map(({ name, kind }) => [`[\`${name}\`](#${name})`, kind.summary]),
    ),
    "## Common keys",
    keyTable(common),
    "## Keys of select",
    keyTable(unique(pages.flatMap((page) => groupKeys(page).select))),
    ...pages.flatMap(section),
  ].join("\n\n")}\n`;
}

function section(page: Page): string[] {
  const { name, kind, what, undo = "", example } = page;
  const { own, common, select } = groupKeys(page);
  const conditional = "inject" in kind ? (kind.conditionalPermissions ?? []) : [];
  return [
    `## ${name}`,
    prose([`It ${kind.summary}.`, kind.description].filter(Boolean).join(" ")),
    prose(undo),
    (kind.notes ?? []).map((note) => `- ${prose(note)}`).join("\n"),
    ...(what === "response"
      ? [keyTable([...own, ...common])]
      : [keyTable(own), keyNames("[Common keys](#common-keys)", common)]),
    keyNames("[Keys of select](#keys-of-select)", select),
    permissions("Permissions", kind.permissions),
    ...conditional.map((one) => permissions(`Permissions for ${one.neededFor}`, one)),
    `\`\`\`yaml\n${example}\`\`\``,
  ].filter((part) => part !== "");
}

const unique = (keys: readonly Key[]): Key[] => [...new Map(keys.map((key) => [key.name, key])).values()];

function keyNames(title: string, keys: readonly Key[]): string {
  const names = keys
    .filter(({ name }) => !name.includes("."))
    .map((key) => `\`${key.name}\`${key.default === undefined ? "" : ` (default \`${key.default}\`)`}`);
  return names.length === 0 ? "" : `${title}: ${names.join(", ")}.`;
}

function keyTable(keys: readonly Key[]): string {
  const defaultOf = (key: Key): string =>
    key.required ? "required" : key.default === undefined ? "" : `\`${key.default}\``;
  const rows = keys.map((key) => [`\`${key.name}\``, key.type, defaultOf(key), key.description]);
  return rows.length === 0 ? "" : table(["key", "type", "default", "meaning"], rows);
}

function permissions(title: string, needed: Permissions): string {
  const items = permissionRows(needed).flatMap(([where, rule]) =>
    rule === undefined ? [] : [`${where ? `\n- ${where}:` : ";"} \`${rule}\``],
  );
  return items.length === 0 ? "" : `${prose(title)}:\n${items.join("")}`;
}

function table(header: readonly string[], rows: readonly (readonly string[])[]): string {
  return [header, header.map(() => "---"), ...rows]
    .map((cells) => `| ${cells.map((cell) => prose(cell).replaceAll("|", "\\|")).join(" | ")} |`)
    .join("\n");
}

/** Escapes what Markdown would take for a tag or for emphasis, except in code. */
function prose(text: string): string {
  return text.replaceAll(/`[^`]*`|[<*]/g, (found) => (found.length === 1 ? `\\${found}` : found));
}
