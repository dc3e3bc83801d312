/** Runs in the lab, and prints how long it took as JSON. */
import { readFileSync } from "node:fs";
import { parse } from "yaml";
import { realClock } from "../../runner/core/clock.ts";
import { createMask } from "../../runner/core/mask.ts";
import { environmentSchema } from "../../runner/environment/environment.ts";
import { connect } from "../../runner/platform/clients.ts";
import type { MachineRef } from "../../runner/platform/machines/way.ts";

export type Reached = Record<"commandMs" | "forceMs" | "oneForceMs", number>;

const { reach, aws } = parse(readFileSync(process.argv[2]!, "utf8")) as Record<string, unknown>;
const world = connect(environmentSchema.parse({ name: "bench", reach, aws }), {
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
const applying = async (some: readonly MachineRef[]): Promise<number> => {
  const ms = await timed(() => Promise.all(some.map((machine) => client.begin(machine, change))));
  await Promise.all(some.map((machine) => client.restore(machine, change)));
  return ms;
};
const rounds: Reached[] = [];
while (rounds.length < 9) {
  const commandMs = await timed(() => Promise.all(ten.map((machine) => client.run(machine, "touch /dev/null"))));
  rounds.push({ commandMs, forceMs: await applying(ten), oneForceMs: await applying(ten.slice(0, 1)) });
}
await world.close();
process.stdout.write(JSON.stringify(rounds));
