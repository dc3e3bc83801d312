import { accountOf, expectAccount } from "../e2e/account.ts";
import { killAtSampledSteps } from "../e2e/kill-midway.ts";
import { sharedLab } from "../e2e/shared-lab.ts";

describe("recover cleans up after a run on AWS that is killed at a sample of its steps", function () {
  this.timeout("20m");
  it("zone-partition", async () => {
    const lab = await sharedLab();
    const before = await accountOf(lab);
    const fault = "kind: zone-partition, select: { role: etcd, zone: eu-west-1b }";
    await killAtSampledSteps({ lab, fault, expectAsBefore: () => expectAccount(lab, before) });
  });
});
