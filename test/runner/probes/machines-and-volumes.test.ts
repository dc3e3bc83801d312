import assert from "node:assert/strict";
import type { Group, Instance, Volume } from "../../../runner/core/inventory.ts";
import type { Target } from "../../../runner/core/shapes.ts";
import type { Select } from "../../../scenarios/select.ts";
import { samplePlatform, zones } from "../sample-platform.ts";
import { simulatedClock } from "../simulated-clock.ts";
import { askOnce, sampleContext, watching } from "./sample-fleet.ts";
import instancesRunning from "../../../runner/probes/instances-running.ts";
import volumesAttached from "../../../runner/probes/volumes-attached.ts";

async function setUp(
  kind: typeof instancesRunning,
  select: Select = { role: "etcd" },
  change = (instance: Instance): Instance => instance,
) {
  const clock = simulatedClock();
  const instances = samplePlatform().instances.map(change);
  const view = { instances: [...instances], groups: [] as Group[], askedMs: 0, seenMs: 0 };
  const volumes = instances.map(({ id, zone, volumes: [volume] }): Volume => ({
    id: volume!.id,
    name: undefined,
    zone,
    state: "in-use",
    attachment: { instanceId: id, state: "attached", device: "/dev/xvdf" },
  }));
  let failure: Error | undefined;
  const platform = watching(view, { volumes, failure: () => failure });
  const context = sampleContext(clock, { platform });
  const probe = await kind.open({ kind: "k", select }, context);
  const set = (id: string, change: object): void => {
    view.instances = view.instances.map((one) => (one.id === id ? { ...one, ...change } : one));
  };
  return { context, view, volumes, set, ask: () => askOnce(probe, clock), fail: (error: Error) => (failure = error) };
}

const hit = (id: string, more: object = {}) => ({ id, ...more }) as Target;

describe("instances-running", () => {
  it("is good while every name has an instance, even a new one", async () => {
    const { ask, set, context } = await setUp(instancesRunning);
    assert.equal((await ask()).value, "good");
    context.hits.push(hit("i-2"));
    assert.equal((await ask()).why, "not running: peer-2");
    set("i-2", { id: "i-20" });
    assert.equal((await ask()).value, "good");
  });

  it("recognises a replacement by its group if machines are unnamed or named after their ids", async () => {
    const inGroup = (name: (id: string) => string) => (id: string) => ({ id, name: name(id), group: "web" });
    for (const called of [inGroup((id) => `web-${id}`), inGroup(() => "web")]) {
      const { ask, set, context } = await setUp(instancesRunning, { role: "etcd" }, (one) => ({
        ...one,
        ...called(one.id),
      }));
      context.hits.push(hit("i-2"));
      assert.match((await ask()).why!, /^not running: web/);
      set("i-2", called("i-20"));
      assert.equal((await ask()).value, "good");
      set("i-3", { state: "stopped" });
      assert.match((await ask()).why!, /^not running: web/);
    }
  });

  it("counts replacements in the selected zones, or anywhere in the group without a zone", async () => {
    const workers = (one: Instance): Instance => ({ ...one, name: "worker", group: "workers" });
    for (const [select, elsewhere] of [
      [{ zone: zones[1] }, "not running in eu-west-1b: worker"],
      [{ role: "etcd", notZone: zones[0] }, "not running: worker"],
      [{ role: "etcd" }, undefined],
    ] as const) {
      const { ask, set, context } = await setUp(instancesRunning, select, workers);
      context.hits.push(hit("i-4"), hit("i-5"));
      assert.match((await ask()).why!, /^not running/);
      set("i-4", { id: "i-40", zone: zones[0] });
      set("i-5", { id: "i-50", zone: zones[0] });
      assert.equal((await ask()).why, elsewhere, JSON.stringify(select));
      set("i-40", { zone: zones[1] });
      set("i-50", { zone: zones[1] });
      assert.equal((await ask()).value, "good", JSON.stringify(select));
    }
  });

  it("doesn't mistake an existing machine of the same name for a replacement", async () => {
    const { ask, set, context } = await setUp(instancesRunning, { names: ["i-2"] }, (one) => ({
      ...one,
      name: "worker",
      group: "workers",
    }));
    context.hits.push(hit("i-2"));
    assert.equal((await ask()).why, "not running: worker");
    set("i-2", { id: "i-20" });
    assert.equal((await ask()).value, "good");
  });

  it("counts only running instances", async () => {
    const { ask, set } = await setUp(instancesRunning);
    set("i-2", { state: "stopped" });
    set("i-3", { state: "pending" });
    assert.equal((await ask()).why, "not running: peer-2, peer-3");
  });

  it("doesn't report a target as missing that was hit but not killed", async () => {
    const { ask, context } = await setUp(instancesRunning);
    context.hits.push(hit("i-2", { survives: true }));
    assert.equal((await ask()).value, "good");
  });

  it("is unknown while the API fails, and refuses an empty selection", async () => {
    const { ask, fail } = await setUp(instancesRunning);
    fail(new Error("throttled"));
    assert.equal((await ask()).value, "unknown");
    await assert.rejects(setUp(instancesRunning, { role: "nosuch" }), /matches no running instance/);
  });
});

describe("volumes-attached", () => {
  it("is good while each volume is attached to a running instance", async () => {
    const { ask, volumes } = await setUp(volumesAttached);
    assert.equal((await ask()).value, "good");
    volumes[3] = { ...volumes[3]!, state: "available", attachment: undefined };
    volumes[4] = { ...volumes[4]!, attachment: { ...volumes[4]!.attachment!, state: "detaching" } };
    assert.equal((await ask()).why, "not attached: vol-4 (/dev/xvdf) of peer-4, vol-5 (/dev/xvdf) of peer-5");
  });

  it("doesn't count an attachment to a dead machine", async () => {
    const { ask, set, context } = await setUp(volumesAttached);
    set("i-2", { state: "terminated" });
    context.hits.push(hit("i-3"));
    assert.equal((await ask()).why, "not attached: vol-2 (/dev/xvdf) of peer-2, vol-3 (/dev/xvdf) of peer-3");
  });

  it("is good once a volume is attached to its new machine", async () => {
    const { ask, volumes, view } = await setUp(volumesAttached);
    view.instances.push({ ...view.instances[1]!, id: "i-20" });
    volumes[1] = { ...volumes[1]!, attachment: { ...volumes[1]!.attachment!, instanceId: "i-20" } };
    assert.equal((await ask()).value, "good");
  });

  it("is unknown while the API fails, and refuses an empty selection", async () => {
    const { ask, fail } = await setUp(volumesAttached);
    fail(new Error("throttled"));
    assert.equal((await ask()).value, "unknown");
    await assert.rejects(setUp(volumesAttached, { role: "nosuch" }), /matches no running instance with a data volume/);
  });
});
