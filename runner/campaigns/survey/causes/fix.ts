/** Builds the kubectl commands of a fix, and the same changes as lines for a manifest. */
import { Document, visit } from "yaml";
import { parseRef } from "../../../core/index.ts";
import { heldBack, strategyOf } from "../../../kubernetes-model/index.ts";
import {
  kubectl,
  ownershipOf,
  type KubernetesObject,
  type V1Container,
  type V1Probe,
} from "../../../platform/index.ts";
import type { Fix } from "./cause.ts";
import type { Configuration } from "./configuration.ts";

export const noFix: Fix = { commands: [] };

export function command({ environment, namespace }: Configuration, ...words: string[]): string {
  return kubectl(environment, "-n", namespace, ...words);
}

/** A change of an object's spec, in which null removes a key. */
export interface Patch {
  /** `deployment/checkout` */
  readonly ref: string;
  readonly spec: object;
  /** `merge` replaces lists as a whole. `strategic` finds a container by its name, and leaves the others alone. */
  readonly type: "merge" | "strategic";
}

export function mergePatch(ref: string, spec: object): Patch {
  return { ref, spec, type: "merge" };
}

/** A patch, or a command that no manifest can express. */
export type Step = Patch | string;

export function fixOf(configuration: Configuration, steps: readonly Step[]): Fix {
  const commandOf = ({ ref, spec, type }: Patch): string =>
    command(configuration, "patch", ref, ...(type === "merge" ? ["--type=merge"] : []), "-p", JSON.stringify({ spec }));
  const manifest = steps.flatMap((step) => (typeof step === "string" ? [] : { object: step.ref, yaml: yamlOf(step) }));
  return {
    commands: steps.map((step) => (typeof step === "string" ? step : commandOf(step))),
    ...(manifest.length > 0 && { manifest }),
  };
}

function yamlOf({ spec }: Patch): string {
  const document = new Document({ spec }, { aliasDuplicateObjects: false, version: "1.1" });
  visit(document, {
    Scalar(_key, scalar) {
      if (scalar.value === null) scalar.comment = " remove";
    },
  });
  return document.toString({ lineWidth: 0, directives: false });
}

/** Steps that change the workload, followed by a command that waits until its pods have the change. */
export function workloadFix(configuration: Configuration, ...steps: Step[]): Fix {
  const { object, ref } = configuration;
  if (!object?.spec) return noFix;
  const isManual = heldBack(strategyOf(parseRef(ref).kind, object.spec)) > 0;
  return isManual
    ? { ...fixOf(configuration, steps), needs: ["pod-restart"], ...managerOf(object) }
    : { ...fixOf(configuration, [...steps, command(configuration, "rollout", "status", ref)]), ...managerOf(object) };
}

/** New values for keys of a container, and of its pod. */
export interface ContainerChange {
  readonly container: object;
  readonly pod?: object;
  readonly needs?: Fix["needs"];
}

/** One patch for all changes, so that they take one rollout. */
export function containerFix(
  configuration: Configuration,
  { name }: V1Container,
  ...changes: (ContainerChange | undefined)[]
): Fix {
  const known = changes.filter((change) => change !== undefined);
  if (known.length === 0) return noFix;
  const list = configuration.template.containers.some((one) => one.name === name) ? "containers" : "initContainers";
  const changed: object = Object.assign({ name }, ...known.map(({ container }) => container));
  const spec = { template: { spec: Object.assign({}, ...known.map(({ pod }) => pod), { [list]: [changed] }) } };
  const fix = workloadFix(configuration, { ref: configuration.ref, spec, type: "strategic" });
  const needs = [...known.flatMap((change) => change.needs ?? []), ...(fix.needs ?? [])];
  return needs.length > 0 ? { ...fix, needs } : fix;
}

export type Handler = V1Probe & { readonly sleep?: object };

/** A probe or a hook may have only one handler, so a patch has to remove what the old one has beyond the new. */
export function replaceHandler(old: Handler | undefined, handler: Handler): object {
  const removed = (["exec", "httpGet", "tcpSocket", "grpc", "sleep"] as const).filter((key) => old?.[key]);
  return { ...Object.fromEntries(removed.map((key) => [key, null])), ...handler };
}

export function managerOf({ metadata }: KubernetesObject): Pick<Fix, "overwrittenBy"> {
  const { labels = {}, annotations = {} } = metadata ?? {};
  const isOfHelm = labels["app.kubernetes.io/managed-by"] === "Helm";
  const managers = [
    ["operator", ownershipOf(metadata, "").owners?.at(-1)],
    ["argocd", annotations["argocd.argoproj.io/tracking-id"]?.split(":")[0] ?? labels["argocd.argoproj.io/instance"]],
    ["flux", labels["kustomize.toolkit.fluxcd.io/name"]],
    ["helm", annotations["meta.helm.sh/release-name"] ?? (isOfHelm ? labels["app.kubernetes.io/instance"] : undefined)],
  ] as const;
  const [overwrittenBy] = managers.flatMap(([kind, name]) => (name === undefined ? [] : [{ kind, name }]));
  return overwrittenBy ? { overwrittenBy } : {};
}
