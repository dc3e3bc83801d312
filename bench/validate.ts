/** How fast the package starts, beside `node -e 0`, and its size. */
import "../test/isolation/script.ts";
import { catalogue } from "../scenarios/find.ts";
import { printFigures } from "./figures.ts";
import { buildPackage, byTurns, main, memoryFigure, node, root, start } from "./measure.ts";

const built = buildPackage();
const packed = await start("npm", ["pack", "--dry-run", "--json", "--ignore-scripts"], { cwd: root }).ended;
const megabytes = Number(/"unpackedSize": (\d+)/.exec(packed.stdout)?.[1]) / 1e6;
const of = await byTurns(21, {
  bare: () => node(["-e", "0"]),
  one: () => node([built, "validate", "pod-kill"]),
  all: () => node([built, "validate"]),
  checkout: () => node([main, "validate", "pod-kill"]),
});
const beside = { what: "node -e 0", measured: of("bare", "seconds") };
// The catalogue grows, so the limit is for a fixed number of drills.
const eachSeconds = (of("all", "seconds") - of("one", "seconds")) / ((await catalogue()).length - 1);
printFigures([
  { what: "one drill", measured: of("one", "seconds"), unit: "s", beside, maxRatio: 4 },
  await memoryFigure("one drill, memory", of("one", "megabytes"), 1.55),
  { what: "one drill, in a checkout", measured: of("checkout", "seconds"), unit: "s", beside, maxRatio: 7 },
  { what: "the whole catalogue", measured: of("all", "seconds"), unit: "s", beside },
  { what: "… scaled to 53 drills", measured: of("one", "seconds") + 52 * eachSeconds, unit: "s", beside, maxRatio: 9 },
  { what: "the package, installed", measured: megabytes, unit: "MB" },
]);
