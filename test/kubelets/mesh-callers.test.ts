import assert from "node:assert/strict";
import { createNamespace, images, newUser, useCluster } from "./cluster/index.ts";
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
    assert.match(denied.verdict.headline, new RegExp(`^Broken: 100 of \\d+ calls from pod \\S+/${client.pod} .* 403`));

    const sound = await during(0, 403, 0);
    assert.deepEqual([sound.counted, sound.witnessed], [{}, 0]);
    assert.match(sound.verdict.notChecked!, /real callers outside namespace callers-\w+ \(grant list pods/);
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
