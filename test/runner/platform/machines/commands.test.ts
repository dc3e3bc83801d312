import assert from "node:assert/strict";
import { existsSync, realpathSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { realClock } from "../../../../runner/core/clock.ts";
import { connectCommands } from "../../../../runner/platform/machines/commands.ts";
import { noDestination } from "../../faults/custom/fake-commands.ts";
import { scratchFolder } from "../../scratch.ts";
import { eventually } from "../../../eventually.ts";
import { onTerminal } from "../../../terminal-output.ts";

describe("a local command", () => {
  const folder = realpathSync(scratchFolder());
  const client = () =>
    connectCommands({
      clock: realClock,
      programs: async () => noDestination,
      variables: { PATH: process.env["PATH"], FIREDRILL_RUNTIME_DIR: join(folder, "runtime") },
    });
  const sh = (script: string, ...args: string[]) => ({
    words: ["sh", "-c", script, "sh", ...args],
    folder,
    timeoutMs: 20_000,
  });

  it("gets its arguments unchanged, reports its exit code, and shows its output on a terminal", async () => {
    const lines = onTerminal();
    const ended = await client().run(sh('pwd; echo "$1"; echo "\\033[31mred\\033[0m" >&2; exit 3', "a 'b' $(id)"), {
      label: "mine",
    });
    assert.deepEqual(ended, { exitCode: 3 });
    assert.deepEqual(lines.sort(), [`mine: ${folder}`, "mine: a 'b' $(id)", "mine: red"].sort());
  });

  it("doesn't wait for its background processes", async () => {
    let pid = "";
    await client().run(sh("sleep 30 & echo $!"), { stdout: (text) => (pid += text) });
    process.kill(Number(pid));
  });

  it("is stopped with all its children, even those that ignore the signal", async () => {
    const stop = new AbortController();
    const file = join(folder, "alive");
    const running = client().run(sh(`(trap '' TERM; while :; do echo >> ${file}; sleep 0.05; done) & wait`), {
      signal: stop.signal,
      mark: { key: "k", tags: { a: "b" } },
    });
    await eventually("the command's file", () => existsSync(file));
    assert.deepEqual(
      (await client().marks()).map(({ key, tags }) => ({ key, tags })),
      [{ key: "k", tags: { a: "b" } }],
    );
    stop.abort(new Error("enough"));
    await assert.rejects(running, /enough/);
    await client().ended("k", AbortSignal.timeout(10_000));
    const size = (await readFile(file)).length;
    await realClock.sleep(200);
    assert.equal((await readFile(file)).length, size, "nothing writes any more");
    await client().unmark("k");
    assert.deepEqual(await client().marks(), []);
  });

  it("is killed at its timeout, and says why if it can't start", async () => {
    await assert.rejects(
      client().run({ ...sh("echo so far; sleep 30"), timeoutMs: 2_000 }),
      /sh -c '\*\*\*' '\*\*\*' did not finish within 2 s, and was stopped$/,
    );
    await assert.rejects(
      client().run({ ...sh("true"), folder: join(folder, "nowhere") }),
      /can't be started in .*nowhere/,
    );
    assert.equal(await client().missing({ words: ["sh"], folder }), undefined);
    assert.equal(
      await client().missing({ words: ["no-such-program"], folder }),
      "there is no program no-such-program in PATH",
    );
    assert.match(
      (await client().missing({ words: [join(folder, "x.sh")], folder }))!,
      /^there is no program .*x\.sh that is executable$/,
    );
  });
});
