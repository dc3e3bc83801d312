import assert from "node:assert/strict";
import { absenceInWords, journalWords } from "../../../reports/words/endings.ts";
import type { Cluster, Group, Inventory, Pod, Target } from "../../../runner/core/index.ts";
import { failedJobs, failedRefreshes, stillMissing } from "../../../runner/execution/return-watch.ts";
import type { KubernetesClient } from "../../../runner/platform/index.ts";
import { refusal } from "../../../runner/platform/kubernetes/failure.ts";
import { worldAt } from "../platform/worlds.ts";
import { startQueryServer, type Said } from "../platform/aws/query-server.ts";
import { podTarget } from "../probes/sample-cluster.ts";
import { samplePlatform } from "../sample-platform.ts";

const pod = podTarget("export-x", { workload: "job/export" });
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
  it("is named once it has given up, even if the pod went with its machine", async () => {
    for (const hit of [pod, machine])
      assert.deepEqual((await look(hit, () => failed)).missing, [
        "job/export in shop has failed permanently (BackoffLimitExceeded) and has to be created again",
      ]);
  });

  it("is not missing while it runs, or once it is deleted", async () => {
    for (const job of [{ status: { active: 1 } }, undefined])
      assert.deepEqual(await look(pod, () => job), { missing: [], notes: [] });
  });

  it("is named with a command to check it, if these credentials may not", async () => {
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

  it("is named if it failed during the run, or is being rolled back", async () => {
    const ended = await lookAt(
      refresh(
        "<Status>Failed</Status><StatusReason>an alarm went off</StatusReason><EndTime>2026-03-01T10:01:00Z</EndTime>",
      ),
    );
    assert.deepEqual(ended.missing, [
      "instance refresh r-1 of group workers was abandoned (Failed: an alarm went off), and has to be started again",
    ]);
    const rolledBack = await lookAt(
      refresh(
        "<Status>RollbackInProgress</Status><RollbackDetails><RollbackStartTime>2026-03-01T10:01:00Z</RollbackStartTime></RollbackDetails>",
      ),
    );
    assert.match(rolledBack.missing.join(), /abandoned \(RollbackInProgress\)/);
  });

  it("is not named if absent, in progress, or failed earlier", async () => {
    for (const said of [
      { xml: "<InstanceRefreshes/>" },
      refresh("<Status>InProgress</Status>"),
      refresh("<Status>Failed</Status><EndTime>2026-03-01T09:00:00Z</EndTime>"),
    ]) {
      assert.deepEqual(await lookAt(said), { missing: [], notes: [] });
    }
  });

  it("gets a note naming the permission if it can't be read", async () => {
    const { missing, notes } = await lookAt({ error: "AccessDenied", status: 403 });
    assert.deepEqual(missing, []);
    assert.match(notes.join(), /lack autoscaling:DescribeInstanceRefreshes$/);
  });
});

const peer: Target = { ...machine, name: "peer-1", group: "peers", etcdMember: "111" };
const webPod = podTarget("web-1", { workload: "deployment/web" });

/** How many machines are in service and pods are ready, out of those desired. */
function platform({
  machines = 3,
  of = 3,
  suspended = [],
  pods = 3,
  wants = 3,
  silent,
}: {
  machines?: number;
  of?: number;
  suspended?: string[];
  pods?: number;
  wants?: number;
  silent?: boolean;
}): Inventory {
  const members = Array.from({ length: machines }, (_, index) => ({
    instanceId: `i-${index}`,
    zone: "a",
    lifecycle: "InService",
    healthy: true,
  }));
  const peers: Group = {
    name: "peers",
    min: 0,
    max: 9,
    desired: of,
    zones: [],
    tags: {},
    roles: [],
    members,
    suspended,
  };
  const web = {
    kind: "deployment" as const,
    namespace: "shop",
    name: "web",
    uid: "w",
    ref: "deployment/web",
    desired: wants,
    ready: pods,
    labels: {},
    annotations: {},
  };
  const all = samplePlatform({
    instance: (n) => (n === 1 && (silent || machines < 3) ? { state: "terminated" } : {}),
    member: (n) => (n === 1 && silent ? { status: undefined, silence: "connection refused" } : {}),
  });
  return { ...all, groups: [peers], kubernetes: { uid: "k", nodes: [], pods: [], workloads: [web], namespaces: [] } };
}

describe("what was hit", () => {
  for (const [what, hit, now, missing, before] of [
    ["is back where all is as before", [peer, webPod], {}, []],
    [
      "is missing where its member of etcd is silent",
      [peer],
      { silent: true },
      ["etcd member peer-1 does not answer (connection refused)"],
    ],
    [
      "is missing where its group is short of a machine",
      [peer],
      { machines: 2 },
      ["group peers has 2 of 3 machines in service"],
    ],
    ["is not missed by a group that somebody has made smaller", [peer], { machines: 2, of: 2 }, []],
    ["is not missed where its group may launch nothing", [peer], { machines: 2, suspended: ["Launch"] }, []],
    ["is not missed where no group replaces it", [{ ...peer, group: undefined }], { silent: true }, []],
    [
      "is missing where its workload is short of a pod",
      [webPod],
      { pods: 2 },
      ["deployment/web in shop has 2 of 3 pods ready"],
    ],
    ["is not missed by a workload that wants fewer by now", [webPod], { pods: 2, wants: 2 }, []],
    ["is not missed where as many were down before", [webPod], { pods: 2 }, [], { pods: 2 }],
    ["is not missed where no workload makes it anew", [{ ...webPod, workload: undefined }], { pods: 2 }, []],
  ] as [string, Target[], object, string[], object?][]) {
    it(what, () =>
      assert.deepEqual(stillMissing(hit, platform(before ?? {}), platform(now)).map(absenceInWords), missing),
    );
  }
});
