import assert from "node:assert/strict";
import { createMask, type FaultPlan, type UndoRecord } from "../../../runner/core/index.ts";
import { readEnvironment } from "../../../runner/environment/index.ts";
import {
  defineFault as defineBuiltIn,
  loadKinds,
  releasedLayoutOf,
  undoFromRecord,
  type Fault,
} from "../../../runner/kinds/index.ts";
import { defineFault, z, type FaultPlugin } from "../../../runner/kinds/plugin.ts";
import { defineRemoteFault } from "../../../runner/kinds/plugins/faults/definition.ts";
import { isSameFault } from "../../../runner/planning/approval.ts";
import { undoFault } from "../../../runner/undoing/index.ts";
import { put, tempFolder } from "../../scratch.ts";
import { selecting, underTest } from "../faults/fault-under-test.ts";

const schema = z.strictObject({ to: z.int().default(0) });
type Definition = FaultPlugin<typeof schema, number>;
const spec = selecting("peer-1", "peer-2", "peer-3");
const about = { id: "f", kind: "dial", when: "0s" };
const never = new Promise<never>(() => {});

/** A fault that sets a number on each of three machines. The built-in `defineFault` gets it as a plugin would export it. */
async function setUp(change: (sound: Definition) => Partial<Definition> = () => ({})) {
  const values = new Map([1, 2, 3].map((n) => [`peer-${n}`, n]));
  const sound = defineFault({
    name: "dial",
    schema,
    prepare: (_settings, { target }) => values.get(target.name)!,
    inject: ({ to }, { target }) => values.set(target.name, to),
    isActive: ({ to }, { target }) => values.get(target.name) === to,
    undo: (_settings, { target, state }) => values.set(target.name, state),
  });
  const fault = defineBuiltIn({ ...sound, ...change(sound) });
  const now = () => [...values.values()];
  const journal: { record: UndoRecord; values: number[] }[] = [];
  const amend = async (record: UndoRecord) => void journal.push({ record: structuredClone(record), values: now() });
  const tested = underTest(fault);
  const one = { ...tested, inject: (plan: FaultPlan) => tested.inject(plan, "run-1", { amend }) };
  const { clock } = one;
  const plan = await one.plan(spec);
  const undo = (timeoutMs?: number) =>
    clock.until(
      undoFault({
        id: "f",
        undo: undoFromRecord(fault, structuredClone(journal.at(-1)?.record ?? plan.undo!)),
        world: one.aws.world(),
        clock,
        run: { id: "run-1", drill: "d" },
        timeoutMs,
        injection: { beganMs: 0, isSeen: true },
        cutShortMs: undefined,
        note: () => {},
      }),
    );
  return { one, plan, values, now, journal, undo };
}

/** A function that does something else on peer-2. */
function except<Context extends { target: { name: string } }, Result>(
  usual: (settings: { to: number }, context: Context) => Result,
  instead: (context: Context) => Result,
): typeof usual {
  return (settings, context) => (context.target.name === "peer-2" ? instead(context) : usual(settings, context));
}

