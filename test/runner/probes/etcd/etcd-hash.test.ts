import etcdHash from "../../../../runner/probes/etcd/etcd-hash/etcd-hash.ts";
import { openOnFleet, set, walks } from "../aws/sample-fleet.ts";

describe("etcd-hash", () => {
  walks(() => openOnFleet(etcdHash, {}), {
    "compares at the revision of the member that is furthest behind": ["good", set({ revision: 480 }, 2), "good"],
    "names the member whose data differs": [set({ hash: "other" }, 3), "data differs from the majority: peer-3"],
    "is unknown while a member is missing": [set({ mood: "refused" }, 1), "unknown", /^can't compare without peer-1$/],
    "reports different data even while another member is missing": [
      set({ mood: "refused" }, 1),
      set({ hash: "other" }, 3),
      "bad",
    ],
    "does not compare what was compacted differently": [set({ compactRevision: "400" }, 1), "unknown"],
  });
});
