import assert from "node:assert/strict";
import { existsSync, globSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { parse } from "yaml";
import { eventually } from "../eventually.ts";
import { afterTest, listen, put, tempFolder, textAt } from "../scratch.ts";
import { expectEnded, RunsFolder, startFiredrill } from "./firedrill.ts";
import { startLocalEtcd, type LocalEtcd } from "./local-etcd.ts";

describe("how much a pass proves", function () {
  this.timeout("3m");
  let etcd: LocalEtcd;
  let byInit: { etcd: object; requireRequests: unknown };
  let cwd: string;
  let url: string;
  let runs: RunsFolder;
  const start = (...args: string[]) => startFiredrill(args, { cwd });
  async function output(code: number, ...args: string[]): Promise<string> {
    const { stdout, stderr } = expectEnded(code, args, await start(...args).ended);
    return `${stdout}${stderr}`.replaceAll(/\s+/g, " ");
  }
  const written = (pattern: string): string => textAt(cwd, globSync(`runs/${pattern}`, { cwd })[0]!);
  const drill = (name: string, probe: string, lasts = "2s") =>
    put(
      cwd,
      `${name}.yaml`,
      `name: ${name}
title: Switch it off
why: To see.
probes: { p: ${probe} }
baseline: { for: 1s }
faults: [{ id: f, kind: command, run: off, for: ${lasts} }]
slos: [{ name: it stays up, probe: p, longestOutage: 20s }]
recovery: { timeout: 1m, stableFor: 1s }
`,
    );
  const inEnv = ["--env", "env.yaml", "--yes"];

  before(async () => {
    [cwd, etcd] = [tempFolder(), await startLocalEtcd(1)];
    await output(0, "init", "env.yaml", "--etcd", etcd.endpoints[0]!);
    byInit = parse(textAt(cwd, "env.yaml")) as typeof byInit;
  });
  after(() => etcd.close());
  beforeEach(async () => {
    cwd = tempFolder();
    runs = new RunsFolder(join(cwd, "runs"));
    const server = createServer((_request, response) => response.end());
    afterTest(() => server.close().closeAllConnections());
    url = `http://127.0.0.1:${await listen(server)}/`;
    // While the file "unreachable" exists, the check fails as ssh does.
    put(
      cwd,
      "env.yaml",
      `name: qualified
lock: { file: '${join(cwd, "lock")}' }
etcd: ${JSON.stringify(byInit.etcd)}
traffic: { hosts: [127.0.0.1], maxRate: 50/s, maxRequests: 1000000 }
commands:
  off:
    run: [touch, off, was-off]
    undo: [rm, -f, off, unreachable]
    inForce: [sh, -c, '[ ! -e unreachable ] || exit 255; test -e off']
    hits: { external: [service] }
limits: { external: 1 }
`,
    );
    drill("states", "{ kind: etcd-quorum }");
    drill("requests", `{ kind: http, url: '${url}', rate: 10/s }`);
  });

  it("has no tick in any report of a run or its gate if no requests were measured", async () => {
    const said = await output(0, "gate", "states.yaml", ...inEnv, "--junit", "gate.xml");
    assert.match(said, /○ The only run held; not affected in states; no requests in states/);
    const { verdict } = JSON.parse(written("*-states-*/report.json")) as { verdict: Record<string, unknown> };
    assert.deepEqual(verdict["qualifications"], [
      { code: "not-reached", targets: ["service"] },
      { code: "no-requests" },
    ]);
    assert.match(String(verdict["headline"]), /^Held: The fault hit nothing that an SLO watches/);
    assert.match(written("*-states-*/report.md"), /^# ○ HELD \(NOT AFFECTED, NO REQUESTS\)/);
    for (const page of ["*-states-*/*.html", "*-gate-*/*.html"]) assert.match(written(page), /class="hero qualified"/);
    assert.match(textAt(cwd, "gate.xml"), /<skipped [^>]*hit nothing that an SLO watches/);
    const history = await output(0, "history");
    assert.match(history, /○ held \(not affected, no requests\)/);
    assert.doesNotMatch(said + history, /✓/);
  });

  it("has a tick if the requests that are required were measured", async () => {
    assert.match(await output(0, "run", "requests.yaml", ...inEnv, "--require-requests"), /✓ HELD/);
    assert.equal(runs.report().verdict.qualifications, undefined);
  });

  it("refuses a drill without requests if the environment from init, the suite or the gate requires them", async () => {
    put(cwd, "suite.yaml", "name: strict\nrequireRequests: true\ndrills: [{ drill: ./states.yaml }]\n");
    const refusal = /requires measured requests\. This drill would measure none: /;
    assert.match(await output(3, "gate", "suite.yaml", ...inEnv), refusal);
    assert.match(await output(3, "gate", "states.yaml", ...inEnv, "--require-requests"), refusal);
    put(cwd, "env.yaml", `${textAt(cwd, "env.yaml")}requireRequests: ${String(byInit.requireRequests)}\n`);
    assert.match(await output(3, "run", "states.yaml", ...inEnv), refusal);
    assert.equal(existsSync(join(cwd, "was-off")), false);
  });

  it("says first that during had no objective", async () => {
    const said = await output(0, "during", "--env", "env.yaml", "--probe", `http ${url}`, "--", "sleep", "1");
    assert.match(said, /○ HELD No --objective was given/);
    assert.deepEqual(runs.report().verdict.qualifications, [{ code: "no-objective" }]);
  });

  it("says first that the command of during failed", async () => {
    const options = ["--env", "env.yaml", "--probe", `http ${url}`, "--objective", "longestOutage: 20s"];
    const said = await output(7, "during", ...options, "--", "sh", "-c", "sleep 1; exit 9");
    assert.match(said, /○ HELD Your command failed with exit code 9,/);
    assert.match(await output(0, "history"), /○ held \(command failed\) 7/);
  });

  it("names the fault and its check if that fails before the fault @nightly", async () => {
    put(cwd, "unreachable", "");
    assert.match(
      await output(4, "run", "requests.yaml", ...inEnv),
      /fault f: cannot tell whether off is already in effect: its inForce check \(.*\) exited with code/,
    );
    assert.equal(existsSync(join(cwd, "was-off")), false);
  });

  it("is inconclusive if a fault ends while its check only fails", async () => {
    drill("long", `{ kind: http, url: '${url}', rate: 10/s }`, "8s");
    const { ended } = start("run", "long.yaml", ...inEnv);
    await eventually("its effect", () => existsSync(join(cwd, "off")) && runs.journal().includes("says yes"));
    put(cwd, "unreachable", "");
    rmSync(join(cwd, "off"));
    expectEnded(4, ["run"], await ended);
    assert.deepEqual(runs.report().verdict.doubts, [{ code: "not-confirmed", fault: "f" }]);
  });
});
