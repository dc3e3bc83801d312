// Roles and health checks among pods. The test plays the operator that sets their labels.
import assert from "node:assert/strict";
import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { verdictText } from "../verdict-text.ts";
import { createNamespace, newUser, requireNoRequests, until, useCluster } from "./cluster/index.ts";

describe("a killed pod that was the primary", () => {
  useCluster();

  it("is not back while its replacement is ready but out of sync, and the verdict names its successor", async () => {
    const bank = await createNamespace("roles", { labels: { drills: "allowed" } });
    await bank.deploy("db");
    const listPods = async (): Promise<string[]> => (await bank.pods("app=db")).map(({ metadata }) => metadata!.name!);
    const [first, second] = (await listPods()) as [string, string];
    await bank.kubectl("label", "pods", "--all", "synced=yes");
    await bank.kubectl("label", "pod", first, "role=primary");

    const user = newUser({ kubeconfig: await bank.admin() });
    await user.expectExit(0, "init", "--namespace", bank.name);
    const among = { namespace: bank.name, owner: "deployment/db" };
    const lookups = {
      roleLookups: { primary: { among, label: { role: "primary" } } },
      healthChecks: { synced: { among, label: { synced: "yes" } } },
    };
    appendFileSync(
      join(user.folder, "environments/default.yaml"),
      stringify(lookups, { aliasDuplicateObjects: false }),
    );
    requireNoRequests(user);
    const drill = user.write("drill.yaml", {
      name: "kill",
      title: "Kill the primary",
      why: "Another pod has to take over.",
      probes: { pods: { kind: "workload-available", select: among } },
      baseline: { for: "1s" },
      faults: [{ id: "kill", kind: "pod-kill", graceSeconds: 0, select: { role: "primary" } }],
      slos: [{ name: "it is replaced", probe: "pods", recoversWithin: "30s" }],
      recovery: { timeout: "30s", stableFor: "1s" },
    });

    const running = user.expectExit(4, "run", drill, "--yes");
    await Promise.race([running, until("the primary to go", async () => !(await listPods()).includes(first))]);
    await bank.kubectl("label", "pod", second, "role=primary");
    await running;
    const replacement = (await listPods()).find((name) => name !== second)!;
    assert.match(
      verdictText(user.report().verdict),
      new RegExp(
        `Fault: pod ${first} [^]*${replacement} fails health check synced[^]*Recovery: ${second} became the primary`,
      ),
    );
  });
});
