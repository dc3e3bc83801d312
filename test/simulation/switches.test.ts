import assert from "node:assert/strict";
import { parseJournal } from "../../runner/journal/read-journal.ts";
import { loadKinds } from "../../runner/kinds/kinds.ts";
import { judge } from "../judged.ts";
import { verdictText } from "../verdict-text.ts";
import { violationsOf } from "./invariants.ts";
import { quickCluster, quickPlatform, type Accident, type DrawnFault, type Switched } from "./life.ts";
import { fair, live } from "./live.ts";

const kinds = await loadKinds();

const member = { role: "etcd", pick: 1 };
const stop = { kind: "instance-stop", select: member };
const scale = { kind: "deployment-scale", to: 1, select: { namespace: "shop", owner: "deployment/web" } };
const command = { kind: "command", run: "power-off", select: member };
const killed: Accident = { what: "killed", withItsMachine: false, atMs: 12_000 };

async function lifeWith(fault: DrawnFault, switched: Switched, more: readonly Accident[] = []) {
  const drill = {
    name: "own",
    title: "A switch during a fault",
    why: "People look at other platforms.",
    probes: { members: { kind: "etcd-members", every: "1s", timeout: "1s" } },
    baseline: { for: "2s" },
    faults: [{ id: "one", for: "20s", ...fault }],
    slos: [{ name: "every member is back", probe: "members", recoversWithin: "60s" }],
    limits: { etcdMembersDown: 1, instances: 1, podsOfWorkload: "all" },
    recovery: { timeout: "2m", stableFor: "2s" },
  };
  const accidents = [{ what: "switched", switched, atMs: 0, forMs: 90_000 } as const, ...more];
  const platform = { ...quickPlatform, cluster: quickCluster };
  const lived = await live({ seed: 1, drill, hasWatchdog: true, accidents, platform, weather: fair }, kinds);
  assert.ok(
    lived.story.some((line) => line.includes(`switches the ${switched}`)),
    lived.story.join("\n"),
  );
  assert.deepEqual(violationsOf(lived), []);
  assert.deepEqual(lived.leftByWatchdog, []);
  return lived;
}

describe("a switch to another platform during a fault", function () {
  this.timeout(120_000);

  for (const [fault, switched, names] of [
    [stop, "account", /AWS account 999999999999/],
    [scale, "cluster", /Kubernetes cluster other/],
    [command, "account", /AWS account 999999999999/],
    [command, "cluster", /Kubernetes cluster other/],
  ] as const) {
    it(`keeps ${fault.kind} from being undone in another ${switched}, until it is switched back`, async () => {
      const { verdict } = judge(parseJournal((await lifeWith(fault, switched)).journal, "journal"));
      assert.equal(verdict.exitCode, 6);
      assert.match(verdictText(verdict), names);
      assert.doesNotMatch(verdictText(verdict), /by hand:/);
    });

    it(`keeps the watchdog from undoing ${fault.kind} in another ${switched}`, async () => {
      assert.equal((await lifeWith(fault, switched, [killed])).ending.how, "killed");
    });
  }

  it("undoes a command in the context that it ran in, from a shell that has another", async () => {
    const { story } = await lifeWith(command, "context", [killed]);
    const [first, second] = story.filter((line) => /switches|watchdog: one: ran/.test(line));
    assert.match(`${first}\n${second}`, /switches the context\n.*watchdog: one: ran/);
  });
});
