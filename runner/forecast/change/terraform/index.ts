/** Lays a Terraform or OpenTofu plan over a snapshot. */
import { placesOf, type Place } from "../../places.ts";
import { servicesOf } from "../../services.ts";
import type { Snapshot } from "../../snapshot.ts";
import type { Disruption, Edit, Overlay, Source, Unknown } from "../overlay.ts";
import { digestOf } from "../scope.ts";
import { Draft } from "./draft.ts";
import { at, fieldsOf, listOf, priorStateOf, resourcesOf, textOf, type Fields, type Resource } from "./plan.ts";
import { referencesOf } from "./references.ts";
import { applySteps } from "./resources.ts";
import { secretsOf, type Secrets } from "./secrets.ts";
import { settle } from "./settle.ts";
import { Step } from "./step.ts";

/**
 * Changes neither argument. No sensitive value of the plan gets into the result or an error.
 *
 * @param json the parsed output of `tofu show -json plan.out`
 * @throws ExpectedError if the plan has failed or is malformed
 */
export function overlayPlan(snapshot: Snapshot, json: unknown): Overlay {
  const plan = fieldsOf(json);
  const resources = resourcesOf(plan);
  const priorState = priorStateOf(plan);
  const draft = new Draft(snapshot);
  for (const { type, values } of priorState)
    if (type === "aws_subnet") draft.subnetZones.set(textOf(at(values, "id")), textOf(at(values, "availability_zone")));
  const context = { draft, references: referencesOf(plan, resources), secrets: secretsOf(plan, priorState) };
  const steps = resources.filter(({ action }) => action !== "none").map((resource) => new Step(resource, context));
  applySteps(steps, draft);
  const after = settle(draft);

  const servicesOn = [servicesByMachine(snapshot), joinedServices(after, draft)];
  const edits: Edit[] = [];
  const disruptions: Disruption[] = [];
  const sources = steps.map(sourceOf);
  const unknowns = omissionsOf(plan, resources, priorState, context.secrets, sources);
  for (const [index, step] of steps.entries()) {
    const source = sources[index]!;
    const { action } = step.resource;
    const found = new Set(step.services);
    for (const id of step.machines) for (const on of servicesOn) for (const service of on(id)) found.add(service);
    const services = [...found];
    for (const disruption of step.disruptions) disruptions.push({ source, ...disruption });
    for (const unknown of step.unknowns) unknowns.push({ source, services, ...unknown });
    const zoneMove = [...step.phrases.values()].at(-1)?.zoneMove;
    const isUnderstood =
      step.unknowns.length === 0 || step.phrases.size + step.disruptions.length + step.risks.length > 0;
    if (action && action !== "none" && isUnderstood)
      edits.push({
        source,
        action,
        description: describe(step),
        ...(zoneMove && { zoneMove }),
        services,
        resources: [...new Set(step.resources)],
        ...(isUnusedGroup(step, services) && { isStandalone: true }),
      });
  }
  return { after, edits, disruptions, unknowns, risks: steps.flatMap(({ risks }) => risks) };
}

function isUnusedGroup({ resource, resources: [name], draft }: Step, services: readonly string[]): boolean {
  return (
    resource.action === "create" &&
    services.length === 1 &&
    services[0] === `group/${name}` &&
    !draft.before.groups.some((one) => one.name === name)
  );
}

function sourceOf({ address, resource, changed, secrets }: Step): Source {
  const { action, before, after } = resource;
  const attributes = action === "create" ? Object.keys(after) : changed;
  const values = attributes.toSorted().map((one) => [one, secrets.mask([before[one], after[one]])]);
  return { address, ...(action && action !== "none" && { action }), digest: digestOf([action ?? null, values]) };
}

function describe({ phrases, changed, resource: { action, forcedBy } }: Step): string {
  const verb = action === "delete" ? "is destroyed" : `is ${action}d`;
  const parts = [...phrases.keys()];
  if (action !== "update" && ![...phrases.values()].some((one) => one.action === action))
    parts.unshift(forcedBy.length > 0 ? `${verb} to change its ${forcedBy.join(" and ")}` : verb);
  if (parts.length > 0) return parts.join(", and ");
  const attributes = new Set(changed.map((one) => (one === "tags_all" || one === "tag" ? "tags" : one)));
  return attributes.size === 0 ? "keeps its values" : `changes its ${[...attributes].join(", ")}`;
}

function servicesByMachine(snapshot: Snapshot): (id: string) => readonly string[] {
  const places = placesOf(snapshot);
  const byPlace = new Map<Place | undefined, string[]>(places.all.map((place) => [place, []]));
  for (const { id, replicas, besides = [] } of servicesOf(snapshot, places))
    for (const place of replicas.concat(...besides)) byPlace.get(place)?.push(id);
  return (id) => byPlace.get(places.byKey.get(id)) ?? [];
}

/** A plan can only add a machine to a group or a target group, which is quicker to find than all services. */
function joinedServices({ groups, targetGroups = [] }: Snapshot, draft: Draft): (id: string) => readonly string[] {
  const joined = new Map<string | undefined, string[]>();
  for (const { name, machines } of groups)
    if (!machines.some((id) => draft.isOccupied(id))) for (const id of machines) joined.set(id, [`group/${name}`]);
  for (const { name, targets = [] } of targetGroups)
    for (const { on } of targets) joined.set(on, (joined.get(on) ?? []).concat(`target-group/${name}`));
  return (id) => joined.get(id) ?? [];
}

/** What the plan leaves for later, and what it does besides changing resources. */
function omissionsOf(
  plan: Fields,
  resources: readonly Resource[],
  priorState: readonly Fields[],
  secrets: Secrets,
  sources: readonly Source[],
): Unknown[] {
  let digest: string | undefined;
  const unknown = (address: unknown, reason: Unknown["reason"]): Unknown => ({
    source: { address: secrets.redact(textOf(address)), digest: (digest ??= digestOf(sources)) },
    reason,
    attributes: [],
    services: [],
  });
  // OpenTofu doesn't write `complete`, but a whole plan lists every resource of the state, changed or not.
  const listed = new Set<unknown>(resources.map(({ address }) => address));
  const isPartial =
    plan.complete === false || priorState.some(({ mode, address }) => mode === "managed" && !listed.has(address));
  return [
    ...(isPartial
      ? [{ ...unknown("The plan", "undetermined"), detail: "it leaves out some resources, as with -target" }]
      : []),
    ...listOf(plan.deferred_changes).map((one) => unknown(at(one, "resource_change.address"), "known-after-apply")),
    ...listOf(plan.action_invocations).map((one) => unknown(at(one, "address"), "not-understood")),
  ];
}
