import assert from "node:assert/strict";
import { journalWords } from "../../../reports/words/endings.ts";
import { ExpectedError, type Instance, type Target, type Volume } from "../../../runner/core/index.ts";
import { environmentSchema } from "../../../runner/environment/environment.ts";
import { PlatformHistory } from "../../../runner/execution/platform-history.ts";
import { watchPlatform } from "../../../runner/execution/platform-watch.ts";
import { scalingActivities } from "../../../runner/execution/scaling-activities.ts";
import type { Milestone } from "../../../runner/journal/entries.ts";
import type { Activity } from "../../../runner/platform/aws/auto-scaling.ts";
import type { PlatformView, World } from "../../../runner/platform/index.ts";
import { simulatedClock } from "../simulated-clock.ts";

async function setUp() {
  const clock = simulatedClock();
  const calls: { what: string; atMs: number }[] = [];
  const notes: string[] = [];
  const hits: Target[] = [];
  let failure: Error | undefined;
  let state = "running";
  const api = (what: string, give: () => unknown) => async () => {
    calls.push({ what, atMs: clock.now() });
    await clock.sleep(20);
    if (failure) throw failure;
    return give();
  };
  const instance = () => ({
    id: "i-1",
    name: "peer-1.test",
    zone: "a",
    state,
    address: undefined,
    tags: {},
    volumes: [],
  });
  const world = {
    environment: environmentSchema.parse({ name: "x", roles: { etcd: { role: "*" } } }),
    ec2: async () => ({ instances: api("instances", () => [instance()]), volumes: api("volumes", () => []) }),
    autoScaling: async () => ({ groups: api("groups", () => []), activities: api("activities", () => []) }),
    dns: async () => ({ addresses: async () => [] }),
  } as unknown as World;
  const start = () =>
    clock.until(
      watchPlatform({
        world,
        clock,
        hit: () => hits,
        milestone: () => {},
        note: (fact) => notes.push(journalWords.note(fact)),
      }),
    );
  return {
    clock,
    calls,
    notes,
    hits,
    start,
    fail: (error: Error | undefined) => (failure = error),
    become: (next: string) => (state = next),
    perSecond: async () => {
      const fromMs = clock.now();
      await clock.advance(10_000);
      return calls.filter(({ atMs }) => atMs >= fromMs).length / 10;
    },
  };
}

const signal = new AbortController().signal;

describe("the platform poller", () => {
  it("polls rarely while nothing is broken, and about eight times a second otherwise", async () => {
    const { start, hits, perSecond, clock } = await setUp();
    const watch = await start();
    assert.ok((await perSecond()) <= 4);
    hits.push({ id: "i-1", name: "peer-1" } as Target);
    const busy = await perSecond();
    assert.ok(busy > 6 && busy < 9, `${busy} calls a second`);
    await watch.close();
    await clock.advance(10_000);
    assert.equal(await perSecond(), 0);
  });

  it("speeds up as soon as something is hit", async () => {
    const { start, hits, clock, calls } = await setUp();
    const watch = await start();
    await clock.advance(6000);
    hits.push({ id: "i-1", name: "peer-1" } as Target);
    const hitMs = clock.now();
    await clock.advance(700);
    assert.ok(calls.some(({ what, atMs }) => what === "activities" && atMs > hitMs));
    await watch.close();
  });

  it("slows down while nothing changes, and speeds up on a change", async () => {
    const { start, hits, perSecond, clock, become } = await setUp();
    const watch = await start();
    hits.push({ id: "i-1", name: "peer-1" } as Target);
    await clock.advance(20_000);
    const settled = await perSecond();
    assert.ok(settled <= 4, `${settled} calls a second`);
    become("terminated");
    await clock.advance(1200);
    const busy = await perSecond();
    assert.ok(busy > 6 && busy < 9, `${busy} calls a second`);
    await watch.close();
  });

  it("gives a waiter a view that was requested after the wait began", async () => {
    const { start, clock, become } = await setUp();
    const watch = await start();
    await clock.advance(5005);
    const askedMs = clock.now();
    const waiting = watch.next(signal);
    become("terminated");
    const view = await clock.until(waiting);
    assert.ok(view.askedMs >= askedMs);
    assert.equal(view.instances[0]?.state, "terminated");
    assert.equal(watch.latest(), view);
    await watch.close();
  });

  it("reports API failures to waiters, notes them once, and continues", async () => {
    const { start, clock, fail, notes } = await setUp();
    const watch = await start();
    fail(new Error("AWS is down"));
    const waiting = watch.next(signal);
    await assert.rejects(clock.until(waiting), /AWS is down/);
    await clock.advance(10_000);
    assert.deepEqual(
      notes.filter((note) => note.startsWith("instances")),
      ["instances and groups could not be read: AWS is down"],
    );
    fail(undefined);
    assert.ok(await clock.until(watch.next(signal)));
    await watch.close();
  });

  it("stops waiting when aborted, and at the end", async () => {
    const { start } = await setUp();
    const watch = await start();
    const controller = new AbortController();
    const waiting = watch.next(controller.signal);
    controller.abort(new Error("enough"));
    await assert.rejects(waiting, /enough/);
    const last = watch.next(signal);
    await watch.close();
    await assert.rejects(last, /the run ended/);
  });

  it("doesn't start if the first poll fails", async () => {
    const { start, fail } = await setUp();
    fail(new ExpectedError("AWS credentials have expired"));
    await assert.rejects(start(), /credentials have expired/);
  });
});

