import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync, readdirSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { basename, join } from "node:path";
import { eventually } from "../eventually.ts";
import { afterTest, listen, put, root, tempFolder, textAt } from "../scratch.ts";
import { expectEnded, startFiredrill } from "./firedrill.ts";

const env = ["--env", "environments/default.yaml"];
const run = ["run", "drill.yaml", "--yes", "--json"];

/** A plugin that is good, except that it does this while the fault is in force. */
const doing = (code: string): string => `import { defineProbe, z } from "firedrill/plugin";
import { execSync } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";
writeFileSync("loaded", String(process.pid));
export default defineProbe({ name: "mine", schema: z.object({ db: z.int().default(3).describe("Which one") }), check() {
  console.log("{ not JSON");
  if (existsSync("broken")) { ${code} }
  return { value: "good" };
} });`;

/** A folder without package.json. Its fault creates the file `broken`. */
function project(plugin: string, { probe = "kind: mine", lasts = "10m" } = {}) {
  const cwd = tempFolder();
  const at = (name: string): string => join(cwd, "environments", name);
  put(cwd, "environments/mine.ts", plugin);
  put(
    cwd,
    "environments/default.yaml",
    `name: ${basename(cwd)}
plugins: [mine.ts]
machines: [{ name: m1, address: 127.0.0.1, tags: { drills: allowed } }]
optIn: { tags: { drills: allowed } }
reach: { local: {} }
limits: { instances: 1 }
commands:
  break: { run: [touch, broken], undo: [rm, -f, broken], inForce: [test, -e, broken], hits: { names: [m1] } }
`,
  );
  put(
    cwd,
    "drill.yaml",
    `name: own
title: A probe of our own
why: To see it work.
probes: { own: { ${probe}, every: 100ms, timeout: 3s } }
baseline: { for: 300ms, within: 30s }
faults: [{ id: f, kind: command, run: break, for: ${lasts} }]
slos: [{ name: it is back, probe: own, longestOutage: 20m, outageUntilUndo: expected }]
recovery: { timeout: 20m, stableFor: 300ms }
`,
  );
  const start = (...args: string[]) => {
    const running = startFiredrill(args, { cwd, env: { ...process.env, XDG_STATE_HOME: join(cwd, "state") } });
    afterTest(() => (running.child.kill(), running.ended));
    return running;
  };
  return {
    cwd,
    at,
    start,
    exits: async (code: number, ...args: string[]) => expectEnded(code, args, await start(...args).ended),
    runFolder: () =>
      join(
        "runs",
        readdirSync(join(cwd, "runs")).find((name) => name.includes("own"))!,
      ),
    /** According to ps: the plugin's process, and those that it started. */
    processes: () =>
      String(spawnSync("ps", ["-o", "stat=,comm=", "-s", textAt(at("loaded"))]).stdout)
        .split("\n")
        .filter((line) => /^[^Z]/.test(line)),
  };
}

