import asgSuspend from "../../../runner/faults/asg-suspend.ts";
import zonePartition from "../../../runner/faults/zone-partition.ts";
import { undoesEverything } from "./fault-under-test.ts";

/** `test/contracts/undo.test.ts` covers each kind with its defaults. */
describe("the undo of", () => {
  describe("asg-suspend, of several processes", () =>
    undoesEverything(asgSuspend, { select: { names: ["peer-2", "peer-5"] }, processes: ["Launch", "HealthCheck"] }));
  describe("zone-partition, from everything", () =>
    undoesEverything(zonePartition, { select: { role: "etcd", zone: "eu-west-1b" }, scope: "all" }));
});
