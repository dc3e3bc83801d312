import { stringify } from "yaml";
import type { Policy } from "../../runner/planning/index.ts";

/** After roles, the policy is a comment: `kubectl apply` reads the whole output, and would reject an AWS policy. */
export function policyText(policies: readonly Policy[], besideRoles: boolean): string {
  const text = policies
    .map((policy) => stringify(policy, { lineWidth: 0, aliasDuplicateObjects: false }))
    .join("---\n");
  if (text === "") return "";
  const what =
    policies.length === 1 ? "IAM policy" : `${policies.length} IAM policies: one would be longer than AWS allows`;
  if (!besideRoles) return `# ${what}\n${text}`;
  return `# ${what}, printed alone by --only iam, as JSON for AWS by --json, and for Terraform or CloudFormation by --format:\n${text.replace(/^(?=.)/gm, "#   ")}`;
}

/** Policies with names of their own, to be attached to the role that drills run with. */
export function asTerraform(policies: readonly Policy[], environment: string | undefined): string {
  return policies
    .map((policy, index) => {
      const number = numberOf(index, policies);
      return [
        `resource "aws_iam_policy" "firedrill${number.replace("-", "_")}" {`,
        `  name        = ${hcl(nameOf(environment) + number)}`,
        `  description = "What firedrill needs to break things and to undo it"`,
        `  policy = jsonencode(${hcl(policy, "  ")})`,
        "}\n",
      ].join("\n");
    })
    .join("\n");
}

export function asCloudFormation(policies: readonly Policy[]): string {
  const named = policies.map(
    (policy, index) => [`FiredrillPolicy${numberOf(index, policies).replace("-", "")}`, policy] as const,
  );
  return stringify(
    {
      AWSTemplateFormatVersion: "2010-09-09",
      Description: "What firedrill needs to break things and to undo it",
      Resources: Object.fromEntries(
        named.map(([name, PolicyDocument]) => [
          name,
          { Type: "AWS::IAM::ManagedPolicy", Properties: { PolicyDocument } },
        ]),
      ),
      Outputs: Object.fromEntries(named.map(([name]) => [`${name}Arn`, { Value: { Ref: name } }])),
    },
    { lineWidth: 0, aliasDuplicateObjects: false },
  );
}

function numberOf(index: number, { length }: readonly Policy[]): string {
  return length === 1 ? "" : `-${index + 1}`;
}

/** IAM allows letters, digits and a few symbols. */
function nameOf(environment: string | undefined): string {
  return environment === undefined
    ? "firedrill"
    : `firedrill-${environment.replaceAll(/[^\w+=,.@-]/g, "-")}`.slice(0, 120);
}

/** A value in Terraform's language, laid out as `terraform fmt` does. */
function hcl(value: unknown, indent = ""): string {
  if (Array.isArray(value))
    return `[${value.length < 2 ? value.map((item) => hcl(item, indent)).join() : `\n${value.map((item) => `${indent}  ${hcl(item, `${indent}  `)},\n`).join("")}${indent}`}]`;
  // In a string, ${ and %{ would start a Terraform interpolation or directive.
  if (typeof value !== "object" || value === null)
    return JSON.stringify(value).replaceAll(/[$%](?=\{)/g, (sign) => sign + sign);
  const entries = Object.entries(value).map(
    ([key, item]) => [/^[A-Za-z]\w*$/.test(key) ? key : JSON.stringify(key), hcl(item, `${indent}  `)] as const,
  );
  return `{\n${aligned(entries)
    .map((line) => `${indent}  ${line}\n`)
    .join("")}${indent}}`;
}

/** Aligns the equals signs of consecutive lines; a multi-line value ends the block. */
function aligned(entries: readonly (readonly [string, string])[]): string[] {
  let from = 0;
  return entries.map(([key, text], index) => {
    if (index > 0 && entries[index - 1]![1].includes("\n")) from = index;
    const end = entries.findIndex(([, other], at) => at >= from && other.includes("\n"));
    const block = entries.slice(from, end < 0 ? undefined : end);
    const width = text.includes("\n") ? key.length : Math.max(...block.map(([one]) => one.length));
    return `${key.padEnd(width)} = ${text}`;
  });
}
