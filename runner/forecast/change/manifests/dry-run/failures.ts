/** Tells the API server's refusals from its other errors, and takes the manifest's values out of its words. */
import { truncated } from "../../../../core/index.ts";
import { apiGroupOf, objectAddress } from "../../../../kubernetes-model/index.ts";
import { inFewWords, type KubernetesFailure } from "../../../../platform/index.ts";
import type { Change } from "../changes.ts";
import { isRecord } from "../parse.ts";
import type { ManifestObject } from "../shapes.ts";
import { textAt, valueAt } from "../values.ts";
import { dottedPath, unknownFieldsIn } from "./requests.ts";

const maxReasonLength = 400;

/** Why this error says nothing about the object, as a clause; undefined if it is a refusal. */
export function whyInconclusive(failure: KubernetesFailure): string | undefined {
  const { status, said } = failure;
  if (status === 0) return `the API server did not answer (${inFewWords(failure)})`;
  const webhook = /webhook "([^"]+)"/.exec(said)?.[1];
  if (said.includes("denied the request")) return undefined;
  if (said.includes("does not support dry run")) return `the webhook ${webhook} does not support dry runs`;
  if (said.includes("failed calling webhook")) return `the webhook ${webhook} could not be called`;
  if (said.includes("attempting to grant RBAC permissions"))
    return "these credentials may not grant rights that they lack";
  if (status === 403 && /User "[^"]*" cannot /.test(said)) return "these credentials lack a right";
  return [400, 403, 404, 413, 422].includes(status) ? undefined : `the API server answered ${inFewWords(failure)}`;
}

/** The kinds that admission consults. The last word of each is how a refusal refers to it. */
const consulted = /^(Namespace|ResourceQuota|(Cluster)?Role|ServiceAccount|\w+Class|\w+Policy(Binding)?)$/;

/**
 * A dry run sees the cluster without the rest of the change, so a refusal that rests on another changed object may not
 * happen in the real apply.
 *
 * @param said the API server's message
 * @returns that other object
 */
export function prerequisiteOf(change: Change, said: string, changes: readonly Change[]): string | undefined {
  const words = new Set(said.split(/[^\w.-]+/));
  const isCited = ({ kind, namespace, name }: Change): boolean =>
    consulted.test(kind) &&
    ["", change.namespace].includes(namespace) &&
    words.has(name) &&
    said.toLowerCase().includes(/[A-Z][a-z]*$/.exec(kind)![0].toLowerCase());
  const definesIt = ({ kind, next }: Change): boolean =>
    kind === "CustomResourceDefinition" &&
    textAt(next, "spec.group") === apiGroupOf(change.next!.apiVersion) &&
    textAt(next, "spec.names.kind") === change.kind;
  const found = changes.find(
    (other) =>
      other !== change &&
      !(other.previous && other.next && other.paths.length === 0) &&
      (definesIt(other) || isCited(other)),
  );
  return found && objectAddress(found);
}

/** What is wrong with the object, and the first field concerned, which is empty if the API server names none. */
export function describeRefusal(failure: KubernetesFailure, object: ManifestObject): { path: string; reason: string } {
  const unknown = unknownFieldsIn(failure);
  if (unknown.length > 0) return { path: unknown[0]!, reason: `its kind has no field ${unknown.join(" or ")}` };
  const causes = failure.causes.filter(({ field }) => field && field !== "<nil>");
  const texts =
    causes.length > 0
      ? causes.map(({ field, message = "" }) => `${field}: ${withoutValue(message)}`)
      : [withoutValue(failure.said.replace(/^[\w.]+ "[^"]*" is (forbidden|invalid): /, ""))];
  const text = withoutSecrets(texts.join("; "), object).replace(/\.$/, "");
  return {
    path: dottedPath(causes[0]?.field ?? ""),
    reason: `the dry run failed with: ${truncated(text.replaceAll(/\s+/g, " ").trim(), maxReasonLength)}`,
  };
}

/** Validation quotes the value, which may be a whole pod template, or follows its message with a diff. */
function withoutValue(message: string): string {
  const opening = /(Invalid|Unsupported|Duplicate) value: /.exec(message);
  if (!opening) return message.startsWith("Forbidden: ") ? message.split("\n", 1)[0]! : message;
  const rest = message.slice(opening.index + opening[0].length);
  let depth = 0;
  for (const { 0: token, index } of rest.matchAll(/"(?:[^"\\]|\\.)*"|[[{(]|[\]})]|: /g)) {
    if (token === ": " && depth === 0) return `${opening[1]} value${rest.slice(index)}`;
    if (token.length === 1) depth += "[{(".includes(token) ? 1 : -1;
  }
  return `${opening[1]} value`;
}

/** A shorter value occurs inside other words by chance, so it only counts as a word of its own. */
const minSecretLength = 6;

/** A webhook words its own message, and may quote anything. */
function withoutSecrets(text: string, object: ManifestObject): string {
  const valuesOf = (key: string): string[] => Object.values(valueAt(object, key) ?? {}).map(String);
  const encoded = object.kind === "Secret" ? valuesOf("data") : [];
  const plain = [...valuesOf("stringData"), ...encoded.map((one) => Buffer.from(one, "base64").toString())];
  const { name, namespace } = object.metadata;
  // A variable such as REPLICAS=3 would hide the figures of a quota's message.
  const variables = variablesIn(object).filter((value) => !/^(?:\d{1,3}|true|false)$/.test(value));
  const patternOf = (value: string): string | RegExp =>
    value.length < minSecretLength ? new RegExp(`(?<![\\w-])${RegExp.escape(value)}(?![\\w-])`, "g") : value;
  return [...encoded, ...plain, ...plain.map((one) => Buffer.from(one).toString("base64")), ...variables]
    .filter((value) => value !== "" && value !== name && value !== namespace)
    .sort((a, b) => b.length - a.length)
    .reduce((rest, value) => rest.replaceAll(patternOf(value), "(hidden)"), text);
}

function variablesIn(value: unknown): string[] {
  if (!isRecord(value)) return [];
  return Object.entries(value).flatMap(([key, child]) =>
    key === "env" && Array.isArray(child) ? child.map((one) => textAt(one, "value")) : variablesIn(child),
  );
}
