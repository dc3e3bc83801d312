import assert from "node:assert/strict";
import type { Group, Instance, Target, Volume } from "../../../../runner/core/index.ts";
import type { Select } from "../../../../scenarios/select.ts";
import { samplePlatform, zones } from "../../sample-platform.ts";
import { simulatedClock } from "../../simulated-clock.ts";
import { askOnce, sampleContext, walks, watching, type Step } from "./sample-fleet.ts";
import instancesRunning from "../../../../runner/probes/aws/instances-running/instances-running.ts";
import volumesAttached from "../../../../runner/probes/aws/volumes-attached/volumes-attached.ts";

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

type SetUp = Awaited<ReturnType<typeof setUp>>;
const hit =
  (id: string, more = {}): Step<SetUp> =>
  ({ context }) =>
    context.hits.push({ id, ...more } as Target);
const change =
  (id: string, to: Partial<Instance>): Step<SetUp> =>
  ({ set }) =>
    set(id, to);
const whileApiFails: Step<SetUp>[] = [({ fail }) => fail(new Error("throttled")), "unknown"];

describe("instances-running", () => {
  walks(() => setUp(instancesRunning), {
    "is good while every name has an instance, even a new one": [
      "good",
      hit("i-2"),
      "not running: peer-2",
      change("i-2", { id: "i-20" }),
      "good",
    ],
    "counts only running instances": [
      change("i-2", { state: "stopped" }),
      change("i-3", { state: "pending" }),
      "not running: peer-2, peer-3",
    ],
    "doesn't miss a target that was hit but not killed": [hit("i-2", { survives: true }), "good"],
    "is unknown while the API fails": whileApiFails,
  });

  for (const [how, name] of [
    ["named after their ids", (id: string) => `web-${id}`],
    ["unnamed", () => "web"],
  ] as const) {
    const inGroup = (id: string) => ({ id, name: name(id), group: "web" });
    walks(() => setUp(instancesRunning, { role: "etcd" }, (one) => ({ ...one, ...inGroup(one.id) })), {
      [`recognises a replacement by its group if machines are ${how}`]: [
        hit("i-2"),
        /^not running: web/,
        change("i-2", inGroup("i-20")),
        "good",
        change("i-3", { state: "stopped" }),
        /^not running: web/,
      ],
    });
  }

  const asWorker = (one: Instance): Instance => ({ ...one, name: "worker", group: "workers" });
  for (const [select, inZoneA] of [
    [{ zone: zones[1] }, "not running in eu-west-1b: worker"],
    [{ role: "etcd", notZone: zones[0] }, "not running: worker"],
    [{ role: "etcd" }, "good"],
  ] as const) {
    walks(() => setUp(instancesRunning, select, asWorker), {
      [`counts replacements in the zones of ${JSON.stringify(select)}`]: [
        hit("i-4"),
        hit("i-5"),
        /^not running/,
        change("i-4", { id: "i-40", zone: zones[0] }),
        change("i-5", { id: "i-50", zone: zones[0] }),
        inZoneA,
        change("i-40", { zone: zones[1] }),
        change("i-50", { zone: zones[1] }),
        "good",
      ],
    });
  }

  walks(() => setUp(instancesRunning, { names: ["i-2"] }, asWorker), {
    "doesn't mistake an existing machine of the same name for a replacement": [
      hit("i-2"),
      "not running: worker",
      change("i-2", { id: "i-20" }),
      "good",
    ],
  });

  it("refuses an empty selection", () =>
    assert.rejects(setUp(instancesRunning, { role: "nosuch" }), /matches no running instance/));
});

describe("volumes-attached", () => {
  walks(() => setUp(volumesAttached), {
    "is good while each volume is attached to a running instance": [
      "good",
      ({ volumes }) => Object.assign(volumes[3]!, { state: "available", attachment: undefined }),
      ({ volumes }) => Object.assign(volumes[4]!.attachment!, { state: "detaching" }),
      "not attached: vol-4 (/dev/xvdf) of peer-4, vol-5 (/dev/xvdf) of peer-5",
    ],
    "doesn't count an attachment to a dead machine": [
      change("i-2", { state: "terminated" }),
      hit("i-3"),
      "not attached: vol-2 (/dev/xvdf) of peer-2, vol-3 (/dev/xvdf) of peer-3",
    ],
    "is good once a volume is attached to its new machine": [
      ({ view }) => view.instances.push({ ...view.instances[1]!, id: "i-20" }),
      ({ volumes }) => Object.assign(volumes[1]!.attachment!, { instanceId: "i-20" }),
      "good",
    ],
    "is unknown while the API fails": whileApiFails,
  });

  it("refuses an empty selection", () =>
    assert.rejects(setUp(volumesAttached, { role: "nosuch" }), /matches no running instance with a data volume/));
});
