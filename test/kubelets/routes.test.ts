import assert from "node:assert/strict";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { createNamespace, images, newUser, until, useCluster, type Namespace, type User } from "./cluster/index.ts";
import { isRealLinkerd } from "./mesh/linkerd.ts";
import { installMesh, meshedClient, waitForZtunnel, type MeshedClient } from "./mesh/index.ts";

const routeTypes = "httproutes.policy.linkerd.io,httproutes.gateway.networking.k8s.io";
const [errors, slow] = ["mesh-request-errors", "mesh-slow-requests"];
const withFallback = `http.createServer(({ url }, answer) => url === "/healthz" ? answer.end() : http
  .get("http://web/", { signal: AbortSignal.timeout(500) }, (response) => response.resume() && answer.end())
  .on("error", () => answer.end())).listen(8080)`;
const callers = {
  sound: { container: { image: images.node, command: ["node", "-e", withFallback] } },
  flawed: { args: ["--upstream=http://web/", "--upstream-timeout-ms=10000"] },
};

/** Service web in a mesh, a caller of it, and a user who has run `init`. */
async function platform(kind: Parameters<typeof installMesh>[0], caller?: keyof typeof callers) {
  const isAmbient = kind === "istio-ambient";
  const labels = { drills: "allowed", ...(isAmbient && { "istio.io/use-waypoint": "waypoint" }) };
  const shop = await createNamespace("routes", { labels });
  await installMesh(kind, { namespaces: [shop.name], strict: !isAmbient });
  const pod = isAmbient ? { initContainers: [waitForZtunnel] } : {};
  await Promise.all([
    shop.deploy("web", { replicas: 1, pod, container: { resources: { requests: { cpu: "100m" } } } }),
    caller && shop.deploy("front", { replicas: 1, pod, ...callers[caller] }),
  ]);
  const user = newUser();
  const [client] = await Promise.all([
    meshedClient(shop, caller ? "front" : "web", { perSecond: 10, timeoutMs: 10_000, pod }),
    user.expectExit(0, "init", "--namespace", shop.name, "--name", shop.name),
  ]);
  return { shop, user, client };
}

function run(drill: string, ...settings: string[]): string[] {
  return ["run", drill, "--yes", ...["workload=web", ...settings].flatMap((one) => ["--set", one])];
}

const brokenSlos = (user: User) =>
  user.report().slos.flatMap(({ name, verdict }) => (verdict === "broken" ? name : []));

/** How many of the independent client's requests failed, and how many took as long as the drill's delay. */
async function harmSeenBy(client: MeshedClient, sinceMs?: number, untilMs = Infinity) {
  const answers = (await client.seen(sinceMs)).answers.filter(({ atMs }) => atMs <= untilMs);
  assert.ok(answers.length > 0 || untilMs === Infinity, "the client sent nothing meanwhile");
  return {
    failed: answers.filter(({ outcome }) => outcome !== "200").length,
    slow: answers.filter(({ tookMs }) => tookMs >= 5_000).length,
  };
}

async function nothingLeft(shop: Namespace, kind = "linkerd") {
  await until("firedrill's pods to be gone", async () => !(await shop.names("pods")).join().includes("firedrill"));
  const types = kind === "linkerd" ? routeTypes : `${routeTypes},virtualservices`;
  const left = () => shop.kubectl("get", `jobs,pods,services,${types}`, "--output=name");
  await until("firedrill's objects to be gone", async () => !(await left()).includes("firedrill"));
}

/** A route of the team's own. @returns a function that reads its spec and annotations */
async function addRoute(shop: Namespace) {
  const rules = [{ backendRefs: [{ name: "web", port: 80 }] }];
  await shop.apply({
    apiVersion: "gateway.networking.k8s.io/v1",
    kind: "HTTPRoute",
    metadata: { name: "web", annotations: { team: "shop" } },
    spec: { parentRefs: [{ group: "core", kind: "Service", name: "web", port: 80 }], rules },
  });
  const route = "httproutes.gateway.networking.k8s.io/web";
  return {
    read: () => shop.kubectl("get", route, "--output=jsonpath={.spec}{.metadata.annotations}"),
    revert: () => shop.kubectl("patch", route, "--type=merge", "-p", JSON.stringify({ spec: { rules } })),
  };
}

