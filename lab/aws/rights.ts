import type { Caller, Cloud } from "./cloud.ts";
import { platformKey } from "../names.ts";
import { isAllowed, type Question } from "./iam/policy.ts";
import { launchedWith, questionsOf } from "./iam/questions.ts";
import { AwsError, type Protocol } from "./protocol/errors.ts";
import type { Params } from "./protocol/params.ts";
import type { LaunchData } from "./state.ts";

/**
 * The extra rights that a call needs: EC2 passes on the role, and uses the key.
 * @param context such as the launch template
 */
function besides({ region, accountId }: Cloud, right: string, context: Question["context"]): Question {
  const general = { "aws:RequestedRegion": region, ...context };
  if (right === "iam:PassRole")
    return {
      action: right,
      resource: `arn:aws:iam::${accountId}:role/machine`,
      context: { ...general, "iam:PassedToService": "ec2.amazonaws.com" },
    };
  if (right === "kms:CreateGrant")
    return {
      action: right,
      resource: `arn:aws:kms:${region}:${accountId}:key/data`,
      context: { ...general, "kms:ViaService": `ec2.${region}.amazonaws.com`, "kms:GrantIsForAWSResource": "true" },
    };
  return { action: right, resource: `arn:aws:ec2:${region}:${accountId}:instance/*`, context: general };
}

/**
 * Whether the caller lacks a right, such as `iam:PassRole`. The platform's own machines use their own role and lose
 * none.
 */
export const isDenied = (cloud: Cloud, caller: Caller, right: string, context: Question["context"] = {}): boolean => {
  if (caller.userId === platformKey) return false;
  const policies = cloud.policies.get(caller.userId);
  return (
    cloud.sabotage.isDenied(right) || (policies !== undefined && !isAllowed(policies, besides(cloud, right, context)))
  );
};

export function mayLaunchWith(cloud: Cloud, caller: Caller, data: LaunchData): boolean {
  const policies = caller.userId === platformKey ? undefined : cloud.policies.get(caller.userId);
  return (
    policies === undefined ||
    launchedWith(cloud, data, { "aws:RequestedRegion": cloud.region }).every((question) =>
      isAllowed(policies, question),
    )
  );
}

export interface Asked {
  readonly service: string;
  readonly action: string;
  readonly params: Params;
  readonly needs: readonly string[];
}

/** Checks that the right isn't denied by sabotage, and that the key's policies allow it, if it has any. */
export function checkRights(
  cloud: Cloud,
  caller: Caller,
  protocol: Protocol,
  { service, action, params, needs }: Asked,
): void {
  const policies = caller.userId === platformKey || service === "sts" ? undefined : cloud.policies.get(caller.userId);
  const own = `${service}:${action}`;
  const refused =
    policies && questionsOf(cloud, service, action, params).find((question) => !isAllowed(policies, question));
  const taken = caller.userId !== platformKey && cloud.sabotage.isDenied(own) ? own : undefined;
  const missing = taken ?? refused?.action ?? needs.find((right) => isDenied(cloud, caller, right));
  if (missing === undefined) return;
  const resource = refused?.resource ?? (missing === own ? "*" : besides(cloud, missing, {}).resource);
  const on = resource === "*" ? "" : ` on resource: ${resource}`;
  const words = `User: ${caller.arn} is not authorized to perform: ${missing}${on} because no identity-based policy allows the ${missing} action`;
  throw protocol === "ec2"
    ? new AwsError("UnauthorizedOperation", `You are not authorized to perform this operation. ${words}`, 403)
    : new AwsError("AccessDenied", words, 403);
}
