import { quoted } from "../../scenarios/shell.ts";
import type { Inventory } from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import { kubectl } from "../recovery/index.ts";
import type { AffectedResource } from "./affected-resources.ts";

/**
 * The commands that opt these targets in. They label a pod's whole namespace and tag all similar machines, since the
 * next plan may draw a different target. Empty if the opt-in is a pattern, whose value is ambiguous.
 */
export function optInCommands(
  things: readonly AffectedResource[],
  environment: Environment,
  inventory: Inventory,
): string[] {
  const { tags = {}, labels = {} } = environment.optIn ?? {};
  if ([...Object.values(tags), ...Object.values(labels)].some((value) => value.includes("*"))) return [];
  const marks = Object.entries(labels).map(([key, value]) => `${key}=${value}`);
  const label = (what: string, names: readonly (string | undefined)[]): string[] =>
    names.length === 0 ? [] : [kubectl(environment, "label", what, ...unique(names), ...marks)];
  const of = (...kinds: readonly AffectedResource["kind"][]): AffectedResource[] =>
    things.filter(({ kind }) => kinds.includes(kind));
  return [
    ...awsCommands(of("instance", "process", "member", "group", "load-balancer"), tags, environment, inventory),
    ...label(
      "namespace",
      of("pod", "workload").map(({ namespace }) => namespace),
    ),
    ...label(
      "node",
      of("node").map(({ names: [name] }) => name),
    ),
  ];
}

function awsCommands(
  things: readonly AffectedResource[],
  tags: Readonly<Record<string, string>>,
  { aws }: Environment,
  inventory: Inventory,
): string[] {
  if (!aws) return [];
  const { region, profile, endpoint } = aws;
  const to = [
    "--region",
    region,
    ...(profile === undefined ? [] : ["--profile", profile]),
    ...(endpoint === undefined ? [] : ["--endpoint-url", endpoint]),
  ];
  const command = (...words: readonly string[]): string => ["aws", ...words, ...to].map(quoted).join(" ");
  // In this syntax, a comma ends an unquoted string.
  const part = (text: string): string => (/[,"'[\]{}]/.test(text) ? JSON.stringify(text) : text);
  const pairs = Object.entries(tags).map(([key, value]) => `Key=${part(key)},Value=${part(value)}`);
  const hit = inventory.instances.filter(({ id }) => things.some(({ names }) => names.includes(id)));
  const alike = inventory.instances.filter(
    (one) =>
      one.state === "running" &&
      hit.some(
        ({ group, roles }) =>
          (group !== undefined && one.group === group) || one.roles.some((role) => roles.includes(role)),
      ),
  );
  const groups = unique(
    [...hit, ...alike]
      .map(({ group }) => group)
      .concat(things.filter(({ kind }) => kind === "group").map(({ names: [name] }) => name)),
  );
  const balancers = things.filter(({ kind }) => kind === "load-balancer").map(({ names }) => names[1]!);
  return [
    ...(groups.length === 0
      ? []
      : [
          command(
            "autoscaling",
            "create-or-update-tags",
            "--tags",
            ...groups.flatMap((group) =>
              pairs.map(
                (pair) => `ResourceId=${part(group)},ResourceType=auto-scaling-group,${pair},PropagateAtLaunch=true`,
              ),
            ),
          ),
        ]),
    ...(hit.length === 0
      ? []
      : [
          command(
            "ec2",
            "create-tags",
            "--resources",
            ...unique([...hit, ...alike].map(({ id }) => id)),
            "--tags",
            ...pairs,
          ),
        ]),
    ...(balancers.length === 0
      ? []
      : [command("elbv2", "add-tags", "--resource-arns", ...balancers, "--tags", ...pairs)]),
  ];
}

function unique(names: readonly (string | undefined)[]): string[] {
  return [...new Set(names)].filter((name) => name !== undefined);
}
