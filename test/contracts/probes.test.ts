import assert from "node:assert/strict";
import { readdir } from "node:fs/promises";
import type { z } from "zod";
import { realClock } from "../../runner/core/clock.ts";
import { connect } from "../../runner/platform/clients.ts";
import { environmentSchema } from "../../runner/environment/environment.ts";
import { ExpectedError } from "../../runner/core/errors.ts";
import { drillWithProbe, loadKinds } from "../../runner/kinds/kinds.ts";
import { createMask } from "../../runner/core/mask.ts";
import type { Probe } from "../../runner/kinds/probe.ts";
import { fileJsonSchema } from "../../scenarios/json-schema.ts";
import { keysOf } from "../../scenarios/keys.ts";
import { loadScenario } from "../../scenarios/load.ts";
import { probeBase } from "../../scenarios/schema.ts";
import { selectSchema } from "../../scenarios/select.ts";

const { faults, probes } = await loadKinds();
/** The first of these that a key takes is its value, where it can't be left out. */
const values = [["x"], "x", "http://127.0.0.1:1/", "== 1", 1];

/** The kind's own keys, as few as can be. */
function fewest({ schema }: Probe): object {
  const needed = Object.entries(schema.shape as Record<string, z.ZodType>).filter(
    ([, key]) => !key.safeParse(undefined).success,
  );
  return schema.parse(
    Object.fromEntries(needed.map(([name, key]) => [name, values.find((value) => key.safeParse(value).success)])),
  );
}

describe("every kind of probe", () => {
  it("is a file in runner/probes/ by the name of the kind", async () => {
    const files = (await readdir(new URL("../../runner/probes/", import.meta.url)))
      .filter((file) => file.endsWith(".ts") && file !== "index.ts")
      .sort();
    assert.deepEqual(
      Object.keys(probes),
      files.map((file) => file.replace(/\.ts$/, "")),
    );
    for (const kind of Object.keys(probes)) assert.match(kind, /^[a-z][a-z0-9]*(-[a-z0-9]+)*$/);
  });

  for (const [kind, probe] of Object.entries(probes)) {
    describe(kind, () => honours(kind, probe));
  }
});

function honours(kind: string, probe: Probe): void {
  it("says what it watches in a line that fits into a list of 80 columns", () => {
    assert.match(probe.summary, /^[a-z].{20,58}[^.]$/);
    assert.match(probe.description ?? "None.", /^[A-Z].*\.$/);
  });

  it("has an example that loads as a whole drill", () => {
    const scenario = loadScenario(drillWithProbe({ faults, probes }, kind), {
      file: kind,
      vocabulary: { faults, probes },
    });
    assert.deepEqual(
      Object.values(scenario.probes).map((spec) => spec.kind),
      [kind],
    );
  });

  it("adds only keys that all probes do not have", () => {
    const own = Object.keys(probe.schema.shape);
    assert.deepEqual(
      own.filter((key) => key in probeBase.shape),
      [],
    );
  });

  it("explains each of its keys", () => {
    assert.deepEqual(
      keysOf(fileJsonSchema(probe.schema, kind)).filter(({ description }) => description.length < 10),
      [],
    );
  });

  it("refuses keys that it does not know", () => {
    assert.equal(probe.schema.safeParse({ nosuchkey: 1 }).success, false);
  });

  it("selects by words of the one vocabulary", () => {
    assert.deepEqual(
      probe.selects.filter((key) => !(key in selectSchema.shape)),
      [],
    );
  });

  it("lists the AWS actions that it needs, as IAM writes them", () => {
    for (const action of probe.permissions.iam) assert.match(action, /^[a-z0-9]+:[A-Z][A-Za-z]+$/);
  });

  it("has a pace and a deadline of its own", () => {
    assert.ok(probe.defaults.everyMs > 0);
    assert.ok(probe.defaults.timeoutMs > 0);
  });

  it("refuses to open on a platform that has nothing of its kind, and says what is missing", async () => {
    const world = connect(environmentSchema.parse({ name: "bare" }), {
      run: "r",
      version: "0",
      clock: realClock,
      mask: createMask(),
    });
    const context = {
      world,
      clock: realClock,
      run: { id: "r", drill: "d" },
      name: "mine",
      timeoutMs: 100,
      platform: undefined,
      kubernetes: undefined,
      hit: () => [],
      changes: () => [],
      inForce: () => undefined,
      milestone: () => assert.fail("nothing changes on a bare platform"),
      note: () => {},
      openFile: () => assert.fail("nothing is recorded on a bare platform"),
      leaves: () => assert.fail("nothing is left on a bare platform"),
      recorded: () => assert.fail("nothing is recorded on a bare platform"),
      events: () => assert.fail("nothing is published on a bare platform"),
    };
    await assert.rejects(
      () => probe.open({ kind, ...fewest(probe) }, context),
      (error) => error instanceof ExpectedError && /has no [a-z]+ (part|section)/.test(error.message),
    );
    await world.close();
  });
}
