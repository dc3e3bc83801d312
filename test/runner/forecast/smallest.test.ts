import assert from "node:assert/strict";
import { seeded, type Rng } from "../../../runner/core/rng.ts";
import type { Thing } from "../../../runner/forecast/places.ts";
import { outlookOf } from "../../../runner/forecast/forecast.ts";
import type { Snapshot } from "../../../runner/forecast/snapshot.ts";
import { drawPlatform } from "./drawn-platform.ts";

const platforms = 3_000;
const text = (things: readonly Thing[]): string =>
  things
    .map(({ kind, name }) => `${kind === "zone" ? "zone" : "place"} ${name}`)
    .sort()
    .join(" + ");

/** Every subset of up to three, smallest first. */
function setsOf<T>(all: readonly T[]): T[][] {
  const ones = all.map((one) => [one]);
  const larger = (sets: readonly T[][]): T[][] =>
    sets.flatMap((set) => all.slice(all.indexOf(set.at(-1)!) + 1).map((one) => [...set, one]));
  const twos = larger(ones);
  return [[], ...ones, ...twos, ...larger(twos)];
}

/** Adds brokers on some nodes, and topics with a few partitions replicated among them. */
function withTopics(snapshot: Snapshot, rng: Rng): Snapshot {
  const brokers = rng
    .sample(snapshot.nodes, Math.min(4, snapshot.nodes.length))
    .map(({ name }, index) => ({ name: `broker ${index}`, on: name }));
  const names = brokers.map(({ name }) => name);
  const copies = (): string[] => rng.sample(names, 1 + Math.floor(rng.next() * names.length));
  const topics = ["orders", "audit"].map((name) => ({
    kind: "topic" as const,
    name,
    copies: 3,
    needs: 1 + Math.floor(rng.next() * 2),
    inSync: Array.from({ length: 1 + Math.floor(rng.next() * 3) }, copies),
  }));
  return { ...snapshot, brokers, topics };
}

/** How many of a service's replicas survive, computed from the snapshot without the forecast's code. */
function leftOf(
  id: string,
  lost: (place: string) => boolean,
  { pods, etcd, topics = [], brokers = [] }: Snapshot,
): number {
  const topic = topics.find(({ name }) => id === `topic/${name}`);
  if (topic)
    return Math.min(
      ...topic.inSync.map((names) => brokers.filter(({ name, on }) => names.includes(name) && !lost(on!)).length),
    );
  if (id === "etcd") return etcd!.members.filter(({ learner, healthy, on }) => !learner && healthy && !lost(on)).length;
  return pods.filter(
    ({ namespace, workload, ready, node }) =>
      `${namespace}/${workload}` === id && ready && node !== undefined && !lost(node),
  ).length;
}

describe("the smallest failures that take a service down", () => {
  it(`are those that trying all finds, on ${platforms} platforms`, () => {
    let [found, largest] = [0, 0];
    for (let seed = 1; seed <= platforms; seed += 1) {
      const rng = seeded(seed);
      const snapshot = withTopics(drawPlatform(rng), rng);
      const zoneOf = new Map([
        ...snapshot.nodes.map(({ name, zone }) => [name, zone] as const),
        ...snapshot.machines.map(({ id, zone }) => [id, zone] as const),
      ]);
      const nameOf = new Map(snapshot.machines.map(({ id, name }) => [id, name]));
      const zones = [...new Set(zoneOf.values())].filter((zone) => zone !== "");
      const things: Thing[] = [
        ...zones.map((name): Thing => ({ kind: "zone", name })),
        ...[...zoneOf.keys()].map((name): Thing => ({ kind: "node", name })),
      ];
      const sets = setsOf(things);
      for (const { id, needs, smallest } of outlookOf(snapshot).forecasts) {
        const minimal: Thing[][] = [];
        for (const set of sets) {
          if (minimal.some((smaller) => smaller.every((one) => set.includes(one)))) continue;
          const isLost = (place: string): boolean =>
            set.some(({ kind, name }) => (kind === "zone" ? zoneOf.get(place) === name : place === name));
          if (leftOf(id, isLost, snapshot) < needs) minimal.push(set);
        }
        const expected = minimal
          .map((set) => text(set.map((thing) => ({ ...thing, name: nameOf.get(thing.name) ?? thing.name }))))
          .sort();
        assert.deepEqual(smallest.map((one) => text(one.things)).sort(), expected, `seed ${seed}, ${id}`);
        found += expected.length;
        largest = Math.max(largest, ...minimal.map((set) => set.length));
      }
    }
    assert.ok(found > 5 * platforms, `only ${found} were there to be found`);
    assert.equal(largest, 3);
  });
});
