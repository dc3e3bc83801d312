import type { Draft } from "./draft.ts";
import { textOf, textsOf, Undecided, type Resource } from "./plan.ts";
import { isNew } from "./references.ts";
import { names, type Handler, type Step } from "./step.ts";
import { isMarked, planned } from "./values.ts";

/** AWS keeps these for itself in every subnet. */
const reservedAddresses = 5;

export const subnet: Handler = {
  isAdditive: true,
  modelled: names("availability_zone availability_zone_id cidr_block"),
  harmless: names("owner_id ipv6_cidr_block_association_id"),
  apply(step) {
    const { draft, resource, address: id } = step;
    if (resource.action === "update") return;
    const old = draft.subnets.get(step.old("id"));
    if (old) {
      step.resources.push(old.id);
      draft.subnets.delete(old.id);
    } else if (resource.action !== "create") step.doubt("not-on-platform");
    if (resource.action === "delete") return;
    const zone = step.text("availability_zone");
    draft.subnetZones.set(id, zone);
    step.resources.push(id);
    step.say(`is ${old ? "replaced" : "created"} in ${zone}`, old ? "replace" : "create");
    const bits = /\/(\d\d)$/.exec(textOf(planned(resource, "cidr_block")))?.[1];
    if (bits) draft.subnets.set(id, { id, zone, freeAddresses: 2 ** (32 - Number(bits)) - reservedAddresses });
  },
};

/** A group that is left with a destroyed subnet makes the apply fail, or can't launch there afterwards. */
export function checkSubnetsAreUnused(steps: readonly Step[], { groups }: Draft): void {
  const destroyed = new Map(
    steps.filter(({ resource }) => resource.action !== "update").map((one) => [one.old("id"), one]),
  );
  for (const { subnets = [], machines } of groups.values())
    for (const step of subnets.flatMap((id) => destroyed.get(id) ?? [])) {
      step.machines.push(...machines);
      step.undetermined("a group still launches into it");
    }
}

const idOf = ({ secrets }: Step, one: Resource): string =>
  isNew(one) ? secrets.redact(one.address) : textOf(one.before.id);

export function zonesOf(step: Step, ids: readonly string[], attribute: string): string[] {
  const { subnets, subnetZones } = step.draft;
  const zones = ids.map((id) => {
    const zone = subnets.get(id)?.zone ?? step.disclose(subnetZones.get(id) ?? "", attribute);
    if (zone === "")
      throw new Undecided(
        isMarked(step.resource.unknown, attribute) ? "known-after-apply" : "not-on-platform",
        attribute,
      );
    return zone;
  });
  return [...new Set(zones)].sort();
}

/** The subnets that a list attribute will name, and their zones. */
export function plannedSubnets(step: Step, attribute: string): { subnets: string[]; zones: string[] } {
  const { resource, references, draft } = step;
  const referred = isMarked(resource.unknown, attribute) && references.all(resource, attribute, "aws_subnet");
  const ids = referred ? referred.map((one) => idOf(step, one)) : textsOf(planned(resource, attribute));
  return {
    subnets: ids.map((id) => (draft.subnets.has(id) ? id : step.disclose(id, attribute))),
    zones: zonesOf(step, ids, attribute),
  };
}

/** The zone of the one subnet that an attribute will name. */
export function plannedZone(step: Step, attribute: string): string {
  const { resource, references } = step;
  const ids = isMarked(resource.unknown, attribute)
    ? references.candidates(resource, attribute, "aws_subnet").map((one) => idOf(step, one))
    : [textOf(planned(resource, attribute))];
  const zones = zonesOf(step, ids, attribute);
  if (zones.length !== 1) throw new Undecided("known-after-apply", attribute);
  return zones[0]!;
}
