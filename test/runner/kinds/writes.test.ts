import assert from "node:assert/strict";
import { z } from "zod";
import { defineWritesProbe, type Attempt, type WriteStore } from "../../../runner/kinds/index.ts";
import { worldFor } from "../../world.ts";
import { openWriting } from "../probes/data/writing.ts";
import { simulatedClock } from "../simulated-clock.ts";

/** A store in memory, with ten writes in it. */
async function start(settings: object = {}, reads?: "one") {
  const clock = simulatedClock();
  const rows = new Map<string, number>();
  const readsAt: number[] = [];
  const service = {
    lagOf: (_id: string) => 0,
    write: async (id: string): Promise<Attempt> => (rows.set(id, clock.now()), { outcome: "acknowledged" }),
    read: async (ids: readonly string[]) => ids.filter((id) => rows.get(id)! + service.lagOf(id) <= clock.now()),
  };
  const kind = defineWritesProbe({
    summary: "",
    example: {},
    schema: z.strictObject({}),
    leaves: () => "",
    connect: async (_spec, _context, throttle): Promise<WriteStore> => ({
      reads,
      seesDuplicates: true,
      write: (id) => service.write(id),
      readBack: (ids, signal) => throttle(signal).then(() => (readsAt.push(clock.now()), service.read(ids))),
      close: async () => {},
    }),
  });
  const world = worldFor({ traffic: { hosts: ["127.0.0.1"], maxRate: "50/s", maxRequests: 1e6 } });
  const probe = await openWriting(kind, settings, world, clock);
  await probe.write(10);
  return { clock, rows, ids: [...rows.keys()], readsAt, service, probe, finish: () => clock.until(probe.finish()) };
}

const never = <T>(): Promise<T> => new Promise(() => {});

describe("a probe that writes and reads back", () => {
  it("writes valid UUIDs, and other ones in each run", async () => {
    const ids = [...(await start()).ids, ...(await start()).ids];
    assert.equal(new Set(z.array(z.uuidv4().startsWith("f12ed211-")).parse(ids)).size, 20);
  });

  it("doesn't wait if nothing is missing", async () => {
    const { clock, finish } = await start();
    const fromMs = clock.now();
    assert.equal((await finish()).copies.join(""), "11111111111");
    assert.ok(clock.now() - fromMs < 100);
  });

  it("tells a loss from a replica that lags, and from a shard that lags more", async () => {
    const { rows, ids, service, finish } = await start();
    service.lagOf = (id) => (id === ids[2] ? 18_000 : 9_000);
    rows.delete(ids[9]!);
    const { lost, error } = await finish();
    assert.deepEqual([lost, error], [[ids[9]], undefined]);
  });

  it("believes nothing of a former primary that has every write but gets no new ones", async () => {
    const { ids, service, finish } = await start();
    service.read = async () => ids;
    const { copies, error } = await finish();
    assert.deepEqual(new Set(copies), new Set([-1]));
    assert.match(error!, /either it is lost, or the reader is behind/);
  });

  for (const replicas of [2, 3, 4])
    it(`finds no loss behind a balancer, where one of ${replicas} replicas is stuck`, async () => {
      const { service, readsAt, finish } = await start({}, "one");
      service.lagOf = () => (readsAt.length % replicas === 0 ? Infinity : 0);
      const { lost, error } = await finish();
      assert.deepEqual([lost, error], [[], undefined]);
    });

  it("finds a loss although writes never come back", async () => {
    const { rows, ids, service, finish } = await start();
    rows.delete(ids[4]!);
    service.write = async () => ({ outcome: "refused", why: "read-only" });
    assert.deepEqual((await finish()).lost, [ids[4]]);
  });

  it("waits for a write in flight", async () => {
    const { clock, service, probe, finish } = await start();
    const { write } = service;
    service.write = () => clock.sleep(3_000).then(() => ({ outcome: "acknowledged" }));
    const sent = probe.send();
    service.write = write;
    assert.deepEqual([(await finish()).lost.length, await sent], [1, "ok"]);
  });

  it("keeps a write unanswered if its retries are refused", async () => {
    const { clock, service, probe } = await start({ retries: 2 });
    let attempts = 0;
    service.write = async () => (++attempts === 1 ? never() : { outcome: "refused", why: "no" });
    await Promise.all([probe.send(), clock.advance(60_000)]);
    assert.deepEqual([(await probe.close()).outcomes.at(-1), attempts], ["u", 3]);
  });

  it("repeats a read that hangs", async () => {
    const { service, readsAt, finish } = await start();
    const { read } = service;
    service.read = (ids) => (readsAt.length === 3 ? never() : read(ids));
    assert.equal((await finish()).error, undefined);
  });

  it("reads no faster than the environment allows, and no more than was planned", async () => {
    const { probe, readsAt, finish } = await start({ rate: "1/s" }, "one");
    await probe.write(200);
    const { lost, error } = await finish();
    assert.deepEqual(lost, []);
    assert.match(error!, /more requests than were planned/);
    assert.ok(readsAt.slice(1).every((atMs, n) => atMs - readsAt[n]! >= 20));
  });

  it("stops at once when interrupted, and records no read-back", async () => {
    const { service, probe } = await start({ retries: 3 });
    service.write = never;
    const [sent, finished] = [probe.send(), probe.finish()];
    probe.stop.abort(new Error("interrupted"));
    await assert.rejects(finished, /interrupted/);
    const { outcomes, copies } = await probe.close();
    assert.deepEqual([outcomes, copies, await sent], ["aaaaaaaaaau", [], "error"]);
  });
});
