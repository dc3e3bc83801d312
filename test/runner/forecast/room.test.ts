import assert from "node:assert/strict";
import { seeded } from "../../../runner/core/rng.ts";
import { outlookOf } from "../../../runner/forecast/forecast.ts";
import type { Snapshot } from "../../../runner/forecast/snapshot.ts";
import { drawPlatform } from "./drawn-platform.ts";

const platforms = 3_000;
const orders = 6;

/** A first-fit scheduler: whether any pod of a workload is placed after these nodes are lost. */
function comesBack(
  snapshot: Snapshot,
  workload: string,
  lost: (node: string) => boolean,
  shuffled: <T>(all: readonly T[]) => T[],
): boolean {
  const nodes = snapshot.nodes.filter(({ name }) => !lost(name));
  const free = new Map(nodes.map(({ name, cpuMilli, memoryBytes, pods }) => [name, { cpuMilli, memoryBytes, pods }]));
  const take = (node: string, { cpuMilli, memoryBytes }: Snapshot["needs"][number]): void => {
    const room = free.get(node);
    if (room)
      free.set(node, {
        cpuMilli: room.cpuMilli - cpuMilli,
        memoryBytes: room.memoryBytes - memoryBytes,
        pods: room.pods - 1,
      });
  };
  for (const { node, needs } of snapshot.pods)
    if (node !== undefined && !lost(node)) take(node, snapshot.needs[needs]!);
  let isBack = false;
  for (const pod of shuffled(snapshot.pods.filter(({ node }) => node === undefined || lost(node)))) {
    const needs = snapshot.needs[pod.needs]!;
    const fits = shuffled(nodes).find(({ name, labels, taints, cordoned }) => {
      const room = free.get(name)!;
      const isWelcome =
        Object.entries(needs.selector).every(([key, value]) => labels[key] === value) &&
        // The only toleration here is for every NoSchedule taint, which includes a cordon.
        ((taints.length === 0 && !cordoned) || needs.tolerations.length > 0);
      return isWelcome && room.cpuMilli >= needs.cpuMilli && room.memoryBytes >= needs.memoryBytes && room.pods > 0;
    });
    if (!fits) continue;
    take(fits.name, needs);
    if (pod.workload === workload) isBack = true;
  }
  return isBack;
}

describe("whether a service comes back on the remaining nodes", () => {
  it(`is true of every order in which a scheduler may take the pods, on ${platforms} platforms`, () => {
    const seen = { elsewhere: 0, not: 0, unknown: 0 };
    for (let seed = 1; seed <= platforms; seed += 1) {
      const rng = seeded(seed);
      const snapshot = drawPlatform(rng);
      const shuffled = <T>(all: readonly T[]): T[] => rng.sample(all, all.length);
      for (const { kind, id, worst, zones, works } of outlookOf(snapshot).forecasts) {
        if (kind !== "workload" || works === 0) continue;
        for (const cell of [...zones, ...(worst ? [worst] : [])]) {
          if (cell.state !== "down") continue;
          const lost = (node: string): boolean =>
            cell.things.some(({ kind: what, name }) =>
              what === "zone" ? snapshot.nodes.find((one) => one.name === node)!.zone === name : node === name,
            );
          const back = Array.from({ length: orders }, () =>
            comesBack(snapshot, id.slice("shop/".length), lost, shuffled),
          );
          const says =
            cell.back === "elsewhere"
              ? "elsewhere"
              : cell.why === "other pods may use up the remaining capacity"
                ? "unknown"
                : "not";
          seen[says] += 1;
          if (says === "elsewhere") assert.ok(back.every(Boolean), `seed ${seed}, ${id}: it did not come back`);
          if (says === "not") assert.ok(!back.some(Boolean), `seed ${seed}, ${id}: it came back`);
        }
      }
    }
    assert.ok(seen.elsewhere > 500 && seen.not > 500, JSON.stringify(seen));
    assert.ok(4 * seen.unknown < seen.elsewhere + seen.not, `it can tell nearly always: ${JSON.stringify(seen)}`);
  });
});
