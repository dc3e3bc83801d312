import assert from "node:assert/strict";
import type { V1Deployment } from "@kubernetes/client-node";
import { parse } from "yaml";
import { textAt } from "../scratch.ts";
import { api, createNamespace, kubectl, newUser, requireNoRequests, until, useCluster } from "./cluster/index.ts";
import { installMesh } from "./mesh/index.ts";
import { openNamespaces } from "../open-policy.ts";

const file = "environments/default.yaml";

/** The arguments of the commands that `init` printed after one of these words. */
function printed(stdout: string, words: string): string[][] {
  const lines = [...stdout.matchAll(new RegExp(`^(?:${words}) +([^#\\n]+)`, "gm"))];
  return lines.flatMap(([, line]) => line!.split("&&")).map((command) => command.trim().split(" ").slice(1));
}

/** Someone with the `admin` role in a new namespace, who has run `init` and the opt-in that it printed. */
async function newTeam() {
  const namespace = await createNamespace("namespace");
  await namespace.deploy("checkout", { replicas: 2 });
  const kubeconfig = await namespace.admin();
  const team = newUser({ kubeconfig });
  const { stdout } = await team.expectExit(0, "init", "--kubeconfig");
  const [optIn, ...more] = printed(stdout, "allow");
  assert.deepEqual(more, []);
  assert.ok(optIn?.includes(kubeconfig), stdout);
  await kubectl(...optIn!);
  return { namespace, kubeconfig, team, stdout };
}

describe("a team with the admin role in one namespace, and only the API server in reach", function () {
  this.timeout("10m");
  useCluster();

  it("gets a verdict on real requests with three commands, and is told what can't be known", async () => {
    const { team, kubeconfig, stdout } = await newTeam();
    assert.match(stdout, /nodes, zones and other namespaces are unknown/);

    const run = await team.firedrill(...printed(stdout, "then")[0]!, "--yes");
    assert.equal(run.code, 0, run.stdout + run.stderr);
    assert.match(run.stdout, /% of \d+ requests/);

    const forecast = await team.firedrill("forecast", "--kubeconfig", kubeconfig, "--fail-on", "down");
    assert.match(forecast.stdout, /zones and other namespaces are unknown/);
    assert.notEqual(forecast.code, 0);
    const byZone = await team.expectExit(3, "plan", "pod-kill-zone", "--set", "workload=checkout");
    assert.match(byZone.stderr, /selects by zone/);
  });

  it("checks its rights, passes them on, and watches its own work", async () => {
    const { team } = await newTeam();
    assert.match((await team.expectExit(0, "doctor", "pod-kill")).stdout, /^unknown +nodes, zones/m);
    const roles = await team.expectExit(0, "permissions", "pod-kill", "--env", file);
    assert.doesNotMatch(roles.stdout, /ClusterRole|kube-node-lease/);
    await team.expectExit(0, "status", "--health");
    await team.expectExit(0, "during", "--", "sleep", "3");
  });

  it("is refused where the namespace isn't the one in its file, and is told the uid that a file of its own lacks", async () => {
    const { team, namespace, kubeconfig } = await newTeam();
    const kubernetes = { kubeconfig, context: "kubelets", namespaces: [namespace.name] };
    const plan = ["plan", "pod-kill", "--set", "workload=checkout", "--env"];
    const own = (more: object) =>
      team.write("own.yaml", { name: "own", kubernetes: { ...kubernetes, ...more }, ...openNamespaces });
    const { stderr: refusal } = await team.expectExit(3, ...plan, own({}));
    await team.expectExit(0, ...plan, own({ namespaceUid: /^ {2}namespaceUid: (\S+)$/m.exec(refusal)?.[1] }));

    const other = team.write("other.yaml", { name: "own", kubernetes: { ...kubernetes, namespaceUid: "another" } });
    for (const command of [plan, ["recover", "--sweep", "--yes", "--env"]]) {
      const { stdout, stderr } = await team.expectExit(3, ...command, other);
      assert.match(stdout + stderr, /the environment file names another/);
    }
  });

  it("sees a cluster admin's fault and is seen by them, and each can stop their own", async () => {
    const { team, namespace } = await newTeam();
    const written = parse(textAt(team.folder, file)) as object;
    team.write(file, { ...written, lock: { lease: { namespace: namespace.name } } });
    const admin = newUser();
    await admin.expectExit(0, "init", "--namespace", namespace.name, "--name", namespace.name);
    for (const user of [team, admin]) requireNoRequests(user);
    await kubectl("label", "namespace", namespace.name, "drills=allowed");
    const select = { namespace: namespace.name, owner: "deployment/checkout" };
    const drill = team.write("shrink.yaml", {
      name: "shrink",
      title: "Lose a replica",
      why: "Its mark stays for as long as the test needs.",
      baseline: { for: "1s" },
      recovery: { timeout: "10m", stableFor: "1s" },
      faults: [{ id: "shrink", kind: "deployment-scale", select, to: 1, for: "5m" }],
      probes: { pods: { kind: "pods-ready", select, atLeast: 1 } },
      slos: [{ name: "a pod is ready", probe: "pods", always: true }],
    });
    const replicas = async () =>
      (await api<V1Deployment>(`/apis/apps/v1/namespaces/${namespace.name}/deployments/checkout`)).spec!.replicas;

    for (const [one, other] of [
      [team, admin],
      [admin, team],
    ] as const) {
      const running = one.start("run", drill, "--yes");
      await Promise.race([
        until("the fault", async () => (await replicas()) === 1),
        running.ended.then(({ stdout, stderr }) => assert.fail(stdout + stderr)),
      ]);
      const { stdout, stderr } = await other.expectExit(3, "run", "pod-kill", "--set", "workload=checkout", "--yes");
      assert.match(stdout + stderr, /-shrink-/);
      await one.expectExit(0, "stop", "--env", file);
      await running.ended;
      assert.equal(await replicas(), 2);
      await namespace.rolledOut("checkout");
    }
  });
});