describe("a plugin, on the command line", function () {
  this.timeout(180_000);

  it("from the manual measures an outage in a gate, and the run is reported with the plugin deleted", async () => {
    const server = createServer((socket) =>
      socket.on("error", () => socket.destroy()).end(existsSync(at("broken")) ? "421 busy\r\n" : "220 hello\r\n"),
    );
    afterTest(() => server.close());
    const example = textAt(root, "docs/how-to/plugins.md").split("```ts\n")[1]!.split("```")[0]!;
    const { cwd, at, exits } = project(example, {
      probe: `kind: smtp, address: "127.0.0.1:${await listen(server)}"`,
      lasts: "1s",
    });
    await exits(0, "gate", "drill.yaml", "--yes", ...env);
    rmSync(at("mine.ts"));
    const journal = readdirSync(join(cwd, "runs"), { recursive: true, encoding: "utf8" }).find((path) =>
      /own.*\/journal/.test(path),
    )!;
    const { stdout } = await exits(0, "report", join("runs", journal, ".."), "--format", "json");
    assert.match(stdout, /it answered 421/);
    assert.match(stdout, /"headline": "Held: .*smtp checks failed/i);
  });

  it("gets its password setting, which stays out of the output and the run's files", async () => {
    const plugin = `import { defineProbe, z } from "firedrill/plugin";
export default defineProbe({ name: "mine", schema: z.object({ password: z.string() }),
  check: ({ password }) => (password === "hunter-2" ? { value: "good" } : { value: "bad", why: "denied" }) });`;
    const { cwd, exits, runFolder } = project(plugin, { probe: "kind: mine, password: hunter-2", lasts: "1s" });
    const { stdout, stderr } = await exits(0, ...run, ...env);
    const files = readdirSync(join(cwd, runFolder()));
    assert.ok(files.includes("report.json"));
    assert.deepEqual(
      files.filter((file) => textAt(cwd, join(runFolder(), file)).includes("hunter-2")),
      [],
    );
    assert.doesNotMatch(stdout + stderr, /hunter-2/);
  });

  it("runs only once it is trusted, and is then known to validate, explain and list", async () => {
    const { cwd, at, exits } = project(doing(""));
    put(
      cwd,
      "suite.yaml",
      "name: s\nenvironments: { a: { env: environments/default.yaml } }\ndrills: [{ drill: drill.yaml, in: a }]",
    );
    put(
      cwd,
      "day.yaml",
      "name: d\ntitle: A day\nenvironment: environments/default.yaml\ndrills: [{ drill: drill.yaml }]",
    );
    const validate = ["validate", "drill.yaml", "suite.yaml", "day.yaml"];
    for (const args of [
      run,
      validate,
      ["explain", "mine"],
      ["gate", "suite.yaml", "--yes"],
      ["gameday", "run", "day.yaml", "--yes"],
    ])
      assert.match((await exits(2, ...args)).stderr, /haven't agreed to:[^]*plugins: .*mine\.ts/);
    assert.doesNotMatch((await exits(0, "list", "probes")).stdout, /^mine/m);
    await exits(0, "trust", "environments/default.yaml", "--yes");
    assert.equal(existsSync(at("loaded")), false);
    await exits(0, ...validate);
    assert.match((await exits(0, "list", "probes")).stdout, /^mine/m);
    assert.match((await exits(0, "explain", "mine")).stdout, /db \(integer; default 3\)\s+Which one/);
  });

  it("that throws once has the fault undone and the run inconclusive, and what it prints leaves --json intact", async () => {
    const { at, exits, processes } = project(doing("if (!globalThis.threw) { globalThis.threw = true; null.oops; }"));
    const { stdout } = await exits(4, ...run, ...env);
    for (const line of stdout.trim().split("\n")) JSON.parse(line);
    assert.match(stdout, /the plugin of probe own failed: Cannot read .* \(mine\.ts:7\)/);
    assert.doesNotMatch(stdout, /not JSON/);
    assert.equal(existsSync(at("broken")), false);
    await eventually("its end", () => processes().length === 0);
  });

  it("that blocks doesn't outlive a killed run, and the watchdog, recover and stop don't load it", async () => {
    const { at, start, exits, processes, runFolder } = project(doing('execSync("sleep 600");'));
    await exits(0, "trust", "environments/default.yaml", "--yes");
    const running = start(...run);
    await eventually("the block", () => existsSync(at("broken")) && processes().join().includes("sleep"), 60_000);
    rmSync(at("mine.ts"));
    running.child.kill("SIGKILL");
    await eventually("its end", () => processes().length === 0);
    await eventually("the undo", () => !existsSync(at("broken")), 60_000);
    await eventually("recover", async () => (await start("recover", runFolder()).ended).code === 0);
    assert.doesNotMatch((await start("stop", ...env).ended).stderr, /plugin/);
  });
});
