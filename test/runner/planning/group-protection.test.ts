import assert from "node:assert/strict";
import type { Scenario } from "../../../scenarios/schema.ts";
import { FakeAws } from "../faults/aws/fake-aws.ts";
import { awsWorld, drillOf, kinds, plainProbes, prepared } from "./prepared.ts";
import { wideLimits } from "../../open-policy.ts";

const select = { names: ["peer-2"] };
const keep = { id: "keep", kind: "asg-suspend", processes: ["HealthCheck"], for: 20_000, select };
const [reboot, isolate, stop] = ["instance-reboot", "instance-isolate", "instance-stop"].map((kind) => ({
  id: "f",
  kind,
  select,
})) as [object, object, object];
const balanced = { healthCheckedBy: ["arn:web"] };

async function plan(
  faults: readonly object[],
  group: object,
  { deletesData = false, allowLoss = [] as string[] } = {},
) {
  const aws = new FakeAws();
  Object.assign(aws.groups.get("peer-2")!, group);
  Object.assign(aws.instances.get("i-2")!.volumes[0]!, { deleteOnTermination: deletesData });
  const { kubernetes: _, ...onAws } = aws.world().environment;
  const environment = { ...onAws, optIn: { tags: { role: "*" } }, limits: wideLimits, allowLoss };
  const { refusals, warnings = [] } = await prepared(awsWorld({ environment }, aws), {
    scenario: drillOf(faults as Scenario["faults"]),
    kinds: { faults: kinds.faults, probes: plainProbes },
  });
  return { refusals: refusals.join("\n"), warnings: warnings.join("\n") };
}

describe("the plan of a fault that a group's machine is meant to outlive", () => {
  const rows: [what: string, faults: object[], group: object, warns: boolean][] = [
    ["a reboot", [reboot], {}, true],
    ["an isolation behind a load balancer", [isolate], balanced, true],
    ["an isolation behind VPC Lattice", [isolate], { otherHealthCheck: "VPC Lattice" }, true],
    ["an isolation that EC2's own checks don't notice", [isolate], {}, false],
    ["a reboot in a group that is suspended", [reboot], { suspended: ["ReplaceUnhealthy"] }, false],
    ["a reboot under asg-suspend", [keep, reboot], balanced, false],
    ["a reboot after asg-suspend has ended", [keep, { ...reboot, at: 30_000 }], balanced, true],
  ];
  for (const [what, faults, group, warns] of rows)
    it(`${warns ? "says" : "doesn't say"} that the group may replace it: ${what}`, async () => {
      const { refusals, warnings } = await plan(faults, group);
      assert.equal(refusals, "");
      assert.equal(/fault f: Auto Scaling may terminate and replace peer-2 /.test(warnings), warns, warnings);
    });

  it("is refused if a data volume would go with it, unless the group is suspended or that loss is allowed", async () => {
    const deletesData = true;
    assert.match((await plan([reboot], {}, { deletesData })).refusals, /allowLoss: \[.*disk\/peer-2\/xvdf/);
    assert.equal((await plan([keep, reboot], {}, { deletesData })).refusals, "");
    assert.equal((await plan([reboot], {}, { deletesData, allowLoss: ["disk/*"] })).refusals, "");
  });
});

describe("the plan to stop a machine whose data volume would be deleted with it", () => {
  it("is refused, as its group terminates it", async () => {
    const { refusals } = await plan([stop], {}, { deletesData: true });
    assert.match(refusals, /its data volume vol-2 .* would be deleted/);
  });

  it("is allowed under asg-suspend", async () => {
    assert.equal((await plan([keep, stop], {}, { deletesData: true })).refusals, "");
  });
});
