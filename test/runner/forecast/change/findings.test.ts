import assert from "node:assert/strict";
import { changeAnnotations, changeMarkdown } from "../../../../reports/forecast/change-github.ts";
import { changeText } from "../../../../reports/forecast/change-text.ts";
import { changePage } from "../../../../reports/forecast/page.ts";
import { headline } from "../../../../reports/forecast/words.ts";
import type { Disruption, Edit } from "../../../../runner/forecast/change/overlay.ts";
import {
  changeExitCode,
  forecastChange,
  withAcceptedFindings,
  type Overlay,
  type Snapshot,
} from "../../../../runner/forecast/index.ts";
import { forecastWith, platformWith } from "../sound-platform.ts";

type Mutation = (snapshot: Snapshot) => unknown;
const payments = "bank/deployment/payments";
const source = { address: "thing" };
const same: Mutation = () => {};

function changed(from: Mutation, to: Mutation, rest: Partial<Overlay> = {}) {
  const { change, after } = forecastChange(platformWith(from), {
    after: platformWith(to),
    edits: [],
    disruptions: [],
    unknowns: [],
    ...rest,
  });
  const ids = [...change.worse, ...change.during, ...change.unknowns].map(({ id }) => id);
  return { change, after, ids, code: changeExitCode(change, after, "worse") };
}

const on =
  (...nodes: number[]): Mutation =>
  (snapshot) => {
    snapshot.workloads[0]!.wants = nodes.length;
    snapshot.pods = nodes.map((node, index) => ({ ...snapshot.pods[0]!, name: `p${index}`, node: `node-${node}` }));
  };
const threeMembers: Mutation = ({ etcd, machines, groups }) =>
  [etcd!.members, machines, groups].map((list) => list.splice(3, 2));
const loneMachine: Mutation = ({ machines }) =>
  machines.push({ id: "i-x", name: "ledger", zone: "eu-west-1a", roles: [], diesWithIt: [] });
const groupNamed =
  (name: string): Mutation =>
  (snapshot) => {
    loneMachine(snapshot);
    snapshot.machines.at(-1)!.group = name;
    snapshot.groups.push({ ...snapshot.groups[0]!, name, machines: ["i-x"] });
  };
const machines = (count: number, ...ids: string[]): Disruption => ({
  source,
  description: "is replaced",
  machines: { ids, count },
});
const edit = (rest: Partial<Edit>): Edit => ({
  source,
  action: "update",
  description: "changes",
  services: [],
  resources: [],
  ...rest,
});

