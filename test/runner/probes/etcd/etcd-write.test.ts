import assert from "node:assert/strict";
import etcdWrite from "../../../../runner/probes/etcd/etcd-write/etcd-write.ts";
import { check, openOnFleet, undoContext } from "../aws/sample-fleet.ts";

function setUp({
  size = 3,
  via = "any",
  timeoutMs = 1000,
  hedge,
}: { size?: number; via?: "any" | "each"; timeoutMs?: number; hedge?: number } = {}) {
  return openOnFleet(etcdWrite, { hedge, via }, { size, timeoutMs });
}

describe("etcd-write", () => {
  it("rotates through the members, and says which accepted the write", async () => {
    const { ask, fleet } = await setUp();
    for (const by of ["peer-1", "peer-2", "peer-3", "peer-1"]) {
      assert.deepEqual(await ask(), { value: "good", detail: { by, tries: 1 }, tookMs: 2 });
    }
    assert.deepEqual(
      fleet.writes.map(({ member }) => member),
      ["peer-1", "peer-2", "peer-3", "peer-1"],
    );
  });

  it("moves on at once when refused, and reports the member and the attempts", async () => {
    const { ask, all } = await setUp();
    all[0]!.mood = "refused";
    assert.deepEqual(await ask(), { value: "good", detail: { by: "peer-2", tries: 2 }, tookMs: 2 });
  });

  it("tries all members as soon as one is slower than usual, and says when", async () => {
    const { probe, clock, all, fleet } = await setUp({ size: 5 });
    all[0]!.mood = "silent";
    const told: unknown[] = [];
    const answer = await clock.until(
      probe.streams[0]!.check(new AbortController().signal, (detail) => told.push(detail)),
    );
    assert.deepEqual(
      [answer, told],
      [{ value: "good", detail: { by: "peer-2", tries: 5, writtenMs: 3 } }, [{ reachedMs: 3 }]],
    );
    assert.equal(fleet.writes.length, 5);
  });

  it("keeps trying a silent member without waiting for it again", async () => {
    const { ask, all, fleet } = await setUp();
    all[0]!.mood = "silent";
    for (let tick = 0; tick < 3; tick += 1) await ask();
    fleet.writes.length = 0;
    assert.deepEqual(await ask(), { value: "good", detail: { by: "peer-2", tries: 2 }, tookMs: 2 });
    all[0]!.mood = "well";
    for (let tick = 0; tick < 3; tick += 1) await ask();
    assert.deepEqual(
      fleet.writes.map(({ member }) => member),
      ["peer-1", "peer-2", "peer-2", "peer-3", "peer-1", "peer-2"],
    );
    assert.deepEqual(await ask(), { value: "good", detail: { by: "peer-2", tries: 1 }, tookMs: 2 });
  });

  it("learns a steady slowness as usual, and returns to one member", async () => {
    const { ask, all, fleet } = await setUp({ size: 5 });
    for (const member of all) member.tookMs = 60;
    for (let tick = 0; tick < 50; tick += 1) await ask();
    fleet.writes.length = 0;
    for (let tick = 0; tick < 10; tick += 1) await ask();
    assert.equal(fleet.writes.length, 10);
  });

  it("also tries the next member after the hedge delay", async () => {
    const { ask, all } = await setUp({ hedge: 200 });
    all[0]!.mood = "silent";
    assert.deepEqual(await ask(), {
      value: "good",
      detail: { by: "peer-2", tries: 2, writtenMs: 200 },
      tookMs: 202,
    });
  });

  it("takes the first acknowledgement, even from a member that it gave up on", async () => {
    const { ask, all } = await setUp({ hedge: 200 });
    all[0]!.tookMs = 300;
    all[1]!.tookMs = 900;
    assert.deepEqual(await ask(), { value: "good", detail: { by: "peer-1", tries: 2 }, tookMs: 300 });
  });

  it("is bad when every member refuses, with the most frequent reason", async () => {
    const { ask, all } = await setUp();
    all[0]!.mood = "refused";
    all[1]!.writeError = "etcdserver: no leader";
    all[2]!.writeError = "etcdserver: no leader";
    assert.deepEqual(await ask(), {
      value: "bad",
      why: "etcdserver: no leader",
      detail: { tries: 3 },
      tookMs: 4,
    });
  });

  it("tries each member at most once per write, and none after the deadline", async () => {
    const { probe, clock, fleet } = await setUp({ size: 9, timeoutMs: 500, hedge: 200 });
    for (const member of fleet.all) member.mood = "silent";
    const asking = check(probe.streams[0]!);
    await clock.advance(3000);
    assert.deepEqual(
      fleet.writes.map(({ member }) => member),
      ["peer-1", "peer-2", "peer-3"],
    );
    assert.equal(
      await Promise.race([asking, Promise.resolve("open")]),
      "open",
      "the deadline is for the engine to call",
    );
  });

  it("has one stream per member on request", async () => {
    const { probe, clock, all } = await setUp({ via: "each" });
    all[1]!.writeError = "etcdserver: no leader";
    assert.deepEqual(
      probe.streams.map(({ name }) => name),
      ["mine/peer-1", "mine/peer-2", "mine/peer-3"],
    );
    const answers = await clock.until(Promise.allSettled(probe.streams.map((stream) => check(stream))));
    assert.deepEqual(
      answers.map(({ status }) => status),
      ["fulfilled", "rejected", "fulfilled"],
    );
  });

  it("writes a few keys under its own prefix, and removes them at the end", async () => {
    const { ask, probe, clock, fleet, context } = await setUp();
    for (let tick = 0; tick < 100; tick += 1) await ask();
    const keys = new Set(fleet.writes.map(({ key }) => key));
    assert.ok(keys.size <= 16);
    for (const key of keys) assert.match(key, /^drills\/run-1\/mine\/\d+$/);
    await clock.until(probe.close());
    assert.deepEqual(fleet.deleted, ["drills/run-1/mine/"]);
    assert.deepEqual(context.notes, []);
    assert.deepEqual(context.lefts, [{ record: { prefix: "drills/run-1/mine/" }, cleaned: true }]);
  });

  it("records its keys before writing them, so that recover can delete them", async () => {
    const { clock, fleet, context } = await setUp();
    assert.deepEqual(
      [fleet.writes, context.lefts],
      [[], [{ record: { prefix: "drills/run-1/mine/" }, cleaned: false }]],
    );
    await clock.until(etcdWrite.undo!(context.lefts[0]!.record, undoContext(context)));
    assert.deepEqual(fleet.deleted, ["drills/run-1/mine/"]);
    assert.deepEqual(etcdWrite.byHand!(context.lefts[0]!.record, context.world.environment), [
      "etcdctl --endpoints http://peer-1.test:2379 del --prefix drills/run-1/mine/",
    ]);
  });

  it("removes its keys only after the last write in flight", async () => {
    const { ask, probe, clock, fleet, all } = await setUp();
    const [slow] = all;
    slow!.tookMs = 700;
    await ask();
    assert.equal(fleet.stored.size, 1, "the second member has acknowledged it");
    fleet.stored.clear();
    await clock.until(probe.close());
    assert.equal(fleet.stored.size, 1, "the write to the first, slow one came before the deletion");
    assert.deepEqual(fleet.deleted, ["drills/run-1/mine/"]);
  });

  it("names the keys that it couldn't remove", async () => {
    const { probe, clock, all, context } = await setUp();
    for (const member of all) member.mood = "refused";
    await clock.until(probe.close());
    assert.equal(context.lefts[0]!.cleaned, false);
    assert.match(
      context.notes.join(),
      /drills\/run-1\/mine\/.*connection refused.*\n\tetcdctl --endpoints \S+ del --prefix drills\/run-1\/mine\//,
    );
  });
});
