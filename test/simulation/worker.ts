import { parentPort, workerData } from "node:worker_threads";
import "../../scripts/compile-cache.js";
import type { Violation } from "./invariants.ts";
import type { DrawnLife } from "./life.ts";
import { mutants } from "./mutants.ts";
import { plant } from "./plant.ts";

export interface Passed {
  readonly seed: number;
  /** Empty if all invariants held. */
  readonly violations: readonly Violation[];
  /** How the run ended: its outcome, `refused` or `killed`. */
  readonly end: string;
}

// Stack traces cost a tenth of the time; `--seed` gives them for the one life that matters.
Error.stackTraceLimit = 0;

const mutant = mutants.find(({ name }) => name === workerData);
if (mutant) plant(mutant);

// Imported only now, so that the engine is loaded with the mutant in it.
const { loadKinds } = await import("../../runner/kinds/kinds.ts");
const { violationsOf } = await import("./invariants.ts");
const { drawLife } = await import("./draw-life.ts");
const { live } = await import("./live.ts");
const kinds = await loadKinds();

parentPort!.on("message", (asked: number | DrawnLife) => {
  const life = typeof asked === "number" ? drawLife(asked, kinds) : asked;
  const { seed } = life;
  liveOnce(life).then(
    (passed) => parentPort!.postMessage(passed),
    // The simulation itself failed, which also needs a look.
    (error: unknown) =>
      parentPort!.postMessage({
        seed,
        violations: [{ of: "the simulation", says: String((error as Error).stack) }],
        end: "crashed",
      } satisfies Passed),
  );
});
parentPort!.postMessage("ready");

async function liveOnce(life: DrawnLife): Promise<Passed> {
  const lived = await live(life, kinds);
  const violations = violationsOf(lived);
  const { ending } = lived;
  return { seed: life.seed, violations, end: ending.how === "ended" ? ending.outcome : ending.how };
}
