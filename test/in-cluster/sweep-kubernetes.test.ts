import assert from "node:assert/strict";
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { accountOf, expectAccount } from "../e2e/account.ts";
import { clusterOf, expectCluster } from "../e2e/cluster-state.ts";
import { expectExit, RunsFolder, startFiredrill } from "../e2e/firedrill.ts";
import { killOverlappingRun } from "../e2e/overlapping-run.ts";
import { sharedKubernetesLab } from "../e2e/shared-lab.ts";
import { put } from "../scratch.ts";

const web = "select: { namespace: shop, owner: deployment/web";

describe("recover --sweep of a cluster, in the lab", () => {
  let lab: string;
  let runs: RunsFolder;
  beforeEach(async function () {
    this.timeout("5m");
    lab = await sharedKubernetesLab();
    runs = new RunsFolder();
  });
  afterEach(() => runs.remove());

  const writeDrill = (name: string, faults: readonly string[]): string =>
    put(
      runs.drills(),
      `${name}.yaml`,
      `name: ${name}
title: Something small
why: It is quick.
probes:
  served: { kind: endpoints, every: 250ms, timeout: 2s, atLeast: 2, select: { namespace: shop, names: [web] } }
baseline: { for: 1s }
faults:
${faults.map((fault) => `  - { ${fault} }\n`).join("")}slos:
  - { name: some are served, probe: served, always: true }
limits: { zones: 0, instances: 0, etcdMembersDown: 9, nodes: 1, podsOfWorkload: all, pods: 9 }
recovery: { timeout: 60s, stableFor: 1s }
`,
    );
  /** Kills a run once its last fault is injected, and deletes its folder. */
  const lost = async (name: string, faults: readonly string[], last: string): Promise<void> => {
    const path = writeDrill(name, faults);
    const out = join(runs.path, name);
    const run = startFiredrill(["run", path, "--lab", lab, "--out", out, "--no-watchdog"]);
    await run.says(new RegExp(`fault ${last}: injected`));
    run.child.kill("SIGKILL");
    await run.ended;
    await expectExit(0, "locks", "--lab", lab, "--break", readdirSync(out).at(-1)!);
    rmSync(out, { recursive: true });
  };

  it("restores the nodes, counts, policies and processes that two dead runs left", async () => {
    const before = await clusterOf(lab);
    const account = await accountOf(lab);
    const drill = writeDrill("two", [
      `id: hang, kind: container-signal, ${web}, zone: eu-west-1a, pick: 1 }`,
      `id: cut, kind: network-deny, after: hang, ${web}, zone: eu-west-1b, pick: 1 }`,
    ]);
    await killOverlappingRun({ lab, runs, drill, lastFault: "cut" }, () =>
      lost(
        "one",
        [
          `id: more, kind: deployment-scale, to: 7, ${web} }`,
          "id: drain, kind: node-drain, within: 2s, after: more, select: { pick: 1 }",
        ],
        "drain",
      ),
    );
    const sweep = () => expectExit(0, "recover", "--sweep", "--lab", lab, "--out", runs.path);
    const { stdout } = await sweep();
    assert.deepEqual(
      [...stdout.matchAll(/^undone: fault \w+ \((\S+)\) of run \S+?-(\w+)-[0-9a-f]{4}: /gm)].map(
        ([, kind, run]) => `${run} ${kind}`,
      ),
      ["two network-deny", "two container-signal", "one node-drain", "one deployment-scale"],
    );
    assert.match(stdout, /^undid 4 faults of 2 runs; nothing /m);
    await expectCluster(lab, before);
    assert.match((await sweep()).stdout, /^nothing in environment \S+ carries firedrill's ownership tags\n$/);
    await expectCluster(lab, before);
    await expectAccount(lab, account);
  });
});
