import assert from "node:assert/strict";
import { commandsSchema } from "../../../../runner/environment/command-settings.ts";
import command from "../../../../runner/faults/custom/command/command.ts";
import defrag from "../../../../runner/faults/etcd/etcd-defrag/etcd-defrag.ts";
import add from "../../../../runner/faults/etcd/etcd-member-add/etcd-member-add.ts";
import replace from "../../../../runner/faults/etcd/etcd-member-replace/etcd-member-replace.ts";
import restore from "../../../../runner/faults/etcd/etcd-restore/etcd-restore.ts";
import { leaderOf } from "../../../../runner/kinds/index.ts";
import { quorumSum } from "../../../../runner/planning/index.ts";
import { liveThrough } from "../../../contracts/whole-life.ts";
import type { FakeChores } from "./fake-chores.ts";
import type { Fault } from "../../../../runner/kinds/index.ts";
import { injected, planned, platformFor, underTest } from "../fault-under-test.ts";
import { verdictText } from "../../../verdict-text.ts";

type Flaw = (chores: FakeChores) => unknown;
const ignores =
  (action: string): Flaw =>
  (chores) =>
    chores.ignored.add(action);
const newcomer =
  (fate: FakeChores["newcomer"]): Flaw =>
  (chores) =>
    (chores.newcomer = fate);
const none: Flaw = () => {};

describe("etcd's chores", () => {
  const rows: [string, Fault, Flaw, exitCode: number, RegExp][] = [
    ["a defragmentation", defrag, none, 0, /all 9 etcd members were defragmented at .*; it took/],
    ["a defragmentation that frees nothing", defrag, ignores("defrag"), 4, /8.0 MB are free/],
    ["a replacement", replace, none, 0, /etcd member peer-3 \(1 of 9\) was replaced at .*; it took/],
    ["a replacement that does nothing", replace, ignores("replace"), 4, /is still a member/],
    ["a replacement that is never promoted", replace, newcomer("stays a learner"), 6, /8 voters.* is a learner/],
    ["a replacement that never starts", replace, newcomer("never starts"), 6, /as a voter, but has not started/],
    ["a replacement that never catches up", replace, newcomer("never catches up"), 6, /serves no reads/],
    ["an extra member", add, none, 0, /joined and caught up at .*; it took/],
    ["an extra member that is never added", add, ignores("add"), 4, /no new member/],
    ["an extra member that is never promoted", add, newcomer("stays a learner"), 4, /is a learner/],
    ["an extra member that never starts", add, newcomer("never starts"), 4, /10 voters, and quorum needs 6/],
    ["an extra member that is not removed", add, ignores("remove"), 6, /by hand:\n\tetcdctl .* member remove 5ba4e/],
    ["a restore", restore, none, 0, /restored from a snapshot at .*; it took/],
    ["a restore that does nothing", restore, ignores("restore"), 4, /was not restored/],
    ["a restore of an older snapshot", restore, ignores("snapshot"), 4, /the data is older, or gone/],
  ];
  for (const [name, fault, flaw, exitCode, headline] of rows)
    it(`exit with ${exitCode} after ${name}`, async () => {
      const { run, aws } = await liveThrough({
        fault,
        spec: fault === defrag ? {} : { settleTimeout: "1s" },
        lastsMs: 20_000,
        before: ({ chores }) => flaw(chores!),
      });
      assert.match(verdictText(run.verdict), headline);
      assert.equal(run.verdict.exitCode, exitCode, verdictText(run.verdict));
      if (exitCode !== 6)
        assert.deepEqual([aws.chores!.hasSpare, aws.etcd.keys.size, aws.commands.marked.size], [false, 0, 0]);
    });

  it("are not held when somebody else removes the extra member early", async () => {
    const { run } = await liveThrough({ fault: add, spec: {}, lastsMs: 20_000, endedMeanwhile: true });
    assert.match(verdictText(run.verdict), /^Inconclusive: The fault ended before firedrill undid it/);
  });

  it("defragment the leader last", async () => {
    const [{ aws }, { targets }] = await injected(defrag);
    assert.equal(targets.at(-1)!.id, leaderOf(aws.inventory()));
    assert.deepEqual(
      aws.chores!.ran,
      targets.map(({ name }) => `defrag ${name}`),
    );
  });

  it("remove the extra member without a journal, and run nothing if nothing was begun", async () => {
    const [one, plan] = await planned(add);
    await one.undo(plan);
    await one.inject(plan);
    await one.sweep();
    assert.deepEqual(one.aws.chores!.ran, ["add", "remove"]);
  });

  it("remove no member from another cluster", async () => {
    const [one, plan] = await injected(add);
    one.aws.chores!.clusterId = "beef";
    await assert.rejects(one.undo(plan), /remove was not run, as etcd cluster cafe does not answer/);
    assert.deepEqual(one.aws.chores!.ran, ["add"]);
  });

  it("count an extra member as a voter that is down, and a restore as the loss of all", async () => {
    const [{ aws }, { targets }] = await planned(add);
    const inventory = aws.inventory();
    const etcd = { ...inventory.etcd!, members: inventory.etcd!.members.slice(0, 1) };
    assert.deepEqual(quorumSum(targets, { ...inventory, etcd }), {
      voters: 2,
      down: 0,
      taken: 1,
      needed: 2,
      holds: false,
    });
    assert.equal(quorumSum((await underTest(restore).plan()).targets, inventory)!.taken, 9);
  });

  it("keep their commands from the command fault, which would escape the quorum check", async () => {
    await assert.rejects(underTest(command, platformFor(restore)).plan({ run: "restore" }), /is for etcd-restore/);
    await assert.rejects(underTest(add).plan({ run: "restore" }), /no command restore with use: etcd-member-add/);
  });

  it("reject a command that can't be aimed or undone", () => {
    assert.throws(() => commandsSchema.parse({ a: { use: "etcd-member-add", run: ["x"] } }), /add an undo/);
    assert.throws(() => commandsSchema.parse({ a: { use: "etcd-member-replace", run: ["x"] } }), /as \$names or \$ids/);
  });
});
