import assert from "node:assert/strict";
import type { SurveyPlan, SurveyResult } from "../../runner/campaigns/index.ts";
import { createAccount, useMoto } from "./moto.ts";

describe("a survey of Auto Scaling Groups, against moto", () => {
  const moto = useMoto();
  const survey = ["survey", "--env", "env.yaml", "--json"];

  it("terminates one machine of a group, and keeps to the exemption in its tags", async () => {
    const { group, instances } = await createAccount(moto);
    const tag = { Key: "firedrill:exempt", Value: "machine-lost", PropagateAtLaunch: false };
    await moto.boto3("autoscaling", "create_or_update_tags", {
      Tags: [{ ResourceId: group, ResourceType: "auto-scaling-group", ...tag }],
    });
    const { stdout } = await moto.newUser().expectExit(0, ...survey, "--yes", "--set", "exempt=zone-outage");
    const { cells } = JSON.parse(stdout) as SurveyResult;
    assert.deepEqual(
      cells.map(({ id, state, skipped, requests }) => [id, skipped?.code ?? state, requests]),
      [
        ["app/machine-lost", "exempt", undefined],
        ["app/zone-lost", "held", undefined],
      ],
    );
    const found = await moto.boto3("ec2", "describe_instances", { InstanceIds: instances });
    assert.equal(JSON.stringify(found).match(/"Name":"terminated"/g)?.length, 1);
  });

  it("stops a group's machines in each zone that the limits allow, and gives the group its zones back", async () => {
    const { group } = await createAccount(moto);
    const subnetsOfGroup = async () =>
      /"VPCZoneIdentifier":"(.*?)"/
        .exec(
          JSON.stringify(
            await moto.boto3("autoscaling", "describe_auto_scaling_groups", { AutoScalingGroupNames: [group] }),
          ),
        )![1]!
        .split(",")
        .sort();
    const before = await subnetsOfGroup();
    const only = ["--only", "zone-outage", "--set", "failover-within=1s", "--yes"];
    const { stdout } = await moto.newUser().expectExit(0, ...survey, ...only);
    assert.partialDeepStrictEqual((JSON.parse(stdout) as SurveyResult).cells, [
      { id: "app/zone-outage", state: "held" },
    ]);
    assert.deepEqual(await subnetsOfGroup(), before);
  });

  it("finds its target group, and leaves out a group that hasn't opted in or is over the limits", async () => {
    const { group, vpc } = await createAccount(moto);
    const { TargetGroups } = await moto.boto3<{ TargetGroups: [{ TargetGroupArn: string }] }>(
      "elbv2",
      "create_target_group",
      { Name: "front", Protocol: "HTTP", Port: 80, VpcId: vpc },
    );
    await moto.boto3("autoscaling", "attach_load_balancer_target_groups", {
      AutoScalingGroupName: group,
      TargetGroupARNs: [TargetGroups[0].TargetGroupArn],
    });
    const firstCell = async (keys: object) => {
      const { stdout } = await moto.newUser(keys).start(...survey, "--plan").ended;
      return (JSON.parse(stdout) as SurveyPlan).cells[0]!;
    };
    assert.equal((await firstCell({})).entry?.set["target-group"], "front");
    assert.equal((await firstCell({ limits: { groupPercent: "25%" } })).skipped?.code, "over-limits");
    const { skipped } = await firstCell({ optIn: { tags: { drills: "welcome" } } });
    assert.match(JSON.stringify(skipped), /not-opted-in.*create-or-update-tags.*Key=drills/);
  });
});
