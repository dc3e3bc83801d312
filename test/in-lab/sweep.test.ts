import assert from "node:assert/strict";
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { labSabotage } from "../../lab/index.ts";
import { accountOf, expectAccount } from "../e2e/account.ts";
import { expectExit, type RunsFolder, startFiredrill } from "../e2e/firedrill.ts";
import { eachInLab } from "../e2e/lab-under-test.ts";
import { killOverlappingRun } from "../e2e/overlapping-run.ts";
import { writeSmallDrill } from "../e2e/small-drill.ts";
import { expectInside } from "../e2e/inside-lab.ts";
import { eventually } from "../eventually.ts";

/** One of each fault that changes one or two machines; three members are down at once, which nine can bear. */
const five = [
  "id: hold, kind: asg-suspend, processes: [Launch, HealthCheck], select: { role: etcd, names: [peer-1, peer-2] }",
  "id: starve, kind: asg-launch-failure, at: 100ms, select: { role: etcd, names: [peer-3, peer-4] }",
  "id: alone, kind: instance-isolate, at: 200ms, select: { names: [peer-5] }",
  "id: disk, kind: volume-detach, at: 300ms, select: { names: [peer-2] }",
  // Unless its group is suspended, it would replace the instance, leaving nothing to start.
  "id: off, kind: instance-stop, at: 400ms, select: { names: [peer-1] }",
];
const partition = "id: cut, kind: zone-partition, select: { role: etcd, zone: eu-west-1b }";
const suspend = "id: hold, kind: asg-suspend, select: { role: etcd, zone: eu-west-1a }";
const power = "id: power, kind: zone-power-loss, select: { role: etcd, zone: eu-west-1c }";

