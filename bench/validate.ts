/** How fast the package starts, beside `node -e 0`, and its size. */
import { printFigures } from "./figures.ts";
import { buildPackage, byTurns, main, memoryFigure, node } from "./measure.ts";

const { built, megabytes } = buildPackage();
const of = await byTurns(21, {
  bare: () => node(["-e", "0"]),
  one: () => node([built, "validate", "pod-kill"]),
  all: () => node([built, "validate"]),
  checkout: () => node([main, "validate", "pod-kill"]),
});
const beside = { what: "node -e 0", measured: of("bare", "seconds") };
printFigures([
  { what: "one drill", measured: of("one", "seconds"), unit: "s", beside, maxRatio: 4 },
  await memoryFigure("one drill, memory", of("one", "megabytes"), 1.55),
  { what: "one drill, in a checkout", measured: of("checkout", "seconds"), unit: "s", beside, maxRatio: 7 },
  { what: "the whole catalogue", measured: of("all", "seconds"), unit: "s", beside, maxRatio: 9 },
  { what: "the package, installed", measured: megabytes, unit: "MB" },
]);
