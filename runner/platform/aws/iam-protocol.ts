import type { STSClientConfig, STSClientResolvedConfig } from "@aws-sdk/client-sts";
import { partition } from "@aws-sdk/core/client";
import type { makeBuilder } from "@smithy/core/client";

/**
 * IAM uses the same protocol as STS. The SDK's IAM client is 6 MB, and we need only a few calls, so the STS client is
 * given IAM's address, and the calls are described with the same schemas as in the SDK's clients.
 *
 * @param region where the rest of the platform is
 */
export function iamConfig(region: string) {
  // The SDK returns this region, but its types omit it.
  const { name, dnsSuffix, implicitGlobalRegion } = partition(region) as ReturnType<typeof partition> & {
    readonly implicitGlobalRegion: string;
  };
  const { host, signingRegion } = homes[name] ?? {
    host: `iam.${implicitGlobalRegion}.${dnsSuffix}`,
    signingRegion: implicitGlobalRegion,
  };
  // In GovCloud the ordinary host is the FIPS host; two isolated partitions have their region in it.
  const fipsHost =
    name === "aws-us-gov"
      ? host
      : `iam-fips.${["aws-iso", "aws-iso-b"].includes(name) ? `${implicitGlobalRegion}.` : ""}${dnsSuffix}`;
  return {
    serviceId: "IAM",
    protocolSettings: {
      defaultNamespace: namespace,
      xmlNamespace: "https://iam.amazonaws.com/doc/2010-05-08/",
      version: "2010-05-08",
    },
    endpointProvider: ({ Endpoint, UseFIPS }) => ({
      url: new URL(Endpoint ?? `https://${UseFIPS ? fipsHost : host}`),
      properties: { authSchemes: [{ name: "sigv4", signingName: "iam", signingRegion, properties: {} }] },
    }),
    // The STS client's own provider would look up the STS endpoint first.
    httpAuthSchemeProvider: () => [
      {
        schemeId: "aws.auth#sigv4",
        signingProperties: { name: "iam", region: signingRegion },
        propertiesExtractor: (config, context) => ({ signingProperties: { config, context } }),
      },
    ],
  } satisfies STSClientConfig;
}

/** Each AWS partition has one IAM. These are the ones that don't follow the usual naming rule. */
const homes: Readonly<Record<string, { readonly host: string; readonly signingRegion: string } | undefined>> = {
  aws: { host: "iam.amazonaws.com", signingRegion: "us-east-1" },
  "aws-cn": { host: "iam.cn-north-1.amazonaws.com.cn", signingRegion: "cn-north-1" },
  "aws-us-gov": { host: "iam.us-gov.amazonaws.com", signingRegion: "us-gov-west-1" },
};

const namespace = "com.amazonaws.iam";

type Page = { readonly Marker?: string | undefined };
type Schema = Parameters<ReturnType<typeof makeBuilder>>[3][4];
/** Smithy's type codes for members. */
const text = 0;
const flag = 2;
const texts = 64;

function structure(name: string, members: Readonly<Record<string, Schema>>): Schema {
  return [3, namespace, name, 0, Object.keys(members), Object.values(members)];
}

function listOf(member: Schema): Schema {
  return [1, namespace, "List", 0, member];
}

export interface SimulatePrincipalPolicyInput {
  readonly PolicySourceArn: string;
  readonly ActionNames: readonly string[];
  readonly ResourceArns: readonly string[];
  readonly ContextEntries: readonly {
    readonly ContextKeyName: string;
    readonly ContextKeyValues: readonly string[];
    readonly ContextKeyType: "string" | "stringList" | "boolean";
  }[];
  readonly Marker?: string | undefined;
}

interface Verdict {
  readonly MissingContextValues?: readonly string[];
}

export interface SimulatePrincipalPolicyOutput {
  readonly EvaluationResults?: readonly (Verdict & {
    readonly EvalActionName?: string;
    /** `allowed`, `explicitDeny` or `implicitDeny`: the strictest for all resources. */
    readonly EvalDecision?: string;
    readonly OrganizationsDecisionDetail?: { readonly AllowedByOrganizations?: boolean };
    readonly PermissionsBoundaryDecisionDetail?: { readonly AllowedByPermissionsBoundary?: boolean };
    readonly ResourceSpecificResults?: readonly Verdict[];
  })[];
  readonly Marker?: string;
}

const verdict = { MissingContextValues: texts } as const;

