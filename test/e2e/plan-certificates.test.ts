import assert from "node:assert/strict";
import { put, tempFolder } from "../scratch.ts";
import { expectExit } from "./firedrill.ts";
import { sharedApiServer } from "./local-api-server.ts";
import { openNamespaces } from "../open-policy.ts";

const issuers = {
  Linkerd: {
    labels: { "linkerd.io/control-plane-component": "identity" },
    containersFor: (lifetime: string) => [{ name: "identity", args: [`-identity-issuance-lifetime=${lifetime}`] }],
  },
  Istio: {
    labels: { app: "istiod" },
    containersFor: (value: string) => [
      { name: "discovery" },
      { name: "istio-proxy", env: [{ name: "SECRET_TTL", value }] },
    ],
  },
};

describe("a plan that scales a mesh's issuer to zero, on a real API server", function () {
  this.timeout("3m");

  for (const [mesh, { labels, containersFor }] of Object.entries(issuers))
    it(`reads how long ${mesh}'s certificates last, and is refused until the fault is short enough`, async () => {
      const api = await sharedApiServer();
      await api.call("POST", "/api/v1/namespaces", { metadata: { name: "mesh" } });
      const spec = { containers: containersFor("1h0m0s").map((one) => ({ ...one, image: one.name })) };
      await api.call("POST", "/apis/apps/v1/namespaces/mesh/deployments", {
        metadata: { name: "issuer", labels },
        spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
      });
      const pods = "/api/v1/namespaces/mesh/pods";
      const owner = { apiVersion: "apps/v1", kind: "ReplicaSet", name: "issuer-abc", uid: "1", controller: true };
      const metadata = {
        name: "issuer-1",
        labels: { ...labels, "pod-template-hash": "abc" },
        ownerReferences: [owner],
      };
      await api.call("POST", pods, { metadata, spec });
      const status = { phase: "Running", conditions: [{ type: "Ready", status: "True" }] };
      await api.call("PATCH", `${pods}/issuer-1/status`, { status });

      const folder = tempFolder();
      const select = { namespace: "mesh", owner: "deployment/issuer" };
      const drill = {
        name: "d",
        title: "A drill",
        why: "To take the issuer away.",
        parameters: { "down-for": { default: "30m", description: "how long" } },
        probes: { pods: { kind: "pods-ready", select } },
        faults: [{ id: "f", kind: "deployment-scale", at: "0s", for: "$down-for", to: 0, select }],
        slos: [{ name: "it comes back", probe: "pods", recoversWithin: "1h" }],
        limits: { podsOfWorkload: "all" },
        baseline: { for: "1s" },
        recovery: { timeout: "2h", stableFor: "1s" },
      };
      const clusterUid = (await api.call("GET", "/api/v1/namespaces/kube-system")).metadata.uid;
      const env = {
        name: "local",
        kubernetes: { kubeconfig: api.kubeconfig, context: "local", clusterUid },
        ...openNamespaces,
      };
      const files = [put(folder, "d.json", JSON.stringify(drill)), "--env", put(folder, "e.json", JSON.stringify(env))];
      async function plan(code: number, ...more: string[]): Promise<string> {
        const { stdout, stderr } = await expectExit(code, "plan", ...files, "--out", folder, ...more);
        return `${stdout}${stderr}`.replaceAll(/\s+/g, " ");
      }

      const refused = await plan(3);
      const [, advice] = /certificates, which last 1h .*?; use --set (down-for=\w+) or less/.exec(refused) ?? [];
      assert.ok(advice, refused);
      assert.match(await plan(0, "--set", advice), /fault f could last .* and the platform tolerates/);
    });
});
