import { loadKinds } from "../../runner/kinds/kinds.ts";
import { undoesEverything } from "../runner/faults/fault-under-test.ts";
import { someTargets } from "./some-targets.ts";

const { faults } = await loadKinds();

describe("the undo of", () => {
  for (const [kind, fault] of Object.entries(faults)) {
    if (fault.undo) describe(kind, () => undoesEverything(fault, someTargets(fault, 2)));
  }
  describe("asg-suspend, of several processes", () =>
    undoesEverything(faults["asg-suspend"]!, {
      select: { names: ["peer-2", "peer-5"] },
      processes: ["Launch", "HealthCheck"],
    }));
  describe("zone-partition, from everything", () =>
    undoesEverything(faults["zone-partition"]!, { select: { role: "etcd", zone: "eu-west-1b" }, scope: "all" }));
});
