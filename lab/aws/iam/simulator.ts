import type { MachineRole } from "../access.ts";
import type { Cloud } from "../cloud.ts";
import type { Action, Actions } from "../protocol/action.ts";
import { AwsError } from "../protocol/errors.ts";
import type { Params } from "../protocol/params.ts";
import type { XmlObject } from "../protocol/xml.ts";
import { conditionKeys, decisionOn, type Decision, type Question } from "./policy.ts";
import { roleArn } from "./questions.ts";

function strictest(decisions: readonly Decision[]): Decision {
  return (["explicitDeny", "implicitDeny"] as const).find((one) => decisions.includes(one)) ?? "allowed";
}

function contextOf(params: Params): Question["context"] {
  return Object.fromEntries(
    params.list("ContextEntries").map((entry) => {
      const values = entry.strings("ContextKeyValues");
      return [
        entry.required("ContextKeyName"),
        entry.required("ContextKeyType").endsWith("List") ? values : (values[0] ?? ""),
      ];
    }),
  );
}

function keyOf(cloud: Cloud, arn: string): string {
  const [, type, name = ""] = /^arn:aws:iam::\d{12}:(user|role)\/(.+)$/.exec(arn) ?? [];
  if (type === undefined)
    throw new AwsError("InvalidInput", `Invalid Entity Arn: ${arn} does not clearly define entity type and name.`);
  // Any access key is a user.
  const key =
    type === "user" && !cloud.roles.has(name) ? name : [...cloud.roles].find(([, role]) => role === name)?.[0];
  if (key === undefined) throw noSuchEntity(`The role with name ${name} cannot be found.`);
  return key;
}

const noSuchEntity = (message: string): AwsError => new AwsError("NoSuchEntity", message, 404);

/** IAM returns policies URL-encoded. */
const encoded = (document: string): string => encodeURIComponent(document);

function found({ state }: Cloud, params: Params): [role: MachineRole, name: string] {
  const name = params.required("RoleName");
  const role = state.access.roles.get(name);
  if (!role) throw noSuchEntity(`The role with name ${name} cannot be found.`);
  return [role, name];
}

function documentIn(params: Params, name: string): string {
  const text = params.required(name);
  try {
    if (typeof JSON.parse(text) === "object") return text;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
  }
  throw new AwsError("MalformedPolicyDocument", "Syntax errors in policy.");
}

function changing(parameters: readonly string[], change: (role: MachineRole, params: Params) => MachineRole): Action {
  return {
    parameters: ["RoleName", ...parameters],
    run(cloud, params) {
      const [role, name] = found(cloud, params);
      cloud.state.access.roles.set(name, change(role, params));
      return {};
    },
  };
}

/** A call that reads a role. None has enough policies to need pagination. */
function telling(
  parameters: readonly string[],
  tell: (role: MachineRole, name: string, params: Params) => XmlObject,
): Action {
  return {
    parameters: ["RoleName", ...parameters],
    accepted: ["MaxItems"],
    run: (cloud, params) => tell(...found(cloud, params), params),
  };
}

