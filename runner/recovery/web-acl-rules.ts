import { quoted } from "../../scenarios/shell.ts";
import type { Environment } from "../environment/index.ts";
import { isDenied, isNotServed, readOnlyInWebAcl, type WebAcl, type World } from "../platform/index.ts";
import { awsCommand, outputOf } from "./by-hand.ts";

export const webAclRule = "web-acl-rule";

/** A rule and its tags. `id` joins its web ACL's name and id with the rule's name. */
export interface SeenRule {
  readonly id: string;
  readonly name: string;
  readonly tags: Readonly<Record<string, string>>;
}

export const ruleId = ({ name, id }: WebAcl, rule: string): string => [name, id, rule].join("/");

export function ruleAt(id: string): { readonly acl: WebAcl; readonly rule: string } {
  const [name = "", acl = "", rule = ""] = id.split("/");
  return { acl: { name, id: acl }, rule };
}

/** All rules of all web ACLs. Credentials that can't list them can't have added any. */
export async function rulesOfWebAcls(world: World): Promise<SeenRule[]> {
  try {
    const waf = await world.waf();
    const acls = await waf.acls();
    const rules = await Promise.all(
      acls.map(async (acl) =>
        ((await waf.rules(acl)) ?? []).map(({ name, tags }) => ({
          id: ruleId(acl, name),
          name: `${acl.name}/${name}`,
          tags,
        })),
      ),
    );
    return rules.flat();
  } catch (error) {
    if (isDenied(error) || isNotServed(error)) return [];
    throw error;
  }
}

/** The command to remove a rule from its web ACL by hand. AWS requires everything that stays to be sent again. */
export function removeRuleByHand(environment: Environment, { name, id }: WebAcl, rule: string): string {
  const acl = awsCommand(
    environment,
    "wafv2",
    "get-web-acl",
    "--name",
    name,
    "--scope",
    "REGIONAL",
    "--id",
    id,
    "--output",
    "json",
  );
  const without = readOnlyInWebAcl.map((key) => `.${key}`).join(", ");
  const rest = `{Scope: "REGIONAL", LockToken} + .WebACL | del(${without}) | del(.[] | select(. == "")) | .Rules |= map(select(.Name != ${JSON.stringify(rule)}))`;
  // Other rules' search strings must be sent back unchanged. Version 1 of the CLI would encode them twice; it doesn't
  // know this flag, so it refuses.
  return awsCommand(
    environment,
    "wafv2",
    "update-web-acl",
    "--cli-binary-format",
    "base64",
    "--cli-input-json",
    outputOf(`${acl} | jq ${quoted(rest)}`),
  );
}
