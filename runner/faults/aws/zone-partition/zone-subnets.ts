/** Which of a zone's subnets a partition cuts off. */
import { ExpectedError, Refused, shortName, subnetsOf, type Instance, type TagPatterns } from "../../../core/index.ts";
import type { Subnet, World } from "../../../platform/index.ts";

export interface SubnetChoice {
  readonly subnets?: TagPatterns;
  readonly otherSubnets?: "all" | TagPatterns;
}

const asFilters = (tags: TagPatterns) =>
  Object.fromEntries(Object.entries(tags).map(([key, value]) => [`tag:${key}`, [value]]));

const inWords = (tags: TagPatterns): string =>
  Object.entries(tags)
    .map((tag) => tag.join("="))
    .join(", ");

/**
 * @returns their ids, sorted, and what EC2 reports of them, which is at least one
 * @throws ExpectedError if tags match no subnet; Refused if another account owns them
 */
export async function subnetsToCut(
  { id: fault, subnets: tags = {}, otherSubnets }: SubnetChoice & { readonly id: string },
  zone: string,
  machines: readonly Instance[],
  world: World,
): Promise<{ readonly ids: string[]; readonly subnets: Subnet[] }> {
  const ec2 = await world.ec2();
  const isTagged = Object.keys(tags).length > 0;
  const theirs = [...new Set(machines.flatMap(subnetsOf))].sort();
  const subnets = await ec2.subnets({ "subnet-id": theirs, ...asFilters(tags) });
  const [first] = subnets;
  if (!first)
    throw ExpectedError.ofFault(
      fault,
      isTagged
        ? `none of ${theirs.join(", ")} in ${zone} has the tags ${inWords(tags)}; to add subnets without a selected machine, use otherSubnets`
        : `EC2 reports no subnet for ${machines.map(({ name }) => shortName(name)).join(", ")}`,
    );
  await requireOwner(fault, first, world);
  if (otherSubnets !== undefined) {
    const wanted = otherSubnets === "all" ? {} : otherSubnets;
    const inVpc = await ec2.subnets({ "vpc-id": [first.vpc], ...asFilters(wanted) });
    const others = inVpc.filter((subnet) => subnet.zone === zone);
    if (others.length === 0) {
      const reason = `no subnet of ${first.vpc} in ${zone} has the tags ${inWords(wanted)} (otherSubnets)`;
      throw ExpectedError.ofFault(fault, reason);
    }
    subnets.push(...others.filter(({ id }) => !subnets.some((one) => one.id === id)));
  }
  return { ids: [...new Set([...(isTagged ? [] : theirs), ...subnets.map(({ id }) => id)])].sort(), subnets };
}

/** Not an objection: the check of permissions would follow, and ask for rights that can't help. */
async function requireOwner(fault: string, { id, vpc, owner }: Subnet, world: World): Promise<void> {
  if (owner === undefined || owner === world.environment.aws?.accountId) return;
  // These are another account's credentials, which the guard explains.
  if (owner === (await (await world.sts()).accountId())) return;
  throw new Refused([
    `fault ${fault}: ${id} is shared with this account by account ${owner}, and only the owner of ${vpc} can change its network ACLs, whatever IAM allows; cut off your own machines with instance-isolate or network-cut`,
  ]);
}
