import assert from "node:assert/strict";
import { appendFileSync, existsSync, globSync, readFileSync } from "node:fs";
import { createServer, type Server } from "node:http";
import { join } from "node:path";
import { readProc } from "../../lab/procfs.ts";
import { exitCodes } from "../../runner/core/index.ts";
import { allowSigners, makeKey } from "../cli/approval/ssh-keys.ts";
import { afterTest, tempFolder, put, textAt, listen } from "../scratch.ts";
import { expectEnded, expectExit, firedrill, RunsFolder, startFiredrill, type Running } from "./firedrill.ts";
import { eventually, patiently } from "../eventually.ts";

/** A service that is down while a file exists, and an environment whose command creates that file. */
describe("a drill that runs a command from the environment file", function () {
  this.timeout("3m");
  let runs: RunsFolder;
  let folder: string;
  let server: Server;
  const isDown = (): boolean => existsSync(join(folder, "down"));

  before(async () => {
    folder = tempFolder();
    server = createServer((_request, response) => void response.writeHead(isDown() ? 503 : 200).end());

    const host = `127.0.0.1:${await listen(server)}`;
    put(
      folder,
      "down.sh",
      '#!/bin/sh\ncd "$(dirname "$0")"\ntouch down\necho "the service is down"\necho "logged in with $DB_PASSWORD"\nsleep "$1"\n',
      0o755,
    );
    put(
      folder,
      "environment.yaml",
      `name: commands
lock: { file: '${join(folder, "lock")}' }
traffic: { hosts: ['${host}'], maxRate: 100/s, maxRequests: 100000 }
commands:
  down: { run: [./down.sh, '0'], undo: [rm, -f, down], inForce: [test, -e, down], hits: { external: [service] } }
  slowly-down: { run: [./down.sh, '60'], undo: [rm, -f, down], inForce: [sh, -c, 'test -e down -a -z "$ELSEWHERE"'], hits: { external: [service] }, timeout: 2m }
limits: { external: 1 }
`,
    );
    for (const [name, command, baseline] of [
      ["down", "down", "1s"],
      ["slowly-down", "slowly-down", "1s"],
      ["late", "down", "4s"],
    ]) {
      put(
        folder,
        `${name}.yaml`,
        `name: ${name}
title: Take the service down
why: To see what it does.
probes: { service: { kind: http, url: 'http://${host}/', rate: 20/s } }
baseline: { for: ${baseline} }
faults: [{ id: away, kind: command, run: ${command}, for: 2s }]
slos: [{ name: it is back, probe: service, recoversWithin: 1m, outageUntilUndo: expected }]
recovery: { timeout: 1m, stableFor: 1s }
`,
      );
    }
  });
  beforeEach(() => (runs = new RunsFolder()));
  afterEach(() => runs.remove());
  after(() => server.close());
  const start = (drill: string, ...more: string[]): Running =>
    startFiredrill(
      [
        "run",
        join(folder, `${drill}.yaml`),
        "--env",
        join(folder, "environment.yaml"),
        "--out",
        runs.path,
        "--yes",
        ...more,
      ],
      { cwd: runs.path, env: { ...process.env, DB_PASSWORD: "canary-4711" } },
    );

  it("holds once the command took effect and was undone, and records none of its output", async () => {
    expectEnded(0, ["run"], await start("down").ended);
    const { faults, notes, verdict } = runs.report();
    assert.match(
      verdict.fields!.fault![0]!,
      /^fault “away” \(\S+\) was injected on target service for .*; its command was “down\.sh 0”$/,
    );
    assert.equal(faults[0]!.effect!.says, "test -e down says yes");
    assert.match(faults[0]!.undone!.said, /^ran rm -f down$/);
    assert.doesNotMatch(JSON.stringify(notes), /the service is down|logged in/);
    assert.equal(isDown(), false);
  });

  it("runs in a protected environment only once two people have signed its plan", async () => {
    const keys = ["first", "second"].map((name) => makeKey(join(folder, "keys"), name));
    allowSigners(
      join(folder, "signers"),
      ...keys.map(({ publicKey }, index) => `signer-${index} namespaces="firedrill-approval" ${publicKey}`),
    );
    const env = put(
      folder,
      "protected.yaml",
      `${textAt(folder, "environment.yaml")}protected: true\nrequireApproval: { signers: signers, folder: approvals }\n`,
    );
    const drill = [join(folder, "down.yaml"), "--env", env, "--allow-protected", "commands"];
    const { stdout } = await expectExit(0, "plan", ...drill, "--out", runs.path);
    const [, hash = ""] = /^approval .*two people.*: firedrill approve (\S+) /m.exec(stdout) ?? assert.fail(stdout);
    const run = ["run", ...drill, "--plan", hash, "--out", runs.path, "--yes"];

    assert.match(
      (await expectExit(0, "approve", hash, ...drill, "--key", keys[0]!.file, "--yes")).stdout,
      /a second person types the same command/,
    );
    assert.match(
      (await expectExit(exitCodes.refused, ...run)).stderr,
      /only signer-0 has signed .*requireApproval\.signatures: 1/,
    );
    await expectExit(0, "approve", hash, ...drill, "--key", keys[1]!.file, "--yes");
    await expectExit(0, ...run);
    const { approval } = runs.report().run;
    assert.deepEqual([approval?.by, approval?.cosigner?.by], ["signer-1", "signer-0"]);
  });

  it("runs a script as it was planned, and from its own folder, if it has been edited since", async () => {
    const running = start("late");
    await running.says(/phase: baseline/);
    const original = textAt(folder, "down.sh");
    afterTest(() => put(folder, "down.sh", original));
    appendFileSync(join(folder, "down.sh"), `touch ${join(folder, "changed")}\n`);
    await eventually("the outage", () => isDown(), patiently);
    await running.ended;
    assert.deepEqual([existsSync(join(folder, "changed")), isDown()], [false, false]);
    assert.deepEqual(globSync(".firedrill-*", { cwd: folder }), []);
  });

  it("is undone by the watchdog, or by its replacement, when firedrill is killed mid-command @nightly", async () => {
    const running = start("slowly-down");
    await eventually("the outage", () => isDown(), patiently);
    const { pid } = running.child;
    const watchdog = (): string | undefined =>
      readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8")
        .trim()
        .split(" ")
        .find((child) => readProc(`/proc/${child}/cmdline`)?.includes("\0watchdog\0"));
    const first = watchdog();
    process.kill(Number(first), "SIGKILL");
    const journal = join(runs.newest(), "journal.ndjson");
    await eventually(
      "the note in the journal",
      () => /the watchdog is gone: .*; starting a new one/.test(readFileSync(journal, "utf8")),
      patiently,
    );
    // The note is written before the replacement is started.
    await eventually("a new watchdog", () => ![undefined, first].includes(watchdog()), patiently);
    running.child.kill("SIGKILL");
    await eventually("the undo", () => !isDown(), patiently);
    await running.ended;
    // The watchdog is still writing the journal, and holds the lock until it is done.
    await eventually(
      "recover to succeed",
      async () => (await firedrill("recover", runs.newest(), "--out", runs.path)).code === exitCodes.held,
      patiently,
    );
  });

  it("makes a sweep from another machine, whose check doesn't see it, call for a human and block the next drill", async () => {
    const running = start("slowly-down", "--no-watchdog");
    await eventually("the outage", () => isDown(), patiently);
    running.child.kill("SIGKILL");
    await running.ended;
    const sweep = ["recover", "--sweep", "--env", join(folder, "environment.yaml"), "--out", join(folder, "others")];
    const elsewhere = startFiredrill(sweep, {
      env: { ...process.env, FIREDRILL_RUNTIME_DIR: join(folder, "elsewhere"), ELSEWHERE: "yes" },
    });
    const { stdout } = expectEnded(exitCodes.notUndone, sweep, await elsewhere.ended);
    assert.match(
      stdout,
      /^A HUMAN IS NEEDED: fault away of run \S+-down-\w+: .* carries no tags, .*; undo it on \S+:\n +firedrill recover \S+\nor by hand:\n +cd \S+ && rm -f down\nonce it is undone:\n +firedrill status --break-lock \S+ --env \S+$/m,
    );
    assert.equal(isDown(), true);
    expectEnded(
      exitCodes.refused,
      ["run"],
      await startFiredrill(
        [
          "run",
          join(folder, "down.yaml"),
          "--env",
          join(folder, "environment.yaml"),
          "--out",
          join(folder, "others"),
          "--yes",
        ],
        { cwd: runs.path },
      ).ended,
    );
    assert.match((await expectExit(0, ...sweep)).stdout, /^undone: fault away \(command\)/m);
    assert.equal(isDown(), false);
  });
});
