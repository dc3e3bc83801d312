import assert from "node:assert/strict";
import type { Change, WatchedPod } from "../../../../runner/core/cluster-watch.ts";
import { PodLists } from "../../../../runner/platform/index.ts";
import { watchCluster } from "../../../../runner/platform/kubernetes/watches.ts";
import { FakeKubernetesApi, rawPod, refused } from "../../fake-kubernetes-api.ts";
import { simulatedClock } from "../../simulated-clock.ts";

let close: (() => Promise<void>) | undefined;

async function setUp(pods = 3) {
  const clock = simulatedClock();
  const api = new FakeKubernetesApi(clock);
  for (let index = 1; index <= pods; index += 1) api.put("pods", rawPod(`web-${index}`));
  const notes: string[] = [];
  const watches = watchCluster({ api: async () => api, clock, note: (text) => notes.push(text) });
  const collection = await clock.until(watches.open({ collection: "pods", namespace: "shop" }));
  await clock.advance(20);
  const changes: Change<WatchedPod>[] = [];
  collection.onChange((change) => changes.push(change));
  close = () => clock.until(watches.close());
  const readyNow = (): number => [...collection.items.values()].filter(({ ready }) => ready).length;
  /** Whether it is known by `withinMs` from now. */
  const settles = async (withinMs: number): Promise<boolean> => {
    const late = new AbortController();
    clock.schedule(clock.now() + withinMs, () => late.abort(new Error("late")));
    return clock.until(
      collection.settled(late.signal).then(
        () => true,
        () => false,
      ),
    );
  };
  return { clock, api, notes, watches, collection, changes, readyNow, settles };
}