describe("the forecast of a change", () => {
  const rows: [string, Mutation, Mutation, number, ...string[]][] = [
    ["a weakness that was there before", on(0), on(0), 0],
    ["a single pod that moves to another zone", on(0), on(1), 0],
    ["a second pod in the same zone", on(0), on(0, 3), 0],
    ["six pods that become three", on(0, 1, 2, 3, 4, 5), same, 0],
    ["three pods that become two", same, on(0, 1), 1, `weaker ${payments}`],
    ["five etcd members that become three", same, threeMembers, 1, "weaker etcd"],
    ["a service that is scaled to zero", same, on(), 1, `removed ${payments}`],
    ["a new service with one pod", on(), on(0), 1, `one-machine ${payments}`],
    ["a new group with one machine", same, groupNamed("web"), 1, "one-machine group/web"],
    [
      "a zone that only exists afterwards",
      same,
      ({ nodes }) => nodes.map((node) => (node.zone = "new")),
      1,
      `one-zone ${payments}`,
    ],
    ["a zone that is no longer known", same, (after) => (after.machines[0]!.zone = ""), 4, "uncertain etcd"],
    ["a new risk", same, ({ groups }) => groups[5]!.suspended.push("Launch"), 1, "group-no-launch worker"],
    ["a removed machine that may run anything", loneMachine, same, 4, "unjudged ledger"],
    ["a platform that was only partly read", ({ unread }) => (unread.budgets = "denied"), same, 4, "unread budgets"],
  ];
  for (const [name, from, to, ...expected] of rows) {
    it(`exits with ${expected[0]} for ${name}`, () => {
      const { code, ids } = changed(from, to);
      assert.deepEqual([code, ...ids], expected);
    });
  }

  it("says what gets better, which removing a fragile service is not", () => {
    assert.match(changeText(changed(on(0), same).change), /bank\/payments survives the loss of any one machine/);
    assert.deepEqual(changed(on(0), on()).change.better, []);
  });

  it("follows a group that is replaced under another name", () => {
    const edits = [edit({ action: "replace", services: ["group/web-1", "group/web-2"] })];
    assert.deepEqual(changed(groupNamed("web-1"), groupNamed("web-2"), { edits }).ids, []);
  });

  it("blames the edit that moves a member, and adds up what three groups replace", () => {
    const moved: Mutation = (after) => [threeMembers(after), (after.machines[2]!.zone = "eu-west-1a")];
    const edits = [
      edit({ services: ["etcd"], resources: ["peer-0"] }),
      edit({
        services: ["etcd"],
        resources: ["peer-2"],
        description: "moves from eu-west-1c to eu-west-1a",
        zoneMove: { from: "eu-west-1c", to: "eu-west-1a" },
      }),
    ];
    const text = changeText(
      changed(threeMembers, moved, { edits, disruptions: [0, 1, 2].map((n) => machines(1, `i-${n}`)) }).change,
    );
    assert.match(text, /After this change, etcd goes down if eu-west-1a is lost: thing moves there from eu-west-1c\./);
    assert.match(text, /While it is applied, 3 of 3 etcd machines may be replaced at once\./);
  });

  it("finds etcd down during the apply exactly if some choice of machines takes its majority", () => {
    const subsets = Array.from({ length: 32 }, (_, bits) =>
      [0, 1, 2, 3, 4].filter((n) => bits & (1 << n)).map((n) => `i-${n}`),
    );
    const choices = ({ machines: own }: Disruption): string[][] =>
      subsets.filter((ids) => ids.length <= own!.count && ids.every((id) => own!.ids.includes(id)));
    for (const one of subsets.flatMap((ids) => [machines(1, ...ids), machines(2, ...ids)])) {
      for (const other of [machines(1, "i-0"), machines(1, "i-0", "i-1"), machines(2, "i-1", "i-2", "i-3")]) {
        const isDown = choices(one).some((a) => choices(other).some((b) => new Set([...a, ...b]).size >= 3));
        assert.deepEqual(
          changed(same, same, { disruptions: [one, other] }).ids,
          isDown ? ["during etcd"] : [],
          JSON.stringify([one, other]),
        );
      }
    }
  });

  it("adds a rollout to the nodes that are replaced meanwhile", () => {
    const both = [
      machines(1, "i-w0", "i-w1"),
      { source, description: "rolls", pods: { workload: payments, count: 1 } },
    ];
    const codes = [[both[0]!], [both[1]!], both].map(
      (disruptions) => changed(on(0, 1, 1), on(0, 1, 1), { disruptions }).code,
    );
    assert.deepEqual(codes, [0, 0, 1]);
  });

  it("keeps an accepted unknown listed, and counts it again once that expires", () => {
    const { change, after } = changed(same, same, {
      unknowns: [{ source, reason: "sensitive", attributes: ["zone"], services: [] }],
    });
    const until = (day: string) =>
      withAcceptedFindings(change, [{ risk: "sensitive *", why: "reviewed", until: day }], "2027-01-02");
    assert.deepEqual(
      ["2027-01-02", "2027-01-01"].map((day) => changeExitCode(until(day), after, "worse")),
      [0, 4],
    );
    assert.match(
      changeText(until("2027-01-02")),
      /^Apart from 1 accepted finding[^]*thing changes sensitive values: zone/,
    );
  });

  it("escapes addresses, and fits 5,000 findings into a comment", () => {
    const unknowns = Array.from({ length: 5_000 }, (_, index) => ({
      source: { address: `a["<img>\n${index}"]` },
      reason: "not-understood" as const,
      attributes: [],
      services: [],
    }));
    const { change, after } = changed(same, same, { unknowns });
    assert.ok(changeMarkdown(change).length < 65_536);
    assert.doesNotMatch(changeMarkdown(change) + changePage(change, after), /<img>/);
    assert.equal(changeAnnotations(change).join("\n").split("\n").length, 10);
  });
});

describe("a forecast with machines that run nothing it knows", () => {
  it("says what it has judged", () => {
    const made = forecastWith((snapshot) => void [on()(snapshot), loneMachine(snapshot)]);
    assert.match(headline(made), /^As far as is known.*covers only etcd, not what runs on 1 other machine$/);
  });
});
