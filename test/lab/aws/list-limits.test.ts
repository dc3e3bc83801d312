import assert from "node:assert/strict";
import { startAws, type AwsUnderTest } from "./aws-under-test.ts";

const times = <T>(length: number, one: T): T[] => Array<T>(length).fill(one);
const groupTags = (length: number) =>
  Array.from({ length }, (_, index) => ({ ResourceId: "peer-1", Key: `key-${index}`, Value: "v" }));
const running = { Name: "instance-state-name", Values: ["running"] };

type Call = (lab: AwsUnderTest, length: number, instance: string) => Promise<unknown>;

const limits: readonly [what: string, most: number, code: string, call: Call][] = [
  ["instances to terminate", 1_000, "InvalidParameterValue", (lab, n, id) => lab.terminate(...times(n, id))],
  ["instances to stop", 1_000, "InvalidParameterValue", (lab, n, id) => lab.stop(...times(n, id))],
  ["instances to start", 1_000, "InvalidParameterValue", (lab, n, id) => lab.start(...times(n, id))],
  [
    "instances to reboot",
    1_000,
    "InvalidParameterValue",
    ({ ec2 }, n, id) => ec2.rebootInstances({ InstanceIds: times(n, id) }),
  ],
  [
    "resources to tag",
    1_000,
    "InvalidParameterValue",
    ({ ec2 }, n, id) => ec2.createTags({ Resources: times(n, id), Tags: [{ Key: "k" }] }),
  ],
  [
    "resources to untag",
    1_000,
    "InvalidParameterValue",
    ({ ec2 }, n, id) => ec2.deleteTags({ Resources: times(n, id) }),
  ],
  ["filters", 50, "FilterLimitExceeded", ({ ec2 }, n) => ec2.describeInstances({ Filters: times(n, running) })],
  [
    "filter values",
    200,
    "FilterLimitExceeded",
    ({ ec2 }, n, id) =>
      ec2.describeInstances({ Filters: [running, { Name: "instance-id", Values: times(n - 1, id) }] }),
  ],
  [
    "tags to put on groups",
    25,
    "ValidationError",
    ({ autoScaling }, n) => autoScaling.createOrUpdateTags({ Tags: groupTags(n) }),
  ],
  [
    "tags to remove from groups",
    25,
    "ValidationError",
    ({ autoScaling }, n) => autoScaling.deleteTags({ Tags: groupTags(n) }),
  ],
  [
    "names of groups",
    50,
    "ValidationError",
    ({ autoScaling }, n) => autoScaling.describeAutoScalingGroups({ AutoScalingGroupNames: times(n, "a") }),
  ],
  [
    "values in a filter on groups",
    5,
    "ValidationError",
    ({ autoScaling }, n) =>
      autoScaling.describeAutoScalingGroups({ Filters: [{ Name: "tag-key", Values: times(n, "a") }] }),
  ],
];

describe("the lab's AWS takes in one call", () => {
  for (const [what, most, name, call] of limits)
    it(`${most} ${what}, and no more`, async () => {
      const lab = await startAws();
      lab.addGroup();
      const instance = await lab.runInstance();
      await assert.rejects(call(lab, most + 1, instance), { name });
      await call(lab, most, instance);
    });
});
