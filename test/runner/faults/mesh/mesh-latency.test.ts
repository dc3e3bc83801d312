import assert from "node:assert/strict";
import meshLatency, { delayKeys } from "../../../../runner/faults/mesh/mesh-latency/mesh-latency.ts";
import type { FakeAws } from "../aws/fake-aws.ts";
import { injected, names, planned, refuses, selecting, underTest } from "../fault-under-test.ts";

describe("mesh-latency", () => {
  const select = { owner: "daemonset/agent", zone: "eu-west-1a", pick: 2 };
  const annotations = (aws: FakeAws, pod: string): Record<string, string> =>
    aws.kubernetes.get("pods", pod).metadata.annotations;
  const agents = Array.from({ length: 9 }, (_, index) => `agent-${index + 1}`);
  const delaying = (aws: FakeAws): string[] =>
    agents.filter((name) => annotations(aws, name)[delayKeys.inForce] !== undefined);

  it("signals start and end only to the proxies on the selected nodes", async () => {
    const [one, plan] = await planned(meshLatency, { select, delay: "300ms", of: ["accounts.bank"], share: "50%" });
    assert.deepEqual(plan.objections, []);
    assert.match(
      plan.says,
      /^delay 50% of requests for accounts\.bank by 300ms in agent-\d, agent-\d in shop on node-\d, node-\d \(undone by removing the delay\)$/,
    );
    await one.inject(plan);
    assert.deepEqual(delaying(one.aws), names(plan).sort());
    assert.deepEqual(JSON.parse(annotations(one.aws, delaying(one.aws)[0]!)[delayKeys.delay]!), {
      ms: 300,
      services: ["accounts.bank"],
      percent: 50,
    });
    assert.match(await one.undo(plan), /^removed the delay from agent-\d; removed the delay from agent-\d$/);
    assert.deepEqual(delaying(one.aws), []);
  });

  it("applies to all services and requests by default", async () => {
    const plan = await underTest(meshLatency).plan({ select: { ...select, pick: 1 } });
    assert.match(plan.says, /^delay requests by 200ms in agent-\d in shop on node-\d /);
  });

  it("fails when a proxy doesn't confirm the start or the end", async () => {
    const [one, plan] = await planned(meshLatency, { select });
    one.kubernetes.delays = false;
    await assert.rejects(
      one.inject(plan),
      /agent-\d: its proxy has not confirmed that it is delaying requests \(annotation firedrill\.dev\/delay-in-force\)/,
    );
    for (const name of agents)
      if (annotations(one.aws, name)[delayKeys.delay] !== undefined)
        annotations(one.aws, name)[delayKeys.inForce] = "still";
    await assert.rejects(one.undo(plan), /agent-\d: its proxy has not confirmed that it has stopped delaying requests/);
    for (const name of delaying(one.aws)) delete annotations(one.aws, name)[delayKeys.inForce];
    assert.match(await one.undo(plan), /removed the delay/);
  });

  it("signals the end only once, however often the undo is retried", async () => {
    const [one, plan] = await injected(meshLatency, { select });
    one.kubernetes.delays = false;
    await assert.rejects(one.undo(plan), /has not confirmed that it has stopped delaying requests/);
    one.aws.changes.length = 0;
    await assert.rejects(one.undo(plan), /has not confirmed that it has stopped delaying requests/);
    assert.deepEqual(one.aws.changes, []);
  });

  refuses(meshLatency, selecting("agent-1"), [
    [
      "a proxy that cannot be told",
      (aws) => delete annotations(aws, "agent-1")[delayKeys.takes],
      /pod agent-1 does not support delays: it lacks the annotation firedrill\.dev\/takes-delay: "true"/,
    ],
    [
      "one that delays already",
      (aws) => (annotations(aws, "agent-1")[delayKeys.delay] = "{}"),
      /pod agent-1 already has a delay set by someone else: \{\}/,
    ],
  ]);

  it("accepts only DaemonSet pods, and services with a namespace", async () => {
    await assert.rejects(underTest(meshLatency).plan({ select: { owner: "deployment/web" } }), /k takes a DaemonSet/);
    assert.match(
      meshLatency.schema.safeParse({ of: ["accounts"] }).error!.issues[0]!.message,
      /such as accounts\.bank/,
    );
  });
});