describe("a fault that is written with the public defineFault", () => {
  it("has its states journalled before anything is injected, and is undone from them", async () => {
    const { one, plan, now, journal, undo } = await setUp();
    assert.equal(plan.says, "inject dial on peer-1, peer-2, peer-3 with to: 0 (undone by its plugin)");
    assert.equal(plan.how, "to: 0");
    assert.match((await undo()).said, /^nothing to undo/);
    await one.inject(plan);
    assert.deepEqual(
      journal.map(({ values }) => values),
      [[1, 2, 3]],
    );
    assert.deepEqual(await one.took(plan), [true, true, true]);
    const { verified, hadEnded } = await undo();
    assert.deepEqual([verified, hadEnded, now()], [true, undefined, [1, 2, 3]]);
  });

  it("keeps its approval when a state changes, but not a setting", async () => {
    const { one, plan, values } = await setUp();
    values.set("peer-1", 7);
    assert.ok(isSameFault({ ...plan, ...about }, { ...(await one.plan(spec)), ...about }));
    assert.ok(!isSameFault({ ...plan, ...about }, { ...(await one.plan({ ...spec, to: 9 })), ...about }));
  });

  it("is refused where it is active already", async () => {
    const { objections } = await (await setUp()).one.plan({ ...spec, to: 2 });
    assert.deepEqual(objections, ["dial is already in effect on peer-2: the drill would prove nothing"]);
  });

  it("is told while it is being planned that the run is `plan`", async () => {
    const runs: unknown[] = [];
    await setUp(() => ({ prepare: (_settings, context) => runs.push("run" in context && context.run) }));
    assert.deepEqual(runs[0], { id: "plan", drill: "" });
  });

  it("needs a selection", async () => {
    await assert.rejects((await setUp()).one.plan(), /fault f needs targets/);
  });

  it("is refused if its state would not come back from the journal", async () => {
    for (const state of [new Map([[1, 2]]), { at: new Date(0) }, 1n, [Number.NaN]])
      await assert.rejects(
        setUp(() => ({ prepare: () => state as never })),
        /what prepare of dial returned is not JSON/,
      );
  });

  it("hits all targets at the same time", async () => {
    const { promise, resolve } = Promise.withResolvers<void>();
    const { one, plan } = await setUp(() => ({
      inject: (_settings, { state }) => (state === 3 ? resolve() : promise),
    }));
    await one.inject(plan);
    assert.equal(one.struck.length, 3);
  });

  it("undoes a target whose injection failed, but none that it never began", async () => {
    const { one, plan, undo } = await setUp(({ inject }) => ({
      concurrency: 1,
      inject: except(inject, () => assert.fail("no")),
    }));
    await assert.rejects(one.inject(plan), /no/);
    assert.equal((await undo()).said, "undid dial on peer-1; undid dial on peer-2");
  });

  it("neither counts nor undoes a spared target", async () => {
    const { one, plan, undo } = await setUp(({ inject }) => ({ inject: except(inject, ({ spare }) => spare("gone")) }));
    await one.inject(plan);
    assert.deepEqual([one.struck, one.spared], [["i-1", "i-3"], ["i-2"]]);
    assert.deepEqual(await undo(), { verified: true, said: "undid dial on peer-1; undid dial on peer-3" });
  });

  it("gives a saved state to isActive and undo", async () => {
    const { one, plan, now, undo } = await setUp(() => ({
      inject: (_settings, { state, save }) => save(state * 10),
      isActive: (_settings, { state, isUndoing }) => state >= 10 && !isUndoing,
    }));
    await one.inject(plan);
    assert.deepEqual(await one.took(plan), [true, true, true]);
    await undo();
    assert.deepEqual(now(), [10, 20, 30]);
  });

  it("says where someone else had ended it", async () => {
    const { one, plan, values, undo } = await setUp();
    await one.inject(plan);
    values.set("peer-3", 3);
    assert.deepEqual((await undo()).hadEnded, ["dial is not in effect on peer-3"]);
  });

  it("says that it had ended if only a part of it was left", async () => {
    const { one, plan, undo } = await setUp((sound) => ({
      isActive: async (...call) => ({ active: false, partly: Boolean(await sound.isActive(...call)) }),
    }));
    await one.inject(plan);
    assert.match(String((await undo()).hadEnded), /dial is partly in effect on peer-3/);
  });

  const badUndos: [string, () => unknown, RegExp][] = [
    ["throws", () => assert.fail("denied"), /^peer-2: denied; by hand: .*undo dial on peer-2 \(recorded state: 2\)/],
    ["hangs", () => never, /^the undo of dial on peer-2 has not returned/],
    ["does nothing", () => "done", /done, but dial is still in effect on peer-2/],
  ];
  for (const [how, instead, says] of badUndos)
    it(`restores the other targets, and names the one whose undo ${how}`, async () => {
      const { one, plan, now, undo } = await setUp((sound) => ({ undo: except(sound.undo!, instead) }));
      await one.inject(plan);
      const { verified, said } = await undo();
      assert.deepEqual([verified, now()], [false, [1, 0, 3]]);
      assert.match(said, says);
    });

  const badChecks: Record<string, () => ReturnType<Definition["isActive"]>> = {
    throws: () => assert.fail("denied"),
    hangs: () => never,
    "returns nothing": () => undefined as never,
    "sees a part of it": () => ({ active: false, partly: true }),
  };
  for (const [how, instead] of Object.entries(badChecks))
    it(`is undone, but not proven so, if isActive ${how}`, async () => {
      const { one, plan, now, undo } = await setUp(() => ({
        isActive: (_settings, { isUndoing }) => isUndoing && instead(),
      }));
      await one.inject(plan);
      assert.deepEqual([(await undo(3_000)).verified, now()], [false, [1, 2, 3]]);
    });

  it("can be undone twice, even if its undo fails when there is nothing to undo", async () => {
    const { one, plan, undo } = await setUp((sound) => ({
      undo: (settings, context) =>
        sound.isActive(settings, { ...context, isUndoing: true }) === true
          ? sound.undo!(settings, context)
          : assert.fail("404"),
    }));
    await one.inject(plan);
    assert.deepEqual([(await undo()).verified, (await undo()).verified], [true, true]);
  });

  it("is not undone by an undo that ends the effect and then fails", async () => {
    const { one, plan, undo } = await setUp((sound) => ({
      undo: (...call) => sound.undo!(...call) && assert.fail("half"),
    }));
    await one.inject(plan);
    assert.equal((await undo()).verified, false);
  });

  it("doesn't take its own first attempt for an early end", async () => {
    let calls = 0;
    const { one, plan, undo } = await setUp((sound) => ({
      undo: (...call) => sound.undo!(...call) && assert.ok((calls += 1) > 1),
    }));
    await one.inject(plan);
    const { verified, hadEnded } = await undo();
    assert.deepEqual([verified, hadEnded, calls], [true, undefined, 4]);
  });

  it("changes its undo record only through save", async () => {
    const keys: string[] = [];
    const { one, plan } = await setUp(() => ({ inject: (_settings, context) => keys.push(...Object.keys(context)) }));
    await one.inject(plan);
    assert.deepEqual(
      ["save", "amend"].filter((key) => keys.includes(key)),
      ["save"],
    );
  });
});

