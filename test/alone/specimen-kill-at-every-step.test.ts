import { accountOf, expectAccount } from "../e2e/account.ts";
import { clusterOf, expectCluster } from "../e2e/cluster-state.ts";
import { killAtEveryStep } from "../e2e/every-step.ts";
import { sharedSpecimenLab } from "../e2e/shared-lab.ts";
import { undoableFaults } from "../e2e/undoable-faults.ts";

describe("recover cleans up after a run on the specimen that is killed at any step", function () {
  this.timeout("20m");
  for (const { kind, line } of undoableFaults("specimen")) {
    it(kind, async () => {
      const lab = await sharedSpecimenLab();
      const [cluster, account] = [await clusterOf(lab), await accountOf(lab)];
      const expectAsBefore = async (): Promise<void> => {
        await expectCluster(lab, cluster);
        await expectAccount(lab, account);
      };
      await killAtEveryStep({
        lab,
        fault: line,
        probe: "kind: nodes-ready, every: 200ms, timeout: 10s",
        expectAsBefore,
      });
    });
  }
});
