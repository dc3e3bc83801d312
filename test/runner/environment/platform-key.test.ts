import assert from "node:assert/strict";
import { differenceOf, platformKey } from "../../../runner/environment/environment.ts";
import { environmentSchema, platformDifference } from "../../../runner/environment/index.ts";
import { sampleEnvironment } from "../sample-platform.ts";

const kubernetes = { kubeconfig: "/k", context: "c" };

describe("a platform's key", () => {
  const table: [what: string, other: Record<string, unknown>, says: RegExp | undefined][] = [
    ["nothing", {}, undefined],
    ["its limits", { limits: { zones: 1 } }, undefined],
    ["its name", { name: "production" }, /^name is "staging", not "production"$/],
    [
      "the cluster of etcd",
      { etcd: { ...sampleEnvironment().etcd, clusterId: "beef" } },
      /^etcd\.clusterId is "cafe", not "beef"$/,
    ],
    [
      "the lab that it is in",
      { enter: { pid: 1, startTime: 2 } },
      /^enter is not named, not \{"pid":1,"startTime":2\}$/,
    ],
    ["a cluster of Kubernetes", { kubernetes }, /^only one of them names Kubernetes$/],
  ];
  for (const [what, other, says] of table) {
    it(`compares ${what}`, () => {
      const [one, two] = [sampleEnvironment(), sampleEnvironment(other)];
      const difference = differenceOf(one, two);
      if (says) assert.match(difference ?? "", says);
      else assert.equal(difference, undefined);
      assert.equal(platformKey(one) === platformKey(two), says === undefined);
    });
  }

  it("uses a cluster's uid, not the context that reaches it", () => {
    const by = (context: string) => sampleEnvironment({ kubernetes: { kubeconfig: "/k", context, clusterUid: "u" } });
    assert.equal(differenceOf(by("one"), by("two")), undefined);
    assert.match(differenceOf(by("one"), sampleEnvironment({ kubernetes }))!, /^kubernetes is "u", not "c"$/);
  });
});

describe("two files with different names", () => {
  const aws = { accountId: "123456789012", region: "eu-west-1" };
  const compared = (one: object, other = one) =>
    platformDifference(
      environmentSchema.parse({ name: "a", ...one }),
      environmentSchema.parse({ name: "b", ...other }),
    );

  it("mean one platform if they identify the same", () => {
    assert.equal(compared({ kubernetes: { ...kubernetes, clusterUid: "u" } }), undefined);
    assert.equal(compared({ aws }), undefined);
  });

  it("differ if they identify none, or different ones", () => {
    for (const difference of [
      compared({}),
      compared({ aws, kubernetes }),
      compared({ aws }, { aws: { ...aws, region: "us-east-1" } }),
      compared({ machines: [{ name: "m1" }] }, { machines: [{ name: "m2" }] }),
    ])
      assert.equal(difference, 'name is "a", not "b"');
  });
});
