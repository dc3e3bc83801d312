import { known, type FirewallRule, type Statement } from "../../balancer/firewall.ts";
import { AwsError } from "../protocol/errors.ts";

export const invalid = (what: string): AwsError =>
  new AwsError("WAFInvalidParameterException", `Error reason: ${what}`);

/**
 * @throws `WAFInvalidParameterException` for what AWS rejects, or the lab doesn't implement: ignoring it would let
 *   through what should be blocked
 */
export function checkRules(rules: unknown): readonly FirewallRule[] {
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
      throw invalid("the lab counts by IP, and a limit is 10 at least, field: RATE_BASED_STATEMENT");
  }
  for (const one of [
    ...(and?.Statements ?? []),
    ...(or?.Statements ?? []),
    ...(not ? [not.Statement] : []),
    ...(rate?.ScopeDownStatement ? [rate.ScopeDownStatement] : []),
  ])
    checkStatement(one);
}
