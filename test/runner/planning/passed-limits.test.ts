import assert from "node:assert/strict";
import { limitsInForce } from "../../../runner/planning/limits.ts";
import { limitsSchema, type Limits } from "../../../scenarios/schema.ts";

describe("the limits that hold for a drill", () => {
  const rows: [own: Partial<Limits>, its: Parameters<typeof limitsInForce>[1]["limits"], inForce: object][] = [
    [
      { instances: 3, etcdMembersDown: 3 },
      { instances: 1, etcdMembersDown: 4 },
      { instances: 1, etcdMembersDown: 3 },
    ],
    [{}, { pods: 2 }, { pods: 2 }],
    [{ groupPercent: "50%" }, { groupPercent: "100%" }, { groupPercent: "50%" }],
    [{ podsOfWorkload: "all" }, { podsOfWorkload: 1 }, { podsOfWorkload: 1 }],
    [{ podsOfWorkload: 2 }, { podsOfWorkload: "50%" }, { podsOfWorkload: "2 and 50%" }],
    [{ quorumLoss: "expected" }, { quorumLoss: "never" }, { quorumLoss: "refuse" }],
  ];
  for (const [own, its, inForce] of rows) {
    it(`are ${JSON.stringify(inForce)} for ${JSON.stringify(own)} where the environment says ${JSON.stringify(its)}`, () => {
      assert.deepEqual(limitsInForce({ limits: limitsSchema.parse(own) }, { limits: its }), {
        quorumLoss: "refuse",
        ...inForce,
      });
    });
  }
});
