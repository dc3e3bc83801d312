// An entry of `deny` that can match nothing protects nothing, and nothing else would ever show that.
import { pathText, type Path } from "../../scenarios/yaml-tree.ts";
import type { Environment } from "./environment.ts";

/** A mistake in an environment file, with the place where it is. */
interface DenyProblem {
  readonly path: Path;
  readonly message: string;
}

/** Each pattern finds the first character that such an entry can't have. */
const forbidden = {
  name: /[^\p{L}\p{N}\p{M}*._:/@+=-]/u,
  namespace: /[^a-z\d*-]/,
  label: /[^\w*.:/@+=-]/,
  labelKey: /[^\w./-]/,
  // AWS allows single spaces inside a tag.
  tag: /^ | $|(?<= ) |[^\p{L}\p{N}\p{M} *._:/@+=-]/u,
  tagKey: /^ | $|(?<= ) |[^\p{L}\p{N}\p{M} ._:/@+=-]/u,
};

/** How `kubectl` lets people spell the kinds of workloads. `deny` only matches the full name in the singular. */
const spellings = {
  deployment: /^(?:deploy|deployments?)(?:\.apps)?$/i,
  statefulset: /^(?:sts|statefulsets?)(?:\.apps)?$/i,
  daemonset: /^(?:ds|daemonsets?)(?:\.apps)?$/i,
  replicaset: /^(?:rs|replicasets?)(?:\.apps)?$/i,
  cronjob: /^(?:cj|cronjobs?)(?:\.batch)?$/i,
  job: /^jobs?(?:\.batch)?$/i,
};

/** Pods and nodes are matched by their bare names. */
const bareKinds = /^(?:po|pods?|no|nodes?)$/i;

/**
 * The entries of `deny` that can't be a name, a label or a tag. They refuse drills, but don't make the file unreadable,
 * because `stop` and `recover` still need it.
 */
export function denyProblems({ deny = {} }: Pick<Environment, "deny">): DenyProblem[] {
  const { names = [], namespaces = [], labels = {}, tags = {} } = deny;
  const found = (path: Path, text: string, why: string | undefined): DenyProblem[] =>
    why === undefined
      ? []
      : [{ path, message: `${pathText(path)} has ${JSON.stringify(text)}, which protects nothing: ${why}` }];
  const ofMarks = (what: "label" | "tag", marks: Readonly<Record<string, string | string[]>>): DenyProblem[] =>
    Object.entries(marks).flatMap(([key, values]) => {
      const path = ["deny", `${what}s`, key];
      return [
        ...found(path, key, whyNot(`${what}Key`, key)),
        ...[values].flat().flatMap((value) => found(path, value, whyNot(what, value))),
      ];
    });
  return [
    ...names.flatMap((name, at) => found(["deny", "names", at], name, whyNot("name", name) ?? misspeltKind(name))),
    ...namespaces.flatMap((name, at) => found(["deny", "namespaces", at], name, whyNot("namespace", name))),
    ...ofMarks("label", labels),
    ...ofMarks("tag", tags),
  ];
}

function whyNot(what: keyof typeof forbidden, text: string): string | undefined {
  // Full-width letters and ligatures look like the plain ones, and differ from them.
  const character = forbidden[what].exec(text)?.[0] ?? [...text].find((one) => one !== one.normalize("NFKC"));
  if (character === undefined) return undefined;
  const code = `U+${character.codePointAt(0)!.toString(16).toUpperCase().padStart(4, "0")}`;
  const shown = character === " " ? "a space" : /[!-~]/.test(character) ? `"${character}"` : `the character ${code}`;
  if (what === "labelKey" || what === "tagKey") return `a key can't have ${shown} there; type the key in full`;
  return `it has ${shown} in it; give each ${what === "name" || what === "namespace" ? what : "value"} as its own entry, as in [one, other], and write * for any character that really belongs to it`;
}

function misspeltKind(name: string): string | undefined {
  const [, kind, rest] = /^([^/]+)\/(.+)$/.exec(name) ?? [];
  if (kind === undefined) return undefined;
  if (bareKinds.test(kind)) return `pods and nodes are matched by their names alone; write ${rest}`;
  const [proper = kind] = Object.entries(spellings).find(([, pattern]) => pattern.test(kind)) ?? [];
  return proper === kind ? undefined : `the kind has to be spelt ${proper}; write ${proper}/${rest}`;
}
