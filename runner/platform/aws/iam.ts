import type { Client } from "@smithy/core/client";
import { codeOf } from "./codes.ts";
import type { AwsEnvironment } from "./link.ts";
import { awsConfig, calling, hookInto, type AwsHooks } from "./sdk.ts";
import { allPages } from "./described-service.ts";
import { iamCommands, iamConfig } from "./iam-protocol.ts";

/** What the policy simulator is asked. */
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
  /** Who may assume it. */
  readonly trust: unknown;
  /** Its inline policies, by name. */
  readonly inline: Readonly<Record<string, unknown>>;
  /** The versions of its attached policies, by ARN: a version never changes. */
  readonly attached: Readonly<Record<string, string>>;
}

export interface IamClient {
  /**
   * The role of an instance profile.
   *
   * @param profile its name
   * @returns undefined when there is no such profile, or it has no role
   */
  machineRole(profile: string, signal?: AbortSignal): Promise<MachineRole | undefined>;
  /** The ARN of a role, which names its path. */
  roleArn(name: string, signal?: AbortSignal): Promise<string>;
  /**
   * Asks AWS's policy simulator. It considers identity policies, boundaries and organization policies, but not session
   * or resource policies.
   *
   * @param principal the ARN of a user or role
   */
  simulate(principal: string, calls: SimulatedCalls, signal?: AbortSignal): Promise<SimulatedRight[]>;
  close(): void;
}

/** IAM returns policies URL-encoded. */
function parsed(document = ""): unknown {
  return JSON.parse(decodeURIComponent(document));
}

/** Nothing depends on its answers, and from a private network IAM may be out of reach. */
const maxAttempts = 2;

/** Loads the SDK: only when IAM is asked. */
export async function connectIam(aws: AwsEnvironment, hooks: AwsHooks): Promise<IamClient> {
  const [{ STSClient }, { makeBuilder }, { getEndpointPlugin }] = await Promise.all([
    import("@aws-sdk/client-sts"),
    import("@smithy/core/client"),
    import("@smithy/core/endpoints"),
  ]);
  const { GetRoleCommand, SimulatePrincipalPolicyCommand, ...ofRoles } = iamCommands(makeBuilder, getEndpointPlugin);
  const sts = new STSClient({ ...(await awsConfig(aws, hooks, "IAM")), ...iamConfig(aws.region), maxAttempts });
  hookInto(sts, hooks, "iam");
  const client = sts as unknown as Client<object, object, { $metadata: object }, typeof sts.config>;
  return {
    async machineRole(profile, signal) {
      const options = { abortSignal: signal };
      const role = await calling(
        aws,
        "GetInstanceProfile",
        signal,
        client.send(new ofRoles.GetInstanceProfileCommand({ InstanceProfileName: profile }), options),
      ).then(
        ({ InstanceProfile }) => InstanceProfile?.Roles?.[0],
        (error: unknown) => {
          if (codeOf(error) === "NoSuchEntity") return undefined;
          throw error;
        },
      );
      if (!role) return undefined;
      const { RoleName } = role;
      // IAM throttles quickly, so make one call at a time. It may truncate any page early.
      const PolicyNames = await allPages(async (Marker) => {
        const page = await calling(
          aws,
          "ListRolePolicies",
          signal,
          client.send(new ofRoles.ListRolePoliciesCommand({ RoleName, Marker }), options),
        );
        return { found: page.PolicyNames ?? [], next: page.Marker };
      });
      const inline: Record<string, unknown> = {};
      for (const PolicyName of PolicyNames) {
        inline[PolicyName] = parsed(
          (
            await calling(
              aws,
              "GetRolePolicy",
              signal,
              client.send(new ofRoles.GetRolePolicyCommand({ RoleName, PolicyName }), options),
            )
          ).PolicyDocument,
        );
      }
      const AttachedPolicies = await allPages(async (Marker) => {
        const page = await calling(
          aws,
          "ListAttachedRolePolicies",
          signal,
          client.send(new ofRoles.ListAttachedRolePoliciesCommand({ RoleName, Marker }), options),
        );
        return { found: page.AttachedPolicies ?? [], next: page.Marker };
      });
      const attached: Record<string, string> = {};
      for (const { PolicyArn } of AttachedPolicies) {
        attached[PolicyArn] =
          (await calling(aws, "GetPolicy", signal, client.send(new ofRoles.GetPolicyCommand({ PolicyArn }), options)))
            .Policy?.DefaultVersionId ?? "";
      }
      return { name: RoleName, trust: parsed(role.AssumeRolePolicyDocument), inline, attached };
    },
    async roleArn(name, signal) {
      const { Role } = await calling(
        aws,
        "GetRole",
        signal,
        client.send(new GetRoleCommand({ RoleName: name }), { abortSignal: signal }),
      );
      return Role?.Arn ?? "";
    },
    async simulate(principal, { actions, resources, context }, signal) {
      const ContextEntries = Object.entries(context).map(([ContextKeyName, value]) => ({
        ContextKeyName,
        ContextKeyValues: [value].flat().map(String),
        ContextKeyType:
          typeof value === "string"
            ? ("string" as const)
            : typeof value === "boolean"
              ? ("boolean" as const)
              : ("stringList" as const),
      }));
      const found: SimulatedRight[] = [];
      let Marker: string | undefined;
      do {
        const command = new SimulatePrincipalPolicyCommand({
          PolicySourceArn: principal,
          ActionNames: actions,
          ResourceArns: resources,
          ContextEntries,
          Marker,
        });
        const page = await calling(
          aws,
          "SimulatePrincipalPolicy",
          signal,
          client.send(command, { abortSignal: signal }),
        );
        for (const {
          EvalActionName = "",
          EvalDecision,
          OrganizationsDecisionDetail,
          PermissionsBoundaryDecisionDetail,
          MissingContextValues = [],
          ResourceSpecificResults = [],
        } of page.EvaluationResults ?? []) {
          const deniedBy =
            OrganizationsDecisionDetail?.AllowedByOrganizations === false
              ? "organization"
              : PermissionsBoundaryDecisionDetail?.AllowedByPermissionsBoundary === false
                ? "boundary"
                : undefined;
          const missing = [
            ...MissingContextValues,
            ...ResourceSpecificResults.flatMap((one) => one.MissingContextValues ?? []),
          ];
          found.push({
            action: EvalActionName,
            isAllowed: EvalDecision === "allowed",
            ...(deniedBy && { deniedBy }),
            missing: [...new Set(missing)],
          });
        }
        Marker = page.Marker;
      } while (Marker);
      return found;
    },
    close: () => sts.destroy(),
  };
}
