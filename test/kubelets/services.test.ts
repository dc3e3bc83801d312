import assert from "node:assert/strict";
import { clusterSections, createNamespace, newUser, until, useCluster, type Namespace } from "./cluster/index.ts";
import { dnsAddress } from "./cluster/layout.ts";
import { installMesh } from "./mesh/index.ts";

/** Someone with the built-in `admin` role in this namespace only. */
async function teamOf(shop: Namespace, settings: object = {}, place: "laptop" | "inside" = "laptop") {
  const kubeconfig = await shop.admin();
  const user = newUser({ kubeconfig, place });
  user.write("env.yaml", {
    name: "staging",
    ...(await clusterSections(kubeconfig, shop.name)),
    traffic: { hosts: [`*.${shop.name}.svc`], maxRate: "100/s", maxRequests: 1_000_000 },
    observers: {},
    dns: { server: dnsAddress },
    ...settings,
  });
  const say = async (code: number, command: string, ...args: string[]): Promise<string> => {
    const { stdout, stderr } = await user.expectExit(code, command, "--env", "env.yaml", ...args);
    return `${stdout} ${stderr}`.replaceAll(/\s+/g, " ");
  };
  const drill = (probe: object, within = "1m"): string =>
    user.write("watch.yaml", {
      name: "watch",
      title: "Watch a Service",
      why: "To see that it answers.",
      probes: { requests: { kind: "http", timeout: "2s", ...probe } },
      baseline: { for: "1s", within },
      faults: [],
      observe: "2s",
      slos: [{ name: "it answers", probe: "requests", longestOutage: "30s" }],
      recovery: { timeout: "1m", stableFor: "1s" },
    });
  return { say, drill, report: () => user.report() };
}

const object = (kind: string, spec: object, apiVersion = "v1") => ({
  apiVersion,
  kind,
  metadata: { name: "team" },
  spec,
});

describe("a probe that names a Service", () => {
  useCluster();

  it("counts the requests that a change loses, from a laptop, in a namespace with quotas and restricted pods", async () => {
    const shop = await createNamespace("service", { labels: { "pod-security.kubernetes.io/enforce": "restricted" } });
    await shop.apply(
      object("LimitRange", { limits: [{ type: "Container", min: { cpu: "60m" }, max: { cpu: "400m" } }] }),
      object("ResourceQuota", { hard: { "limits.memory": "2Gi", pods: "6" } }),
    );
    await shop.deploy("web", {
      replicas: 1,
      pod: { securityContext: { runAsNonRoot: true, runAsUser: 1_000, seccompProfile: { type: "RuntimeDefault" } } },
      container: {
        resources: { requests: { cpu: "60m" }, limits: { memory: "200Mi" } },
        securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } },
      },
    });
    const client = await shop.client("web", { perSecond: 10 });
    const team = await teamOf(shop);
    // Every pod stays ready, so only a request can notice this.
    const lead = (targetPort: number): string =>
      `kubectl patch service web -p '${JSON.stringify({ spec: { ports: [{ port: 80, targetPort }] } })}'`;
    const options = ["--objective", "longestOutage: 1s", "--pod-starts", shop.name];
    const said = await team.say(1, "during", ...options, "--", "sh", "-c", `${lead(81)}; sleep 5; ${lead(8080)}`);
    assert.match(said, /GET http:\/\/web\.\S+\.svc:80\/healthz \(its readiness probe\), from an observer in namespace/);

    const { probes, slos } = team.report();
    const { bad } = probes.find(({ service }) => service === `${shop.name}/web`)!.streams[0]!;
    const { failed } = await client.stop();
    assert.ok(bad > failed / 2 && bad < failed * 2, `firedrill counted ${bad} failures, and the client ${failed}`);
    assert.equal(slos.find(({ probe }) => probe.startsWith("new-pod"))!.verdict, "held");
    assert.equal(await shop.kubectl("get", "jobs", "--output=name"), "");
  });

  it("asks directly where the cluster's names resolve, and a headless Service at its pods' port", async () => {
    const shop = await createNamespace("service");
    await shop.deploy("web", { replicas: 1 });
    await shop.apply(
      object("Service", { clusterIP: "None", selector: { app: "web" }, ports: [{ port: 80, targetPort: 8080 }] }),
    );
    const near = await teamOf(shop, { observers: undefined }, "inside");
    const said = await near.say(
      0,
      "plan",
      near.drill({ service: { namespace: shop.name, workload: "deployment/web" } }),
    );
    assert.match(said, /svc\.cluster\.local:80\/healthz .* from this machine.*; not asked: team .* good in/);
    const far = await teamOf(shop);
    await far.say(0, "run", "--yes", far.drill({ service: `${shop.name}/team`, rate: "5/s" }));
    await far.say(0, "run", "--yes", far.drill({ kind: "tcp", service: `${shop.name}/web:80` }));
  });

  for (const [kind, placement] of [
    ["linkerd", "first"],
    ["istio", "native"],
  ] as const)
    it(`asks through ${kind}, which admits no other clients, and leaves no pod behind`, async () => {
      const shop = await createNamespace("service");
      await installMesh(kind, { namespaces: [shop.name], placement, strict: true });
      await shop.deploy("web", { replicas: 1 });
      const team = await teamOf(shop);
      const service = `${shop.name}/web`;
      assert.match(await team.say(0, "plan", team.drill({ service })), new RegExp(`/healthz .* through ${kind}`, "i"));
      await team.say(0, "run", "--yes", team.drill({ service, path: "/" }));
      await team.say(4, "run", "--yes", team.drill({ service, path: "/", mesh: false }, "5s"));
      await until("the observers to end", async () => (await shop.pods("firedrill/observers")).length === 0);
    });

  it("says what is in its way", async () => {
    const shop = await createNamespace("service");
    await shop.deploy("web", { replicas: 1 });
    const team = await teamOf(shop);
    assert.match(
      await team.say(4, "run", team.drill({ url: `http://web.${shop.name}.svc/` }, "5s")),
      /replace the probe's address with “service: service-\w+\/web”/,
    );
    const drill = team.drill({ service: `${shop.name}/web` });
    await shop.apply(object("NetworkPolicy", { podSelector: {} }, "networking.k8s.io/v1"));
    assert.match(
      await team.say(0, "plan", drill),
      /NetworkPolicy team keeps observers from Service web; allow ingress/,
    );
    await shop.apply(object("ResourceQuota", { hard: { pods: "1" } }));
    await shop.kubectl("wait", "quota/team", "--for=jsonpath={.status.used.pods}=1");
    assert.match(await team.say(3, "plan", drill), /admits no observer \(exceeded quota: team/);
  });
});
