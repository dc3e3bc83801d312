/** `select.optedIn` for instances and groups: what the guard would refuse is left out. */
import type { FaultSpec } from "../../scenarios/schema.ts";
import {
  advice,
  isStranger,
  listed,
  matchesPatterns,
  NothingSelected,
  shortName,
  type Instance,
  type Inventory,
  type Target,
} from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import { matchInstances, targetOf, type Fault } from "../kinds/index.ts";
import { emptyFault, mayHit, targetPolicyRefusals } from "./target-policy.ts";

/** With more machines, the command that opts them in would fill pages, and cover much of a shared account. */
const maxToOptIn = 20;

const selectsOptedInMachines = ({ select }: FaultSpec, { selects }: Fault): boolean =>
  select?.optedIn === true && selects.includes("role");

/** The inventory from which a fault selects. */
export function selectableBy(spec: FaultSpec, kind: Fault, inventory: Inventory, environment: Environment): Inventory {
  if (!selectsOptedInMachines(spec, kind)) return inventory;
  // Much cheaper than asking the guard about each machine of a large account.
  const hasOptedIn = (one: Pick<Instance, "roles" | "tags">): boolean =>
    !isStranger(one, environment) && matchesPatterns(one.tags, environment.optIn?.tags ?? {});
  return {
    ...inventory,
    instances: inventory.instances.filter(
      (instance) =>
        hasOptedIn(instance) && mayHit({ targets: [targetOf(instance, inventory)] }, environment, inventory),
    ),
    groups: inventory.groups.filter(
      (group) => hasOptedIn(group) && mayHit({ groups: [group.name] }, environment, inventory),
    ),
  };
}

/** Why machines that the other keys match are left out, and how to opt them in. Zones must already be resolved. */
export function whyLeftOut(spec: FaultSpec, kind: Fault, inventory: Inventory, environment: Environment): string[] {
  if (!selectsOptedInMachines(spec, kind)) return [];
  const matching = matchInstances(inventory, spec.select!);
  if (matching.length === 0) return [];
  const who = `fault ${spec.id} spares`;
  const targets = matching.map((instance) => targetOf(instance, inventory));
  const isReplaced = ({ group, pool }: Target): boolean => (group ?? pool) !== undefined;
  const reasonsFor = (some: readonly Target[], withCommands: boolean): string[] =>
    some.length === 0
      ? []
      : targetPolicyRefusals({ ...emptyFault, targets: some }, environment, inventory, who, { withCommands });
  const strangers = new Set(matching.filter((one) => isStranger(one, environment)).map(({ name }) => shortName(name)));
  return [
    ...reasonsFor(targets.filter(isReplaced), targets.length <= maxToOptIn),
    // A command that is pasted without a second look must not opt in a bastion or a vault.
    ...reasonsFor(
      targets.filter((one) => !isReplaced(one)),
      false,
    ),
    ...(strangers.size > 0
      ? [
          `${who} ${listed([...strangers], 3)}: without optIn in environment ${environment.name}, a machine opts in by having one of its roles, or the tag chaos: allowed`,
        ]
      : []),
  ];
}

/** Adds the reasons of {@link whyLeftOut} to a selection that matches nothing. */
export function withWhatIsLeftOut(error: NothingSelected, reasons: readonly string[]): NothingSelected {
  if (reasons.length === 0) return error;
  const { detail, exitCode, subject } = error;
  const lines = [detail, ...reasons, "AWS may take some time to report new tags"];
  return new NothingSelected(lines.map((line) => line.trimEnd()).join("\n  "), exitCode, { cause: error, subject });
}

/**
 * Refusals for planned targets that a later plan leaves out: the report would name them neither as hit nor as spared.
 * Tasks and machines that have ended by themselves aren't spared.
 *
 * @param hit by earlier faults, and by the later plan
 */
export function droppedSincePlan(
  { select }: FaultSpec,
  planned: readonly Target[],
  hit: readonly Target[],
  { instances }: Inventory,
): string[] {
  if (!select?.optedIn || (select.pick ?? "all") !== "all") return [];
  const ids = new Set(hit.map(({ id }) => id));
  const isStillThere = ({ kind, id }: Target): boolean =>
    kind === "database" ||
    kind === "cache" ||
    kind === "external" ||
    instances.some((one) => one.id === id && one.state === "running");
  const names = planned.filter((one) => !ids.has(one.id) && isStillThere(one)).map(({ name }) => name);
  return names.length === 0
    ? []
    : [`${listed(names, 3)} can no longer be hit as planned; see why with ${advice("plan")}`];
}
