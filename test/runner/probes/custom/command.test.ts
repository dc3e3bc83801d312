import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { createMask, realClock } from "../../../../runner/core/index.ts";
import { readEnvironment } from "../../../../runner/environment/index.ts";
import { loadKinds, type ProbeContext } from "../../../../runner/kinds/index.ts";
import { connect } from "../../../../runner/platform/clients.ts";
import command from "../../../../runner/probes/custom/command/command.ts";
import { loadScenario } from "../../../../scenarios/load.ts";
import { eventually } from "../../../eventually.ts";
import { put, tempFolder, textAt } from "../../../scratch.ts";
import { simulatedClock } from "../../simulated-clock.ts";
import { onTerminal } from "../../../terminal-output.ts";

const vocabulary = await loadKinds();

describe("the command probe", () => {
  const spec = { kind: "command", run: "check" };
  const never = new AbortController().signal;
  let folder: string;
  beforeEach(() => (folder = tempFolder()));

  async function contextFor(script: string, keys: object = {}, clock = realClock) {
    const sources = { variables: { PATH: process.env["PATH"] }, mask: createMask() };
    const text = JSON.stringify({
      name: "here",
      commands: { check: { use: "probe", run: ["sh", "-c", script], ...keys } },
    });
    const environment = await readEnvironment(put(folder, "env.yaml", text), sources);
    const world = connect(environment, { ...sources, version: "0", clock });
    return { name: "mine", world, clock, timeoutMs: 30_000 } as ProbeContext;
  }
  const once = async (script: string, keys = {}, settings = {}, signal = never) =>
    command.checkOnce!({ ...spec, ...settings }, await contextFor(script, keys), signal);
  const childIsGone = () =>
    eventually("the child's end", () =>
      /^(?:Z|$)/.test(spawnSync("ps", ["-o", "stat=", "-p", textAt(folder, "pid").trim()]).stdout.toString()),
    );

  for (const [script, expect, value, why] of [
    ["true", undefined, "good", undefined],
    ["exit 3", undefined, "bad", "exit code 3"],
    ["echo ' 0'; echo warning >&2", 0, "good", undefined],
    ["echo 10", 0, "bad", "its output is not as expected"],
    ["echo 1; echo 0", 0, "bad", "its output is not as expected"],
    ["echo PONG >&2", "PONG", "bad", "its output is not as expected"],
    ["echo PONG; exit 1", "PONG", "bad", "exit code 1"],
    ["no-such-program", undefined, "unknown", "a program could not be started, exit code 127"],
  ] as const)
    it(`is ${value} for "${script}"${expect === undefined ? "" : `, expecting ${expect}`}`, async () => {
      const result = await once(script, {}, { expect });
      assert.deepEqual([result.value, result.why], [value, why]);
    });

  it("is unknown when its folder is gone", async () => {
    const { value, why } = await once("true", { folder: "gone" });
    assert.equal(value, "unknown");
    assert.match(why!, /can't be started in .*gone/);
  });

  it("gets secrets as variables, and masks them even where a line is cut", async () => {
    put(folder, "login", "canary-4711\n");
    const secrets = { LOGIN: "${file:login}" };
    assert.equal((await once('echo "$LOGIN"', { secrets }, { expect: "canary-4711" })).value, "good");
    const shown = onTerminal();
    await once('echo "$LOGIN"; printf "%0294d$LOGIN" 0 >&2; false', { secrets });
    assert.deepEqual(
      shown,
      ["${file:login}", `${"0".repeat(294)}\${file`].map((line) => `probe mine printed: ${line}`),
    );
  });

  it("hides a token that the script has fetched itself", async () => {
    const shown = onTerminal();
    await once('echo "> Authorization: Bearer own.token-$$"; false');
    assert.deepEqual(shown, ["probe mine printed: > Authorization: Bearer ***"]);
  });

  it("is rejected beforehand if its interpreter would find no script", async () => {
    const context = await contextFor("", { run: ["node", "smoek.js"] });
    await assert.rejects(async () => command.preflight!(spec, context as never), /there is no script smoek.js/);
  });

  it("keeps only the end of a flood @linux", async () => {
    const shown = onTerminal();
    await once("seq 1000000; false");
    assert.deepEqual([shown.length, shown.at(-1)], [30, "probe mine printed: 1000000"]);
  });

  it("is bad after its timeout, even if it then exits with 0, and its children are ended", async () => {
    const script = "trap 'exit 0' TERM; (trap '' TERM; exec sleep 600) & echo $! > pid; echo waiting; : > ready; wait";
    const clock = simulatedClock();
    const checking = command.checkOnce!(spec, await contextFor(script, { timeout: "1s" }, clock), never);
    await eventually("its start", () => existsSync(join(folder, "ready")));
    await clock.advance(1_000);
    assert.deepEqual(await checking, {
      value: "bad",
      why: "no answer within 1s",
    });
    await childIsGone();
  });

  it("leaves nothing in the background when it passes", async () => {
    assert.equal((await once("sleep 600 & echo $! > pid")).value, "good");
    await childIsGone();
  });

  it("skips checks as unknown while slow ones run, and ends those with the run", async () => {
    const probe = await command.open(
      spec,
      await contextFor("sleep 600 & echo $! > new; mv new pid; wait", { maxConcurrent: 1 }),
    );
    const ended = new AbortController();
    const slow = probe.streams[0]!.check(ended.signal);
    assert.deepEqual(await probe.streams[0]!.check(never), {
      value: "unknown",
      why: "earlier checks are still running (maxConcurrent is 1)",
      skipped: true,
    });
    await eventually("its start", () => existsSync(join(folder, "pid")));
    ended.abort();
    await probe.close();
    assert.equal((await slow).value, "unknown");
    await childIsGone();
  });

  it("answers with the exit code of a failed check, and not with its output", async () => {
    const context = await contextFor("echo connecting; echo database is locked >&2; exit 1");
    const probe = await command.open(spec, context);
    const answer = await probe.streams[0]!.check(never);
    await probe.close();
    assert.deepEqual(answer, { value: "bad", why: "exit code 1" });
  });

  it("shows the output of the first failure for each reason on a terminal", async () => {
    const shown = onTerminal();
    const context = await contextFor("read n code < next; echo $n; exit $code");
    const probe = await command.open(spec, context);
    for (const [n, code] of [0, 1, 1, 2, 1, 0, 0].entries()) {
      put(folder, "next", `${n} ${code}\n`);
      await probe.streams[0]!.check(never);
    }
    await probe.close();
    assert.deepEqual(shown, ["probe mine printed: 1", "probe mine printed: 3"]);
  });

  it("runs a script as it was when the environment was read", async () => {
    put(folder, "check.sh", "false");
    const context = await contextFor("", { run: ["sh", "check.sh"] });
    put(folder, "check.sh", "true");
    assert.equal((await command.checkOnce!(spec, context, never)).value, "bad");
  });

  for (const [keys, message] of [
    [{ undo: ["true"] }, /a probe breaks nothing/],
    [{ use: "response", run: ["restart", "$names"] }, /a response takes no \$names/],
    [{ use: "fault", readOnly: true }, /only works with use: probe/],
  ] as const)
    it(`rejects a command with ${JSON.stringify(keys)}`, () => assert.rejects(contextFor("true", keys), message));

  for (const [what, changes, message] of [
    ["no SLO", { slos: [{ name: "a", probe: "other", always: true }] }, /no SLO judges it/],
    ["an SLO about time", { slos: [{ name: "a", probe: "smoke", longestOutage: "1s" }] }, /give only always: true/],
    [
      "an SLO about the fault",
      { slos: [{ name: "a", probe: "smoke", always: true, during: "fault" }] },
      /give only always/,
    ],
    ["a stop condition", { abort: [{ probe: "smoke", badFor: "1s" }] }, /can't stop the drill/],
    [
      "a timeout",
      { probes: { smoke: { ...spec, once: "after-recovery", timeout: "1s" } } },
      /does not apply with once/,
    ],
  ] as const)
    it(`rejects a check after recovery with ${what}`, () => {
      const drill = {
        name: "a",
        title: "A",
        why: "B",
        probes: { smoke: { ...spec, once: "after-recovery" }, other: spec },
        baseline: { for: "1s" },
        faults: [{ id: "down", kind: "command", run: "down" }],
        slos: [{ name: "a", probe: "smoke", always: true }],
        recovery: { timeout: "1m", stableFor: "1s" },
        ...changes,
      };
      assert.throws(() => loadScenario(JSON.stringify(drill), { file: "a.yaml", vocabulary }), message);
    });
});