describe("init, on a cluster with a mesh", function () {
  this.timeout("10m");
  useCluster();

  for (const [kind, title] of [
    ["linkerd", "Linkerd"],
    ["istio", "Istio"],
    ["istio-ambient", "Istio ambient"],
  ] as const)
    it(`finds ${title}, where no drill fits before the opt-in and at least 15 do after it`, async () => {
      // Ambient has no injector, and only a waypoint lets the drills on routes fit.
      const labels: Record<string, string> = kind === "istio-ambient" ? { "istio.io/use-waypoint": "waypoint" } : {};
      const namespace = await createNamespace("namespace", { labels });
      const mesh = await installMesh(kind, { namespaces: [namespace.name] });
      await namespace.deploy("checkout", { replicas: 3 });
      const team = newUser({ kubeconfig: await namespace.admin() });
      const limited = await team.expectExit(0, "init", "--namespace", namespace.name);
      assert.ok(limited.stdout.includes(`${title} on 3 of 3 pods; its control plane can't be seen`), limited.stdout);

      const admin = newUser();
      const { stdout } = await admin.expectExit(0, "init", "--namespace", namespace.name);
      assert.ok(stdout.includes(`its control plane is in ${mesh.controlPlane.name}`), stdout);
      const fitting = async (): Promise<string[]> => {
        const listed = await admin.expectExit(0, "list", "drills", "--fits", "--json");
        const drills = JSON.parse(listed.stdout) as { name: string; fits?: true }[];
        return drills.filter(({ fits }) => fits).map(({ name }) => name);
      };
      assert.deepEqual(await fitting(), []);
      for (const command of printed(stdout, "allow|later")) await kubectl(...command);
      const names = await fitting();
      assert.ok(names.length >= 15, names.join(", "));
    });
});