const name = "peer-1.etcd3.test";
const target: Target = {
  kind: "instance",
  id: "i-1",
  name: "peer-1",
  host: name,
  zone: "eu-west-1a",
  roles: ["etcd"],
  group: name,
  etcdMember: undefined,
};

function instance(id: string, state: string): Instance {
  const volumes = [{ id: "vol-1", device: "/dev/xvdf", deleteOnTermination: false }];
  return { id, name, zone: "eu-west-1a", state, address: undefined, tags: {}, roles: ["etcd"], group: name, volumes };
}

function volume(state: string, holder?: string, id = "vol-1"): Volume {
  const attachment = holder === undefined ? undefined : { instanceId: holder, state: "attached", device: "/dev/xvdf" };
  return { id, name: undefined, zone: "eu-west-1a", state, attachment };
}

function emptyHistory() {
  const milestones: Milestone[] = [];
  const hits: Target[] = [];
  const history = new PlatformHistory({ hit: () => hits, milestone: (milestone) => milestones.push(milestone) });
  const saw = (atMs: number, ...instances: Instance[]): void =>
    history.sawMachines({ instances, groups: [], askedMs: atMs, seenMs: atMs + 5 });
  const told = (facet: Milestone["facet"]) =>
    milestones
      .filter((one) => one.facet === facet)
      .map(({ state, notYet, seen, detail }) => [state, detail?.["id"], notYet, seen]);
  return { history, hits, saw, told, milestones };
}

