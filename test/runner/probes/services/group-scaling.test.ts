import assert from "node:assert/strict";
import { groupObstacles, isLeaving } from "../../../../runner/probes/services/autoscaler/group-scaling.ts";

describe("a group's failed launch", () => {
  const members = [{ instanceId: "i-1", zone: "a", lifecycle: "Pending", healthy: true }];
  const codesOf = (statusMessage: string, desired = 2) =>
    groupObstacles(
      { desired, max: 9, members },
      [{ name: "high", state: "ALARM" }],
      [{ status: "Failed", statusMessage }],
    ).map(({ code }) => code);
  const quota = "You have requested more vCPU capacity than your current vCPU limit of 32 allows";

  it("tells a quota from a lack of capacity, and from other errors", () => {
    assert.deepEqual(codesOf(quota), ["quota"]);
    assert.deepEqual(codesOf("We currently do not have sufficient m5.large capacity"), ["no-node-fits"]);
    assert.deepEqual(codesOf("The image id '[ami-1]' does not exist"), []);
  });

  it("is no obstacle once another launch has succeeded", () => assert.deepEqual(codesOf(quota, 1), []));
});

describe("a group that scales in", () => {
  it("is not waited for while it retains an instance", () => {
    const states = ["InService", "Terminating", "Terminating:Wait", "Terminating:Retained"];
    assert.deepEqual(
      states.filter((lifecycle) => isLeaving({ lifecycle })),
      ["Terminating", "Terminating:Wait"],
    );
  });
});
