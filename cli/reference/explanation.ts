import { wrapped } from "../../reports/terminal/columns.ts";
import type { Environment } from "../../runner/environment/index.ts";
import {
  drillWithFault,
  drillWithProbe,
  undoMs,
  type Fault,
  type Kinds,
  type Permissions,
  type Probe,
  type RbacRule,
} from "../../runner/kinds/index.ts";
import { formatDuration } from "../../scenarios/duration.ts";
import { fileJsonSchema } from "../../scenarios/json-schema.ts";
import { keysOf, type Key } from "../../scenarios/keys.ts";
import { faultSchema, probeSchema } from "../../scenarios/schema.ts";

/** Two pages if a fault and a probe share the name, none if neither has it. */
export function explanationsOf(kinds: Kinds, name: string, columns: number, environment?: Environment): string[] {
  return [
    ...(Object.hasOwn(kinds.faults, name) ? [page(faultPage(kinds, name), columns)] : []),
    ...(Object.hasOwn(kinds.probes, name) ? [page(probePage(kinds, name, environment), columns)] : []),
  ];
}

export function faultPage(kinds: Kinds, name: string): Page {
  const fault = kinds.faults[name]!;
  // A kill has no undo, and only such faults can hit one target after another.
  const without = fault.undo ? "rolling" : "for";
  const keys = keysOf(fileJsonSchema(faultSchema(fault), name)).filter(
    (key) => !["id", "kind", without].includes(key.name),
  );
  return {
    name,
    kind: fault,
    what: fault.responds ? "response" : "fault",
    undo: undoOf(fault),
    keys,
    example: drillWithFault(kinds, name),
  };
}

export function probePage(kinds: Kinds, name: string, environment?: Environment): Page {
  const probe = kinds.probes[name]!;
  const { everyMs, timeoutMs } = probe.defaults;
  const defaults: Readonly<Record<string, string>> = {
    every: formatDuration(everyMs),
    timeout: formatDuration(timeoutMs),
  };
  const keys = keysOf(fileJsonSchema(probeSchema(probe), name))
    .filter((key) => key.name !== "kind")
    .map((key) => ({ ...key, default: defaults[key.name] ?? key.default }));
  return { name, kind: probe, what: "probe", undo: undefined, keys, example: drillWithProbe(kinds, name, environment) };
}

export interface Page {
  readonly name: string;
  readonly kind: Fault | Probe;
  readonly what: "fault" | "response" | "probe";
  readonly undo: string | undefined;
  readonly keys: readonly Key[];
  readonly example: string;
}

/** A kind's own keys, those that it shares with other kinds, and those under `select`. */
export function groupKeys({ kind, keys }: Pick<Page, "kind" | "keys">): Record<"own" | "common" | "select", Key[]> {
  const own = keys.filter((key) => key.name.split(".")[0]! in kind.schema.shape);
  const common = keys.filter((key) => !own.includes(key) && !key.name.startsWith("select"));
  const select = keys
    .filter((key) => key.name.startsWith("select."))
    .map((key) => ({ ...key, name: key.name.replace("select.", "") }));
  return { own, common, select };
}

function page({ name, kind, what, undo, keys, example }: Page, columns: number): string {
  const { own, common, select } = groupKeys({ kind, keys });
  const parts: [title: string, lines: readonly string[]][] = [
    [
      `${name} (${what})`,
      [`It ${kind.summary}.`, kind.description, undo].flatMap((text) =>
        text === undefined ? [] : fitted([[text]], columns),
      ),
    ],
    ["Notes", (kind.notes ?? []).flatMap((note) => fitted([["-", note]], columns))],
    // The keys that faults share are longer than most faults' own pages.
    ["Keys", (what === "probe" ? [...own, ...common] : own).flatMap((key) => keyLines(key, columns))],
    [
      "Common keys (described by: firedrill explain drill)",
      what === "probe" ? [] : fitted([[common.map((key) => key.name).join(", ")]], columns),
    ],
    [
      "Keys of select (see firedrill explain drill.faults.select)",
      select.length === 0 ? [] : fitted([[select.map((key) => key.name).join(", ")]], columns),
    ],
    [
      "Permissions (for a whole drill: firedrill permissions <file>)",
      fitted(permissionRows(kind.permissions), columns),
    ],
    ...("inject" in kind ? (kind.conditionalPermissions ?? []) : []).map((one): [string, string[]] => [
      `Permissions for ${one.neededFor}`,
      fitted(permissionRows(one), columns),
    ]),
  ];
  return `${sections(parts)}Example (save it as a file, then: firedrill plan <file>)\n\n${example}`;
}

/** Sections without lines are left out. */
export function sections(parts: readonly (readonly [title: string, lines: readonly string[]])[]): string {
  return parts
    .filter(([, lines]) => lines.length > 0)
    .map(([title, lines]) => `${title}\n${lines.map((line) => `  ${line}\n`).join("")}\n`)
    .join("");
}

function undoOf(fault: Fault): string {
  if (!fault.undo) return "Not undone: the platform has to recover by itself.";
  const varies = typeof fault.timeouts?.undoMs === "function" ? " with default settings" : "";
  return `Undone by ${fault.undoneBy}. The undo is tried for up to ${formatDuration(undoMs(fault))}${varies}, unless recovery.undoTimeout sets another limit.`;
}

export function keyLines(
  { name, type, required, default: value, description = "" }: Partial<Key>,
  columns: number,
): string[] {
  const asides = [type, required && "required", value !== undefined && `default ${value}`].filter(Boolean).join("; ");
  return [
    ...fitted([[`${name}${asides && ` (${asides})`}`]], columns),
    ...fitted(description ? [[description]] : [], columns - 4).map((line) => `    ${line}`),
  ];
}

export function permissionRows({ iam, rbac = [], optionalRbac = [], eitherPlatform }: Permissions): string[][] {
  if (iam.length + rbac.length + optionalRbac.length === 0) return [["none"]];
  const alternative = iam.length > 0 ? "or Kubernetes" : "with Kubernetes";
  return [
    ...(iam.length > 0 ? [["AWS", iam.join(", ")]] : []),
    ...granted(rbac).map((rule, index) => [index > 0 ? "" : eitherPlatform ? alternative : "Kubernetes", rule]),
    ...granted(optionalRbac).map((rule, index) => [index > 0 ? "" : "optional", rule]),
  ];
}

/** `get, list: namespaces, pods`: resources with the same verbs together, as kubectl names them. */
function granted(rules: readonly RbacRule[]): string[] {
  const each = rules.flatMap(({ apiGroups: [group], resources, verbs }) =>
    resources.map((resource) => ({ resource: group ? `${resource}.${group}` : resource, verbs })),
  );
  const verbsOf = (resource: string): string =>
    [...new Set(each.filter((one) => one.resource === resource).flatMap(({ verbs }) => verbs))].toSorted().join(", ");
  const byVerbs = Map.groupBy(new Set(each.map(({ resource }) => resource)), verbsOf);
  return [...byVerbs].map(([verbs, resources]) => `${verbs}: ${resources.join(", ")}`);
}

export function fitted(rows: readonly (readonly string[])[], columns: number): string[] {
  return wrapped(rows, columns - 2).flat();
}