describe("the history of the platform", () => {
  it("records each change once, with the interval in which it happened", () => {
    const { saw, told } = emptyHistory();
    saw(0, instance("i-1", "running"));
    saw(500, instance("i-1", "running"));
    saw(1000, instance("i-1", "terminated"));
    saw(1500, instance("i-1", "terminated"), instance("i-2", "pending"));
    assert.deepEqual(told("instance"), [
      ["running", "i-1", null, 5],
      ["terminated", "i-1", 500, 1005],
      ["pending", "i-2", 1000, 1505],
    ]);
  });

  it("records volumes only when their instance is hit, from their earlier state on", () => {
    const { saw, told, history, hits } = emptyHistory();
    saw(0, instance("i-1", "running"));
    history.sawVolumes([volume("in-use", "i-1")], { askedMs: 0, seenMs: 5 });
    assert.deepEqual(told("volume"), []);
    hits.push(target);
    history.sawVolumes([volume("in-use", "i-1")], { askedMs: 500, seenMs: 505 });
    history.sawVolumes([volume("available")], { askedMs: 1000, seenMs: 1005 });
    history.sawVolumes([volume("in-use", "i-2")], { askedMs: 1500, seenMs: 1505 });
    assert.deepEqual(told("volume"), [
      ["attached", "vol-1", null, 5],
      ["available", "vol-1", 500, 1005],
      ["attached", "vol-1", 1000, 1505],
    ]);
  });

  it("separates earlier activities from those that the fault caused", () => {
    const { history, hits, told } = emptyHistory();
    const activity = (id: string, status: string) => ({
      id,
      group: name,
      status,
      description: "",
      cause: "gone",
      statusMessage: undefined,
      startedAtMs: 42,
      endedAtMs: undefined,
    });
    history.sawActivities([activity("old", "Successful")], { askedMs: 0, seenMs: 5 });
    hits.push(target);
    history.sawActivities([activity("new", "InProgress"), activity("old", "Successful")], {
      askedMs: 500,
      seenMs: 505,
    });
    history.sawActivities([activity("new", "Successful"), activity("old", "Successful")], {
      askedMs: 1000,
      seenMs: 1005,
    });
    assert.deepEqual(told("group"), [
      ["activity: InProgress", "new", 0, 505],
      ["activity: Successful", "new", 500, 1005],
    ]);
  });

  it("follows the addresses of the targets", () => {
    const { history, hits, saw, milestones } = emptyHistory();
    saw(0, instance("i-1", "running"));
    assert.deepEqual(history.hostNames(), []);
    hits.push(target);
    assert.deepEqual(history.hostNames(), [name]);
    history.sawAddresses(name, ["10.0.0.1"], { askedMs: 0, seenMs: 5 });
    history.sawAddresses(name, [], { askedMs: 250, seenMs: 255 });
    history.sawAddresses(name, ["10.0.0.7"], { askedMs: 500, seenMs: 505 });
    const states = milestones.filter(({ facet }) => facet === "dns").map(({ subject, state }) => `${subject} ${state}`);
    assert.deepEqual(states, ["peer-1 10.0.0.1", "peer-1 none", "peer-1 10.0.0.7"]);
  });

  it("ignores the disk, name and group of a machine with a similar name", () => {
    const { history, hits, told, milestones } = emptyHistory();
    const other = {
      ...instance("i-9", "running"),
      name: "peer-1.etcd4.test",
      group: "peer-1.etcd4.test",
      volumes: [{ id: "vol-9", device: "/dev/xvdf", deleteOnTermination: false }],
    };
    const group = (groupName: string, instanceId: string): PlatformView["groups"][number] => ({
      name: groupName,
      min: 1,
      max: 1,
      desired: 1,
      zones: [],
      suspended: [],
      tags: {},
      roles: [],
      members: [{ instanceId, zone: "eu-west-1a", lifecycle: "InService", healthy: true }],
    });
    const groups = [group(name, "i-1"), group(other.group, "i-9")];
    hits.push(target);
    history.sawMachines({ instances: [instance("i-1", "running"), other], groups, askedMs: 0, seenMs: 5 });
    history.sawVolumes([volume("in-use", "i-1"), volume("in-use", "i-9", "vol-9")], { askedMs: 0, seenMs: 5 });
    assert.deepEqual(
      told("volume").map(([, id]) => id),
      ["vol-1"],
    );
    assert.deepEqual(
      told("group").map(([, id]) => id),
      ["i-1"],
    );
    assert.deepEqual(history.hostNames(), [name]);
    assert.deepEqual(
      milestones.filter(({ facet }) => facet === "group").map(({ detail }) => detail?.["group"]),
      [name],
    );
  });
});

/** An account in which listing the activities of all groups takes this long. */
function account(wholeTakesMs: number) {
  const clock = simulatedClock();
  const asked: (string | undefined)[] = [];
  const hits: Target[] = [];
  const before = clock.wall() - 60_000;
  const autoScaling = {
    async activities({ group }: { group?: string } = {}) {
      asked.push(group);
      await clock.sleep(group === undefined ? wholeTakesMs : 50);
      return [before, clock.wall()].map(
        (startedAtMs) => ({ id: `${group} ${startedAtMs}`, group: group ?? "any", startedAtMs }) as Activity,
      );
    },
  };
  const look = scalingActivities({ autoScaling, clock, hit: () => hits });
  return { asked, hits, look: () => clock.until(look(signal)) };
}

describe("scaling activities", () => {
  it("are fetched in one request for all groups", async () => {
    const { asked, hits, look } = account(500);
    hits.push({ group: "peer-1" } as Target);
    assert.equal((await look()).length, 2);
    assert.equal((await look()).length, 2);
    assert.deepEqual(asked, [undefined, undefined]);
  });

  it("are fetched for each targeted group in turn, if the account has too many", async () => {
    const { asked, hits, look } = account(60_000);
    assert.deepEqual(await look(), []);
    hits.push(...["peer-1", "peer-2", "peer-1"].map((group) => ({ group }) as Target), {} as Target);
    const seen = [...(await look()), ...(await look()), ...(await look())];
    assert.deepEqual(new Set(asked.slice(1)), new Set(["peer-1", "peer-2"]));
    assert.equal(asked.length, 4);
    assert.equal(seen.length, 3, "what began before the drill is left out");
  });
});
