/** Runs in the lab, and prints how long it took as JSON. */
import { readFileSync } from "node:fs";
import { parse } from "yaml";
import { realClock } from "../../runner/core/clock.ts";
import { createMask } from "../../runner/core/mask.ts";
import { environmentSchema } from "../../runner/environment/environment.ts";
import { connect } from "../../runner/platform/clients.ts";
import type { MachineRef } from "../../runner/platform/machines/way.ts";

export interface Reached {
  readonly commandMs: number;
  readonly forceMs: number;
  /** A single machine, with the processors to itself. */
  readonly oneForceMs: number;
  readonly planMs: number;
  /** CPU time of the hundred connections at this end, including ssh. */
  readonly ownPlanMs: number;
}

const { reach, aws } = parse(readFileSync(process.argv[2]!, "utf8")) as Record<string, unknown>;
const connected = () =>
  connect(environmentSchema.parse({ name: "bench", reach, aws }), {
    run: "bench",
    version: "bench",
    clock: realClock,
    mask: createMask(),
    variables: process.env,
  });

async function timed(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return performance.now() - startMs;
}

/** Of this process and its finished children; the kernel counts in hundredths of a second. */
function usedMs(): number {
  const fields = readFileSync("/proc/self/stat", "utf8")
    .replace(/^.*\) /, "")
    .split(" ");
  return fields.slice(11, 15).reduce((sum, ticks) => sum + Number(ticks) * 10, 0);
}

const world = connected();
const machines = (await (await world.ec2()).instances())
  .filter(({ state }) => state === "running")
  .map(({ id, name, address }): MachineRef => ({ id, name, address }));
const ten = machines.slice(0, 10);
const client = await world.machines();
await Promise.all(ten.map((machine) => client.run(machine, "true")));
const change = {
  key: "firedrill-bench",
  tags: {},
  lastsMs: 60_000,
  begin: "touch begun",
  restore: "rm -f begun",
  seen: 'if [ -e "$d/begun" ]; then echo took it is there; else echo not it is gone; fi',
};
const commandMs = await timed(() => Promise.all(ten.map((machine) => client.run(machine, "true"))));
const forceMs = await timed(() => Promise.all(ten.map((machine) => client.begin(machine, change))));
await Promise.all(ten.map((machine) => client.restore(machine, change)));
const oneForceMs = await timed(() => client.begin(ten[0]!, change));
await client.restore(ten[0]!, change);
await world.close();

// ssh opens one connection per machine name, so this makes a hundred.
const others = connected();
const many = Array.from({ length: 100 }, (_, index): MachineRef => ({
  ...machines[index % machines.length]!,
  id: `machine-${index}`,
}));
const way = await others.machines();
const usedBeforeMs = usedMs();
const planMs = await timed(() => Promise.all(many.map((machine) => way.run(machine, "cat /proc/[0-9]*/comm"))));
await others.close();
// Those that have not ended yet are not counted.
while (readFileSync(`/proc/self/task/${process.pid}/children`, "utf8").trim()) await realClock.sleep(10);
const ownPlanMs = usedMs() - usedBeforeMs;
process.stdout.write(JSON.stringify({ commandMs, forceMs, oneForceMs, planMs, ownPlanMs } satisfies Reached));
