/**
 * The CPU time of the package's `firedrill check`, beside `node -e 0`, on histories that have to be searched for an
 * order. Each answer is compared with what was done to the history.
 */
import "../test/isolation/script.ts";
import { jepsenLog, registerHistory } from "../test/runner/consistency/register-log.ts";
import { storeLog } from "../test/runner/consistency/store-log.ts";
import { printFigures } from "./figures.ts";
import { buildPackage, byTurns, node, scratchFile } from "./measure.ts";

const built = buildPackage();
const check = (text: string, expected: Parameters<typeof node>[1]) =>
  node([built, "check", scratchFile("history", text)], expected);
const store = (loses: boolean) => storeLog({ seed: 1, operations: 2_000, clients: 50, loses });
const [whole, lossy] = [store(false), store(true)];
const register = (seed: number): string =>
  jepsenLog(registerHistory({ seed, operations: 85, clients: 5, values: 5, lost: [0, 0.05, 0.2][seed % 3]! }));

const of = await byTurns(17, {
  bare: () => node(["-e", "0"]),
  lossy: () => check(lossy.text, { code: 1, says: `append of ${lossy.lost} ` }),
  whole: () => check(whole.text, { says: "linearizable: 2000 operations" }),
  register: (round) => check(register(round), { says: "on 1 key" }),
});
const figure = (what: string, name: Parameters<typeof of>[0], maxRatio: number) => ({
  what,
  measured: of(name, "cpuSeconds"),
  unit: "s of CPU",
  beside: { what: "node -e 0", measured: of("bare", "cpuSeconds") },
  maxRatio,
});
printFigures([
  figure("a store, 2,000 operations of 50 clients, one append lost", "lossy", 3),
  figure("… nothing lost", "whole", 3),
  figure("a register, 85 operations", "register", 2),
]);
