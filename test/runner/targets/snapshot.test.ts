import assert from "node:assert/strict";
import { journalWords } from "../../../reports/words/endings.ts";
import type { RunNote } from "../../../runner/journal/index.ts";
import { failedRefresh, stalledJob } from "../../../runner/targets/snapshot.ts";
import type { KubernetesClient } from "../../../runner/platform/index.ts";
import { refusal } from "../../../runner/platform/kubernetes/failure.ts";
import { worldAt } from "../platform/worlds.ts";
import { startQueryServer, type Said } from "../platform/aws/query-server.ts";

const { signal } = new AbortController();
const failed = { status: { conditions: [{ type: "Failed", status: "True", reason: "BackoffLimitExceeded" }] } };

async function look(find: () => unknown): Promise<{ missing: string[] | undefined; notes: string[] }> {
  const notes: string[] = [];
  const kubernetes = async (): Promise<KubernetesClient> =>
    ({ find: async () => find() }) as unknown as KubernetesClient;
  const note = (fact: RunNote): void => void notes.push(journalWords.note(fact));
  const absent = await stalledJob({ namespace: "shop", name: "export" }, { world: { kubernetes }, signal, note });
  return { missing: absent?.map(journalWords.absence), notes };
}

describe("a Job that has lost a pod", () => {
  it("is named once it has given up", async () => {
    assert.deepEqual((await look(() => failed)).missing, [
      "job/export in shop has failed permanently (BackoffLimitExceeded) and has to be created again",
    ]);
  });

  it("is judged by its pods while it runs", async () => {
    const { missing } = await look(() => ({ status: { active: 2, ready: 1 } }));
    assert.equal(missing, undefined);
  });

  it("is not missing once it is complete or deleted", async () => {
    const complete = { status: { conditions: [{ type: "Complete", status: "True" }] } };
    for (const job of [complete, undefined]) assert.deepEqual(await look(() => job), { missing: [], notes: [] });
  });

  it("is named with a command to check it, if these credentials may not", async () => {
    const { missing, notes } = await look(() =>
      Promise.reject(refusal(403, "", { verb: "get", resource: "jobs" }, "staging")),
    );
    assert.equal(missing, undefined);
    assert.match(
      notes.join(),
      /^job\/export in shop has lost a pod and may have given up, .*; check it with other credentials$/,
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
      const note = (fact: RunNote): void => void notes.push(journalWords.note(fact));
      const absent = await failedRefresh({ name: "workers" }, { world, signal, note, sinceMs: Date.parse(runBegan) });
      return { missing: absent.map(journalWords.absence), notes };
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
