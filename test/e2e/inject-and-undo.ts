import assert from "node:assert/strict";
import { settlesAt } from "../eventually.ts";
import { afterTest, put, tempFolder } from "../scratch.ts";
import { expectEnded, type Running } from "./firedrill.ts";

/** What a test sees for itself, without asking firedrill. */
export interface Effect {
  /** Has to stay true until the undo, or for good if there is none. */
  isHit(): Promise<boolean>;
  isHealthy(): Promise<boolean>;
}

interface Injection extends Effect {
  /** Of a drill, without ids. */
  readonly faults: readonly object[];
  readonly response?: object;
  /** Any that passes before the fault. */
  readonly probe: object;
}

const withinMs = 90_000;

/** The effect of a fault that changes one value until it is undone. */
export function changes<T>(read: () => Promise<T>, from: T, to: T): Effect {
  return { isHit: async () => (await read()) === to, isHealthy: async () => (await read()) === from };
}

/**
 * Runs a drill until its effect is seen, interrupts it, and waits for the recovery. No step depends on how long a fault
 * lasts or on a verdict, so this is quick on a quiet machine and still passes on a busy one.
 *
 * @param start runs the drill in that file
 */
export async function injectAndUndo(start: (file: string) => Running, injection: Injection): Promise<void> {
  const { faults, response, probe } = injection;
  const drill = {
    name: "effect",
    title: "Inject a fault and undo it",
    why: "It has to take effect.",
    probes: { any: { every: "500ms", timeout: "10s", ...probe } },
    baseline: { for: "500ms", within: "1m" },
    faults: faults.map((fault, n) => ({ id: `f${n}`, ...(n > 0 && { after: `f${n - 1}` }), ...fault })),
    ...(response && { respond: [{ id: "response", after: "f0", ...response }] }),
    slos: [{ name: "it is back", probe: "any", recoversWithin: "4m" }],
    limits: { zones: 1, instances: 1, nodes: 1, etcdMembersDown: 1, podsOfWorkload: "all" },
    recovery: { timeout: "9m", stableFor: "4m" },
  };
  await settlesAt(true, () => injection.isHealthy(), withinMs);
  assert.equal(await injection.isHit(), false, "the effect is there before the fault");

  const running = start(put(tempFolder(), "effect.yaml", JSON.stringify(drill)));
  afterTest(() => running.child.kill("SIGINT") && running.ended);
  await running.says(new RegExp(`fault f${faults.length - 1}: injected`));
  await settlesAt("hit", async () => (await injection.isHit()) && "hit", withinMs);

  running.child.kill("SIGINT");
  expectEnded(130, ["run"], await running.ended);
  await settlesAt("recovered", async () => (await injection.isHealthy()) && "recovered", withinMs);
}