describe("failing and slow requests in a mesh", function () {
  this.timeout("10m");
  useCluster();

  const cases = [
    ["linkerd", slow, "sound"],
    ["istio", errors, "flawed"],
    ["linkerd", errors, "sound"],
    ["istio", slow, "flawed"],
    ["istio-ambient", errors, "flawed"],
    ["istio-ambient", slow, "sound"],
  ] as const;
  // A stand-in would replace real Linkerd's resource definitions.
  const possible = cases.filter(([kind]) => kind === "linkerd" || !isRealLinkerd);
  for (const [kind, drill, caller] of possible)
    it(`${drill} ${caller === "sound" ? "holds" : "breaks"} on ${kind} with a ${caller} caller`, async () => {
      const { shop, user, client } = await platform(kind, caller);
      // So short a run needs more room for chance.
      const settings = [
        "caller=front",
        "for=10s",
        "rate=10/s",
        "at-least=50%",
        ...(drill === slow ? ["delay=5s", "caller-p99=4900ms"] : []),
      ];
      // An early undo could come before the client has seen enough failures.
      const args = [...run(drill, ...settings), "--no-undo-early"];
      const { stdout, stderr } = await user.expectExit(caller === "sound" ? 0 : 1, ...args);
      const timeOf = (step: RegExp) => Date.parse(step.exec(stdout + stderr)![1]!);
      const harm = await harmSeenBy(client, timeOf(/^(\S+) .*: injected$/m), timeOf(/^(\S+) .*phase: done$/m));
      if (caller === "sound") assert.deepEqual(harm, { failed: 0, slow: 0 });
      else {
        assert.ok((drill === slow ? harm.slow : harm.failed) > 5, JSON.stringify(harm));
        assert.deepEqual(brokenSlos(user), [drill === slow ? "the caller stays fast" : "the caller keeps answering"]);
      }
      await nothingLeft(shop, kind);
    });

  for (const drill of [errors, slow]) {
    it(`${drill} names the retries with which it then holds`, async () => {
      const { user, client } = await platform("linkerd", "flawed");
      const args = run(
        drill,
        "caller=front",
        "for=15s",
        "at-least=50%",
        ...(drill === slow ? ["delay=5s", "caller-p99=4900ms"] : []),
      );
      const harmOf = async (code: number) => {
        const sinceMs = Date.now();
        await user.expectExit(code, ...args, "--no-undo-early");
        const harm = await harmSeenBy(client, sinceMs);
        return harm.failed + harm.slow;
      };
      assert.ok((await harmOf(1)) > 10);
      assert.deepEqual(brokenSlos(user), [drill === slow ? "the caller stays fast" : "the caller keeps answering"]);
      await user.shell(user.report().verdict.remedies![0]!.command!);
      // One request in 625 is hit four times.
      assert.ok((await harmOf(0)) < 5);
    });

    it(`${drill} is undone by the watchdog after SIGKILL`, async () => {
      const { shop, user, client } = await platform("linkerd");
      const killed = user.start(...run(drill, "for=5m", ...(drill === slow ? ["delay=5s"] : [])));
      await until("the fault", async () => (await harmSeenBy(client))[drill === slow ? "slow" : "failed"] > 5);
      killed.child.kill("SIGKILL");
      await nothingLeft(shop);
      const sinceMs = Date.now();
      await until("fifty more answers", async () => (await client.seen(sinceMs)).answers.length >= 50);
      assert.deepEqual(await harmSeenBy(client, sinceMs), { failed: 0, slow: 0 });
    });
  }

  it("needs only a workload's name, and breaks once a neighbour's readiness depends on it", async () => {
    const { shop, user, client } = await platform("linkerd");
    const route = await addRoute(shop);
    const before = await route.read();
    await user.expectExit(0, ...run(errors));
    const { failed } = await harmSeenBy(client);
    assert.ok(failed > 25 && failed < 110, `${failed} of about 300 failed`);
    assert.equal(await route.read(), before);

    const readinessProbe = { httpGet: { port: 8080 }, periodSeconds: 1, timeoutSeconds: 3, failureThreshold: 1 };
    await shop.deploy("front", { replicas: 1, ...callers.flawed, container: { readinessProbe } });
    await user.expectExit(1, ...run(errors, "for=20s", "share=50%", "at-least=30%"));
    assert.deepEqual(brokenSlos(user), ["every pod of the namespace stays ready"]);
    assert.match(await shop.kubectl("get", "events"), /Readiness probe failed.* 502/);
  });

  it("restores a route by a sweep after SIGKILL, and is inconclusive if GitOps reverts it", async () => {
    const { shop, user, client } = await platform("linkerd");
    const route = await addRoute(shop);
    const before = await route.read();
    const killed = user.start(...run(slow, "for=3m", "delay=5s"), "--no-watchdog", "--out", "lost");
    await until("slow requests", async () => (await harmSeenBy(client)).slow > 5);
    killed.child.kill("SIGKILL");
    await killed.ended;
    await rm(join(user.folder, "lost"), { recursive: true });
    await user.expectExit(0, "recover", "--sweep", "--env", "environments/default.yaml");
    assert.equal(await route.read(), before);
    await nothingLeft(shop);
    assert.equal((await harmSeenBy(client)).failed, 0);

    const reverted = user.expectExit(4, ...run(errors, "for=20s"));
    await until("failed requests", async () => (await harmSeenBy(client)).failed > 10);
    await route.revert();
    await reverted;
    assert.match(user.report().verdict.headline, /ended before firedrill undid it/);
    assert.equal(await route.read(), before);
  });
});
