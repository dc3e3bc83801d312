import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { afterTest, freePort, put, tempFolder } from "../scratch.ts";
import { answers } from "./in-process.ts";

const written =
  "name: home\noptIn: { tags: { drills: allowed } }\ntraffic: { hosts: [127.0.0.1], maxRate: 20/s, maxRequests: 250000 }\n";
const machines = "machines: [{ name: laptop, address: 127.0.0.1, tags: { drills: allowed } }]\n";
const reach = "reach: { local: {} }\n";

describe("the advice for a server on the user's own computer", () => {
  let folder: string;
  let drill: string[];
  beforeEach(async () => {
    folder = tempFolder();
    const port = await freePort();
    const code = `require("node:http").createServer((_, to) => to.end()).listen(${port}, "127.0.0.1", console.log)`;
    const server = spawn(process.execPath, ["-e", code], { stdio: ["ignore", "pipe", "inherit"] });
    afterTest(() => server.kill() && once(server, "exit"));
    await once(server.stdout, "data");
    const values = [`port=${port}`, `url=http://127.0.0.1:${port}/`, "machine=laptop", "restarted-by=a loop"];
    drill = ["process-kill", ...values.flatMap((value) => ["--set", value])];
  });
  const env = (...parts: string[]): string[] => ["--env", put(folder, "home.yaml", [written, ...parts].join(""))];

  it("names only what the environment file lacks", async () => {
    const plan = async (...parts: string[]) => (await answers(2, "plan", ...drill, ...env(...parts))).stderr;
    assert.match(await plan(), /there is no machine: add .* under machines, and say under reach/);
    assert.match(await plan(reach), /there is no machine: add .* under machines$/m);
    assert.match(await plan(machines), /has machines, but no reach: add .*reach: \{ local: \{\} \}/);
  });

  it("refuses a drill without limits, and prints those that allow it, in place of those that the file has", async () => {
    const plan = async (code: number, limits: string) =>
      (await answers(code, "plan", ...drill, ...env(machines, reach, limits))).stderr;
    assert.match(await plan(3, ""), /add this to \S+home\.yaml:$/m);
    const [, proposal = ""] = (await plan(3, "limits: {}\n")).split(/home\.yaml, in place of its limits:$/m);
    assert.match(proposal, /^limits:\n {2}instances: 1$/m);
    await plan(0, proposal.split("\n\n")[0]!);
  });

  it("asks to add nothing if there is nothing to propose", async () => {
    const { stdout } = await answers(3, "doctor", ...env(machines, reach));
    assert.match(stdout, /has no limits, .*; nothing to propose: /);
    assert.doesNotMatch(stdout, /add this to/);
  });
});
