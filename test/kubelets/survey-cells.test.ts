import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { usualEnvironmentFile } from "../../cli/options.ts";
import type { SurveyResult } from "../../runner/campaigns/index.ts";
import { createNamespace, newUser, useCluster, workload } from "./cluster/index.ts";

const labels = { drills: "allowed" };

async function expectCells(
  user: ReturnType<typeof newUser>,
  args: readonly string[],
  expected: Record<string, string>,
) {
  const { stdout, stderr } = await user.firedrill("survey", "--yes", "--json", ...args);
  assert.notEqual(stdout, "", stderr);
  const { cells } = JSON.parse(stdout) as SurveyResult;
  const states = cells
    .filter(({ skipped }) => skipped?.code !== "not-selected")
    .map(({ id, state, skipped, requests }) => [id, `${skipped?.code ?? state}${requests ? ", measured" : ""}`]);
  assert.deepEqual(
    Object.fromEntries(states),
    expected,
    stderr + cells.flatMap(({ id, headline }) => (headline ? `${id}: ${headline}` : [])).join("\n"),
  );
}

describe("the cells of a survey", function () {
  this.timeout(600_000);
  useCluster();

  it("measure what they can of a database and a worker, with only the namespace's admin role", async () => {
    const shop = await createNamespace("cells", { labels });
    const readinessProbe = { tcpSocket: { port: 8080 }, periodSeconds: 1 };
    const [db, service] = workload("db", { container: { readinessProbe } });
    service.spec!.ports = [{ name: "postgres", port: 5432, targetPort: 8080 }];
    await shop.apply(db, service, workload("worker")[0]);
    await Promise.all([shop.rolledOut("db"), shop.rolledOut("worker")]);
    const user = newUser({ kubeconfig: await shop.admin() });
    await user.expectExit(0, "init", "--namespace", shop.name);
    await expectCells(user, ["--set", "exempt=zone-lost", "--only", "db", "--only", "worker/pod-killed"], {
      "db/evicted": "held, measured",
      "db/rollout": "held, measured",
      "db/pod-killed": "held, measured",
      "db/pod-frozen": "needs-requests",
      "db/zone-lost": "exempt",
      "worker/pod-killed": "held",
    });
  });

  it("break if a worker's new pods crash soon after they start", async () => {
    const shop = await createNamespace("cells", { labels });
    const settings = (LIFETIME: string) => ({
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: { name: "worker" },
      data: { LIFETIME },
    });
    const container = {
      image: "docker.io/test/busybox:1",
      command: ["sh", "-c", "trap 'exit 0' TERM; sleep $LIFETIME & wait; exit 1"],
      envFrom: [{ configMapRef: { name: "worker" } }],
    };
    const [worker] = workload("worker", {
      readinessProbe: false,
      container,
      pod: { terminationGracePeriodSeconds: 5 },
    });
    await shop.apply(settings("3600"), worker);
    await shop.rolledOut("worker");
    await shop.apply(settings("12"));
    const user = newUser();
    await user.expectExit(0, "init", "--namespace", shop.name);
    await expectCells(user, ["--only", "rollout", "--set", "recovers-within=90s"], { "worker/rollout": "broken" });
  });

  it("break when the only pod is killed or frozen on request", async () => {
    const shop = await createNamespace("cells", { labels });
    await shop.deploy("single", { replicas: 1 });
    const user = newUser();
    await user.expectExit(0, "init", "--namespace", shop.name);
    const file = join(user.folder, usualEnvironmentFile);
    writeFileSync(file, readFileSync(file, "utf8").replace("podsOfWorkload: 50%", "podsOfWorkload: all"));
    await expectCells(user, ["--include-outages", "--only", "pod-frozen", "--only", "single/pod-killed"], {
      "single/pod-killed": "broken, measured",
      "single/pod-frozen": "broken, measured",
    });
  });
});
