import type { Cloud } from "../cloud.ts";
import type { Action, Actions } from "../protocol/action.ts";
import { AwsError } from "../protocol/errors.ts";
import type { Params } from "../protocol/params.ts";
import { roleArn } from "./questions.ts";
import { noSuchEntity, roleActions } from "./roles.ts";
import { conditionKeys, decisionOn, type Decision, type Question } from "./policy.ts";

const getRole: Action = {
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
};

const simulatePrincipalPolicy: Action = {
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
};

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

/** The access key of a user or role. */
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

export const iamActions: Actions = {
  ...roleActions,
  GetRole: getRole,
  SimulatePrincipalPolicy: simulatePrincipalPolicy,
};
