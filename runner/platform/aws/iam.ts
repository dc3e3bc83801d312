import { z } from "zod";
import { openDescribed } from "./described-service.ts";
import type { AwsEnvironment } from "./link.ts";
import { allPages, ignoring, type AwsHooks } from "./sdk.ts";

export interface SimulatedCalls {
  /** Such as `autoscaling:SuspendProcesses`. */
  readonly actions: readonly string[];
  /** ARNs, or `*`. */
  readonly resources: readonly string[];
  /** Condition values by key, such as `aws:ResourceTag/role`. The simulator knows nothing about resources by itself. */
  readonly context: Readonly<Record<string, string | boolean | readonly string[]>>;
}

export interface SimulatedRight {
  readonly action: string;
  readonly isAllowed: boolean;
  /** What denies it, if the cause isn't simply that no policy allows it. */
  readonly deniedBy?: "organization" | "boundary";
  /** Condition keys that a policy uses and that the request didn't supply. */
  readonly missing: readonly string[];
}

/** What machines may do through their instance profile. Policies are parsed JSON. */
export interface MachineRole {
  readonly name: string;
  readonly trust: unknown;
  readonly inline: Readonly<Record<string, unknown>>;
  /** The versions of its attached policies, by ARN: a version never changes. */
  readonly attached: Readonly<Record<string, string>>;
}

const text = z.string().default("");
const texts = z.array(z.string()).default([]);
const flag = z.boolean().optional();
const role = z.object({ Arn: text, RoleName: text, AssumeRolePolicyDocument: text });
const evaluation = z.object({
  EvalActionName: text,
  /** `allowed`, `explicitDeny` or `implicitDeny`: the strictest for all resources. */
  EvalDecision: text,
  OrganizationsDecisionDetail: z.object({ AllowedByOrganizations: flag }).optional(),
  PermissionsBoundaryDecisionDetail: z.object({ AllowedByPermissionsBoundary: flag }).optional(),
  ResourceSpecificResults: z.array(z.object({ MissingContextValues: texts })).default([]),
  MissingContextValues: texts,
});
const answers = {
  role: z.object({ Role: role.optional() }),
  profile: z.object({ InstanceProfile: z.object({ Roles: z.array(role).default([]) }).optional() }),
  inlineNames: z.object({ PolicyNames: texts, Marker: text }),
  inline: z.object({ PolicyDocument: text }),
  attached: z.object({ AttachedPolicies: z.array(z.object({ PolicyArn: text })).default([]), Marker: text }),
  policy: z.object({ Policy: z.object({ DefaultVersionId: text }).optional() }),
  simulation: z.object({ EvaluationResults: z.array(evaluation).default([]), Marker: text }),
};

export async function connectIam(aws: AwsEnvironment, hooks: AwsHooks) {
  const { call, close } = await openDescribed(aws, hooks, {
    name: "iam",
    protocol: "query",
    settings: { xmlNamespace: "https://iam.amazonaws.com/doc/2010-05-08/", version: "2010-05-08" },
    // Nothing depends on its answers, and from a private network IAM may be out of reach.
    maxAttempts: 2,
  });
  return {
    /** The role of an instance profile; undefined if there is no such profile, or it has no role. */
    async machineRole(InstanceProfileName: string, signal?: AbortSignal): Promise<MachineRole | undefined> {
      const profile = await ignoring(
        "NoSuchEntity",
        call("GetInstanceProfile", { InstanceProfileName }, answers.profile, signal),
      );
      const found = profile?.InstanceProfile?.Roles[0];
      if (!found) return undefined;
      const { RoleName } = found;
      // IAM throttles quickly, so make one call at a time. It may truncate any page early.
      const names = await allPages(async (Marker) => {
        const page = await call("ListRolePolicies", { RoleName, Marker }, answers.inlineNames, signal);
        return [page.PolicyNames, page.Marker];
      });
      const inline: Record<string, unknown> = {};
      for (const PolicyName of names) {
        const { PolicyDocument } = await call("GetRolePolicy", { RoleName, PolicyName }, answers.inline, signal);
        inline[PolicyName] = parsed(PolicyDocument);
      }
      const policies = await allPages(async (Marker) => {
        const page = await call("ListAttachedRolePolicies", { RoleName, Marker }, answers.attached, signal);
        return [page.AttachedPolicies, page.Marker];
      });
      const attached: Record<string, string> = {};
      for (const { PolicyArn } of policies) {
        const { Policy } = await call("GetPolicy", { PolicyArn }, answers.policy, signal);
        attached[PolicyArn] = Policy?.DefaultVersionId ?? "";
      }
      return { name: RoleName, trust: parsed(found.AssumeRolePolicyDocument), inline, attached };
    },
    /** The ARN of a role, which names its path. */
    roleArn: async (RoleName: string, signal?: AbortSignal): Promise<string> =>
      (await call("GetRole", { RoleName }, answers.role, signal)).Role?.Arn ?? "",
    /**
     * Asks AWS's policy simulator. It considers identity policies, boundaries and organization policies, but not
     * session or resource policies.
     *
     * @param principal the ARN of a user or role
     */
    simulate(principal: string, { actions, resources, context }: SimulatedCalls, signal?: AbortSignal) {
      const ContextEntries = Object.entries(context).map(([ContextKeyName, value]) => ({
        ContextKeyName,
        ContextKeyValues: [value].flat().map(String),
        ContextKeyType: Array.isArray(value) ? "stringList" : typeof value,
      }));
      const input = { PolicySourceArn: principal, ActionNames: actions, ResourceArns: resources, ContextEntries };
      return allPages(async (Marker) => {
        const page = await call("SimulatePrincipalPolicy", { ...input, Marker }, answers.simulation, signal);
        return [page.EvaluationResults.map(rightOf), page.Marker];
      });
    },
    close,
  };
}

/** IAM returns policies URL-encoded. */
function parsed(document: string): unknown {
  return JSON.parse(decodeURIComponent(document));
}

function rightOf(result: z.output<typeof evaluation>): SimulatedRight {
  const deniedBy =
    result.OrganizationsDecisionDetail?.AllowedByOrganizations === false
      ? "organization"
      : result.PermissionsBoundaryDecisionDetail?.AllowedByPermissionsBoundary === false
        ? "boundary"
        : undefined;
  return {
    action: result.EvalActionName,
    isAllowed: result.EvalDecision === "allowed",
    ...(deniedBy && { deniedBy }),
    missing: [...new Set([result, ...result.ResourceSpecificResults].flatMap((one) => one.MissingContextValues))],
  };
}
