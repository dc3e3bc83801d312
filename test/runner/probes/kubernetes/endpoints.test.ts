import assert from "node:assert/strict";
import endpoints from "../../../../runner/probes/kubernetes/endpoints/endpoints.ts";
import { hit, openOnCluster, put, rawSlice, remove } from "./sample-cluster.ts";
import { walks } from "../aws/sample-fleet.ts";

describe("endpoints", () => {
  const slice = (...pods: Parameters<typeof rawSlice>[1]) => put("endpointslices", rawSlice("web", pods));

  const published = (conditions: object) => {
    const raw = rawSlice("web", [{ uid: "a" }, { uid: "b" }]);
    Object.assign(raw.endpoints![1]!.conditions, conditions);
    return put("endpointslices", raw);
  };

  walks(() => openOnCluster(endpoints, { select: { namespace: "shop", names: ["web"] }, atLeast: 2 }), {
    "is good while the Service has enough ready addresses": [
      slice({ uid: "a" }, { uid: "b" }),
      "good",
      slice({ uid: "a" }, { uid: "b", ready: false }),
      "web: 1 ready (2 needed)",
      slice(),
      "web: 0 ready (2 needed)",
    ],
    "doesn't count an address that is only ready because the Service publishes all": [
      published({ serving: false }),
      "web: 1 ready (2 needed)",
      published({ serving: true, terminating: false }),
      "good",
      published({ serving: true, terminating: true }),
      "web: 1 ready (2 needed)",
    ],
    "counts neither a killed pod's address nor those on a lost node": [
      hit("web-1"),
      "good",
      hit("node-2", { kind: "node" }),
      "web: 1 ready (2 needed)",
    ],
  });

  const inBank = rawSlice("web", [{ uid: "a" }]);
  Object.assign(inBank.metadata, { namespace: "bank", uid: "uid-in-bank" });
  const everywhere = { select: { names: ["web"] } };

  walks(() => openOnCluster(endpoints, everywhere, { before: (api) => api.put("endpointslices", inBank) }), {
    "judges each namespace's Service by itself": ["good", slice(), "web in shop: 0 ready (1 needed)"],
    "misses a Service that is deleted in one namespace": [remove("in-bank"), "web in bank: 0 ready (1 needed)"],
  });

  walks(() => openOnCluster(endpoints, everywhere), {
    "doesn't count a Service that another namespace gets later": [
      put("endpointslices", inBank),
      slice(),
      "web: 0 ready (1 needed)",
    ],
  });

  it("refuses a missing Service, and a selection without one", async () => {
    await assert.rejects(
      openOnCluster(endpoints, { select: { names: ["nosuch"] } }),
      /no EndpointSlice for nosuch: create a Service with a selector/,
    );
    await assert.rejects(openOnCluster(endpoints), /select.names must list the Services/);
  });
});
