import assert from "node:assert/strict";
import { createServer } from "node:http";
import { followPage } from "../e2e/follow-page.ts";
import { settlesAt } from "../eventually.ts";
import { afterTest, listen, textAt } from "../scratch.ts";
import { createAccount, useMoto } from "./moto.ts";

describe("the example of a zone on AWS", function () {
  this.timeout("10m");
  const moto = useMoto();
  const { boto3, aws } = moto;

  it("holds once the group has refilled elsewhere, and gives the zone back", async () => {
    const { instances, subnets, group, launch } = await createAccount(moto);
    const page = createServer((_request, response) => response.end());
    afterTest(() => page.close());
    const replace = {
      "profile: staging": `endpoint: "${aws.endpoint}", credentials: ${JSON.stringify(aws.credentials)}`,
      "https://app.example.com": `http://127.0.0.1:${await listen(page)}`,
      "app.example.com": "127.0.0.1",
      "for: 10m": "for: 40s",
    };
    // moto's groups have no health checks.
    async function replaceStopped(): Promise<void> {
      const Filters = [{ Name: "instance-state-name", Values: ["stopped"] }];
      const stopped = () => boto3<{ Reservations: unknown[] }>("ec2", "describe_instances", { Filters });
      await settlesAt(1, async () => (await stopped()).Reservations.length, 400_000);
      const InstanceIds = [await launch(subnets[1]!)];
      await boto3("autoscaling", "attach_instances", { AutoScalingGroupName: group, InstanceIds });
      await boto3("autoscaling", "terminate_instance_in_auto_scaling_group", {
        InstanceId: instances[0],
        ShouldDecrementDesiredCapacity: true,
      });
    }
    const [folder] = await Promise.all([followPage("examples/aws-zone/README.md", { replace }), replaceStopped()]);

    await boto3("iam", "create_policy", { PolicyName: "drills", PolicyDocument: textAt(folder, "policy.json") });
    type Groups = { AutoScalingGroups: [{ VPCZoneIdentifier: string }] };
    const { AutoScalingGroups } = await boto3<Groups>("autoscaling", "describe_auto_scaling_groups");
    assert.deepEqual(AutoScalingGroups[0].VPCZoneIdentifier.split(",").sort(), subnets.toSorted());
  });
});
