import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { parseJournal } from "../../runner/journal/read-journal.ts";
import { loadKinds } from "../../runner/kinds/kinds.ts";
import { simulatedClock } from "../runner/simulated-clock.ts";
import { drawLife, drawNewLife } from "./draw-life.ts";
import { edits } from "./edits.ts";
import { foundLives } from "./found.ts";
import { watchHeld } from "./held.ts";
import { Hits } from "./hits.ts";
import { violationsOf } from "./invariants.ts";
import { fair, live, type Lived } from "./live.ts";
import { mutants } from "./mutants.ts";
import { mutated } from "./plant.ts";
import { somebodys, type DrawnPolicy } from "./policy.ts";
import { Scene } from "./scene.ts";

const kinds = await loadKinds();

/** A quiet case: two groups lose a process each, one after the other. */
const { life: calm } = foundLives()[0]!;

describe("a drill in simulated time", () => {
  it("is byte-identical for the same seed", async () => {
    const drawn = Array.from({ length: 12 }, (_, seed) => ({ ...drawLife(seed, kinds), hasRealClients: false }));
    const real = drawn
      .filter(({ platform }) => platform.cluster)
      .slice(0, 2)
      .map((life) => ({ ...life, hasRealClients: true }));
    const once: Lived[] = [];
    const again: Lived[] = [];
    for (const life of [...drawn, ...real]) once.push(await live(life, kinds));
    for (const life of [...drawn, ...real]) again.push(await live(life, kinds));
    assert.ok(once.some(({ journal, life }) => life.platform.cluster && journal.includes('"type":"fault.injected"')));
    assert.ok(once.some(({ journal, life }) => life.hasRealClients && journal.includes('"type":"fault.injected"')));
    // By line: a failed assertion shows only the start of a long string.
    for (const [index, { finalJournal }] of once.entries()) {
      const [lines, repeated] = [finalJournal.split("\n"), again[index]!.finalJournal.split("\n")];
      for (const [at, line] of lines.entries()) assert.equal(repeated[at], line);
      assert.equal(repeated.length, lines.length);
    }
    assert.deepEqual(
      once.map(({ story }) => story),
      again.map(({ story }) => story),
    );
  });

  it("violates an invariant if the platform isn't restored, or a verdict is wrong", async () => {
    const lived = await live({ ...calm, drill: { ...calm.drill, faults: calm.drill.faults.slice(0, 1) } }, kinds);
    assert.deepEqual(violationsOf(lived), []);
    const says = (changed: Partial<Lived>): string[] =>
      violationsOf({ ...lived, ...changed }).map(({ says: text }) => text);
    assert.deepEqual(says({ after: { ...lived.after, made: { ...lived.after["made"], "sg-left": true } } }), [
      "sg-left of the made: nothing became true",
    ]);
    assert.match(
      says({ pauses: [{ fromMs: 0, toMs: 10_000_000 }] }).join(),
      /^“writes go on”: it was down for \d+ to \d+ ms at the longest, \d+ ms were allowed, and the verdict on that is held/,
    );
    assert.match(
      says({ absences: [{ fromMs: 0, toMs: 10_000_000 }] }).join(),
      /^“every member is back”: it was back for good after \d+ to \d+ ms, \d+ ms were allowed, and the verdict on that is held/,
    );
    assert.deepEqual(says({ hits: 0 }), ["it is held, and nothing was hit"]);
    assert.deepEqual(says({ heldBytes: 50_000_000 }), ["the run held 50.0 MB of memory"]);
  });

  it("violates an invariant if any call hits what the environment doesn't allow", async () => {
    const policy: DrawnPolicy = {
      deny: { names: ["peer-1"], tags: somebodys },
      optIn: { tags: { team: "ours" } },
      limits: { instances: 1 },
      timeZone: "UTC",
      windows: [{ from: "01:00", to: "02:00" }],
    };
    const scene = new Scene(calm);
    const { platform, clock } = scene;
    const hits = new Hits({
      platform,
      clock,
      policy,
      limits: { quorumLoss: "refuse" },
      changedMs: () => -Infinity,
      looksWithinMs: 0,
    });
    const { world } = scene.begin("a test", fair);
    const ec2 = await world.ec2();
    edits["tags a machine"]!.make(platform, 2);
    await clock.until(ec2.stop(["i-1"]));
    await clock.until(ec2.reboot(["i-2"]));
    await clock.until(ec2.start(["i-1"]));
    const late = "it is 3845 s past the hours in which drills may run";
    assert.deepEqual(
      hits.breaches.map(({ says }) => says),
      [
        `StopInstances i-1: ${late}`,
        "StopInstances i-1: peer-1 is denied by its name",
        "StopInstances i-1: peer-1 has not opted in",
        `RebootInstances i-2: ${late}`,
        "RebootInstances i-2: peer-2 is somebody's, and denied",
        "RebootInstances i-2: peer-2 has not opted in",
        "RebootInstances i-2: limits.instances is 1, and it comes to 2",
      ],
    );
  });

  it("measures retained memory, not peak usage", async () => {
    const clock = simulatedClock();
    const [few, many] = [watchHeld(clock), watchHeld(clock)];
    const numbers = (): object[] => Array.from({ length: 500_000 }, (_, index) => ({ index }));
    assert.equal(numbers().length, 500_000);
    assert.ok(few() < 5_000_000);
    const held = numbers();
    assert.ok(many() > 10_000_000, `${held.length} objects are held`);
  });

  it("violates an invariant if the verdict wrongly reports lost or repeated events", async () => {
    const says = async (slo: string): Promise<string> => {
      const { life } = foundLives().find((one) => JSON.stringify(one.life.drill).includes(slo))!;
      return violationsOf({ ...(await live(life, kinds)), events: new Map() })
        .map(({ says: text }) => text)
        .join();
    };
    assert.match(
      await says('"lossless":true'),
      /every acknowledged event arrived in time, and the verdict on that is broken/,
    );
    assert.match(await says('"duplicates":2'), /0 to 0 events came again, and the verdict on that is broken/);
  });

  it("stops before a second fault tags the first one's target, even if neither its plan nor AWS shows that", async () => {
    const { claims: _claims, ...unforeseen } = kinds.faults["asg-suspend"]!;
    const { journal } = await live(calm, { ...kinds, faults: { ...kinds.faults, "asg-suspend": unforeseen } });
    const ended = parseJournal(journal, "journal").find((entry) => entry.type === "run.ended");
    assert.match(
      ended?.reason ?? "",
      /^fault second could not be injected: refused: fault first has changed peer-1 and is not undone yet/,
    );
  });

  it("accepts each planted mistake in mutants.ts", () => {
    for (const mutant of mutants)
      assert.doesNotThrow(() =>
        mutated(readFileSync(new URL(`../../${mutant.file}`, import.meta.url), "utf8"), mutant),
      );
  });

  it("saves only keys that can still be drawn, so a renamed key isn't silently ignored", () => {
    const drawn = new Set(
      Array.from({ length: 2_000 }, (_, seed) => drawNewLife(seed, kinds)).flatMap((life) => keysOf(life)),
    );
    assert.deepEqual(
      foundLives().flatMap(({ life }) =>
        keysOf(life)
          .filter((key) => !drawn.has(key))
          .map((key) => `${life.seed}: ${key}`),
      ),
      [],
    );
  });

  for (const { shows, life } of foundLives()) {
    it(`of seed ${life.seed}: ${shows}`, async () => assert.deepEqual(violationsOf(await live(life, kinds)), []));
  }
});

/** The keys of a life, with their paths; a drill's own are checked when it is loaded. */
function keysOf(value: unknown, place = ""): string[] {
  if (Array.isArray(value)) return value.flatMap((one) => keysOf(one, place));
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).flatMap(([key, one]) =>
    key === "drill" ? [] : [`${place}/${key}`, ...keysOf(one, `${place}/${key}`)],
  );
}
