import { randomUUID } from "node:crypto";
import { known, type FirewallRule, type Statement } from "../load-balancing/node/firewall.ts";
import type { Cloud } from "../cloud.ts";
import { AwsError } from "../protocol/errors.ts";
import type { IpSet, WebAcl } from "./state.ts";

const invalid = (what: string): AwsError => new AwsError("WAFInvalidParameterException", `Error reason: ${what}`);

/** Also rejects what the lab doesn't implement: ignoring it would let through what should be blocked. */
function checkRules(rules: unknown): readonly FirewallRule[] {
  const list = (rules ?? []) as readonly Partial<FirewallRule>[];
  const priorities = new Set(list.map(({ Priority }) => Priority));
  if (priorities.size < list.length)
    throw invalid("You have used the same priority for more than one rule, field: RULE");
  if (new Set(list.map(({ Name }) => Name)).size < list.length)
    throw invalid("You have used the same name for more than one rule, field: RULE");
  for (const { Name, Priority, Statement, Action } of list) {
    if (!/^[\w-]{1,128}$/.test(Name ?? "") || !Number.isInteger(Priority))
      throw invalid(`a rule needs a name and a priority, field: RULE, parameter: ${Name}`);
    const [action = "", ...more] = Object.keys(Action ?? {});
    if (more.length > 0 || !["Allow", "Block", "Count"].includes(action))
      throw invalid(`the lab has the actions Allow, Block and Count, field: RULE_ACTION, parameter: ${Name}`);
    checkStatement(Statement ?? {});
  }
  return (list as readonly FirewallRule[]).toSorted((a, b) => a.Priority - b.Priority);
}

function checkStatement(statement: Statement): void {
  const [kind, ...more] = Object.keys(statement);
  const {
    ByteMatchStatement: bytes,
    RateBasedStatement: rate,
    AndStatement: and,
    OrStatement: or,
    NotStatement: not,
    IPSetReferenceStatement: set,
  } = statement;
  if (more.length > 0 || !(bytes ?? rate ?? and ?? or ?? not ?? set))
    throw invalid(
      `the lab has statements on bytes, IP sets and rates, with And, Or and Not, field: STATEMENT, parameter: ${kind}`,
    );
  if (bytes) {
    const [field = ""] = Object.keys(bytes.FieldToMatch);
    if (!["SingleHeader", "UriPath", "QueryString", "Method"].includes(field))
      throw invalid(
        `the lab looks at a header, the path, the query and the method, field: FIELD_TO_MATCH, parameter: ${field}`,
      );
    const strange = bytes.TextTransformations.find(
      ({ Type }) => !(known.transformations as readonly string[]).includes(Type),
    );
    if (strange) throw invalid(`field: TEXT_TRANSFORMATION, parameter: ${strange.Type}`);
    if (!known.positions.includes(bytes.PositionalConstraint))
      throw invalid(`field: POSITIONAL_CONSTRAINT, parameter: ${bytes.PositionalConstraint}`);
  }
  if (rate) {
    const { Limit, AggregateKeyType = "IP" } = rate as typeof rate & { readonly AggregateKeyType?: string };
    if (!(Limit >= 10) || AggregateKeyType !== "IP")
      throw invalid("the lab counts by IP, and the minimum limit is 10, field: RATE_BASED_STATEMENT");
  }
  for (const one of [
    ...(and?.Statements ?? []),
    ...(or?.Statements ?? []),
    ...(not ? [not.Statement] : []),
    ...(rate?.ScopeDownStatement ? [rate.ScopeDownStatement] : []),
  ])
    checkStatement(one);
}

interface Asked {
  readonly Name?: string;
  readonly Id?: string;
  readonly ARN?: string;
  readonly Scope?: string;
  readonly LockToken?: string;
  readonly Description?: string;
  readonly DefaultAction?: Readonly<Record<string, object>>;
  readonly Rules?: unknown;
  readonly IPAddressVersion?: string;
  readonly Addresses?: readonly string[];
  readonly WebACLArn?: string;
  readonly ResourceArn?: string;
  readonly VisibilityConfig?: unknown;
}

type Action = (cloud: Cloud, asked: Asked) => object;
type Known = WebAcl | IpSet;

const nonexistent = (): AwsError =>
  new AwsError(
    "WAFNonexistentItemException",
    "AWS WAF couldn’t perform the operation because your resource doesn’t exist.",
  );

function newItem(
  { region, accountId }: Cloud,
  type: "webacl" | "ipset",
  { Name = "", Scope, Description }: Asked,
  known: ReadonlyMap<string, Known>,
) {
  if (Scope !== "REGIONAL")
    throw invalid(`the lab only protects load balancers, field: SCOPE_VALUE, parameter: ${Scope}`);
  if (!/^[\w-]{1,128}$/.test(Name)) throw invalid(`field: ENTITY_NAME, parameter: ${Name}`);
  if ([...known.values()].some(({ name }) => name === Name))
    throw new AwsError(
      "WAFDuplicateItemException",
      "AWS WAF couldn’t perform the operation because some resource in your request is a duplicate of an existing one.",
    );
  const id = randomUUID();
  return {
    id,
    name: Name,
    arn: `arn:aws:wafv2:${region}:${accountId}:regional/${type}/${Name}/${id}`,
    description: Description,
    lockToken: randomUUID(),
  };
}

