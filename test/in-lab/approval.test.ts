import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { hostname, userInfo } from "node:os";
import { join } from "node:path";
import { signWithSsh } from "../../runner/core/ssh-signature.ts";
import { labEnvironmentFile } from "../../lab/index.ts";
import { allowSigners, makeKey } from "../cli/approval/ssh-keys.ts";
import { accountOf } from "../e2e/account.ts";
import { expectExit, firedrill, type RunsFolder } from "../e2e/firedrill.ts";
import { eachInLab } from "../e2e/lab-under-test.ts";
import { writeQuickDrill } from "../e2e/small-drill.ts";
import { expectInside } from "../e2e/inside-lab.ts";
import { onTerminal } from "../e2e/terminal.ts";
import { put } from "../scratch.ts";

describe("a plan that was approved, in the lab", () => {
  let lab: string;
  let runs: RunsFolder;
  let drill: string;
  eachInLab((test) => {
    ({ lab, runs } = test);
    drill = writeQuickDrill(runs, "id: f, kind: instance-isolate, for: 3s, select: { follower: true, pick: 1 }");
  });

  const plan = async (...options: string[]): Promise<{ hash: string; target: string }> => {
    const { stdout } = await expectExit(0, "plan", drill, "--lab", lab, "--json", ...options);
    const { hash, plan: planned } = JSON.parse(stdout) as {
      hash: string;
      plan: { faults: { targets: { id: string }[] }[] };
    };
    return { hash, target: planned.faults[0]!.targets[0]!.id };
  };
  const run = (exit: number, ...options: string[]) =>
    expectExit(exit, "run", drill, "--lab", lab, "--out", runs.path, ...options);

  it("runs as shown: the same target, whatever the seed would draw", async () => {
    const { hash, target } = await plan();
    assert.match(hash, /^\d+-[0-9a-f]{64}$/);
    const { stdout } = await expectExit(0, "plan", drill, "--lab", lab, "--seed", hash.split("-")[0]!);
    assert.ok(stdout.includes(`add --plan ${hash}\n`));
    await run(0, "--plan", hash);
    assert.deepEqual(
      runs.report().faults.flatMap(({ targets }) => targets.map(({ id }) => id)),
      [target],
    );
  });

  it("is refused if its target or its drill has changed", async () => {
    const { hash, target } = await plan();
    const before = await accountOf(lab);
    await expectExit(2, "run", drill, "--lab", lab, "--out", runs.path, "--plan", "something");
    await expectExit(2, "run", drill, "--lab", lab, "--out", runs.path, "--plan", hash, "--seed", "99");
    const otherDrill = await run(3, "--plan", hash, "--undo-timeout", "59s");
    assert.match(
      otherDrill.stderr,
      new RegExp(`^refused: the plan is now \\d+-[0-9a-f]+ instead of ${hash}, .*; look again: firedrill plan `),
    );
    assert.deepEqual(await accountOf(lab), before);

    await expectInside(
      lab,
      "aws",
      "ec2",
      "create-tags",
      "--resources",
      target,
      "--tags",
      "Key=Name,Value=renamed.example.com",
    );
    const otherTarget = await run(3, "--plan", hash);
    assert.match(otherTarget.stderr, /^refused: the plan is now \S+ instead of /);
    assert.ok(runs.isEmpty(), "nothing was begun");
    await expectInside(lab, "aws", "ec2", "terminate-instances", "--instance-ids", target);
  });

  it("needs a second person's approval if the environment requires it, and the report names them", async () => {
    const folder = runs.drills();
    const key = makeKey(join(folder, "second"), "id");
    allowSigners(join(folder, "signers"), `second@example.com ${key.publicKey}`);
    const env = put(
      folder,
      "strict.yaml",
      `${readFileSync(await labEnvironmentFile(lab), "utf8")}\nrequireApproval: { signers: signers }\n`,
    );
    const { stdout } = await expectExit(0, "plan", drill, "--env", env);
    const hash = /add --plan (\S+)/.exec(stdout)![1]!;
    assert.ok(stdout.includes(`firedrill approve ${hash} ${drill} --env ${env} --key <your SSH key>\n`), stdout);
    const alone = await expectExit(3, "run", drill, "--env", env, "--out", runs.path, "--plan", hash);
    assert.match(
      alone.stderr,
      new RegExp(`^refused: environment \\S+ requires an approval, and nobody has approved plan ${hash}; `),
    );
    assert.ok(runs.isEmpty(), "nothing was begun");

    const file = join(folder, "sent.approval");
    await expectExit(
      3,
      "approve",
      hash.replace(/.$/, (last) => (last === "0" ? "1" : "0")),
      drill,
      "--env",
      env,
      "--key",
      key.file,
      "--yes",
    );
    await expectExit(0, "approve", hash, drill, "--env", env, "--key", key.file, "--out", file, "--yes");
    const own = await expectExit(3, "run", drill, "--env", env, "--out", runs.path, "--plan", hash, "--approval", file);
    assert.match(own.stderr, /^refused: whoever runs a drill can't approve it, and \S+ has approved it; /);

    // As the second person writes it, on their machine.
    const words = readFileSync(file, "utf8")
      .split("-----BEGIN")[0]!
      .replace(/^by: .*$/m, "by: second@ops-2");
    writeFileSync(file, words + (await signWithSsh(words, key.file)));
    // It was let through; its verdict doesn't matter here.
    await firedrill("run", drill, "--env", env, "--out", runs.path, "--plan", hash, "--approval", file);
    const { by, planHash, approval, drillFile } = runs.report().run;
    assert.deepEqual([by?.user, by?.host, planHash, drillFile?.path], [userInfo().username, hostname(), hash, drill]);
    assert.match(by?.aws ?? "", /^arn:aws:/);
    assert.deepEqual([approval?.by, approval?.hash, approval?.verified], ["second@example.com", hash, true]);
  });

  /** The lab's environment, with approval required. */
  const strict = async (rule: string): Promise<string> =>
    put(
      runs.drills(),
      "strict.yaml",
      `${readFileSync(await labEnvironmentFile(lab), "utf8")}\nrequireApproval: ${rule}\n`,
    );
  /** Runs the command that was printed for the second person. */
  const secondTypes = async (shown: string): Promise<void> => {
    const words = /firedrill (approve [^\r\n;]+)/.exec(shown)![1]!.split(" ");
    const file = /written to (.+)/.exec((await expectExit(0, ...words, "--yes")).stdout)![1]!;
    writeFileSync(file, readFileSync(file, "utf8").replace(/^by: [^@]+/m, "by: second"));
  };
  const day = (more: string): string =>
    put(runs.drills(), "gameday.yaml", `name: d\ntitle: A day\ncountdown: 0s\n${more}`);

  it("is approved on a game day between the plan and the go", async () => {
    const env = await strict("{ signatures: 0, folder: approvals }");
    const terminal = onTerminal(
      "gameday",
      "run",
      day(`drills: [{ drill: ${drill} }]\n`),
      "--env",
      env,
      "--out",
      runs.path,
    );
    try {
      await terminal.sees(/Who is leading\?/);
      terminal.types("");
      await terminal.sees(/Not approved yet: [^]*firedrill approve [^]*The day resumes once/);
      await secondTypes(terminal.shown());
      await terminal.sees(/Approved by second@[^]*Go or no-go for [^]*Who is answering\?/);
      terminal.types("g");
      await terminal.sees(/ended with exit code [^]*Exit code/);
      await terminal.ended;
    } finally {
      terminal.end();
    }
    assert.equal(runs.report().run.approval?.by, `second@${hostname()}`);
  });

  it("is needed by gates, schedules and days with --yes, which only start if the drill itself was approved", async () => {
    const file = day(
      `drills: [{ drill: ${drill} }]\nschedule: [{ name: q, cron: '* * * * *', timeZone: UTC, drills: [{ drill: ${drill} }] }]\n`,
    );
    const state = join(runs.drills(), "state");
    const unattended = (env: string): string[][] =>
      [
        ["gate", drill, "--yes"],
        ["gameday", "run", file, "--yes"],
        ["gameday", "schedule", file, "--once", "--state", state],
      ].map((words) => [...words, "--env", env, "--out", runs.path]);
    for (const words of unattended(await strict("{ signatures: 0 }"))) {
      assert.match(
        (await expectExit(3, ...words)).stderr,
        /^refused: environment \S+ accepts approvals of plans only, .* requireApproval\.drillDays to accept /m,
      );
    }
    const env = await strict("{ signatures: 0, drillDays: 30, folder: approvals }");
    let told = "";
    for (const words of unattended(env)) {
      const { stdout, stderr } = await expectExit(3, ...words);
      told = stdout + stderr;
      assert.match(told, /nobody has approved drill quick; a second person must run: firedrill approve /);
    }
    assert.ok(runs.isEmpty(), "nothing was begun");

    await secondTypes(told);
    // Its verdict doesn't matter here.
    await firedrill(...unattended(env)[0]!);
    const { approval, planHash } = runs.report().run;
    assert.equal(approval?.by, `second@${hostname()}`);
    assert.match(approval.hash, /^quick-[0-9a-f]{64}$/);
    assert.notEqual(approval.hash, planHash);
  });
});
