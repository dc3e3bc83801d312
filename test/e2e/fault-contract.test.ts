import assert from "node:assert/strict";
import { join } from "node:path";
import { faultContract, type ContractOptions } from "../../runner/kinds/testing.ts";
import { put, tempFolder, textAt } from "../scratch.ts";

/** A sound plugin that writes to the file a or b, with some of its members replaced. */
async function contractOf(members: string, options: Partial<ContractOptions> = {}) {
  const folder = tempFolder();
  for (const name of ["a", "b"]) put(folder, name, "up");
  const source = `import { readFileSync, writeFileSync as write } from "node:fs";
    import { defineFault, z } from "firedrill/plugin";
    const read = (name) => readFileSync(name, "utf8");
    let remembered, checks = 0;
    export default defineFault({
      name: "file-down",
      schema: z.object({ text: z.string().default("down").describe("What it writes") }),
      example: { text: "off" },
      targets: () => [{ name: "a" }, { name: "b" }],
      prepare: (_, { target }) => read(target.name),
      inject: ({ text }, { target }) => write(target.name, text),
      isActive: ({ text }, { target }) => read(target.name) === text,
      undo: (_, { target, state }) => write(target.name, state),
      ${members}
    });`;
  const snapshot = ({ name }: { name: string }): string => textAt(folder, name);
  const tests = await faultContract(put(folder, "plugin.js", source), {
    target: "a",
    snapshot,
    withinMs: 0,
    ...options,
  });
  return {
    folder,
    tests,
    run: (part: string) => tests.find(({ name }) => name.includes(part))!.run(),
    files: () => `${textAt(folder, "a")} ${textAt(folder, "b")}`,
  };
}

const strictUndo = `undo() { if (read("a") === "up") throw new Error("not found"); write("a", "up"); }`;

/** `left` is what the files hold afterwards, if the plugin's own undo can't restore them. */
const flaws: [flaw: string, members: string, test: string, message: RegExp, left?: string][] = [
  ["a built-in name", `name: "pod-kill"`, "free name", /already a fault named pod-kill/],
  ["an undescribed key", `schema: z.object({ text: z.string().optional() })`, "described", /text needs \.describe/],
  ["a wrong example", `example: { text: 1 }`, "valid example", /example of file-down.*text/s],
  ["changing ids", `targets: () => [{ name: "a", id: crypto.randomUUID() }]`, "same targets", /other ids/],
  ["a repeated id", `targets: () => [{ name: "a" }, { name: "b", id: "a" }]`, "same targets", /a is listed twice/],
  ["a prepare that writes", `prepare: () => (write("a", "x"), "up")`, "prepares", /after prepare, a is 'x'/],
  ["a Map in its state", `prepare: () => ({ all: new Map() })`, "prepares", /not JSON.*Map/],
  ["a Date in its state", `prepare: () => ({ at: new Date() })`, "prepares", /not JSON.*Date/],
  ["a refused target", `prepare: (_, { refuse }) => refuse("busy")`, "only on", /prepare refused a: busy/],
  ["an isActive that is always true", `isActive: () => true`, "inactive before", /true for a before inject/],
  ["an isActive without an answer", `isActive() {}`, "inactive before", /has to return true, false/],
  [
    "an isActive that writes",
    `isActive: () => (write("a", "x"), false)`,
    "inactive before",
    /isActive, a is 'x'/,
    "x up",
  ],
  ["an isActive that is never true", `isActive: () => false`, "only on", /not true for a after inject/],
  ["an isActive that ignores its target", `isActive: () => read("a") === "down"`, "only on", /true for b/],
  [
    "an effect that is only claimed",
    `inject() {}, isActive: (_, { run, isUndoing }) => run.id !== "plan" && !isUndoing`,
    "only on",
    /snapshot of a is as before/,
  ],
  ["an inject that exits midway", `inject() { write("a", "x"); process.exit(3); }`, "only on", /exited with 3/],
  [
    "an inject that hits all",
    `inject() { write("a", "down"); write("b", "down"); }`,
    "only on",
    /after inject on a, b is 'down'/,
    "up down",
  ],
  ["an undo to a default", `undo: () => write("a", "on")`, "new process", /a is 'on', but was 'up'/, "on up"],
  ["an undo that hits all", `undo() { write("a", "up"); write("b", "x"); }`, "new process", /b is 'x'/, "up x"],
  [
    "an undo that hangs",
    `undo() { for (;;); }, timeouts: { undoMs: 1000 }`,
    "new process",
    /undo: no answer within/,
    "down up",
  ],
  [
    "state in a variable",
    `prepare() { remembered = read("a"); }, undo: () => remembered && write("a", remembered)`,
    "new process",
    /after undo, a is 'down'/,
    "down up",
  ],
  ["an isActive that stays true", `isActive: (_, { run }) => run.id !== "plan"`, "new process", /still true for a/],
  ["an undo that toggles", `undo: () => write("a", read("a") === "up" ? "down" : "up")`, "twice", /a is 'down'/],
  ["an undo that needs its fault", strictUndo, "without inject", /undo of plugin file-down failed: not found/],
  [
    "an original that is saved too late",
    `prepare: undefined, inject: (_, { save }) => (write("a", "down"), save("up")),
    undo: (_, { state }) => state && write("a", state)`,
    "is lost",
    /after undo, a is 'down'/,
  ],
];

