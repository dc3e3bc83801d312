import type { Scenario } from "../../scenarios/schema.ts";
import { quoted } from "../../scenarios/shell.ts";
import {
  faultWould,
  listed,
  managedOptIn,
  matchesPatterns,
  type Inventory,
  type Objection,
  type Target,
} from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import { managedReadActions } from "../platform/index.ts";
import { denialOfManaged } from "../undoing/index.ts";
import { machineOf, mostDown } from "./blast-radius.ts";
import { allHarmed, atOnceByOwner, takesHost, type Harm, type Harmed } from "./harm.ts";
import { passedLimits } from "./limits.ts";

/** Which databases, caches and tasks among these are denied, or have not opted in. A machine's opt-in covers its tasks. */
export function managedPolicyRefusals(targets: readonly Harmed[], environment: Environment, who: string): string[] {
  const wanted = managedOptIn(environment);
  const tags = Object.entries(wanted)
    .map(([key, value]) => `${key}: ${value}`)
    .join(", ");
  const names = (some: readonly Target[]): string =>
    listed(
      some.map(({ kind, name }) => `${kind} ${name}`),
      3,
    );
  const byDenial = Map.groupBy(
    targets.filter(({ managed }) => managed),
    (target) => denialOfManaged(environment, target),
  );
  return [...byDenial].flatMap(([denied, some]) => {
    if (denied !== undefined) return [`${who} ${names(some)}, ${denied}; select others`];
    const untagged = some.filter(({ goesWith, tags = {} }) => goesWith === undefined && !matchesPatterns(tags, wanted));
    if (untagged.length === 0) return [];
    const rule = environment.optIn?.tags
      ? `environment ${environment.name} asks for (optIn.tags ${tags})`
      : `databases, caches and tasks always need (the tag ${tags}, unless the environment sets optIn.tags)`;
    return [
      `${who} ${names(untagged)}, without the opt-in that ${rule}; add optedIn: true to select, or ${howToOptIn(untagged[0]!, environment)}`,
    ];
  });
}

function howToOptIn({ kind, name, managed }: Target, environment: Environment): string {
  if (kind === "task") return "tag the service, and redeploy it with --propagate-tags SERVICE";
  const tags = Object.entries(managedOptIn(environment));
  // A pattern has no one value, and other characters mean something in the shorthand syntax.
  if (tags.flat().some((text) => /[*,"'[\]{}]/.test(text))) return `tag ${name}`;
  const { region, profile, endpoint } = environment.aws!;
  const words = [
    ["aws", kind === "database" ? "rds" : "elasticache", "add-tags-to-resource", "--resource-name", managed!.arn],
    ["--tags", ...tags.map(([key, value]) => `Key=${key},Value=${value}`), "--region", region],
    profile === undefined ? [] : ["--profile", profile],
    endpoint === undefined ? [] : ["--endpoint-url", endpoint],
  ];
  return `opt ${name} in: ${words.flat().map(quoted).join(" ")}`;
}

/** A drill must say explicitly that it stops every task of a service. What an earlier run left missing counts too. */
export function tooManyTasksOfService(input: {
  readonly scenario: Scenario;
  readonly environment: Environment;
  readonly harms: readonly Harm[];
}): string[] {
  const serviceOf = ({ managed }: Target): string | undefined =>
    managed?.service && `${managed.service.cluster}/${managed.service.name}`;
  const atOnce = input.harms.flatMap((harm) => atOnceByOwner(harm, serviceOf));
  return [...Map.groupBy(atOnce, serviceOf).values()].flatMap((tasks) => {
    const { name, desired, serving } = tasks[0]!.managed!.service!;
    // A service has more tasks than it wants during a deployment.
    const size = Math.max(desired, serving);
    const [down, taken] = [size - serving, new Set(tasks.map(({ id }) => id)).size];
    const sum = `${down + taken} of ${size} tasks of service ${name} would be down (${down} not running now + ${taken} to be stopped)`;
    const passed = passedLimits(input, "tasksOfService", (limit) => down + taken > mostDown(limit, size));
    if (passed !== undefined) return [`${sum}, ${passed}`];
    const noneStays = input.scenario.limits.tasksOfService === undefined && taken >= serving;
    return noneStays ? [`${sum}, leaving none; if that is intended, set limits.tasksOfService: all in the drill`] : [];
  });
}

/** A machine's tasks would escape `deny` and the limits if they can't be read. */
export function tasksNotKnown(input: { readonly inventory: Inventory; readonly harms: readonly Harm[] }): Objection[] {
  const { inventory, harms } = input;
  const hidden = new Set(inventory.tasksHiddenOn);
  const actions = managedReadActions.ecs.filter((action) => action.startsWith("ecs:")).join(", ");
  return harms.flatMap((harm) => {
    const down = new Set(allHarmed(harm).flatMap((one) => (takesHost(one, harm.fault) ? machineOf(one) : [])));
    const hosts = inventory.instances.filter(({ id }) => down.has(id) && hidden.has(id));
    const names = listed(
      hosts.map(({ name }) => name),
      3,
    );
    const why = `take down ${names}, and any ECS tasks there are unknown; allow firedrill's IAM role ${actions}`;
    return hosts.length === 0 ? [] : faultWould(harm.fault.id, why);
  });
}
