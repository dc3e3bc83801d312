import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { verdictText } from "../verdict-text.ts";
import { api, createNamespace, newUser, requireNoRequests, until, useCluster } from "./cluster/index.ts";
import type { Namespace } from "./cluster/namespace.ts";
import { canaryRollout, databaseCluster, searchIndex, type Custom } from "./operators.ts";

const optIn = "drills=allowed";
const run = (drill: string, workload: string): string[] => ["run", drill, "--set", `workload=${workload}`, "--yes"];

/** The built-in `admin` role, which covers no custom resource. */
async function adminOf(team: Namespace) {
  const user = newUser({ kubeconfig: await team.admin() });
  const { stdout } = await user.expectExit(0, "init", "--namespace", team.name);
  return { user, init: stdout };
}

describe("workloads that custom resources own", function () {
  this.timeout("8m");
  useCluster();

  it("kills a pod of a Rollout in its canary step, without the right to read the Rollout", async () => {
    const team = await createNamespace("catalogue");
    await canaryRollout(team, "canary");
    const { user, init } = await adminOf(team);
    assert.match(init, /run pod-kill --set workload=canary\n/);
    await team.kubectl("label", "pods", "--all", optIn);
    assert.match((await user.expectExit(2, ...run("pod-kill", "canery"))).stderr, /did you mean canary\?/);
    await user.expectExit(0, ...run("pod-kill", "rollout/canary"));
    const { verdict, slos } = user.report();
    assert.match(verdictText(verdict), /Fault: pod canary-\S+ .*was killed/);
    assert.equal(slos.length, 5);
  });

  it("holds while an operator replaces its pods, and breaks once it doesn't", async () => {
    const team = await createNamespace("catalogue", { labels: { drills: "allowed" } });
    const stopOperator = await databaseCluster(team, "pg");
    const { user } = await adminOf(team);
    assert.match(
      (await user.expectExit(2, ...run("rollout-under-load", "pg"))).stderr,
      /cluster\/pg is a custom resource/,
    );
    await user.expectExit(0, ...run("pod-evict", "pg"));
    await stopOperator();
    await user.expectExit(
      1,
      ...run("pod-evict", "cluster/pg"),
      "--set",
      "recovers-within=5s",
      "--recovery-timeout",
      "15s",
    );
    assert.match(verdictText(user.report().verdict), /cluster\/pg.* 1 of 2/);
    assert.equal((await team.pods("app=pg")).length, 1);
  });

  it("finds a StatefulSet's pods and Service by the resource that owns it", async () => {
    const team = await createNamespace("catalogue", { labels: { drills: "allowed" } });
    await searchIndex(team, "search");
    const { user } = await adminOf(team);
    assert.ok((await user.firedrill("forecast")).stdout.includes(`${team.name}/search `));
    await user.expectExit(0, ...run("pod-kill", `${team.name}/search`));
    const { verdict, slos } = user.report();
    assert.match(verdictText(verdict), /Fault: pod search-\S+ .*was killed/);
    assert.equal(slos.length, 5);
  });

  it("restarts and scales a Rollout, and a sweep scales it back", async () => {
    const team = await createNamespace("catalogue");
    const path = await canaryRollout(team, "canary");
    await team.kubectl("create", "role", "argo", "--verb=get,list,patch", "--resource=rollouts.argoproj.io");
    await team.kubectl("create", "rolebinding", "argo", "--role=argo", `--serviceaccount=${team.name}:team`);
    const { user, init } = await adminOf(team);
    assert.ok(init.includes(`label rollouts.argoproj.io/canary ${optIn}`), init);
    await team.kubectl("label", "rollouts.argoproj.io/canary", optIn);
    const uids = async () => (await team.pods("app=canary")).map(({ metadata }) => metadata!.uid);
    const before = await uids();
    await user.expectExit(0, ...run("rollout-under-load", "canary"));
    assert.equal(new Set([...before, ...(await uids())]).size, 4);

    requireNoRequests(user);
    const select = { namespace: team.name, owner: "rollout/canary" };
    const drill = user.write("scale.yaml", {
      ...{ name: "scale", title: "Scale down", why: "To miss a replica.", baseline: { for: "1s" } },
      probes: { replicas: { kind: "workload-available", select } },
      faults: [{ id: "down", kind: "deployment-scale", to: 1, for: "8s", select }],
      slos: [{ name: "all replicas stay", probe: "replicas", always: true }],
      limits: { pods: 1 },
      recovery: { timeout: "2m", stableFor: "1s" },
    });
    const state = async () => api<Custom>(path).then(({ spec, metadata }) => [spec.replicas, metadata.annotations]);
    await user.expectExit(1, "run", drill, "--yes");
    assert.deepEqual(await state(), [2, undefined]);

    const running = user.start("run", drill, "--yes", "--no-watchdog");
    await until("the fault", async () => (await state())[0] === 1);
    running.child.kill("SIGKILL");
    await running.ended;
    rmSync(join(user.folder, "runs"), { recursive: true });
    await user.expectExit(0, "recover", "--sweep", "--env", "environments/default.yaml");
    assert.deepEqual(await state(), [2, undefined]);
  });
});