describe("a fault with a record", () => {
  /** The dial's `original` is needed to undo it, and its `load` changes all the time. */
  function recorded() {
    const dial = { original: 1, load: 50 };
    const given: Record<string, unknown> = {};
    const fault = defineBuiltIn({
      name: "dial",
      schema,
      together: true,
      isSelfVerifying: true,
      record: z.object({ original: z.int(), marks: z.record(z.string(), z.unknown()).optional() }),
      prepare: () => ({ ...dial, marks: {} }),
      inject: (_settings, { state, save }) => save({ ...state, marks: { dial: {} } }),
      isActive: (_settings, { state }) => ((given["isActive"] = state), []),
      undo: (_settings, { state }) => ((given["undo"] = state), "restored"),
    });
    return { one: underTest(fault), dial, given };
  }

  it("gives undo only the keys of the record, and isActive the whole state", async () => {
    const { one, given } = recorded();
    const plan = await one.plan(spec);
    assert.deepEqual(plan.undo, { fault: "f", lastsMs: 60_000, original: 1, marks: {} });
    await one.inject(plan);
    await one.observe(plan);
    assert.equal(await one.undo(plan), "restored");
    const stored = { original: 1, marks: { dial: {} } };
    assert.deepEqual(given, { isActive: { ...stored, load: 50 }, undo: stored });
  });

  it("is not asked to undo an injection that has marked nothing", async () => {
    const { one, given } = recorded();
    assert.match(await one.undo(await one.plan(spec)), /^nothing to undo/);
    assert.deepEqual(given, {});
  });

  it("is not asked to undo a record that is invalid", async () => {
    const { one, given } = recorded();
    const plan = await one.plan(spec);
    const undo = { ...plan.undo, original: "one", marks: { dial: {} } };
    await assert.rejects(one.undo({ ...plan, undo }), /original/);
    assert.deepEqual(given, {});
  });

  it("is told to use its state if isActive answers for the targets, which its undo lacks", async () => {
    const one = underTest(
      defineBuiltIn({
        name: "dial",
        schema,
        together: true,
        record: z.object({ original: z.int() }),
        prepare: () => ({ original: 1 }),
        inject() {},
        isActive: (_settings, { targets }) => targets.map(() => false),
        undo() {},
      }),
    );
    await assert.rejects(one.undo(await one.plan(spec)), /returned an empty list; use context\.state/);
  });

  it("keeps its approval unless a key of the record changes", async () => {
    const { one, dial } = recorded();
    const planned = async () => ({ ...(await one.plan(spec)), ...about });
    const approved = await planned();
    dial.load = 90;
    assert.ok(isSameFault(approved, await planned()));
    dial.original = 2;
    assert.ok(!isSameFault(approved, await planned()));
  });
});

describe("a fault of a plugin", () => {
  const internal = { isSelfVerifying: true, sparesZone: true, responds: true } as const;

  async function loaded(name: string, members = ""): Promise<Fault> {
    const folder = tempFolder();
    put(
      folder,
      "mine.ts",
      `import { defineFault, z } from "firedrill/plugin";
export default defineFault({
  name: "${name}", schema: z.object({ to: z.int().default(0) }), inject() {}, isActive: () => false, ${members}
});`,
    );
    const file = put(folder, "env.yaml", "name: x\nplugins: [mine.ts]");
    const { faults } = await loadKinds(await readEnvironment(file, { variables: {}, mask: createMask() }));
    return faults[name]!;
  }

  for (const key of Object.keys(internal))
    it(`is rejected if it sets ${key}`, () =>
      assert.rejects(loaded("mine", `${key}: true`), new RegExp(`${key} is not known here`)));

  it("gains nothing by such keys in a description that was not checked, as one from a marker", () => {
    const description = { name: "mine", schema: {}, methods: [], together: true, ...internal };
    const fault = defineRemoteFault(description, () => assert.fail("it is not called"));
    assert.deepEqual(
      Object.keys(internal).filter((key) => key in fault),
      [],
    );
  });

  it("doesn't get the plan layout of firedrill's own `during` by taking its name", async () => {
    assert.equal(releasedLayoutOf(await loaded("during")), undefined);
  });
});
