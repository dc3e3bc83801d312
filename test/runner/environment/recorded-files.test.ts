import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { createMask, realClock } from "../../../runner/core/index.ts";
import {
  displacedScript,
  readEnvironment,
  recordedPath,
  snapshotOf,
  undoDigest,
} from "../../../runner/environment/index.ts";
import { readKubeconfig } from "../../../runner/platform/kubernetes/kubeconfig.ts";
import { connectCommands } from "../../../runner/platform/machines/commands.ts";
import { noDestination } from "../faults/custom/fake-commands.ts";
import { ConfigSnapshot } from "../../../scenarios/config-snapshot.ts";
import { put, tempFolder, textAt } from "../../scratch.ts";

describe("the files in an environment's snapshot", () => {
  let folder: string;
  let variables: NodeJS.ProcessEnv;
  beforeEach(() => {
    folder = tempFolder();
    variables = { PATH: process.env["PATH"], XDG_STATE_HOME: tempFolder() };
  });

  async function snapshotWith(keys: object, snapshot?: ConfigSnapshot): Promise<ConfigSnapshot> {
    const file = put(folder, "env.json", JSON.stringify({ name: "staging", ...keys }));
    return snapshotOf(await readEnvironment(file, { variables, mask: createMask() }, snapshot))!;
  }

  async function recorded(...words: string[]) {
    const snapshot = await snapshotWith({ commands: { one: { run: words } } });
    const command = { words, folder, timeoutMs: 60_000 };
    const client = connectCommands({ variables, clock: realClock, snapshot, programs: async () => noDestination });
    const run = async (): Promise<string> =>
      (await client.capture(command, new AbortController().signal)).output.join(" ");
    return { run, displaced: () => displacedScript(command, snapshot) };
  }

  it("runs the recorded version of an edited script, which still finds the files beside it", async () => {
    put(folder, "bin/power.sh", 'cat "$(dirname "$0")/target"');
    const command = await recorded("sh", "bin/power.sh");
    put(folder, "bin/power.sh", "echo db-2");
    put(folder, "bin/target", "db-1");
    assert.deepEqual([await command.run(), await command.displaced()], ["db-1", undefined]);
    assert.deepEqual(readdirSync(join(folder, "bin")).sort(), ["power.sh", "target"]);
  });

  it("runs the recorded version of a library that a script loads, but only moves the script for that", async () => {
    const script = put(folder, "power.sh", '. "$(dirname "$0")/lib.sh"; echo $target');
    put(folder, "lib.sh", "target=db-1");
    put(folder, "unrelated.sh", "");
    const command = await recorded("sh", "power.sh");
    put(folder, "unrelated.sh", "edited");
    assert.equal(await command.displaced(), undefined);
    put(folder, "lib.sh", "target=db-2");
    assert.deepEqual([await command.run(), await command.displaced()], ["db-1", script]);
  });

  /** Changes a file as a checkout does: afterwards, it equals git's index. */
  function checkOut(name: string, text: string): void {
    put(folder, name, text);
    for (const args of [
      ["init", "-q"],
      ["add", name],
    ])
      execFileSync("git", ["-C", folder, ...args]);
  }

  for (const [program, script, module, text] of [
    ["python3", "from lib.target import name\nprint(name)", "lib/target.py", 'name = "%"'],
    ["python3", "from lib import target\nprint(target.name)", "lib/target.py", 'name = "%"'],
    ["node", 'console.log(require("./lib/target"))', "lib/target.js", 'module.exports = "%"'],
  ] as const)
    it(`runs the recorded version of a module in another folder: ${script.split("\n")[0]}`, async () => {
      const name = put(folder, program === "node" ? "ops/power.js" : "ops/power.py", script);
      put(folder, `ops/${module}`, text.replace("%", "db-1"));
      const command = await recorded(program, name);
      put(folder, `ops/${module}`, text.replace("%", "db-2"));
      assert.equal(await command.run(), "db-1");
    });

  it("runs the recorded version of the scripts that sh -c starts", async () => {
    put(folder, "power.sh", "printf db-1$1");
    const command = await recorded("sh", "-c", "sh power.sh a && sh ./power.sh b; tail -c 3 power.sh");
    put(folder, "power.sh", "printf db-2$1");
    assert.equal(await command.run(), "db-1adb-1b2$1");
  });

  it("reads the recorded version of settings that a checkout has replaced", async () => {
    put(folder, "power.sh", '. "$(dirname "$0")/target.env"; echo $target $(cat "${1#*=}")');
    checkOut("target.env", "target=db-1");
    checkOut("zone.txt", "a");
    const command = await recorded("sh", "power.sh", "--zone=zone.txt");
    checkOut("target.env", "target=db-2");
    checkOut("zone.txt", "b");
    assert.equal(await command.run(), "db-1 a");
  });

  it("gives a command a tracked file as it is now if no checkout has changed it, since a fault may have", async () => {
    checkOut("flags.txt", "on");
    const command = await recorded("head", "flags.txt");
    put(folder, "flags.txt", "off");
    assert.equal(await command.run(), "off");
  });

  it("gives a command the recorded version of a kubeconfig whose context was switched", async () => {
    put(folder, "kubeconfig", "current-context: staging");
    const command = await recorded("head", "kubeconfig");
    put(folder, "kubeconfig", "current-context: production");
    assert.equal(await command.run(), "current-context: staging");
  });

  it("doesn't record an untracked file that a script names, as it may be a secret", async () => {
    checkOut("power.sh", "cat token");
    const token = put(folder, "token", "sesame");
    assert.equal((await snapshotWith({ commands: { one: { run: ["sh", "power.sh"] } } })).get(token), undefined);
  });

  it("leaves a script alone that a command only treats as data", async () => {
    put(folder, "server.js", "good");
    const command = await recorded("cat", "server.js");
    put(folder, "server.js", "spoiled");
    assert.equal(await command.run(), "spoiled");
  });

  it("gives an undo a digest that follows the scripts it runs, wherever they are, but not its data", async () => {
    const elsewhere = put(tempFolder(), "on.sh", "echo db-1");
    const digest = async (): Promise<string | undefined> => {
      const commands = { one: { run: ["true"], undo: ["sh", elsewhere], inForce: ["grep", "off", "server.js"] } };
      const file = put(folder, "env.json", JSON.stringify({ name: "staging", commands }));
      const environment = await readEnvironment(file, { variables, mask: createMask() });
      return undoDigest(environment.commands!["one"]!, environment);
    };
    put(folder, "server.js", "on");
    const before = await digest();
    put(folder, "server.js", "off");
    assert.equal(await digest(), before);
    put(dirname(elsewhere), "on.sh", "echo db-2");
    assert.notEqual(await digest(), before);
  });

  for (const [how, undo, edited] of [
    ["behind sh -c", ["sh", "-c", "./on.sh db-1"], "on.sh"],
    ["that another loads from a folder of its own", ["sh", "on.sh"], "lib/hosts.sh"],
  ] as const)
    it(`adds a script ${how} to an undo's digest, and keeps the part that earlier versions recorded`, async () => {
      const digest = async (): Promise<string[]> => {
        const commands = { one: { run: ["true"], undo, inForce: ["true"] } };
        const file = put(folder, "env.json", JSON.stringify({ name: "staging", commands }));
        const environment = await readEnvironment(file, { variables, mask: createMask() });
        return undoDigest(environment.commands!["one"]!, environment)!.split("-");
      };
      put(folder, "on.sh", ". lib/hosts.sh");
      put(folder, "lib/hosts.sh", "host=db-1");
      const [earlier, added] = await digest();
      put(folder, edited, "host=db-2");
      const after = await digest();
      assert.deepEqual([after[0] === earlier, after[1] === added], [true, false]);
    });

  it("takes a renewed login from a kubeconfig, but not another server", async () => {
    const write = (server: string, token: string): string =>
      put(
        folder,
        "kubeconfig",
        `clusters:\n- name: c\n  cluster:\n    server: ${server}\nusers:\n- name: u\n  user:\n    token: ${token}\n`,
      );
    const path = write("https://staging.test", "first");
    const snapshot = await snapshotWith({ kubernetes: { kubeconfig: "kubeconfig", context: "c" } });
    const read = async (): Promise<unknown[]> => {
      const { clusters, users } = await readKubeconfig(path, "", snapshot);
      return [clusters.get("c")!.entry("cluster")!.text("server"), users.get("u")!.entry("user")!.text("token")];
    };
    write("https://staging.test", "second");
    assert.deepEqual(await read(), ["https://staging.test", "second"]);
    write("https://production.test", "third");
    assert.deepEqual(await read(), ["https://staging.test", "first"]);
  });

  it("gives ssh its recorded configuration", async () => {
    const path = put(folder, "ssh_config", "HostName staging.test");
    const snapshot = await snapshotWith({ reach: { ssh: { config: "ssh_config" } } });
    put(folder, "ssh_config", "HostName production.test");
    assert.equal(textAt(recordedPath(path, snapshot, variables)), "HostName staging.test");
  });

  it("keeps the next run of a campaign from loading an edited plugin", async () => {
    const saved = tempFolder();
    const keys = { plugins: ["plugin.js"] };
    put(folder, "plugin.js", "export default 1;");
    (await snapshotWith(keys)).save(saved);
    await snapshotWith(keys, new ConfigSnapshot(saved));
    put(folder, "plugin.js", "export default 2;");
    await assert.rejects(snapshotWith(keys, new ConfigSnapshot(saved)), /a plugin of .* has changed/);
  });
});
