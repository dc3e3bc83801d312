import assert from "node:assert/strict";
import type { V1Deployment } from "@kubernetes/client-node";
import { verdictText } from "../verdict-text.ts";
import { api, createNamespace, images, newUser, until, useCluster } from "./cluster/index.ts";
import { installMesh, isRealLinkerd, meshedClient } from "./mesh/index.ts";

/** Always healthy. After `/fail/403/20`, the next 20 requests for `/` get that status; with 0, no answer. */
const server = `let status, left = 0;
http.createServer(({ url }, answer) => {
  if (url.startsWith("/fail/")) [status, left] = url.split("/").slice(2).map(Number);
  if (url !== "/" || left-- <= 0) answer.end();
  else if (status) answer.writeHead(status).end();
}).listen(8080)`;

/** A caller of Service web, and a team that may only use their namespace. */
async function platform(kind: "linkerd" | "istio", strict: boolean) {
  const shop = await createNamespace("callers", { labels: { drills: "allowed" } });
  await installMesh(kind, { namespaces: [shop.name], strict });
  const annotations = { "config.linkerd.io/admin-port": "4291" };
  await api(`/api/v1/namespaces/${shop.name}`, "PATCH", { metadata: { annotations } });
  await shop.deploy("web", { replicas: 1, container: { image: images.node, command: ["node", "-e", server] } });
  const user = newUser({ kubeconfig: await shop.admin() });
  const [client] = await Promise.all([
    meshedClient(shop, "web", { timeoutMs: 5_000 }),
    user.expectExit(0, "init", "--namespace", shop.name, "--name", shop.name),
  ]);
  const drill = user.write("drill.yaml", {
    name: "web-serves",
    title: "Ask for the readiness path",
    why: "It answers whatever becomes of other requests.",
    probes: { web: { kind: "http", service: `${shop.name}/web`, mesh: true, rate: "10/s", timeout: "5s" } },
    baseline: { for: "3s", within: "2m" },
    faults: [{ id: "unused", kind: "pod-kill", at: "0s", select: { namespace: shop.name, pick: 1 } }],
    slos: [{ name: "requests succeed", probe: "web", availability: "90%" }],
    // Longer than the caller waits for an answer.
    recovery: { timeout: "2m", stableFor: "8s" },
  });

  /** Measures a command that makes requests fail. @returns the verdict, and the failures that each side counted */
  async function during(exitCode: number, status: number, requests: number) {
    const script = `fetch("http://localhost:8080/fail/${status}/${requests}")`;
    const command = ["kubectl", "exec", "deployment/web", "--container=app", "--", "node", "-e", script];
    const sinceMs = Date.now();
    await user.expectExit(exitCode, "during", "--drill", drill, "--", ...command);
    const { verdict, callers } = user.report();
    assert.deepEqual(
      callers!.calls.map(({ pod }) => pod),
      [`${shop.name}/${client.pod}`],
    );
    await client.served();
    return { verdict, counted: callers!.calls[0]!.failed, witnessed: (await client.seen(sinceMs)).failed };
  }
  return { client, during };
}