describe("the contract tests for fault plugins", function () {
  this.timeout("3m");

  it("pass a sound plugin, even if all are started at once", async () => {
    const { tests, files } = await contractOf(`async inject(_, { save }) { await save("up"); write("a", "down"); }`);
    await Promise.all(tests.map(({ run }) => run()));
    assert.deepEqual([tests.length, files()], [9, "up up"]);
  });

  it("pass a kill that hits machines together, and wait for its effect", async () => {
    const { tests, files } = await contractOf(
      `targets: undefined, prepare: undefined, undo: undefined, together: true,
      inject: (_, { targets }) => targets.forEach(({ name }) => write(name, "down")),
      isActive: (_, { targets }) => targets.map(({ name }) => read(name) === "down" && ++checks > 1)`,
      { targets: [{ name: "a" }, { name: "b" }], withinMs: 60_000 },
    );
    for (const { run } of tests) await run();
    assert.deepEqual([tests.length, files()], [5, "down up"]);
  });

  for (const [flaw, members, test, message, left = "up up"] of flaws)
    it(`fail a plugin with ${flaw}`, async () => {
      const { run, files } = await contractOf(members);
      const result = run(test);
      await assert.rejects(result, message);
      assert.equal(files(), left);
      if (left === "up up") return;
      await assert.rejects(result, /by hand/);
      await assert.rejects(run("twice"), /not run/);
    });

  it("leave a fault alone that was there before", async () => {
    const { folder, run, files } = await contractOf(strictUndo);
    put(folder, "a", "down");
    await assert.rejects(run("without inject"), /before inject/);
    assert.equal(files(), "down up");
  });

  it("say what is wrong with their options", async () => {
    await assert.rejects(faultContract(join(tempFolder(), "x.ts"), { target: "a", snapshot: String }), /not exist/);
    await assert.rejects(contractOf("", { snapshot: undefined }), /snapshot, a function/);
    await assert.rejects(contractOf("", { settings: { text: 1 } }), /text/);
    await assert.rejects(contractOf("", { settings: { txt: "x" } }), /has no key txt/);
    await assert.rejects(contractOf("targets: undefined"), /give the option targets/);
    await assert.rejects((await contractOf("", { target: "c" })).run("twice"), /c matches 0 targets; they are: a, b/);
    await assert.rejects((await contractOf(`targets: () => [{ name: "a" }]`)).run("only on"), /add a second/);
  });
});
