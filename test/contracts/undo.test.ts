import { loadKinds } from "../../runner/kinds/kinds.ts";
import { undoesEverything } from "../runner/faults/fault-under-test.ts";
import { someTargets } from "./some-targets.ts";

const { faults } = await loadKinds();

describe("the undo of", () => {
  for (const [kind, fault] of Object.entries(faults)) {
    if (fault.undo) describe(kind, () => undoesEverything(fault, someTargets(fault, 2)));
  }
});
