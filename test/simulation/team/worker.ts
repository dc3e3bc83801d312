import { parentPort, workerData } from "node:worker_threads";
import "../../../scripts/compile-cache.js";
import { plant } from "../plant.ts";
import type { Passed } from "../worker.ts";
import type { TeamLife } from "./life.ts";
import { teamMutants } from "./mutants.ts";

export interface TeamResult extends Passed {
  /** The machine of each run that injected something, in order. */
  readonly injectors: readonly string[];
  readonly story: readonly string[];
}

const mutant = teamMutants.find(({ name }) => name === workerData);
if (mutant) plant(mutant);
// A static import would load parts of the engine before the mutant is planted.
const { drawTeamLife } = await import("./life.ts");
const { installSystem } = await import("./system.ts");
installSystem();

// Imported only now, so that the engine is loaded on the simulated system.
const { teamViolationsOf } = await import("./invariants.ts");
const { liveTeam } = await import("./live.ts");

parentPort!.on("message", (asked: number | TeamLife) => {
  const life = typeof asked === "number" ? drawTeamLife(asked) : asked;
  const answer = (result: Omit<TeamResult, "seed">): void => parentPort!.postMessage({ seed: life.seed, ...result });
  liveTeam(life).then(
    (lived) => {
      const runs = new Set(lived.witness.injections.map(({ by }) => by).filter((by) => by !== lived.nextRun));
      const end = `where ${["no run", "one run"][runs.size] ?? "several runs"} injected`;
      answer({
        violations: teamViolationsOf(lived),
        end,
        injectors: [...runs].map(({ machine }) => machine.name),
        story: lived.story,
      });
    },
    (error: unknown) =>
      answer({
        violations: [{ of: "the simulation", says: String((error as Error).stack) }],
        end: "crashed",
        injectors: [],
        story: [],
      }),
  );
});
parentPort!.postMessage("ready");