describe("a watch of a Kubernetes collection", () => {
  afterEach(async () => {
    await close?.();
    close = undefined;
  });

  it("lists once, and reports each change with its arrival time", async () => {
    const { clock, api, collection, changes } = await setUp();
    assert.equal(collection.items.size, 3);
    assert.equal(collection.doubt(), undefined);
    await clock.advance(700);
    const atMs = clock.now();
    api.put("pods", rawPod("web-2", { ready: false }));
    await clock.advance(1);
    assert.equal(changes.length, 1);
    const [{ before, after, seenMs, notYetMs, live }] = changes as [Change<WatchedPod>];
    assert.deepEqual([before?.ready, after?.ready, live], [true, false, true]);
    assert.equal(seenMs, atMs);
    assert.ok(notYetMs < atMs && notYetMs >= atMs - 60, `not yet ${atMs - notYetMs} ms before`);
  });

  it("reports additions and deletions", async () => {
    const { clock, api, collection, changes } = await setUp();
    api.remove("uid-web-1");
    api.put("pods", rawPod("web-4", { ready: false, node: "" }));
    await clock.advance(1);
    assert.deepEqual(
      changes.map(({ before, after }) => [before?.name, after?.name]),
      [
        ["web-1", undefined],
        [undefined, "web-4"],
      ],
    );
    assert.deepEqual([...collection.items.keys()], ["uid-web-2", "uid-web-3", "uid-web-4"]);
  });

  it("is shared by all who watch the same collection", async () => {
    const { watches, collection } = await setUp();
    assert.equal(await watches.open({ collection: "pods", namespace: "shop" }), collection);
  });

  it("takes a plan's pods from its list of the whole cluster", async () => {
    const { clock, api, watches: first } = await setUp(1_234);
    await clock.until(first.close());
    const podLists = new PodLists(api);
    await clock.until(podLists.pods(undefined));
    const before = api.lists().length;
    const watches = watchCluster({ api: async () => Object.assign(api, { podLists }), clock, note() {} });
    assert.equal((await watches.open({ collection: "pods", namespace: "shop" })).items.size, 1_234);
    assert.deepEqual(await watches.list({ collection: "pods", namespace: "other" }), []);
    assert.equal(api.lists().length, before);
  });

  it("lists in pages", async () => {
    const { api, collection } = await setUp(1_234);
    assert.equal(collection.items.size, 1_234);
    assert.equal(api.lists().filter(({ query }) => query?.["limit"] === 500).length, 3);
  });

  it("resumes when the server ends it every second, and is blind only while reconnecting", async () => {
    const { clock, api, collection, changes, settles } = await setUp();
    for (let second = 0; second < 20; second += 1) {
      await clock.advance(990);
      api.endStreams();
      await clock.advance(1);
      assert.match(collection.doubt() ?? "", /interrupted/);
      api.put("pods", rawPod("web-1", { ready: second % 2 === 1 }));
      assert.ok(await settles(20), `not settled again in second ${second}`);
    }
    assert.equal(changes.length, 20);
    assert.equal(api.lists().filter(({ accept }) => accept === undefined).length, 1, "it never listed again");
  });

  it("gives a missed change an error bar that covers the gap", async () => {
    const { clock, api, changes } = await setUp();
    api.down = refused();
    api.endStreams(new Error("reset"));
    const lostMs = clock.now();
    await clock.advance(4_000);
    api.put("pods", rawPod("web-1", { ready: false }));
    await clock.advance(3_000);
    api.down = undefined;
    await clock.advance(1_500);
    const [change] = changes;
    assert.ok(change && !change.live);
    assert.ok(change.notYetMs <= lostMs && change.seenMs >= lostMs + 7_000);
  });

  it("is in doubt while the API is down, and says why", async () => {
    const { clock, api, collection, settles } = await setUp();
    api.down = refused();
    api.endStreams(new Error("reset"));
    await clock.advance(100);
    for (let second = 0; second < 10; second += 1) {
      assert.match(collection.doubt() ?? "", /the watch of pods is interrupted.*ECONNREFUSED/);
      await clock.advance(1_000);
    }
    api.down = undefined;
    assert.ok(await settles(1_100));
  });

  it("is in doubt when the stream stays open but the API hangs, as when etcd is down", async () => {
    const { clock, api, collection, settles } = await setUp();
    api.down = new Error("504");
    await clock.advance(5_000);
    assert.match(collection.doubt() ?? "", /silent, and the list does not answer: 504/);
    api.down = undefined;
    assert.ok(await settles(1_100));
    assert.equal(collection.items.size, 3);
  });

  it("relists when the stream says that its resource version is too old", async () => {
    const { clock, api, changes, collection } = await setUp();
    await clock.advance(2_000);
    api.down = refused();
    api.endStreams();
    api.put("pods", rawPod("web-4"));
    api.remove("uid-web-1");
    await clock.advance(300);
    api.compact();
    api.down = undefined;
    await clock.advance(1_500);
    assert.equal(collection.doubt(), undefined);
    assert.deepEqual([...collection.items.values()].map(({ name }) => name).sort(), ["web-2", "web-3", "web-4"]);
    assert.deepEqual(
      changes.map(({ before, after, live }) => [before?.name, after?.name, live]),
      [
        ["web-1", undefined, false],
        [undefined, "web-4", false],
      ],
    );
    assert.equal(api.lists().filter(({ accept }) => accept === undefined).length, 2);
  });

  for (const endless of [false, true]) {
    it(`finds the truth within two seconds when the watch stalls silently${endless ? ", and never ends" : ""}`, async () => {
      const { clock, api, changes, notes, readyNow } = await setUp();
      await clock.advance(10_000);
      api.stalled = true;
      api.endless = endless;
      for (let round = 0; round < 5; round += 1) {
        api.put("pods", rawPod("web-1", { ready: round % 2 === 1 }));
        await clock.advance(2_000);
        assert.equal(readyNow(), round % 2 === 1 ? 3 : 2);
      }
      assert.equal(changes.length, 5);
      assert.ok(changes.every(({ live, seenMs, notYetMs }) => !live && seenMs - notYetMs < 2_500));
      assert.equal(notes.length, 1);
      assert.match(notes[0]!, /the watch of pods in namespace shop had stalled/);
    });
  }

  it("doesn't mistake a slightly late watch for a stalled one", async () => {
    const { clock, api, notes } = await setUp();
    for (let round = 0; round < 30; round += 1) {
      api.stalled = true;
      const name = `late-${round}`;
      api.put("pods", rawPod(name));
      await clock.advance(150);
      api.stalled = false;
      for (const stream of api.streams)
        stream.send({
          type: "ADDED",
          object: { ...rawPod(name), metadata: { ...rawPod(name).metadata, resourceVersion: String(104 + round) } },
        });
      await clock.advance(350);
    }
    assert.deepEqual(notes, []);
  });

  it("relists a large collection only when its watch sends nothing, not even bookmarks", async () => {
    const { clock, api, collection, notes } = await setUp(1_200);
    const lists = (): number =>
      api.lists().filter(({ query, accept }) => accept === undefined && query?.["limit"] === 500).length;
    await clock.advance(60_000);
    assert.equal(lists(), 3, "three pages, once");
    assert.equal(collection.doubt(), undefined);
    assert.ok(
      api
        .lists()
        .slice(3)
        .every(({ query }) => query?.["limit"] === 1),
    );
    api.stalled = true;
    api.endless = true;
    api.put("pods", rawPod("web-777", { ready: false }));
    await clock.advance(8_000);
    assert.equal(collection.items.get("uid-web-777")?.ready, false);
    assert.equal(notes.length, 1);
  });

  it("trusts a large watch that is quiet because nothing changes, and notices a later stall", async () => {
    const { clock, api, collection, notes } = await setUp(1_200);
    await clock.advance(10_000);
    api.bookmarks = false;
    await clock.advance(60_000);
    assert.deepEqual(
      [api.lists().filter(({ accept }) => accept === undefined).length, notes, collection.doubt()],
      [3, [], undefined],
    );
    api.stalled = true;
    api.put("pods", rawPod("web-777", { ready: false }));
    await clock.advance(11_000);
    assert.deepEqual([collection.items.get("uid-web-777")?.ready, notes.length], [false, 1]);
  });

  for (const bookmarks of [true, false]) {
    it(`dates what a large watch missed while it stalled to before it happened, ${bookmarks ? "with" : "without"} bookmarks`, async () => {
      const { clock, api, changes } = await setUp(1_200);
      await clock.advance(10_000);
      api.bookmarks = bookmarks;
      await clock.advance(20_500);
      api.stalled = true;
      api.endless = true;
      const atMs = clock.now();
      api.put("pods", rawPod("web-777", { ready: false }));
      await clock.advance(15_000);
      assert.deepEqual(
        changes.map(({ after, notYetMs }) => [after?.name, notYetMs <= atMs, notYetMs >= atMs - 4_500]),
        [["web-777", true, true]],
      );
    });
  }

  it("backs off when the server ends a watch at once", async () => {
    const { clock, api } = await setUp();
    const before = api.requests.length;
    for (let step = 0; step < 1_000; step += 1) {
      api.endStreams();
      await clock.advance(10);
    }
    const opened = api.requests.slice(before).filter(({ verb }) => verb === "watch").length;
    assert.ok(opened < 40, `opened ${opened} times in 10 s`);
  });

  it("dates events that arrived during a stall to before it", async () => {
    const { clock, api, changes } = await setUp();
    await clock.advance(700);
    const stoodMs = clock.now();
    api.put("pods", rawPod("web-1", { ready: false }));
    clock.standStill(400);
    await clock.advance(60);
    assert.ok(changes[0]!.notYetMs <= stoodMs);
  });

  it("reports clock skew once, and never uses the API's timestamps", async () => {
    const clock = simulatedClock();
    const api = new FakeKubernetesApi(clock);
    api.aheadMs = 185_000;
    const notes: string[] = [];
    const watches = watchCluster({ api: async () => api, clock, note: (text) => notes.push(text) });
    const pods = await clock.until(watches.open({ collection: "pods", namespace: "shop" }));
    await clock.until(watches.open({ collection: "nodes" }));
    assert.deepEqual(notes, [
      "Kubernetes: its clock is 185s ahead of this machine's; all times in this run are by this machine's clock",
    ]);
    const changes: Change<WatchedPod>[] = [];
    pods.onChange((change) => changes.push(change));
    await clock.advance(700);
    const atMs = clock.now();
    const pod = rawPod("web-1");
    api.put("pods", {
      ...pod,
      metadata: { ...pod.metadata, creationTimestamp: new Date(clock.wall() + api.aheadMs).toISOString() },
    });
    await clock.advance(1);
    assert.equal(changes[0]?.seenMs, atMs);
    assert.ok(atMs - changes[0].notYetMs < 60);
    await clock.until(watches.close());
  });

  it("passes on the API's error if the first list fails", async () => {
    const clock = simulatedClock();
    const api = new FakeKubernetesApi(clock);
    api.down = refused();
    const watches = watchCluster({ api: async () => api, clock, note: () => {} });
    await assert.rejects(clock.until(watches.open({ collection: "pods" })), /ECONNREFUSED/);
    await watches.close();
  });
});
