import { isAscii } from "node:buffer";
import { stripVTControlCharacters } from "node:util";
import { quoted } from "../../../scenarios/shell.ts";
import { ExpectedError } from "../../core/index.ts";
import type { Change, ChangeFile } from "./change.ts";
import { checkDocumentSizes } from "./manifests/documents.ts";

const makePlan = "tofu plan -out plan.out && tofu show -json plan.out > plan.json (or the same with terraform)";

/** Text that is given for a plan by mistake. Each pattern starts a line, so none matches a text inside a manifest. */
const mistakes: readonly [RegExp, string][] = [
  [/^\{"@level":/m, "the log that plan -json prints"],
  [
    /^(?:(?:Terraform|OpenTofu) (?:will perform|used the selected)|Plan: \d+ to |No changes\. |Changes to Outputs:)/m,
    "a plan as text",
  ],
  [/^(?:(?:resource|data|module|variable|provider|output) +"[^\n]*|(?:terraform|locals) *)\{/m, "Terraform source"],
];

/**
 * Tells a plan from manifests by its content.
 *
 * @returns undefined if it has nothing but comments and separators
 * @throws ExpectedError with the command that makes the right input. It never quotes the content, which may be secret.
 */
export function recognize(name: string, bytes: Buffer): Change["plans"][number] | ChangeFile | undefined {
  const text = decode(name, bytes);
  const json = jsonIn(text);
  const value = json === undefined ? undefined : parsed(json);
  if (value) return isPlan(name, value) ? { name, plan: value } : manifests(name, text);
  if (!/^[^\S\n]*(?!---|\.\.\.)[^\s#]|^--- +[^\s#]/m.test(text)) return undefined;
  const plain = stripVTControlCharacters(text);
  const mistake = mistakes.find(([pattern]) => pattern.test(plain));
  if (mistake) throw notAPlan(name, mistake[1]);
  // Jsonnet renders manifests as JSON documents with separators.
  if (json !== undefined && !/^---/m.test(json))
    throw new ExpectedError(
      `${name} is not one complete JSON document: it may be cut off, or mixed with other output. Write it again; for a plan: ${makePlan}`,
    );
  return manifests(name, text.replaceAll(/\r(?!\n)/g, "\n"));
}

function manifests(name: string, text: string): ChangeFile {
  checkDocumentSizes(name, text);
  return { name, text };
}

function notAPlan(name: string, what: string): ExpectedError {
  return new ExpectedError(`${name} is ${what}; give a plan as JSON: ${makePlan}`);
}

function decode(name: string, bytes: Buffer): string {
  const magic = bytes.toString("hex", 0, 4);
  if (magic === "504b0304") {
    const file = name.includes(" ") ? "plan.out" : quoted(name);
    throw new ExpectedError(
      `${name} is a binary plan; convert it: tofu show -json ${file} > plan.json (or the same with terraform)`,
    );
  }
  if (magic.startsWith("1f8b"))
    throw new ExpectedError(
      `${name} is compressed; unpack it with gunzip, or if it is a chart, render it with helm template`,
    );
  // A plain copy, which is much quicker for a large plan.
  if (isAscii(bytes)) return bytes.toString("latin1");
  // Windows PowerShell redirects output as UTF-16.
  const encoding = { fffe: "utf-16le", feff: "utf-16be" }[magic.slice(0, 4)] ?? "utf-8";
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch (error) {
    throw new ExpectedError(`${name} is not UTF-8 text; save it as UTF-8`, undefined, { cause: error });
  }
}

/** The wrappers of setup-terraform and setup-opentofu print the command before its output, and workflow commands after. */
function jsonIn(text: string): string | undefined {
  const body = text.startsWith("[command]") ? text.slice(text.indexOf("\n") + 1) : text;
  if (!/^\s*\{\s*(?:["}]|$)/.test(body)) return /^\{"format_version":/m.test(body) ? body : undefined;
  const end = body.indexOf("\n::");
  return end === -1 ? body : body.slice(0, end) + body.slice(end).replaceAll(/\n::[^\n]*/g, "");
}

function parsed(json: string): object | undefined {
  try {
    return JSON.parse(json) as object;
  } catch (error) {
    // Its message quotes the input.
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

function isPlan(name: string, value: object): boolean {
  const has = (...keys: string[]): boolean => keys.some((key) => key in value);
  if (has("planned_values", "resource_changes")) return true;
  if (has("apiVersion", "kind")) return false;
  if (has("encrypted_data")) throw notAPlan(name, "an encrypted plan or state file");
  if (has("lineage", "format_version", "terraform_version")) throw notAPlan(name, "a state file, which has no changes");
  if (has("@level")) throw notAPlan(name, mistakes[0]![1]);
  if (has("resource", "module")) throw notAPlan(name, "Terraform source");
  if (has("seenAt"))
    throw new ExpectedError(`${name} is a snapshot or a forecast, not a change; give a snapshot with --from`);
  throw notAPlan(name, "neither a plan nor a manifest");
}
