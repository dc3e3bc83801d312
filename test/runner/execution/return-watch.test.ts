import assert from "node:assert/strict";
import { journalWords } from "../../../reports/words/endings.ts";
import type { Cluster, Pod, Target } from "../../../runner/core/index.ts";
import { failedJobs, failedRefreshes } from "../../../runner/execution/return-watch.ts";
import { refusal } from "../../../runner/platform/kubernetes/failure.ts";
import type { KubernetesClient } from "../../../runner/platform/index.ts";
import { startQueryServer, type Said } from "../platform/monitoring/query-server.ts";
import { worldAt } from "../platform/aws/world-at.ts";

const pod: Target = {
  kind: "pod",
  name: "export-x",
  id: "u-1",
  zone: "",
  roles: [],
  group: undefined,
  etcdMember: undefined,
  namespace: "shop",
  workload: "job/export",
};
const machine: Target = {
  kind: "instance",
  name: "worker",
  id: "i-1",
  zone: "",
  roles: [],
  group: "workers",
  etcdMember: undefined,
  node: "node-1",
};
const cluster: Cluster = {
  uid: "k",
  nodes: [],
  workloads: [],
  namespaces: [],
  pods: [{ namespace: "shop", workload: "job/export", node: "node-1", phase: "Running" } as Pod],
};
const failed = { status: { conditions: [{ type: "Failed", status: "True", reason: "BackoffLimitExceeded" }] } };

async function look(hit: Target, find: () => unknown): Promise<{ missing: string[]; notes: string[] }> {
  const notes: string[] = [];
  const kubernetes = async (): Promise<KubernetesClient> =>
    ({ find: async () => find() }) as unknown as KubernetesClient;
  return {
    missing: (
      await failedJobs(
        [hit],
        cluster,
        { kubernetes },
        new AbortController().signal,
        (fact) => void notes.push(journalWords.note(fact)),
      )
    ).map(journalWords.absence),
    notes,
  };
}

describe("a Job that has lost a pod", () => {
  it("is named once it has given up, also where the pod went with its machine", async () => {
    for (const hit of [pod, machine])
      assert.deepEqual((await look(hit, () => failed)).missing, [
        "job/export in shop has failed permanently (BackoffLimitExceeded) and has to be created again",
      ]);
  });

  it("is not missed while it goes on, or once it is gone", async () => {
    for (const job of [{ status: { active: 1 } }, undefined])
      assert.deepEqual(await look(pod, () => job), { missing: [], notes: [] });
  });

  it("is named with the command that tells, where these credentials may not look", async () => {
    const { missing, notes } = await look(pod, () =>
      Promise.reject(refusal(403, "", { verb: "get", resource: "jobs" }, "staging")),
    );
    assert.deepEqual(missing, []);
    assert.match(
      notes.join(),
      /^job\/export in shop has lost a pod and may have given up, .*: kubectl -n shop get job export$/,
    );
  });
});

describe("the instance refresh of a group that was hit", () => {
  const runBegan = "2026-03-01T10:00:00Z";
  const refresh = (xml: string): Said => ({
    xml: `<InstanceRefreshes><member><InstanceRefreshId>r-1</InstanceRefreshId>${xml}</member></InstanceRefreshes>`,
  });

  async function lookAt(said: Said): Promise<{ missing: string[]; notes: string[] }> {
    const server = await startQueryServer(() => said);
    const world = worldAt(server.endpoint);
    const notes: string[] = [];
    try {
      return {
        missing: (
          await failedRefreshes(
            [machine, pod],
            Date.parse(runBegan),
            world,
            new AbortController().signal,
            (fact) => void notes.push(journalWords.note(fact)),
          )
        ).map(journalWords.absence),
        notes,
      };
    } finally {
      await world.close();
      await server.close();
    }
  }

  it("is named if it has failed during the run, or is being rolled back", async () => {
    const ended = await lookAt(
      refresh(
        "<Status>Failed</Status><StatusReason>an alarm went off</StatusReason><EndTime>2026-03-01T10:01:00Z</EndTime>",
      ),
    );
    assert.deepEqual(ended.missing, [
      "instance refresh r-1 of group workers was given up (Failed: an alarm went off), and has to be started again",
    ]);
    const rolledBack = await lookAt(
      refresh(
        "<Status>RollbackInProgress</Status><RollbackDetails><RollbackStartTime>2026-03-01T10:01:00Z</RollbackStartTime></RollbackDetails>",
      ),
    );
    assert.match(rolledBack.missing.join(), /given up \(RollbackInProgress\)/);
  });

  it("is not named if there is none, if it goes on, or if it had failed before", async () => {
    for (const said of [
      { xml: "<InstanceRefreshes/>" },
      refresh("<Status>InProgress</Status>"),
      refresh("<Status>Failed</Status><EndTime>2026-03-01T09:00:00Z</EndTime>"),
    ]) {
      assert.deepEqual(await lookAt(said), { missing: [], notes: [] });
    }
  });

  it("gets a note that names the permission where it may not be read", async () => {
    const { missing, notes } = await lookAt({ error: "AccessDenied", status: 403 });
    assert.deepEqual(missing, []);
    assert.match(notes.join(), /lack autoscaling:DescribeInstanceRefreshes$/);
  });
});