describe("recover --sweep, in the lab", () => {
  let lab: string;
  let runs: RunsFolder;
  let before: unknown;
  eachInLab((test) => ({ lab, runs, before } = test));

  /** Starts a run, kills it once it has printed this and changed something, and deletes its files. */
  const lost = async (faults: readonly string[], at: RegExp): Promise<void> => {
    const out = join(runs.path, "lost");
    const run = startFiredrill(["run", writeSmallDrill(runs, { faults }), "--lab", lab, "--out", out, "--no-watchdog"]);
    await run.says(at);
    await eventually("a change", async () => !isDeepStrictEqual(await accountOf(lab), before), 60_000);
    run.child.kill("SIGKILL");
    await run.ended;
    await expectExit(0, "locks", "--lab", lab, "--break", readdirSync(out).at(-1)!);
    rmSync(out, { recursive: true });
  };
  const sweep = (exit: number, ...more: string[]) =>
    expectExit(exit, "recover", "--sweep", "--lab", lab, "--out", runs.path, ...more);
  /** The lab, like AWS, reports new tags late. */
  const tagsAppear = (fault: string) =>
    eventually(
      `the tags of fault ${fault}`,
      async () => (await sweep(0, "--dry-run")).stdout.includes(`fault ${fault} `),
      60_000,
    );
  const nothingLeft = async (): Promise<void> => {
    const here = await accountOf(lab);
    const { stdout, stderr } = await sweep(0);
    assert.match(stdout, /^nothing in environment \S+ carries firedrill's ownership tags\n$/);
    assert.match(
      stderr,
      /^AWS may report tags up to 5 min late: if a run died after \S+ UTC, sweep again after \S+ UTC$/m,
    );
    assert.deepEqual(await accountOf(lab), here, "the second sweep changes nothing");
  };

  it("is what a fresh runner is told to do before it may break anything else", async () => {
    await lost([five[1]!], /fault starve: injected/);
    await tagsAppear("starve");
    const broken = await accountOf(lab);
    const here = ["--lab", lab, "--out", runs.path];
    const answers = await Promise.all([
      expectExit(3, "run", "etcd-member-loss", ...here),
      expectExit(4, "status", "--health", ...here),
    ]);
    for (const { stdout, stderr } of [...answers, await expectExit(3, "plan", "etcd-zone-plus-one", ...here)])
      assert.match(stdout + stderr, /fault starve of run \S+-small-.* undo it: firedrill recover --sweep --lab \S+/);
    assert.deepEqual(await accountOf(lab), broken);
    await sweep(0);
    await expectExit(0, "plan", "etcd-member-loss", ...here);
  });

  it("undoes a dead run's faults in reverse order when its journal is lost", async () => {
    await lost(five, /fault off: injected/);
    const { stdout } = await sweep(0);
    assert.deepEqual(
      [...stdout.matchAll(/^undone: fault (\w+) \((\S+)\) of run \S+-small-/gm)].map(([, id, kind]) => `${id} ${kind}`),
      [
        "off instance-stop",
        "disk volume-detach",
        "alone instance-isolate",
        "starve asg-launch-failure",
        "hold asg-suspend",
      ],
    );
    assert.match(
      stdout,
      /^undid 5 faults of 1 run; nothing in environment \S+ carries firedrill's ownership tags any more$/m,
    );
    await expectAccount(lab, before);
    await nothingLeft();
  });

  it("undoes two dead runs at once", async () => {
    await killOverlappingRun(
      { lab, runs, drill: writeSmallDrill(runs, { faults: [suspend] }), lastFault: "hold" },
      () => lost([partition], /fault cut: injected/),
    );
    await tagsAppear("hold");
    const { stdout } = await sweep(0, "--json");
    const lines = stdout
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line) as Record<string, unknown>);
    assert.deepEqual(
      lines.map(({ type, kind, verified }) => [type, kind, verified]),
      [
        ["undone", "asg-suspend", true],
        ["undone", "zone-partition", true],
        ["swept", undefined, undefined],
      ],
    );
    assert.equal(new Set(lines.slice(0, 2).map(({ run }) => run)).size, 2);
    await expectAccount(lab, before);
    await nothingLeft();
  });

  it("undoes a zone power loss that was interrupted halfway", async () => {
    await labSabotage(lab, "api-slow", true);
    await lost([power], /fault power: will cut the power/);
    await labSabotage(lab, "api-slow", false);
    await sweep(0);
    await expectAccount(lab, before);
    await nothingLeft();
  });

  it("leaves a live run alone, and says how to stop it", async () => {
    const run = startFiredrill([
      "run",
      writeSmallDrill(runs, { faults: [`${suspend}, for: 2m`] }),
      "--lab",
      lab,
      "--out",
      runs.path,
    ]);
    await run.says(/fault hold: injected/);
    const broken = await accountOf(lab);
    const { stderr } = await sweep(3);
    assert.match(stderr, /refused: run \S+-small-\S+ \(process \d+ on .*\n.*stop it first, .*: firedrill stop/);
    assert.deepEqual(await accountOf(lab), broken);
    run.child.kill("SIGINT");
    assert.equal((await run.ended).code, 130);
    await expectAccount(lab, before);
  });

  it("leaves unknown tags alone, and says what to do by hand", async () => {
    const inLab = async (...args: string[]): Promise<string> =>
      (await expectInside(lab, "aws", ...args, "--output", "text")).stdout.trim();
    const volume = (await inLab("ec2", "describe-volumes", "--query", "Volumes[0].VolumeId")).trim();
    await inLab(
      "ec2",
      "create-tags",
      "--resources",
      volume,
      "--tags",
      "Key=firedrill:run,Value=of-the-future",
      "Key=firedrill:fault,Value=f",
      "Key=firedrill:undo,Value=v2",
    );
    const { stdout } = await sweep(6);
    const command =
      /^A HUMAN IS NEEDED: volume (\S+) \(run of-the-future, fault f\): .*remove the ownership tags:\n +(aws ec2 delete-tags .*)$/m.exec(
        stdout,
      );
    assert.equal(command?.[1], volume);
    await inLab(...command[2]!.split(" ").slice(1));
    await nothingLeft();
    await expectAccount(lab, before);
  });
});
