import assert from "node:assert/strict";
import type { z } from "zod";
import { ExpectedError, realClock } from "../../runner/core/index.ts";
import { drillWithProbe, loadKinds, type Probe } from "../../runner/kinds/index.ts";
import { kindFiles } from "../../runner/kinds/kind-files.ts";
import { fileJsonSchema } from "../../scenarios/json-schema.ts";
import { keysOf } from "../../scenarios/keys.ts";
import { loadScenario } from "../../scenarios/load.ts";
import { probeBase } from "../../scenarios/schema.ts";
import { selectSchema } from "../../scenarios/select.ts";
import { worldOf } from "../runner/platform/worlds.ts";

const { faults, probes } = await loadKinds();
/** A required key gets the first of these that it accepts. */
const values = [["x"], "x", "http://127.0.0.1:1/", "127.0.0.1:1", "== 1", "pod/x", 1];

/** The smallest spec that the kind accepts; its example, if it needs one of several optional keys. */
function fewest({ schema, example }: Probe): object {
  const needed = Object.entries(schema.shape as Record<string, z.ZodType>).filter(
    ([, key]) => !key.safeParse(undefined).success,
  );
  const smallest = schema.safeParse(
    Object.fromEntries(needed.map(([name, key]) => [name, values.find((value) => key.safeParse(value).success)])),
  );
  return smallest.data ?? schema.parse(example);
}

describe("every kind of probe", () => {
  it("says what to poll if it selects machines, as it would miss them in a large account", () => {
    for (const [name, kind] of Object.entries(probes))
      assert.ok(!kind.selects?.includes("role") || "polls" in kind, name);
  });

  it("has a name that a drill can use, in only one family", () => {
    assert.deepEqual(
      Object.keys(probes),
      kindFiles("probes").map(({ name }) => name),
    );
    for (const kind of Object.keys(probes)) assert.match(kind, /^[a-z][a-z0-9]*(-[a-z0-9]+)*$/);
  });

  for (const [kind, probe] of Object.entries(probes)) {
    describe(kind, () => honours(kind, probe));
  }
});

function honours(kind: string, probe: Probe): void {
  it("has a summary that fits into 80 columns", () => {
    assert.match(probe.summary, /^[a-z].{20,58}[^.]$/);
    assert.match(probe.description ?? "None.", /^[A-Z].*\.$/);
  });

  it("has an example that loads", () => {
    const scenario = loadScenario(drillWithProbe({ faults, probes }, kind), {
      file: kind,
      vocabulary: { faults, probes },
    });
    assert.deepEqual(
      Object.values(scenario.probes).map((spec) => spec.kind),
      [kind],
    );
  });

  // Without `fine`, a held verdict would leave out its outage if another probe had none.
  if (probe.isClient) it("has words for what its users noticed", () => assert.ok(probe.traits?.wording?.fine));

  it("repeats no common key", () => {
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

  it("rejects unknown keys", () => {
    assert.equal(probe.schema.safeParse({ nosuchkey: 1 }).success, false);
  });

  it("uses only the common selectors", () => {
    assert.deepEqual(
      probe.selects.filter((key) => !(key in selectSchema.shape)),
      [],
    );
  });

  it("lists its IAM actions", () => {
    for (const action of probe.permissions.iam) assert.match(action, /^[a-z0-9]+:[A-Z][A-Za-z]+$/);
  });

  it("has a default interval and timeout", () => {
    assert.ok(probe.defaults.everyMs > 0);
    assert.ok(probe.defaults.timeoutMs > 0);
  });

  if (!probe.needs?.length && probe.permissions.iam.length === 0) return;

  it("refuses to open on an empty platform, and says what is missing", async () => {
    const world = worldOf({});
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
      registerCleanup: () => assert.fail("nothing is left on a bare platform"),
      recorded: () => assert.fail("nothing is recorded on a bare platform"),
      events: () => assert.fail("nothing is published on a bare platform"),
    };
    await assert.rejects(
      () => probe.open({ kind, ...fewest(probe) }, context),
      (error) => error instanceof ExpectedError && /has no [a-zA-Z]+ (part|section)/.test(error.message),
    );
    await world.close();
  });
}
