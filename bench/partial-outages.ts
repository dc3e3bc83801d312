/** How often partial outages are found, and how often noise is mistaken for one: whole runs in simulated time. */
import "../test/isolation/script.ts";
import { isBetween, outagesOf, play, type Scene } from "../test/runner/judging/partial/scene.ts";
import { printFigures, type Figure } from "./figures.ts";

const runs = Number(process.argv[2] ?? 1_000);
const noise = 0.005;
const unit = "% of runs";

/** The share of the runs, in percent, for which each of the checks is true. */
async function sharesOf(scene: Scene, checks: readonly ((run: Awaited<ReturnType<typeof play>>) => boolean)[]) {
  const counts = checks.map(() => 0);
  for (let seed = 1; seed <= runs; seed++) {
    const run = await play({ ...scene, seed });
    checks.forEach((check, index) => (counts[index]! += Number(check(run))));
  }
  return counts.map((count) => (100 * count) / runs);
}

const figures: Figure[] = [];
for (const limitMs of [5_000, 10_000, 30_000]) {
  const trueMs = 2 * limitMs;
  const [found, broken, inBar] = await sharesOf(
    {
      slos: [{ longestOutage: limitMs }],
      faultMs: trueMs + 10_000,
      fails: (one) => one.chance < (isBetween(one, 0, trueMs) ? 0.1 : noise),
    },
    [
      (run) => run.verdict.value !== "held" && outagesOf(run).some(({ partial }) => partial),
      (run) => run.verdict.value === "broken",
      (run) => outagesOf(run).some(({ length }) => length.min <= trueMs && trueMs <= length.max),
    ],
  );
  const what = `a tenth of the users for ${trueMs / 1_000} s, limit ${limitMs / 1_000} s`;
  figures.push(
    { what: `${what}: found`, measured: found!, unit, limit: 95, atLeast: true },
    { what: "… broken, and not only inconclusive", measured: broken!, unit },
    { what: "… true length within the error bar", measured: inBar!, unit },
  );
}
for (const faultMs of [30_000, 300_000]) {
  const [mistaken] = await sharesOf(
    { slos: [{ longestOutage: 1_000 }], faultMs, fails: ({ chance }) => chance < noise },
    [(run) => run.verdict.value !== "held" || outagesOf(run).length > 0],
  );
  figures.push({ what: `0.5% noise for ${faultMs / 1_000} s: a false outage`, measured: mistaken!, unit, limit: 1 });
}
printFigures(figures);