const roleActions: Actions = {
  GetInstanceProfile: {
    parameters: ["InstanceProfileName"],
    run(cloud, params) {
      const name = params.required("InstanceProfileName");
      const role = cloud.state.access.roles.get(name);
      if (!role) throw noSuchEntity(`Instance Profile ${name} cannot be found.`);
      const Arn = `arn:aws:iam::${cloud.accountId}:instance-profile/${name}`;
      return {
        InstanceProfile: {
          Path: "/",
          InstanceProfileName: name,
          Arn,
          Roles: [
            { Path: "/", RoleName: name, Arn: roleArn(cloud, name), AssumeRolePolicyDocument: encoded(role.trust) },
          ],
        },
      };
    },
  },

  /** The lab has AWS's own policies by their names alone, each in its first version. */
  GetPolicy: {
    parameters: ["PolicyArn"],
    run(_cloud, params) {
      const arn = params.required("PolicyArn");
      const [, PolicyName] = /^arn:aws:iam::aws:policy\/(?:.*\/)?([\w+=,.@-]+)$/.exec(arn) ?? [];
      if (PolicyName === undefined) throw noSuchEntity(`Policy ${arn} does not exist or is not attachable.`);
      return { Policy: { PolicyName, Arn: arn, Path: "/", DefaultVersionId: "v1", IsAttachable: true } };
    },
  },

  ListRolePolicies: telling([], ({ inline }) => ({ PolicyNames: Object.keys(inline), IsTruncated: false })),
  ListAttachedRolePolicies: telling([], ({ attached }) => ({
    AttachedPolicies: attached.map((arn) => ({ PolicyName: arn.split("/").at(-1), PolicyArn: arn })),
    IsTruncated: false,
  })),
  GetRolePolicy: telling(["PolicyName"], ({ inline }, RoleName, params) => {
    const PolicyName = params.required("PolicyName");
    const document = inline[PolicyName];
    if (document === undefined) throw noSuchEntity(`The role policy with name ${PolicyName} cannot be found.`);
    return { RoleName, PolicyName, PolicyDocument: encoded(document) };
  }),
  PutRolePolicy: changing(["PolicyName", "PolicyDocument"], (role, params) => ({
    ...role,
    inline: { ...role.inline, [params.required("PolicyName")]: documentIn(params, "PolicyDocument") },
  })),
  AttachRolePolicy: changing(["PolicyArn"], (role, params) => ({
    ...role,
    attached: [...new Set([...role.attached, params.required("PolicyArn")])],
  })),
};

export const iamActions: Actions = {
  ...roleActions,

  GetRole: {
    parameters: ["RoleName"],
    run(cloud, params) {
      const name = params.required("RoleName");
      const role = [...cloud.roles.values(), ...cloud.state.access.roles.keys()].find(
        (one) => one.split("/").at(-1) === name,
      );
      if (role === undefined) throw noSuchEntity(`The role with name ${name} cannot be found.`);
      const trust = cloud.state.access.roles.get(name)?.trust;
      return {
        Role: {
          Path: `/${role.slice(0, -name.length)}`,
          RoleName: name,
          Arn: roleArn(cloud, name),
          AssumeRolePolicyDocument: trust && encodeURIComponent(trust),
        },
      };
    },
  },

  SimulatePrincipalPolicy: {
    parameters: ["PolicySourceArn", "ActionNames", "ResourceArns", "ContextEntries"],
    run(cloud, params) {
      const key = keyOf(cloud, params.required("PolicySourceArn"));
      params.requireList("ActionNames");
      const named = params.strings("ResourceArns");
      const resources = named.length > 0 ? named : ["*"];
      const context = contextOf(params);
      const policies = cloud.policies.get(key);
      const decide = (action: string, resource: string): Decision => {
        if (cloud.sabotage.isDenied(action)) return "implicitDeny";
        return policies ? decisionOn(policies, { action, resource, context }) : "allowed";
      };
      // AWS names what any statement asks for, those of other actions included.
      const MissingContextValues = conditionKeys(policies ?? []).filter((name) => !(name in context));
      return {
        EvaluationResults: params.strings("ActionNames").map((action) => {
          const each = resources.map((resource) => ({ resource, decision: decide(action, resource) }));
          return {
            EvalActionName: action,
            EvalResourceName: "*",
            EvalDecision: strictest(each.map(({ decision }) => decision)),
            MissingContextValues,
            ...(named.length === 0 || named.includes("*")
              ? {}
              : {
                  ResourceSpecificResults: each.map(({ resource, decision }) => ({
                    EvalResourceName: resource,
                    EvalResourceDecision: decision,
                    MissingContextValues,
                  })),
                }),
          };
        }),
        IsTruncated: false,
      };
    },
  },
};
