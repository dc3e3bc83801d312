import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { labEnvironmentFile, labSabotage } from "../../lab/index.ts";
import { clusterUnderTest } from "../e2e/cluster-under-test.ts";
import { expectExit, root, startFiredrill } from "../e2e/firedrill.ts";
import { eventually, patiently } from "../eventually.ts";
import { put } from "../scratch.ts";
import { verdictText } from "../verdict-text.ts";

describe("observers in pods, in the lab", () => {
  const cluster = clusterUnderTest();
  const left = (): Promise<string> =>
    cluster.kubectl("get", "jobs,pods,secrets", "-A", "-l", "app.kubernetes.io/component=observer", "-o", "name");
  const allGone = () =>
    eventually("the observers to be gone", async () => (await left()) === "", {
      ...patiently,
      everyMs: 1_000,
      show: left,
    });
  const drill = (observers = "each-zone", lasts = "2s"): string =>
    cluster.write({
      probes: [`writes: { kind: etcd-write, every: 250ms, observers: ${observers} }`],
      faults: [`id: f, kind: deployment-scale, to: 5, for: ${lasts}, select: { namespace: shop, names: [web] }`],
      slos: ["name: writes go on, probe: writes, longestOutage: 20s"],
    });
  const withObservers = async (observers: object, more = {}): Promise<string[]> => {
    const file = join(cluster.runs.drills(), "environment.yaml");
    const environment = parse(readFileSync(await labEnvironmentFile(cluster.lab), "utf8")) as object;
    writeFileSync(file, stringify({ ...environment, observers, ...more }));
    return ["--env", file, "--out", cluster.runs.path, "--yes"];
  };
  afterEach(allGone);

  it("find a split that goes unnoticed without them", async () => {
    await labSabotage(cluster.lab, "one-zone-endpoint", true);
    try {
      await cluster.run(1, "zones-split");
      // With the leader in zone b, the member that all connections end at has lost it too, so other zones may fail.
      const { verdict, observers } = cluster.runs.report();
      assert.match(verdict.headline, /etcd writes failed for /);
      assert.match(observers!.outages.flatMap(({ by }) => by).join(), /eu-west-1b/);
      const blind = join(cluster.runs.drills(), "blind.yaml");
      const text = readFileSync(join(root, "scenarios/catalogue/zones-split.yaml"), "utf8");
      writeFileSync(blind, text.replaceAll(", observers: each-zone", ""));
      await cluster.run(0, blind);
    } finally {
      await labSabotage(cluster.lab, "one-zone-endpoint", false);
    }
  });

  it("log in to the API server with renewed tokens, which are in no pod, Job or Secret", async () => {
    const config = (key: string): Promise<string> =>
      cluster.kubectl("config", "view", "--flatten", "-o", `jsonpath={.clusters[0].cluster.${key}}`);
    const [server, token] = [await config("server"), await cluster.kubectl("create", "token", "default")];
    const ca = put(cluster.runs.drills(), "ca.pem", atob(await config("certificate-authority-data")));
    const tokenCommand = ["cat", put(cluster.runs.drills(), "token", token)];
    const flags = await withObservers(
      { namespace: "default" },
      {
        traffic: { hosts: [new URL(server).hostname], maxRate: "10/s", maxRequests: 100_000 },
        credentials: { [server]: { tokenCommand, tokenLifetime: "10s", tls: { ca }, allow: ["GET /api"] } },
      },
    );
    const file = cluster.write({
      probes: [`api: { kind: http, url: "${server}/api", every: 500ms, timeout: 5s, observers: { pods: 1 } }`],
      faults: ["id: f, kind: deployment-scale, to: 5, for: 15s, select: { namespace: shop, names: [web] }"],
      slos: ["name: it answers, probe: api, longestOutage: 10s"],
    });
    const run = startFiredrill(["run", file, ...flags]);
    await run.says(/fault f: injected/);
    const objects = await cluster.kubectl(
      "get",
      "jobs,pods,secrets",
      "-l",
      "app.kubernetes.io/component=observer",
      "-o",
      String.raw`jsonpath={.items[*].spec}{"\n"}{.items[*].data.orders\.json}`,
    );
    await run.ended;
    const [specs, orders] = objects.split("\n");
    assert.ok(atob(orders!).includes(server) && !(specs! + atob(orders!)).includes(token));
    const { value, headline } = cluster.runs.report().verdict;
    assert.equal(value, "held", headline);
  });

  const refused: [string, object, RegExp][] = [
    [
      "a namespace that doesn't exist",
      { namespace: "nowhere" },
      /namespaces "nowhere" not found.*observers\.namespace/s,
    ],
    ["an image that can't be pulled", { registry: "mirror.example.com" }, /failed to pull.*observers\.registry/s],
    ["a selector that matches no node", { nodeSelector: { pool: "none" } }, /didn't match.*observers\.nodeSelector/s],
    ["a quota", { namespace: "tight" }, /exceeded quota.*make room in namespace tight/s],
  ];
  for (const [what, observers, says] of refused)
    it(`are refused before anything is broken: ${what}`, async () => {
      await cluster.apply(
        { apiVersion: "v1", kind: "Namespace", metadata: { name: "tight" } },
        {
          apiVersion: "v1",
          kind: "ResourceQuota",
          metadata: { name: "one", namespace: "tight" },
          spec: { hard: { pods: "1" } },
        },
      );
      await expectExit(3, "run", drill("{ pods: 2 }"), ...(await withObservers(observers)));
      const { verdict, faults } = cluster.runs.report();
      assert.match(verdictText(verdict), says);
      assert.deepEqual(faults, []);
    });

  it("are refused where these credentials may not start them", async () => {
    await cluster.kubectl("create", "clusterrole", "reader", "--verb=get,list,watch", "--resource=*.*");
    await cluster.kubectl(
      "create",
      "clusterrolebinding",
      "reader",
      "--clusterrole=reader",
      "--serviceaccount=default:default",
    );
    const flags = await withObservers({ namespace: "default" });
    const environment = parse(readFileSync(flags[1]!, "utf8")) as { kubernetes: { kubeconfig: string } };
    const kubeconfig = parse(readFileSync(environment.kubernetes.kubeconfig, "utf8")) as { users: object[] };
    const user = { token: await cluster.kubectl("create", "token", "default") };
    environment.kubernetes.kubeconfig = join(cluster.runs.drills(), "kubeconfig");
    writeFileSync(
      environment.kubernetes.kubeconfig,
      stringify({ ...kubeconfig, users: [{ ...kubeconfig.users[0], user }] }),
    );
    writeFileSync(flags[1]!, stringify(environment));
    const { stderr } = await expectExit(3, "run", drill(), ...flags);
    assert.match(stderr, /create jobs.*firedrill permissions/s);
  });

  it("are replaced by Kubernetes, and what they missed is unknown", async () => {
    const run = cluster.start(drill("{ pods: 2 }", "20s"));
    await run.says(/fault f: injected/);
    await cluster.kubectl("delete", "pod", "-l", "batch.kubernetes.io/job-completion-index=1");
    await run.ended;
    const [kept, replaced] = cluster.runs.report().observers!.all;
    assert.deepEqual([kept!.restarts, replaced!.restarts, replaced!.saw[0]!.unknownMs > 0], [0, 1, true]);
    assert.notEqual(kept!.zone, replaced!.zone);
  });

  it("end when the run is stopped", async () => {
    const run = cluster.start(drill("each-zone", "50s"));
    await run.says(/fault f: injected/);
    await expectExit(0, "stop", "--lab", cluster.lab);
    await run.ended;
    assert.doesNotMatch(await left(), /^job/m);
  });

  for (const phase of ["starting", "baseline", "inject", "recover"])
    it(`are known to status and recover after a kill while ${phase}`, async () => {
      const flags = ["--lab", cluster.lab, "--out", cluster.runs.path];
      const run = startFiredrill(["run", drill(), ...flags, "--no-watchdog"]);
      if (phase === "starting") await eventually("a Job", async () => (await left()).includes("job"), patiently);
      else await run.says(new RegExp(`phase: ${phase}`));
      run.child.kill("SIGKILL");
      await run.ended;
      assert.match((await expectExit(6, "status", ...flags)).stdout, /has left observers in namespace default/);
      await expectExit(0, "recover", cluster.runs.newest(), ...flags);
    });

  it("end at their deadline if nobody recovers the run", async () => {
    const short = drill();
    writeFileSync(
      short,
      readFileSync(short, "utf8")
        .replace("{ for: 1s }", "{ for: 5s, within: 6s }")
        .replace("timeout: 60s", "timeout: 2s, undoTimeout: 5s"),
    );
    const run = startFiredrill(["run", short, ...(await withObservers({ startWithin: "20s" })), "--no-watchdog"]);
    await run.says(/phase: baseline/);
    run.child.kill("SIGKILL");
    await allGone();
    await expectExit(0, "recover", cluster.runs.newest(), "--lab", cluster.lab);
  });
});
