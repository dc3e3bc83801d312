import { listed, matchesPattern, matchesPatterns, type Inventory, type PlannedFault } from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import { affectedBy, type AffectedResource } from "./affected-resources.ts";
import { optInCommands } from "./opt-in-commands.ts";

type TargetPolicy = Pick<Environment, "optIn" | "deny" | "name">;

/** Whether the pods on machines have to be known before one of these may be hit. */
export function asksForPods({ optIn, deny, kubernetes }: Pick<Environment, "optIn" | "deny" | "kubernetes">): boolean {
  return kubernetes !== undefined && (deny !== undefined || optIn?.labels !== undefined);
}

/** What a fault touches that this environment doesn't allow, or that can't be checked. */
export function targetPolicyRefusals(
  fault: PlannedFault,
  environment: Environment,
  inventory: Inventory,
  who = `fault ${fault.id} would hit`,
): string[] {
  const { optIn, deny } = environment;
  if (!optIn && !deny) return [];
  const { things, opaque } = affectedBy(fault, inventory, environment.aws !== undefined);
  if (things.length === 0)
    return [
      `fault ${fault.id} does not report what it would hit, but environment ${environment.name} restricts what may be hit; use another kind of fault`,
    ];
  const bad = new Map<string, string[]>();
  const add = (reason: string | undefined, thing: Pick<AffectedResource, "says">): void => {
    if (reason !== undefined) bad.set(reason, [...(bad.get(reason) ?? []), thing.says]);
  };
  for (const thing of things) {
    add(whyDenied(thing, environment), thing);
    add(whyOptInUnknown(thing, environment), thing);
  }
  if (asksForPods(environment))
    for (const machine of opaque)
      add("and the pods running there are unknown; try again when the Kubernetes API answers", { says: machine });
  const unmarked = Map.groupBy(
    things.filter((thing) => lacksOptIn(thing, environment)),
    marksOf,
  );
  for (const [what, those] of unmarked) {
    const asked = Object.entries(optIn![what]!)
      .map(([key, value]) => `${key}: ${value}`)
      .join(", ");
    const commands = optInCommands(those, environment, inventory);
    const reason = `without the opt-in that environment ${environment.name} asks for (optIn.${what} ${asked}); select those that have it, or opt these in${commands.length === 0 ? "" : `: ${commands.join(" && ")}`}`;
    for (const thing of those) add(reason, thing);
  }
  return [...bad].map(([reason, what]) => `${who} ${listed(what, 3)}, ${reason}`);
}

/** The commands that opt a fault's targets in; empty if they already are, or no command can do it. */
export function optInCommandsFor(fault: PlannedFault, environment: Environment, inventory: Inventory): string[] {
  const { things } = affectedBy(fault, inventory, environment.aws !== undefined);
  return optInCommands(
    things.filter((thing) => lacksOptIn(thing, environment)),
    environment,
    inventory,
  );
}

function whyDenied(thing: AffectedResource, { deny, name }: TargetPolicy): string | undefined {
  if (!deny) return undefined;
  const rule = (text: string): string => `which environment ${name} denies (deny.${text}); select others`;
  const isOfAws = hasTags(thing);
  const byName = deny.names?.find((one) => thing.names.some((own) => matchesPattern(own, one)));
  if (byName !== undefined) return rule(`names: ${byName}`);
  if (deny.names && thing.names.length === 0) return unknown("whose name is", "deny.names");
  if (isOfAws) return byMarks("tags", deny.tags, [thing.marks], rule);
  const isPlaced = thing.kind === "pod" || thing.kind === "workload";
  if (isPlaced && deny.namespaces) {
    const { namespace } = thing;
    if (namespace === undefined) return unknown("whose namespace is", "deny.namespaces");
    const byNamespace = deny.namespaces.find((one) => matchesPattern(namespace, one));
    if (byNamespace !== undefined) return rule(`namespaces: ${byNamespace}`);
  }
  return byMarks("labels", deny.labels, [thing.marks, ...(isPlaced ? [thing.namespaceLabels] : [])], rule);
}

function byMarks(
  what: "tags" | "labels",
  rules: Readonly<Record<string, string | string[]>> | undefined,
  sources: readonly AffectedResource["marks"][],
  rule: (text: string) => string,
): string | undefined {
  if (!rules) return undefined;
  for (const marks of sources) {
    for (const [key, values] of Object.entries(rules)) {
      const hit = [values].flat().find((value) => marks !== undefined && matchesPatterns(marks, { [key]: value }));
      if (hit !== undefined) return rule(`${what} ${key}: ${hit}`);
    }
  }
  return sources.includes(undefined) ? unknown(`whose ${what} are`, `deny.${what}`) : undefined;
}

/** Whatever goes down with an opted-in target is covered by it, except pods if labels are required. */
function needsOptIn({ kind, because }: AffectedResource, { optIn }: TargetPolicy): boolean {
  return (
    optIn !== undefined &&
    (because === undefined || (kind === "pod" && because === "instance" && optIn.labels !== undefined))
  );
}

function whyOptInUnknown(thing: AffectedResource, environment: TargetPolicy): string | undefined {
  if (!needsOptIn(thing, environment)) return undefined;
  const what = marksOf(thing);
  if (!environment.optIn![what])
    return `and environment ${environment.name} asks for an opt-in that only ${what === "tags" ? "Kubernetes labels" : "AWS tags"} can give; add optIn.${what}`;
  return thing.marks === undefined && !isMarked(thing, environment)
    ? unknown(`whose ${what} are`, `optIn.${what}`)
    : undefined;
}

function lacksOptIn(thing: AffectedResource, environment: TargetPolicy): boolean {
  return (
    needsOptIn(thing, environment) &&
    environment.optIn![marksOf(thing)] !== undefined &&
    thing.marks !== undefined &&
    !isMarked(thing, environment)
  );
}

function isMarked({ kind, marks, namespaceLabels }: AffectedResource, { optIn }: TargetPolicy): boolean {
  const asked = optIn![marksOf({ kind })]!;
  return [marks, namespaceLabels].some((own) => own !== undefined && matchesPatterns(own, asked));
}

const marksOf = (thing: Pick<AffectedResource, "kind">): "tags" | "labels" => (hasTags(thing) ? "tags" : "labels");

function unknown(what: string, asksFor: string): string {
  return `${what} not known, and the environment file depends on it (${asksFor}); look again: firedrill plan`;
}

/** Everything else has labels. */
function hasTags({ kind }: Pick<AffectedResource, "kind">): boolean {
  return kind === "instance" || kind === "process" || kind === "member" || kind === "group" || kind === "load-balancer";
}