const simulation: readonly [input: Schema, output: Schema] = [
  structure("SimulatePrincipalPolicyRequest", {
    PolicySourceArn: text,
    ActionNames: texts,
    ResourceArns: texts,
    ContextEntries: listOf(
      structure("ContextEntry", { ContextKeyName: text, ContextKeyValues: texts, ContextKeyType: text }),
    ),
    Marker: text,
  }),
  structure("SimulatePolicyResponse", {
    EvaluationResults: listOf(
      structure("EvaluationResult", {
        EvalActionName: text,
        EvalDecision: text,
        OrganizationsDecisionDetail: structure("OrganizationsDecisionDetail", { AllowedByOrganizations: flag }),
        PermissionsBoundaryDecisionDetail: structure("PermissionsBoundaryDecisionDetail", {
          AllowedByPermissionsBoundary: flag,
        }),
        ResourceSpecificResults: listOf(structure("ResourceSpecificResult", verdict)),
        ...verdict,
      }),
    ),
    Marker: text,
  }),
];

const role = structure("Role", { Arn: text, RoleName: text, AssumeRolePolicyDocument: text });

/** The calls that read roles and their policies, with their input and output. */
const ofRoles = {
  GetRole: [{ RoleName: text }, { Role: role }],
  GetInstanceProfile: [
    { InstanceProfileName: text },
    { InstanceProfile: structure("InstanceProfile", { Roles: listOf(role) }) },
  ],
  ListRolePolicies: [
    { RoleName: text, Marker: text },
    { PolicyNames: texts, Marker: text },
  ],
  GetRolePolicy: [{ RoleName: text, PolicyName: text }, { PolicyDocument: text }],
  ListAttachedRolePolicies: [
    { RoleName: text, Marker: text },
    { AttachedPolicies: listOf(structure("AttachedPolicy", { PolicyArn: text })), Marker: text },
  ],
  GetPolicy: [{ PolicyArn: text }, { Policy: structure("Policy", { DefaultVersionId: text }) }],
} as const;

interface Role {
  readonly Arn?: string;
  readonly RoleName: string;
  readonly AssumeRolePolicyDocument?: string;
}

/** The IAM commands, in the same form as in the SDK's other packages. */
export function iamCommands(build: typeof makeBuilder, endpoints: Parameters<typeof makeBuilder>[3]) {
  const command = build<STSClientResolvedConfig, object, { $metadata: object }>(
    { Endpoint: { type: "builtInParams", name: "endpoint" } },
    "AWSIdentityManagementV20100508",
    "IAMClient",
    endpoints,
  );
  const named = <Input extends object, Output extends object>(
    name: string,
    [input, output]: readonly [Schema, Schema],
  ) => command<Input, Output & { $metadata: object }>({}, () => [], name, [9, namespace, name, 0, input, output]);
  const telling = <Input extends object, Output extends object>(name: keyof typeof ofRoles) =>
    named<Input, Output>(name, [
      structure(`${name}Request`, ofRoles[name][0]),
      structure(`${name}Response`, ofRoles[name][1]),
    ]);
  return {
    GetRoleCommand: telling<{ readonly RoleName: string }, { readonly Role?: Role }>("GetRole"),
    GetInstanceProfileCommand: telling<
      { readonly InstanceProfileName: string },
      { readonly InstanceProfile?: { readonly Roles?: readonly Role[] } }
    >("GetInstanceProfile"),
    ListRolePoliciesCommand: telling<
      Page & { readonly RoleName: string },
      Page & { readonly PolicyNames?: readonly string[] }
    >("ListRolePolicies"),
    GetRolePolicyCommand: telling<
      { readonly RoleName: string; readonly PolicyName: string },
      { readonly PolicyDocument?: string }
    >("GetRolePolicy"),
    ListAttachedRolePoliciesCommand: telling<
      Page & { readonly RoleName: string },
      Page & { readonly AttachedPolicies?: readonly { readonly PolicyArn: string }[] }
    >("ListAttachedRolePolicies"),
    GetPolicyCommand: telling<
      { readonly PolicyArn: string },
      { readonly Policy?: { readonly DefaultVersionId?: string } }
    >("GetPolicy"),
    SimulatePrincipalPolicyCommand: named<SimulatePrincipalPolicyInput, SimulatePrincipalPolicyOutput>(
      "SimulatePrincipalPolicy",
      simulation,
    ),
  };
}
