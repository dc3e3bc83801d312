import assert from "node:assert/strict";
import { whatFitsInstead } from "../../../cli/plan/hints.ts";
import { environmentSchema } from "../../../runner/environment/index.ts";
import { drillWithFault, loadKinds } from "../../../runner/kinds/index.ts";
import { loadScenario } from "../../../scenarios/load.ts";

describe("a drill on machines, in a lab without an SSH server,", () => {
  it("gets a hint on what to install", async () => {
    const kinds = await loadKinds();
    const drill = loadScenario(drillWithFault(kinds, "process-pause"), { file: "drill.yaml", vocabulary: kinds });
    const lab = environmentSchema.parse({ name: "lab", enter: { pid: process.pid, startTime: 1 } });
    assert.match((await whatFitsInstead(drill, lab, kinds))!, /install openssh-server, and start the lab as root/);
  });
});