function find<T extends Known>(things: ReadonlyMap<string, T>, { ARN, Id, Name }: Asked): T {
  const found = [...things.values()].find(({ arn, id, name }) =>
    ARN === undefined ? id === Id && name === Name : arn === ARN,
  );
  if (!found) throw nonexistent();
  return found;
}

/** The caller must have seen the previous change. */
function findToChange<T extends Known>(things: ReadonlyMap<string, T>, asked: Asked): T {
  const found = find(things, asked);
  if (found.lockToken === asked.LockToken) return found;
  throw new AwsError(
    "WAFOptimisticLockException",
    "AWS WAF couldn’t save your changes because someone changed the resource after you started to edit it. Reapply your changes.",
  );
}

const summary = ({ name, id, arn, description = "", lockToken }: Known): object => ({
  Name: name,
  Id: id,
  Description: description,
  LockToken: lockToken,
  ARN: arn,
});

/** The web ACL's new settings: whatever an update doesn't repeat is removed. */
function settingsOf({
  Name: _name,
  Id: _id,
  ARN: _arn,
  Scope: _scope,
  LockToken: _token,
  Description,
  DefaultAction,
  Rules,
  ...others
}: Asked): Pick<WebAcl, "defaultAction" | "rules" | "description" | "others"> {
  const [action = "", ...more] = Object.keys(DefaultAction ?? {});
  if (more.length > 0 || !["Allow", "Block"].includes(action)) throw invalid("field: DEFAULT_ACTION");
  if (Description === "") throw invalid("field: ENTITY_DESCRIPTION, parameter: ");
  const readOnly = toldOnly.find((key) => key in others);
  if (readOnly !== undefined) throw invalid(`the lab rejects a web ACL's read-only fields, field: ${readOnly}`);
  return { defaultAction: DefaultAction!, rules: checkRules(Rules), description: Description, others };
}

function rangesIn({ Addresses = [], IPAddressVersion = "IPV4" }: Asked): readonly string[] {
  const strange = Addresses.find((range) => !/^\d+\.\d+\.\d+\.\d+\/\d+$/.test(range));
  if (strange !== undefined || IPAddressVersion !== "IPV4")
    throw invalid(`the lab only has IPv4 ranges, field: IP_ADDRESS, parameter: ${strange ?? IPAddressVersion}`);
  return Addresses;
}

const toldOnly = [
  "Capacity",
  "LabelNamespace",
  "ManagedByFirewallManager",
  "PostProcessFirewallManagerRuleGroups",
  "PreProcessFirewallManagerRuleGroups",
  "RetrofittedByFirewallManager",
];

const aclView = ({ name, id, arn, description = "", defaultAction, rules, others }: WebAcl): object => ({
  ...others,
  Name: name,
  Id: id,
  ARN: arn,
  DefaultAction: defaultAction,
  Description: description,
  Rules: rules,
  Capacity: rules.length,
  LabelNamespace: `awswaf:${arn.split(":")[4]}:webacl:${name}:`,
  ManagedByFirewallManager: false,
  RetrofittedByFirewallManager: false,
  PreProcessFirewallManagerRuleGroups: [],
  PostProcessFirewallManagerRuleGroups: [],
});

export const wafActions = {
  CreateWebACL(cloud, asked) {
    const { waf } = cloud.state;
    const acl: WebAcl = { ...newItem(cloud, "webacl", asked, waf.acls), ...settingsOf(asked) };
    waf.acls.set(acl.arn, acl);
    return { Summary: summary(acl) };
  },
  GetWebACL({ state: { waf } }, asked) {
    const acl = find(waf.acls, asked);
    return { WebACL: aclView(acl), LockToken: acl.lockToken };
  },
  ListWebACLs: ({ state: { waf } }) => ({ WebACLs: [...waf.acls.values()].map(summary) }),
  UpdateWebACL({ state: { waf } }, asked) {
    const acl = findToChange(waf.acls, asked);
    const next = { ...acl, ...settingsOf(asked), lockToken: randomUUID() };
    waf.acls.set(acl.arn, next);
    return { NextLockToken: next.lockToken };
  },

  CreateIPSet(cloud, asked) {
    const { waf } = cloud.state;
    const set: IpSet = { ...newItem(cloud, "ipset", asked, waf.ipSets), addresses: rangesIn(asked) };
    waf.ipSets.set(set.arn, set);
    return { Summary: summary(set) };
  },
  UpdateIPSet({ state: { waf } }, asked) {
    const set = findToChange(waf.ipSets, asked);
    const next = { ...set, addresses: rangesIn(asked), lockToken: randomUUID() };
    waf.ipSets.set(set.arn, next);
    return { NextLockToken: next.lockToken };
  },

  AssociateWebACL({ state: { waf, balancing } }, { WebACLArn = "", ResourceArn = "" }) {
    if (!waf.acls.has(WebACLArn) || !balancing.balancers.has(ResourceArn)) throw nonexistent();
    waf.associations.set(ResourceArn, WebACLArn);
    return {};
  },
} satisfies Readonly<Record<string, Action>>;
