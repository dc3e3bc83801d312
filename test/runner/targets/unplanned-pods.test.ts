import assert from "node:assert/strict";
import type { RunNote } from "../../../runner/journal/index.ts";
import { clusterOfMachines } from "../../../runner/targets/unplanned-pods.ts";
import { FakeAws } from "../faults/aws/fake-aws.ts";
import { failure } from "../faults/kubernetes/fake-kubernetes.ts";
import { sampleTarget } from "../sample-platform.ts";

/** @param allowed how many reads succeed: the first is of the nodes, the second of the pods */
async function read(machine: string, allowed: number) {
  const world = new FakeAws().world();
  const client = await world.kubernetes();
  const whole = await client.cluster();
  let reads = 0;
  client.cluster = async ({ namespaces } = {}) => {
    if ((reads += 1) > allowed) throw failure(403, "Forbidden");
    return namespaces ? { ...whole, pods: [] } : whole;
  };
  const unread: string[] = [];
  const note = (fact: RunNote): void => void unread.push(fact.code === "unreadable" ? fact.what : fact.code);
  const cluster = await clusterOfMachines(
    [sampleTarget("instance", machine)],
    { world, note },
    new AbortController().signal,
  );
  return { nodes: cluster?.nodes.length, unread };
}

describe("a fault on machines, in an environment with a cluster", () => {
  it("reads no pods if it hits no node", async () =>
    assert.deepEqual(await read("i-elsewhere", 1), { nodes: undefined, unread: [] }));

  it("waits for the node, with a note, if it may not read pods", async () =>
    assert.deepEqual(await read("i-1", 1), { nodes: 9, unread: ["pods"] }));

  it("runs with a note if it may not read nodes", async () =>
    assert.deepEqual(await read("i-1", 0), { nodes: undefined, unread: ["nodes"] }));
});
