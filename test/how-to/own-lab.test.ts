import { dirname } from "node:path";
import { ownFolder } from "../../runner/core/own-folder.js";
import { followPage } from "../e2e/follow-page.ts";
import { noSharedLab } from "../e2e/shared-lab.ts";
import { fetchKubernetes } from "../isolation/kubernetes.ts";
import { withoutBlocks } from "./adapt.ts";

describe("the how-tos that start a lab of their own", function () {
  this.timeout("10m");
  before(() => Promise.all([noSharedLab(), fetchKubernetes()]));

  it("autoscaling: the surge is carried", async () => {
    await followPage("docs/how-to/autoscaling.md", {
      // A test can't download the lab's Kubernetes, so it has to find the programs that were fetched before.
      variables: { XDG_CACHE_HOME: dirname(ownFolder("cache", process.env)!) },
      replace: {
        // test/alone/autoscaling-drills.test.ts runs the sabotage, and the last block needs the reader's own service.
        ...withoutBlocks("firedrill lab up", "firedrill init"),
        // The number of outages varies, and the wording with it.
        "HELD 46 of 2021 requests failed": "HELD …",
        "the longest of 2 outages lasted 2.2 s; during that outage, about a third of the requests failed": "…",
        // The service may need one more step to catch up.
        "to decide and": "to decide…",
      },
    });
  });

  it("etcd-robustness: Debian's etcd is found to be inconsistent", async () => {
    await followPage("docs/how-to/etcd-robustness.md", {
      replace: {
        "run etcd-robustness": "run etcd-robustness --seed 1 --set duration=40s",
        // That needs the binary of etcd 3.5.2, with which test/in-lab/etcd-robustness.test.ts runs the drill.
        ...withoutBlocks("firedrill lab up --etcd"),
      },
    });
  });
});
