import type { Cloud } from "../cloud.ts";
import { checkId } from "../ids.ts";
import { AwsError } from "../protocol/errors.ts";
import type { State, Vpc } from "../state.ts";

export const vpcsOf = ({ vpc, peers }: Pick<State, "vpc" | "peers">): readonly Vpc[] => [vpc, ...peers];

/** The VPC of an existing resource, such as a subnet. */
export const vpcOf = ({ state }: Cloud, { vpcId }: { readonly vpcId: string }): Vpc =>
  vpcsOf(state).find(({ id }) => id === vpcId)!;

/** The VPC that a call names. Throws `InvalidVpcID.NotFound` in EC2's words. */
export function vpcNamed(cloud: Cloud, id: string): Vpc {
  checkId("vpc", id);
  const found = vpcsOf(cloud.state).find((vpc) => vpc.id === id);
  if (found === undefined) throw new AwsError("InvalidVpcID.NotFound", `The vpc ID '${id}' does not exist`);
  return found;
}
