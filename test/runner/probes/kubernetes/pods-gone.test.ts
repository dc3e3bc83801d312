import podsGone from "../../../../runner/probes/kubernetes/pods-gone/pods-gone.ts";
import { hit, openOnCluster, remove } from "./sample-cluster.ts";
import { walks } from "../aws/sample-fleet.ts";

describe("pods-gone", () => {
  walks(() => openOnCluster(podsGone, { select: { namespace: "shop" } }), {
    "names a killed pod that still exists": ["good", hit("web-2"), "not gone yet: web-2", remove("web-2"), "good"],
    "includes the pods of a lost machine, but not those that only got a signal": [
      hit("web-1", { survives: true }),
      "good",
      hit("worker", { kind: "instance", id: "i-3" }),
      "not gone yet: web-3",
    ],
  });
});
