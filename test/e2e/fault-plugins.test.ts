import assert from "node:assert/strict";
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { JudgedRun } from "../../runner/judging/index.ts";
import { put, textAt } from "../scratch.ts";
import { verdictText } from "../verdict-text.ts";
import { env, originals, project, run } from "./fault-plugin-project.ts";

const plan = ["plan", "drill.yaml", ...env];

describe("a fault from a plugin", function () {
  this.timeout(300_000);

  it("holds in a gate without any other platform, and the report names its targets", async () => {
    const { exits, switches, runFiles } = project();
    await exits(0, "gate", "drill.yaml", "--yes", ...env);
    assert.deepEqual(switches(), originals);
    const report = textAt(runFiles().find((path) => /own[^/]*\/report\.json$/.test(path))!);
    assert.match(
      verdictText((JSON.parse(report) as JudgedRun).verdict),
      /^Held: .*\nFault: switches a and b .*were turned off for/,
    );
  });

  it("is listed, explained and validated", async () => {
    const { exits } = project({ fault: "to: 3" });
    assert.match(await exits(0, "list", "faults", ...env), /off turns switches off/);
    assert.match(await exits(0, "explain", "off", ...env), /The position.*kind: http .*kind: off/);
    assert.match(await exits(2, "validate", "drill.yaml", ...env), /drill\.yaml:6.*faults\[0\]\.to is 3/);
    assert.match(await exits(2, "validate", "drill.yaml"), /name its environment with --env/);
  });

  const limit = "limits: { external: 2 }\n";
  const optIn = `${limit}optIn: { labels: { chaos: "yes" } }`;
  for (const [what, environment, select, exitCode, says] of [
    ["no limit", "", "names: [a]", 3, /add limits: \{ external: 1 \}/],
    ["too many targets", limit, "pick: all", 3, /3 external targets would be hit, limits.external is 2/],
    ["a whole zone", "limits: { external: 2, zones: 0 }", "zone: any", 3, /1 zone would be lost/],
    ["no opt-in", optIn, "zone: east", 3, /switch b, without the opt-in/],
    ["a denied name", `${limit}deny: { names: [a] }`, 'labels: { chaos: "y*" }', 3, /switch a, which .* denies/],
    ["a draw among those that opted in", optIn, "pick: 1", 0, /inject off on a \(/],
    ["only those that opted in", optIn, "optedIn: true", 0, /inject off on a \(/],
    [
      "a misspelt name among others",
      limit,
      "names: [a, bb]",
      2,
      /\["bb"\] \} matches no switch of off; there are a, b/,
    ],
    ["an unknown name", limit, "names: [d]", 2, /matches no switch of off(?!.*list drills)/],
    [
      "a watchdog Job",
      `${limit}watchdog: { job: { namespace: n, image: i, serviceAccount: s } }`,
      "pick: 1",
      3,
      /cannot run a plugin's undo/,
    ],
  ] as const)
    it(`is planned with ${what}`, async () => {
      assert.match(await project({ environment, fault: `select: { ${select} }` }).exits(exitCode, ...plan), says);
    });

  it("is planned on other targets than an earlier fault's, and counted with those", async () => {
    const { exits } = project({ fault: "select: { zone: east } }, { id: g, kind: off, select: { pick: 1 }" });
    assert.match(await exits(3, ...plan), /inject off on c .*3 external targets would be hit/);
  });

  it("hits machines if it lists no targets", async () => {
    const { exits, switches } = project({
      members: "targets: undefined",
      fault: "for: 2s, select: { names: [a] }",
      environment: `machines: [{ name: a, address: 127.0.0.1, tags: { drills: allowed } }]
reach: { local: {} }
optIn: { tags: { drills: allowed } }
limits: { instances: 1 }`,
    });
    assert.match(await exits(0, ...run), /Fault +machine a was turned off/);
    assert.deepEqual(switches(), originals);
  });

  it("runs an approved plan only with the code that was planned", async () => {
    const { cwd, plugin, exits } = project();
    const [hash] = /\d+-[\da-f]{64}/.exec(await exits(0, ...plan))!;
    put(cwd, "off.ts", `${plugin} // edited`);
    assert.match(await exits(3, ...run, "--plan", hash), /the plan is now \S+ instead of /);
    put(cwd, "off.ts", plugin);
    await exits(0, ...run, "--plan", hash);
  });

  for (const [what, code, exitCode, says] of [
    ["targets returns nonsense", { targets: "return [1]" }, 2, /targets of plugin off failed: it returned/],
    ["prepare returns a promise inside", { prepare: "return { was: Promise.resolve() }" }, 2, /is not JSON: .*Promise/],
    ["prepare loops", { prepare: "for (;;);" }, 2, /prepare of plugin off failed: it did not return within 20/],
    ["inject throws", { injected: 'throw new Error("oops")' }, 5, /inject of plugin off failed: oops \(off\.ts:13\)/],
    ["inject exits", { injected: "process.exit(7)" }, 5, /inject of plugin off failed: it exited with 7/],
    ["inject does nothing", { inject: "return" }, 4, /not seen to take effect/],
    ["isActive returns nonsense", { isActive: 'if (isOff) return "yes"' }, 4, /has to return true, false/],
    [
      "isActive exits once",
      { isActive: 'if (isOff && !has("once")) { write("once", ""); process.exit(7); }' },
      4,
      /isActive of plugin off failed: it exited with 7/,
    ],
    [
      "isActive loops",
      { isActive: "while (isOff && isUndoing);" },
      4,
      /could not confirm that .* stayed in force.*Cause .*isActive/,
    ],
    [
      "a target disappears",
      { undo: 'write("gone", "")', targets: 'if (has("gone")) all.shift()' },
      4,
      /no longer lists switch a/,
    ],
  ] as const)
    it(`is never held, and leaves nothing, if ${what}`, async () => {
      const { exits, switches } = project({ code });
      assert.match(await exits(exitCode, ...run), says);
      assert.deepEqual(switches(), originals);
    });

  it("is undone, and not held, if it is deleted during the run", async () => {
    const { exits, switches } = project({ code: { injected: 'fs.rmSync("off.ts", { force: true })' } });
    assert.match(await exits(4, ...run), /off\.ts was deleted during the run/);
    assert.deepEqual(switches(), originals);
  });

  it("without an undo holds only once its target is back", async () => {
    const kill = { members: "undo: undefined", fault: "select: { names: [a] }" };
    const healed = project(kill);
    const running = await healed.inForce();
    put(healed.outside, "a", "on-a");
    assert.equal((await running.ended).code, 0);
    assert.match(
      await project(kill).exits(4, ...run),
      /Recovery +not recovered when the run ended: off is in effect on a/,
    );
  });

  it("without an undo is refused a duration", async () => {
    const timed = project({ members: "undo: undefined", fault: "for: 2s, select: { names: [a] }" });
    assert.match(await timed.exits(3, ...run), /plugin off has no undo, so nothing could end it on time/);
  });

  it("without an undo is asked whether a machine has recovered", async () => {
    const environment = `machines: [{ name: a, address: 127.0.0.1, tags: { drills: allowed } }]
optIn: { tags: { drills: allowed } }
limits: { instances: 1 }`;
    const kill = { members: "undo: undefined, targets: undefined", fault: "select: { names: [a] }", environment };
    assert.match(await project(kill).exits(4, ...run), /not recovered when the run ended: off is in effect on a/);
  });

  for (const [what, id, isDead, exitCode] of [
    ["no id", "undefined", 'target.id === "41"', 4],
    ["the pid 0", '"0"', 'target.id === "41"', 4],
    ["a new id, but dead", '"42"', "true", 4],
    ["a new id, and alive", '"42"', 'state.pid === "41"', 0],
  ] as const)
    it(`without an undo exits with ${exitCode} if its target is then listed with ${what}`, async () => {
      const { exits } = project({
        code: { targets: `all[0].id = read("a") === "off" ? ${id} : "41"`, prepare: "return { pid: target.id }" },
        members: `undo: undefined, isActive: (_, { target, state }) => read("a") === "off" && ${isDead}`,
        fault: "select: { names: [a] }",
      });
      assert.match(
        await exits(exitCode, ...run),
        exitCode === 0 ? /HELD/ : /without a new id|off is still in effect on a/,
      );
    });

  it("without an undo can hit its targets one at a time", async () => {
    const { outside, start, until, journal, switches } = project({
      members: "undo: undefined",
      fault: "rolling: true, select: { zone: east }",
    });
    const running = start(...run);
    for (const [index, name] of ["a", "b"].entries()) {
      await until(`the effect on ${name}`, () => journal().includes(`off is in effect on ${name}`));
      assert.deepEqual(switches(), originals.with(index, "off"));
      put(outside, name, `on-${name}`);
    }
    assert.equal((await running.ended).code, 0);
  });

  it("is not loaded from an environment that nobody named or trusted", async () => {
    const { cwd, outside, plugin, exits } = project();
    put(cwd, "environments/off.ts", `${plugin} write("loaded", "");`);
    put(cwd, "environments/default.yaml", textAt(cwd, "env.yaml"));
    rmSync(join(cwd, "env.yaml"));
    assert.match(await exits(2, "run", "drill.yaml", "--yes"), /haven't agreed to/);
    assert.ok(!existsSync(join(outside, "loaded")));
  });
});
