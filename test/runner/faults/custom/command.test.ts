import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { inOwnFolder } from "../../../../runner/environment/command-settings.ts";
import command from "../../../../runner/faults/custom/command/command.ts";
import { emptyFault, targetPolicyRefusals } from "../../../../runner/planning/target-policy.ts";
import { markedIn } from "../../../../runner/undoing/index.ts";
import { sampleEnvironment } from "../../sample-platform.ts";
import { FakeAws } from "../aws/fake-aws.ts";
import { injected, planned, underTest, type UnderTest } from "../fault-under-test.ts";
import { sampleCommands } from "./fake-commands.ts";
import { scratchFolder } from "../../scratch.ts";

/** On a platform whose environment file names these commands. */
function named(commands: object, more: object = {}): UnderTest {
  const aws = new FakeAws();
  return underTest(command, aws, { ...aws.world(), environment: sampleEnvironment({ commands, ...more }) });
}

describe("command", () => {
  const power = { run: "power-off", select: { role: "etcd", names: ["peer-2", "peer-3"] } };

  it("passes the selected targets to the command and to the guard", async () => {
    const [one, plan] = await planned(command, power);
    assert.equal(
      plan.says,
      "run power-off on peer-2, peer-3: /ops/power.sh off i-2 i-3 (undo: /ops/power.sh on i-2 i-3)",
    );
    assert.deepEqual(
      plan.targets.map(({ id, etcdMember }) => [id, etcdMember]),
      [
        ["i-2", "222"],
        ["i-3", "333"],
      ],
    );
    assert.equal(plan.unobservable, undefined);
    assert.deepEqual(await one.took(plan), [false, false]);
    await one.inject(plan);
    assert.deepEqual(one.struck, ["i-2", "i-3"]);
    assert.deepEqual(
      await one.observe(plan),
      ["i-2", "i-3"].map((id) => ({ id, took: true, inForce: true, says: "/ops/power.sh is-off i-2 i-3 says yes" })),
    );
    assert.equal(await one.undo(plan), "ran /ops/power.sh on i-2 i-3");
    assert.deepEqual([...one.aws.commands.off], []);
  });

  it("marks each target, so that another fault can run it on others meanwhile", async () => {
    const marked: string[] = [];
    const [one, plan] = await planned(command, power);
    await one.inject(plan, "run-1", { amend: async (record) => void marked.push(...markedIn(record)) });
    assert.deepEqual(marked, ["i-2 by command power-off", "i-3 by command power-off"]);
  });

  describe("with several targets", () => {
    type Check = (isOff: boolean[]) => number;
    const all: Check = (isOff) => (isOff.every(Boolean) ? 0 : 1);
    const any: Check = (isOff) => (isOff.some(Boolean) ? 0 : 1);

    /** @param misses the action that exits with 0, but leaves out the last target */
    function scripted(check: Check, misses?: "off" | "on"): UnderTest {
      const aws = new FakeAws();
      const client = aws.commands.client();
      const run: typeof client.run = async (call, options) =>
        call.words[1] === "is-off"
          ? { exitCode: check(call.words.slice(2).map((id) => aws.commands.off.has(id))), said: "" }
          : client.run(call.words[1] === misses ? { ...call, words: call.words.slice(0, -1) } : call, options);
      return underTest(command, aws, { ...aws.world(), commands: async () => ({ ...client, run }) });
    }

    for (const [name, check] of Object.entries({ all, any })) {
      it(`names the one that the undo missed, if inForce asks about ${name} of them`, async () => {
        const one = scripted(check, "on");
        const plan = await one.plan(power);
        await one.inject(plan);
        await assert.rejects(one.undo(plan), /power-off is still in effect on peer-3/);
        assert.match((await one.plan(power)).objections.join(), /already in effect on peer-3/);
      });

      it(`sees no effect on the one that was missed, if inForce asks about ${name} of them`, async () => {
        const one = scripted(check, "off");
        const plan = await one.plan(power);
        await one.inject(plan);
        assert.deepEqual(await one.took(plan), [true, false]);
      });
    }

    for (const exitCode of [0, 1, 2])
      it(`works with a check that needs both, and exits with ${exitCode} for one alone`, async () => {
        const one = scripted((isOff) => (isOff.length === 2 ? all(isOff) : exitCode));
        const plan = await one.plan(power);
        assert.deepEqual(plan.objections, []);
        await one.inject(plan);
        assert.deepEqual(await one.took(plan), [true, true]);
        await one.undo(plan);
      });

    it("says if inForce can't tell fixed targets apart, which it can with $names", async () => {
      const says = async (...inForce: string[]) =>
        (await named({ a: { run: ["x"], inForce, hits: power.select } }).plan({ run: "a" })).says;
      assert.match(await says("x", "is-off"), /can't tell the targets apart, so give it \$names/);
      assert.doesNotMatch(await says("x", "is-off", "$names"), /apart/);
    });
  });

  it("takes a command's fixed machines or pods from the environment file", async () => {
    const plan = await named({ a: { run: ["x"], hits: { leader: true } } }).plan({ run: "a" });
    assert.deepEqual(
      plan.targets.map(({ name, survives }) => [name, survives]),
      [["peer-1", undefined]],
    );
    assert.match(plan.says, /^run a on peer-1: x \(it has no undo\)$/);
    const pods = await named({ a: { run: ["x"], hits: { namespace: "shop", owner: "statefulset/db" } } }).plan({
      run: "a",
    });
    assert.deepEqual(
      pods.targets.map(({ kind, name }) => [kind, name]),
      [["pod", "db-0"]],
    );
  });

  describe("that firedrill couldn't limit, verify or end", () => {
    const sound = { run: ["x"], undo: ["y"], inForce: ["x", "is-off", "flag"], hits: { external: ["flag"] } };
    const selfHealing = { undo: undefined, selfHealing: true };
    const objections = async (keys: object, spec: object = {}) =>
      (await named({ a: { ...sound, ...keys } }).plan({ run: "a", ...spec })).objections;

    for (const [what, keys, spec, line] of [
      ["no check", { inForce: undefined }, {}, /has no check.* commands\.a .*\n {2}inForce: \[/],
      ["no undo", { undo: undefined }, {}, /has no undo.*\n {2}undo: \[.*\n.*\n {2}selfHealing: true$/],
      ["a duration, and no undo", { undo: undefined }, { for: 5_000 }, /on time; remove "for".*\n {2}undo: \[/],
      ["a duration, and heals itself", selfHealing, { for: 5_000 }, /on time; remove "for".* replace selfHealing/],
      ["no check, and heals itself", { ...selfHealing, inForce: undefined }, {}, /has no check/],
      ["no targets", { hits: undefined }, {}, /\n {2}hits: \{ names.*\n.*\n {2}hits: \{ external: \[a\] \}/],
    ] as const)
      it(`is refused with the line to add if it has ${what}`, async () => {
        const found = await objections(keys, spec);
        assert.equal(found.length, 1);
        assert.match(String(found[0]), line);
      });

    it("is accepted with those lines", async () => {
      assert.deepEqual([await objections({}, { for: 5_000 }), await objections(selfHealing)], [[], []]);
    });
  });

  it("counts what is neither a machine nor a pod as an external target, which deny protects", async () => {
    const commands = {
      a: { run: ["x"], undo: ["y"], inForce: ["x", "is-off", "flag"], hits: { external: ["payments-flag"] } },
    };
    const plan = await named(commands).plan({ run: "a" });
    assert.deepEqual(
      plan.targets.map(({ kind, name }) => [kind, name]),
      [["external", "payments-flag"]],
    );
    const refusals = (policy: Record<string, unknown>) =>
      targetPolicyRefusals({ ...emptyFault, ...plan }, sampleEnvironment(policy), {
        instances: [],
        groups: [],
      } as never);
    assert.deepEqual(refusals({ optIn: { tags: { drills: "allowed" } } }), []);
    assert.match(refusals({ deny: { names: ["payments-*"] } }).join(), /payments-flag, .*deny/);
  });

  it("doesn't let a machine or a node pass for an external target", async () => {
    for (const name of ["peer-1", "node-1"]) {
      const a = { run: ["x"], undo: ["y"], inForce: ["x", "is-off", "flag"], hits: { external: [name] } };
      await assert.rejects(named({ a }).plan({ run: "a" }), /list it under hits\.names/);
    }
  });

  it("doesn't call a self-healing fault undone while it is in force and no run waits for its end", async () => {
    const { run, inForce } = sampleCommands["power-off"];
    const aws = new FakeAws();
    const environment = sampleEnvironment({ commands: { "power-off": { run, inForce, selfHealing: true } } });
    const one = underTest(command, aws, { ...aws.world(), environment });
    const plan = await one.plan(power);
    await one.inject(plan);
    await assert.rejects(one.undo(plan), { name: "NeedsHuman", message: /has no undo, and is still in effect/ });
    aws.commands.off.clear();
    assert.match(await one.undo(plan), /^nothing to undo.*, and its effect has ended/);
  });

  it("runs the undo of an earlier version's command that has no check, and only verifies it once one is added", async () => {
    const { run, undo } = sampleCommands["power-off"];
    const one = named({ "power-off": { run, undo } });
    const plan = await one.plan(power);
    await one.inject(plan);
    await assert.rejects(one.undo(plan), { name: "NeedsHuman", message: /^ran .* on i-2 i-3, and nothing can verify/ });
    assert.deepEqual([one.aws.commands.off.size, one.aws.commands.marked.size], [0, 1]);

    const withCheck = underTest(command, one.aws);
    assert.match(await withCheck.undo({ ...plan, undo: { ...plan.undo!, marks: { x: {} } } }), /^ran /);
    assert.equal(one.aws.commands.marked.size, 0);
  });

  const refused: [name: string, commands: object, spec: Record<string, unknown>, says: RegExp][] = [
    [
      "a command that the environment file does not name",
      { a: { run: ["x"] } },
      { run: "constructor" },
      /the environment file has no command constructor; it has a \(commands\)/,
    ],
    [
      "a selection that the command would not hear of",
      { a: { run: ["x"] } },
      { run: "a", select: { role: "etcd" } },
      /takes no targets, so a drill can't select any; remove select/,
    ],
    [
      "a command that is told what to hit, and is not",
      { a: { run: ["x", "$names"] } },
      { run: "a" },
      /command a needs targets; choose them with select/,
    ],
  ];
  for (const [name, commands, spec, says] of refused)
    it(`refuses ${name}`, () => assert.rejects(named(commands).plan(spec), says));

  it("refuses a fault that is already active, and an undo that the watchdog couldn't run", async () => {
    const one = underTest(command);
    for (const id of ["i-2", "i-3"]) one.aws.commands.off.add(id);
    assert.deepEqual((await one.plan(power)).objections, [
      "power-off is already in effect: the drill would prove nothing",
    ]);
    const job = { watchdog: { job: { namespace: "ops", image: "firedrill", serviceAccount: "w" } } };
    assert.match(
      (await named({ a: { run: ["x"], undo: ["y"] } }, job).plan({ run: "a" })).objections.join(),
      /the watchdog of this environment is a Job in the cluster and cannot run the undo command/,
    );
  });

  it("refuses a command whose script can't be hashed", async () => {
    const folder = scratchFolder();
    execFileSync("mkfifo", [join(folder, "pipe.sh")]);
    const written = { a: { run: ["sh", "pipe.sh"], timeout: 1_000 } };
    const commands = await inOwnFolder(written, written, join(folder, "environment.yaml"));
    const aws = new FakeAws();
    const world = { ...aws.world(), environment: { ...sampleEnvironment(), commands } };
    const { objections } = await underTest(command, aws, world).plan({ run: "a" });
    assert.match(objections.join(), /pipe\.sh can't be hashed/);
  });

  it("runs no undo that differs from the recorded one, whether the file was edited or the journal forged", async () => {
    const [one, plan] = await injected(command, power);
    const forged = { ...plan, undo: { ...plan.undo!, undo: "rm -rf /", marks: { x: {} } } };
    await assert.rejects(one.undo(forged), { name: "NeedsHuman", message: /^command power-off was not run, because/ });
    assert.deepEqual([...one.aws.commands.off], ["i-2", "i-3"]);
  });

  it("doesn't call the undo changed in another checkout", async () => {
    const [one, plan] = await injected(command, power);
    await one.undo({ ...plan, undo: { ...plan.undo!, undo: "'/my jobs/7/power.sh' on i-2 i-3", marks: { x: {} } } });
    assert.deepEqual(one.notes, []);
  });

  it("is not undone while it is still active", async () => {
    const [one, plan] = await injected(command, power);
    one.aws.meddle = () => "ignored";
    await assert.rejects(one.undo(plan), /ran \/ops\/power\.sh on i-2 i-3, but power-off is still in effect/);
  });
});
