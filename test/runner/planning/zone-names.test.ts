import assert from "node:assert/strict";
import { hasDefaultInterval, withDefaults } from "../../../runner/kinds/index.ts";
import { withZoneNames } from "../../../runner/planning/zone-names.ts";
import type { Select } from "../../../scenarios/select.ts";
import { FakeAws } from "../faults/aws/fake-aws.ts";
import { zoneIds } from "../faults/aws/fake-shifts.ts";
import { awsWorld, drillOf, kinds, prepared } from "./prepared.ts";

const id = zoneIds["eu-west-1b"]!;
const stopping = (select: Select) =>
  prepared(awsWorld(), {
    kinds,
    scenario: drillOf([{ id: "f", kind: "instance-stop", at: 0, select }], {
      p: { kind: "instances-running", select },
    }),
  });

describe("a zone's id", () => {
  it("selects what its name selects, in faults and probes", async () => {
    const [byId, byName] = [await stopping({ zone: id }), await stopping({ zone: "eu-west-1b" })];
    assert.deepEqual([byId.plan, byId.scenario], [byName.plan, byName.scenario]);
    assert.equal(byId.written!.faults[0]!.select!.zone, id);
  });

  it("works for peers and observers, and is left alone in tags and headers", async () => {
    const drill = (zone: string) => {
      const cut = { id: "f", kind: "network-cut", select: { notZone: zone, tags: { zone: id } }, peers: { zone } };
      const p = { kind: "http", observers: ["here", { zone }, { machines: { zone } }], headers: { zone: id } };
      return withDefaults(drillOf([cut], { p }), kinds);
    };
    const named = await withZoneNames({ scenario: drill(id), world: awsWorld(), inventory: new FakeAws().inventory() });
    assert.deepEqual(named, drill("eu-west-1b"));
    assert.ok(hasDefaultInterval(named.probes["p"]!));
  });

  it("is listed beside its name when a zone is mistyped, even one that was to be spared", async () => {
    for (const select of [{ zone: "euw1-az9" }, { notZone: "eu-west1b" }])
      await assert.rejects(stopping(select), {
        exitCode: 2,
        message: /^fault f: there is no zone \S+; eu-west-1 has eu-west-1a \(euw1-az\d\), eu-west-1b \(/,
      });
  });
});
