import assert from "node:assert/strict";
import { parse } from "yaml";
import { asCloudFormation, asTerraform } from "../../../cli/permissions/permissions.ts";
import { inPolicies, type Policy, type Statement } from "../../../runner/planning/iam/policy.ts";

const statement = (Sid: string): Statement => ({
  Sid,
  Effect: "Allow",
  Action: ["ec2:StopInstances", "ec2:StartInstances"],
  Resource: "arn:aws:ec2:eu-west-1:123456789012:instance/*",
  Condition: { StringLike: { "aws:ResourceTag/price": "${$}5 %{x}" }, Null: { "aws:TagKeys": "false" } },
});
const policy: Policy = { Version: "2012-10-17", Statement: [statement("One")] };

describe("a printed IAM policy", () => {
  it("is formatted like terraform fmt, with nothing that Terraform would interpolate", () => {
    assert.equal(
      asTerraform([policy], "my staging"),
      `resource "aws_iam_policy" "firedrill" {
  name        = "firedrill-my-staging"
  description = "What firedrill needs to break things and to undo it"
  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Sid    = "One"
      Effect = "Allow"
      Action = [
        "ec2:StopInstances",
        "ec2:StartInstances",
      ]
      Resource = "arn:aws:ec2:eu-west-1:123456789012:instance/*"
      Condition = {
        StringLike = {
          "aws:ResourceTag/price" = "$\${$}5 %%{x}"
        }
        Null = {
          "aws:TagKeys" = "false"
        }
      }
    }]
  })
}
`,
    );
  });

  it("is a CloudFormation template that outputs each policy's ARN", () => {
    const { Resources, Outputs } = parse(asCloudFormation([policy, policy])) as {
      Resources: Record<string, { Properties: object }>;
      Outputs: object;
    };
    assert.deepEqual(
      Object.values(Resources).map(({ Properties }) => Properties),
      [{ PolicyDocument: policy }, { PolicyDocument: policy }],
    );
    assert.deepEqual(Outputs, {
      FiredrillPolicy1Arn: { Value: { Ref: "FiredrillPolicy1" } },
      FiredrillPolicy2Arn: { Value: { Ref: "FiredrillPolicy2" } },
    });
  });

  it("is split at AWS's size limit, and loses nothing", () => {
    const many = Array.from({ length: 60 }, (_, index) => statement(`S${index}`));
    const policies = inPolicies(many);
    assert.ok(policies.length > 1);
    for (const one of policies) assert.ok(JSON.stringify(one).replaceAll(/\s/g, "").length <= 6_144);
    assert.deepEqual(
      policies.flatMap(({ Statement }) => Statement),
      many,
    );
  });
});