describe("real callers in a mesh", function () {
  this.timeout(600_000);
  useCluster();

  it("break a run whose probes all pass, and are waited for, also if their proxy only answers localhost", async () => {
    const { client, during } = await platform("linkerd", true);
    // They go on for 20 s after the command.
    const denied = await during(1, 403, 100);
    assert.deepEqual([denied.counted, denied.witnessed], [{ 403: 100 }, 100]);
    assert.match(
      verdictText(denied.verdict),
      new RegExp(`^Broken: Real calls [^]*Impact: 100 of \\d+ real calls from pod \\S+/${client.pod} .* 403`),
    );

    const sound = await during(0, 403, 0);
    assert.deepEqual([sound.counted, sound.witnessed], [{}, 0]);
    assert.match(sound.verdict.notChecked!, /real callers outside namespace callers-\w+ \(grant list pods/);
  });

  it("end mesh-identity-down early, which is refused while certificates last a minute", async () => {
    const labels = { drills: "allowed" };
    const shop = await createNamespace("issuer", { labels });
    const { controlPlane, deployments, ready } = await installMesh("linkerd", { namespaces: [shop.name] });
    await api(`/api/v1/namespaces/${controlPlane.name}`, "PATCH", { metadata: { labels } });
    await shop.deploy("web", { replicas: 2, container: { image: images.node, command: ["node", "-e", server] } });
    const user = newUser();
    const [client] = await Promise.all([
      meshedClient(shop, "web", { timeoutMs: 5_000 }),
      user.expectExit(0, "init", "--namespace", shop.name),
    ]);
    const drill = ["mesh-identity-down", "--set", "workload=web", "--set", "down-for=3m"];
    const path = `/apis/apps/v1/namespaces/${controlPlane.name}/deployments/${deployments.identity}`;
    const issuer = () => api<V1Deployment>(path);
    const { containers } = (await issuer()).spec!.template.spec!;
    async function withFlags(...flags: string[]): Promise<void> {
      const changed = containers.map((one) =>
        one.name === "identity" ? { ...one, args: [...(one.args ?? []), ...flags] } : one,
      );
      const patch = [{ op: "replace", path: "/spec/template/spec/containers", value: changed }];
      await controlPlane.kubectl(
        "patch",
        "deployment",
        deployments.identity,
        "--type=json",
        "-p",
        JSON.stringify(patch),
      );
      await ready();
    }

    await withFlags("-identity-issuance-lifetime=1m0s");
    try {
      const { generation } = (await issuer()).metadata!;
      const { stderr } = await user.expectExit(3, "run", ...drill, "--yes");
      assert.match(stderr.replaceAll(/\s+/g, " "), /only tolerates 18 s.* raise identity.issuer.issuanceLifetime/);
      assert.equal((await issuer()).metadata!.generation, generation);
    } finally {
      await withFlags();
    }

    async function failCallerWhileDown(): Promise<number> {
      const old = await shop.pods("app=web");
      const survivors = async () =>
        (await shop.pods("app=web")).filter(({ metadata }) => old.some((one) => one.metadata!.uid === metadata!.uid));
      await until("the drill to kill a pod", async () => (await survivors()).length === 1, 300_000);
      const pod = (await survivors())[0]!.metadata!.name!;
      const fail = (requests: number) =>
        shop.kubectl(
          "exec",
          pod,
          "-c",
          "app",
          "--",
          "node",
          "-e",
          `fetch("http://localhost:8080/fail/503/${requests}")`,
        );
      await fail(1e6);
      const sinceMs = Date.now();
      await until("the issuer to be scaled up", async () => (await issuer()).spec!.replicas! > 0, 300_000);
      const downMs = Date.now() - sinceMs;
      await fail(0);
      assert.ok((await client.seen(sinceMs)).failed > 0);
      return downMs;
    }
    const [downMs] = await Promise.all([failCallerWhileDown(), user.expectExit(1, "run", ...drill, "--yes")]);
    const { run, verdict } = user.report();
    console.log(
      `      ${verdictText(verdict)}\n      The issuer stayed down for ${downMs} ms after the caller began to fail.`,
    );
    assert.equal(run.undoneEarly?.caller?.pod, `${shop.name}/${client.pod}`, verdictText(verdict));
    assert.ok(downMs < 60_000);
  });

  for (const kind of isRealLinkerd ? (["linkerd"] as const) : (["linkerd", "istio"] as const))
    it(`count the requests that they gave up on, in ${kind}`, async () => {
      const { during } = await platform(kind, false);
      const { counted, witnessed } = await during(1, 0, 40);
      assert.equal(witnessed, 40);
      // Linkerd can't tell the first of them from one that was in flight.
      assert.ok(Math.abs(counted["no response"]! - 40) <= 2, JSON.stringify(counted));
    });
});
