import { loadKinds } from "../../runner/kinds/kinds.ts";
import { FakeAws } from "../runner/faults/aws/fake-aws.ts";
import { undoesEverything } from "../runner/faults/fault-under-test.ts";
import { someTargets } from "./some-targets.ts";

const { faults } = await loadKinds();

describe("the undo of", () => {
  for (const [kind, fault] of Object.entries(faults)) {
    // Chores fail in ways of their own: see test/runner/faults/etcd/etcd-chores.test.ts.
    if (fault.traits?.isChore) continue;
    // It changes nothing on the platform: see test/runner/faults/services/surge.test.ts.
    if (fault.raisesLoad) continue;
    if (fault.undo) describe(kind, () => undoesEverything(fault, someTargets(fault, 2)));
  }
  describe("asg-suspend, of several processes", () =>
    undoesEverything(faults["asg-suspend"]!, {
      select: { names: ["peer-2", "peer-5"] },
      processes: ["Launch", "HealthCheck"],
    }));
  describe("zone-power-loss, with machines: stop", () =>
    undoesEverything(faults["zone-power-loss"]!, { select: { role: "etcd", zone: "eu-west-1b" }, machines: "stop" }));
  describe("zone-power-loss, with machines: stop, Spot and a group in three zones", () =>
    undoesEverything(
      faults["zone-power-loss"]!,
      { select: { zone: "eu-west-1b", optedIn: true }, machines: "stop" },
      () => {
        const aws = new FakeAws();
        aws.setPlacement("peer-4", "subnets", ["subnet-a", "subnet-b", "subnet-c"]);
        Object.assign(aws.instances.get("i-5")!, { isSpot: true });
        return aws;
      },
    ));
  describe("zone-partition, from everything", () =>
    undoesEverything(faults["zone-partition"]!, { select: { role: "etcd", zone: "eu-west-1b" }, scope: "all" }));
});
