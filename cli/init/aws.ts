import { count, ExpectedError, type Group, type Instance } from "../../runner/core/index.ts";
import { configuredRegion, takeInventory } from "../../runner/platform/index.ts";
import { lookAt, mark, type Part } from "./part.ts";
import { loginOf } from "./machines.ts";
import type { OptionsOf } from "../options.ts";
import type { init } from "./command.ts";

export async function awsPart(named: string | true, options: OptionsOf<typeof init>): Promise<Part> {
  const profile = named === true ? process.env["AWS_PROFILE"] || "default" : named;
  const region = options.region ?? (await configuredRegion(profile, process.env));
  if (region === undefined)
    throw new ExpectedError(`the AWS profile ${profile} has no region; specify one with --region, such as eu-west-1`);
  const own = { ...(profile !== "default" && { profile }), ...scopeOf(options) };
  // Only AWS knows which account it is.
  const asked = { aws: { region, accountId: "0".repeat(12), ...own } };
  const { accountId, inventory } = await lookAt(asked, `AWS in ${region}`, async (world) => ({
    accountId: await (await world.sts()).accountId(),
    inventory: await takeInventory(world, { kubernetes: false }),
  }));
  const running = inventory.instances.filter(({ state, isOutOfScope }) => state === "running" && !isOutOfScope);
  const { scope } = inventory;
  if (scope !== undefined && running.length + inventory.groups.length === 0)
    throw new ExpectedError(`no instance or Auto Scaling Group in ${region} matches ${scope}; check --vpc and --tag`);
  const zones = new Set(running.map(({ zone }) => zone));
  const roles = rolesAmong(running);
  return {
    name: profile,
    saw: [
      `AWS account ${accountId}, ${region}${scope === undefined ? "" : ` (${scope})`}: ${count(running.length, "instance")} in ${count(zones.size, "zone")}, ${count(inventory.groups.length, "Auto Scaling Group")}${Object.keys(roles).length === 0 ? "" : `, roles ${Object.keys(roles).join(", ")}`}`,
      ...withoutGroup(running, inventory.groups),
    ],
    says: {
      aws: { region, accountId, ...own },
      ...(options.ssh === undefined ? {} : { reach: { ssh: loginOf(options.ssh) } }),
      ...(Object.keys(roles).length === 0 ? {} : { roles }),
      optIn: { tags: mark },
      limits: { instances: 1, databases: 1, caches: 1, tasks: 1 },
    },
  };
}

function scopeOf({ vpc, tag }: OptionsOf<typeof init>) {
  const tags = tag?.map((text) => {
    const [, key, value] = /^([^=]+)=(.+)$/.exec(text) ?? [];
    if (key === undefined) throw new ExpectedError(`--tag ${text}: give a key and a value, such as team=shop`);
    if (tag.some((other) => other !== text && other.startsWith(`${key}=`)))
      throw new ExpectedError(`--tag ${key} is given twice; give one value, in which * matches any text`);
    return [key, value!] as const;
  });
  return (
    (vpc ?? tags) && { scope: { ...(vpc && { vpcs: [...vpc] }), ...(tags && { tags: Object.fromEntries(tags) }) } }
  );
}

function withoutGroup(instances: readonly Instance[], groups: readonly Group[]): string[] {
  const kept = new Set(groups.flatMap(({ members }) => members.map(({ instanceId }) => instanceId)));
  const alone = instances.filter(({ id }) => !kept.has(id));
  return alone.length === 0 ? [] : [`${count(alone.length, "instance")} in no group, which nothing would replace`];
}

/** As drills call it: `etcd` for `etcd3`, `worker` for `worker.k8s`. */
function calledOf(role: string): string {
  return /^[^.]*?[^.\d](?=\d*(?:\.|$))/.exec(role)?.[0] ?? role;
}

/** By the tag `role`: `peer-3.etcd3` and its siblings are one role. */
export function rolesAmong(instances: readonly Pick<Instance, "tags">[]): Record<string, Record<string, string>> {
  const values = instances.flatMap(({ tags }) =>
    Object.entries(tags).flatMap(([key, value]) => (key.toLowerCase() === "role" ? [{ key, value }] : [])),
  );
  const named = values.map(({ key, value }) => {
    const [, rest] = /^[^.]*\d\.(.+)$/.exec(value) ?? [];
    return { full: rest ?? value, tag: { [key]: rest === undefined ? value : `*.${rest}` } };
  });
  const byShortName = Map.groupBy(new Set(named.map(({ full }) => full)), calledOf);
  // `web1` and `web2` can't both be called `web`.
  const nameOf = (full: string): string => (byShortName.get(calledOf(full))!.length > 1 ? full : calledOf(full));
  return Object.fromEntries(named.map(({ full, tag }) => [nameOf(full), tag]));
}
