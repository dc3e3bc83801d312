import assert from "node:assert/strict";
import { createServer } from "node:http";
import { howToGrant } from "../../../cli/platform/granting.ts";
import { environmentSchema } from "../../../runner/environment/environment.ts";
import { afterTest, listen } from "../../scratch.ts";

const drill = ["instance-loss", "--env", "my env.yaml"];
const printed = `firedrill permissions instance-loss --env 'my env.yaml' --only iam --json`;
const iam = (what: string, name: string): string =>
  `aws iam put-${what}-policy --${what}-name ${name} --policy-name firedrill-instance-loss --policy-document "$(${printed})"`;

describe("the command that grants missing AWS permissions", () => {
  /** Keyed by the caller's ARN. */
  const table: Readonly<Record<string, string>> = {
    "arn:aws:iam::123456789012:user/dev": iam("user", "dev"),
    "arn:aws:iam::123456789012:user/teams/web/dev": iam("user", "dev"),
    "arn:aws:sts::123456789012:assumed-role/drills/i-0123": iam("role", "drills"),
    "arn:aws:sts::123456789012:assumed-role/AWSReservedSSO_Drills_Staging_0a1b2c3d/dev@example.com": `in IAM Identity Center, add this policy to the permission set Drills_Staging: ${printed}`,
    "arn:aws:sts::123456789012:federated-user/dev": `give arn:aws:sts::123456789012:federated-user/dev this policy: ${printed}`,
    "arn:aws:iam::123456789012:root": `nobody in this account can: these are the credentials of its root user, which only policies of the organization can restrict. Use a role, with this policy: ${printed}`,
  };
  for (const [arn, command] of Object.entries(table)) {
    it(`is for ${arn.replace(/^.*\d:/, "")}`, async () => {
      const sts = createServer(
        (_request, response) =>
          void response
            .setHeader("content-type", "text/xml")
            .end(
              `<GetCallerIdentityResponse><GetCallerIdentityResult><Arn>${arn}</Arn><Account>123456789012</Account></GetCallerIdentityResult></GetCallerIdentityResponse>`,
            ),
      );
      const endpoint = `http://127.0.0.1:${await listen(sts)}`;
      afterTest(() => sts.close());
      const environment = environmentSchema.parse({
        name: "staging",
        aws: {
          region: "eu-west-1",
          accountId: "123456789012",
          endpoint,
          credentials: { accessKeyId: "AKIAEXAMPLE", secretAccessKey: "not-a-secret" },
        },
      });
      const access = `--region eu-west-1 --endpoint-url ${environment.aws!.endpoint}`;
      const advice = command.startsWith("aws ") ? `\n\t${command} ${access}\n` : ` ${command}`;
      assert.deepEqual(await howToGrant(["aws"], environment, drill), [`to grant everything it needs:${advice}`]);
    });
  }
});
