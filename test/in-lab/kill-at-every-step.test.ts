import { accountOf, expectAccount } from "../e2e/account.ts";
import { killAtEveryStep } from "../e2e/every-step.ts";
import { sample } from "../e2e/sample.ts";
import { sharedLab } from "../e2e/shared-lab.ts";
import { undoableFaults } from "../e2e/undoable-faults.ts";

describe("a run that is killed with SIGKILL at any of its steps leaves nothing that recover does not put back", function () {
  this.timeout("20m");
  for (const { kind, line } of sample(undoableFaults("plain"), 1)) {
    it(kind, async () => {
      const lab = await sharedLab();
      const before = await accountOf(lab);
      await killAtEveryStep({ lab, fault: line, expectAsBefore: () => expectAccount(lab, before) });
    });
  }
});
