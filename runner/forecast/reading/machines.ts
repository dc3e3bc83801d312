import { dataVolumes, type Group, type Instance } from "../../core/index.ts";
import { listedMachines, membersThere, withRoles, type World } from "../../platform/index.ts";
import type { Snapshot } from "../snapshot.ts";
import type { Attempt } from "./cluster.ts";

interface MachineParts extends Pick<Snapshot, "machines" | "groups" | "subnets"> {
  /** The running instances, among which etcd members are looked up. */
  readonly instances: readonly Instance[];
}

export async function readMachines(
  world: World,
  attempt: Attempt,
  signal: AbortSignal | undefined,
): Promise<MachineParts> {
  const options = signal ? { signal } : {};
  const hasAws = world.environment.aws !== undefined;
  const [known, found, templates] = await Promise.all([
    hasAws ? attempt("machines", async () => (await world.ec2()).instances(options), []) : [],
    hasAws ? attempt("groups", async () => (await world.autoScaling()).groups(options), []) : [],
    hasAws
      ? attempt(
          "templates",
          async () => new Set((await (await world.ec2()).launchTemplates({}, signal)).map(({ id }) => id)),
          undefined,
        )
      : undefined,
  ]);
  const launchedInto = [...new Set(found.flatMap(({ subnets = [] }) => subnets))];
  const subnets =
    launchedInto.length === 0
      ? []
      : await attempt("subnets", async () => (await world.ec2()).subnets({ "subnet-id": launchedInto }, signal), []);
  const { instances, groups } = withRoles(known, found, world);
  const running = [...instances.filter(({ state }) => state === "running"), ...listedMachines(world.environment)];
  return {
    instances: running,
    machines: running.map((one) => ({
      id: one.id,
      name: one.name,
      zone: one.zone,
      ...(one.group === undefined ? {} : { group: one.group }),
      roles: [...one.roles],
      diesWithIt: dataVolumes(one)
        .filter(({ deleteOnTermination }) => deleteOnTermination)
        .map(({ device }) => device),
    })),
    groups: groups.map((group) => seenGroup(group, instances, templates)),
    subnets: subnets.flatMap(({ id, zone, freeAddresses }) =>
      freeAddresses === undefined ? [] : [{ id, zone, freeAddresses }],
    ),
  };
}

function seenGroup(
  group: Group,
  instances: readonly Instance[],
  templates: ReadonlySet<string> | undefined,
): Snapshot["groups"][number] {
  const { name, min, max, desired, zones, subnets, suspended, launchTemplate } = group;
  const isLost = launchTemplate !== undefined && templates !== undefined && !templates.has(launchTemplate.id);
  return {
    name,
    min,
    max,
    desired,
    zones: [...zones],
    ...(subnets ? { subnets: [...subnets] } : {}),
    suspended: [...suspended],
    machines: membersThere(group, { instances }).map(({ instanceId }) => instanceId),
    ...(isLost ? { lostTemplate: launchTemplate.id } : {}),
  };
}
