import assert from "node:assert/strict";
import { shortcomings } from "../../../runner/planning/doctor.ts";
import { refusalsFor, type GuardInput } from "../../../runner/planning/guard.ts";
import type { Group, GroupMember, Inventory, Plan, PlannedFault } from "../../../runner/core/index.ts";
import { sampleEnvironment, samplePlatform } from "../sample-platform.ts";
import { sampleScenario } from "../sample-scenario.ts";
import { faultOn, guardInput, identity, machinesOf, planOf } from "./sample-plan.ts";
import { unlistedMember } from "../../../runner/platform/index.ts";

const silent = { status: undefined, silence: "no answer" };
const status = { leader: "111", term: 4, raftIndex: 1, dbSizeBytes: 1, version: "3.4.23" };
const expected = { quorumLoss: "expected" };
const half = { groupPercent: "50%" };
const approval = { by: "second@ops-2", at: "2026-12-01T09:00:00.000Z", hash: "1-0", verified: false };
const anHourLater = { wallMs: Date.parse("2026-12-01T10:00:00Z"), takesMs: 0 };
const needsApproval = { rules: { requireApproval: { signatures: 0 } }, planHash: "1-0" };
const groupOfOne = { ...samplePlatform(), groups: [group("peer-9", 1, [9])] };
const withoutEtcd = { ...samplePlatform(), etcd: undefined };

describe("guard", () => {
  const accepted: [what: string, input: GuardInput][] = [
    ["a zone and one more of nine", kill([1, 2, 3, 5])],
    ["one member when three are down already", kill([9], { platform: down(1, 2, 3) })],
    ["a majority, when the drill expects to lose quorum", kill([1, 2, 3, 4, 5], { limits: expected })],
    ["a member that is down already, without counting it twice", kill([1, 2, 3, 4], { platform: down(4) })],
    ["one member during an election", kill([9], { platform: leaderless(1, 2, 3, 4, 5, 6, 7, 8, 9) })],
    [
      "a learner beside four voters",
      kill([2, 3, 4, 5, 9], { platform: samplePlatform({ member: (n) => ({ learner: n === 9 }) }), limits: expected }),
    ],
    ["a share of a group that is allowed", kill([1], { platform: grouped(), limits: { groupPercent: "34%" } })],
    [
      "what a group has lost already, without counting it twice",
      kill([3], { platform: grouped({ healthy: false }), limits: { groupPercent: "34%" } }),
    ],
    ...["Terminating:Wait", "Standby"].map((lifecycle): [string, GuardInput] => [
      `a share of a group's desired capacity, beside a surplus member in ${lifecycle}`,
      kill([1], { platform: grouped({ lifecycle }, 2), limits: half }),
    ]),
    ["a group of one, where that is allowed", kill([9], { platform: groupOfOne, limits: { groupPercent: "100%" } })],
    ["any part of a group where no share is set", kill([1, 2, 3], { platform: grouped() })],
    [
      "machines in no group, where a share is set",
      kill([1], {
        platform: samplePlatform({ instance: () => ({ group: undefined }) }),
        limits: { groupPercent: "1%" },
      }),
    ],
    ["a machine, while that of another member is unknown", kill([2], { platform: unlocated(1) })],
    ["what was approved", kill([1], { approved: approved([1]) })],
    ["one target of an approved rolling fault", kill([2], { approved: approved([1, 2], { rolling: true }) })],
    ["what lasts as long as it may", lasting(60_000)],
    ["what needs approval when it is only shown", kill([1], { ...needsApproval, approval: "later" })],
    ["what somebody else has approved", kill([1], { ...needsApproval, approval, span: anHourLater })],
    ["what is protected when its name was typed", kill([1], { rules: { protected: true }, allowProtected: "staging" })],
  ];
  for (const [what, input] of accepted) it(`allows ${what}`, () => assert.deepEqual(refusalsFor(input), []));

  it("advises listing every member, not raising limits, when only a load balancer is listed", () => {
    const platform = samplePlatform({ member: (n) => (n === 1 ? {} : { status: undefined, silence: unlistedMember }) });
    const said = refusalsFor(kill([1], { platform })).join("\n");
    assert.match(said, /list each member's own address under etcd.endpoints/);
    assert.doesNotMatch(said, /quorumLoss|raise/);
  });

  it("exempts a drill without faults only if its probes just read, and names the probe that does more", () => {
    const looking = kill([], { scenario: sampleScenario({ faults: [] }), faults: [], span: anHourLater });
    const probeChanges = ["probe p writes"];
    const blackouts = [{ from: "2026-01-01", to: "2027-01-01", why: "freeze" }];
    for (const [rules, says] of [
      [{ protected: true }, "--allow-protected"],
      [{ timeZone: "UTC", blackouts }, "blackout"],
      [{ requireApproval: { signatures: 0 } }, "--approval"],
    ] as const) {
      const given = { ...looking, environment: sampleEnvironment(rules) };
      assert.deepEqual(refusalsFor(given), []);
      assert.match(
        refusalsFor({ ...given, probeChanges }).join(),
        new RegExp(`${says}.*\\(this applies because probe p writes\\)$`),
      );
    }
    assert.deepEqual(refusalsFor({ ...looking, probeChanges }), []);
    assert.deepEqual(
      refusalsFor({
        ...looking,
        probeChanges,
        environment: sampleEnvironment({ protected: true }),
        allowProtected: "staging",
      }),
      [],
    );
  });

  const refused: [what: string, input: GuardInput, says: RegExp][] = [
    [
      "five of nine, even where --allow-protected was passed",
      kill([1, 2, 3, 4, 5], { rules: { protected: true }, allowProtected: "staging" }),
      /^etcd would lose quorum: 4 of 9 voters would be left, and quorum needs 5; .*quorumLoss: expected/,
    ],
    [
      "one more when four are down already",
      kill([9], { platform: down(1, 2, 3, 4) }),
      /4 of 9 voters would be left \(4 are already unhealthy\), and quorum needs 5/,
    ],
    [
      "a member when four others follow another leader (cut off)",
      kill([9], { platform: leaderless(5, 6, 7, 8) }),
      /4 of 9 voters would be left \(4 are already unhealthy\)/,
    ],
    [
      "anything while etcd does not tell its members",
      kill([1], { platform: withoutEtcd }),
      /other|etcd cluster|could not be calculated/,
    ],
    [
      "a second zone",
      kill([1, 2, 3, 4, 5, 6], { limits: { zones: 1, ...expected } }),
      /^2 zones would be lost \(eu-west-1a, eu-west-1b\), limits.zones is 1/,
    ],
    [
      "more instances than allowed",
      kill([1, 4], { limits: { instances: 1 } }),
      /^2 instances would be hit, limits.instances is 1/,
    ],
    [
      "more members down than allowed",
      kill([1, 4], { platform: down(7), limits: { etcdMembersDown: 2 } }),
      /^3 etcd members would be down \(1 is already unhealthy\), limits.etcdMembersDown is 2/,
    ],
    [
      "more than the environment allows, though the drill would",
      kill([1, 4], { limits: { instances: 5 }, rules: { limits: { instances: 1 } } }),
      /limits.instances is 1 in environment staging; select less, or change the limit there$/,
    ],
    [
      "more than either allows",
      kill([1, 4], { limits: { instances: 0 }, rules: { limits: { instances: 1 } } }),
      /limits.instances is 0 in drill drill and 1 in environment staging; select less, or change both limits$/,
    ],
    [
      "a drill that means to lose quorum where the environment never allows that, whatever it would hit",
      kill([1], { limits: expected, rules: { limits: { quorumLoss: "never" } } }),
      /^drill drill says limits\.quorumLoss: expected, but environment staging says limits\.quorumLoss: never; run it where [^\n]*$/,
    ],
    [
      "five of nine there, without the advice to expect it",
      kill([1, 2, 3, 4, 5], { rules: { limits: { quorumLoss: "never" } } }),
      /^etcd would lose quorum: .*; select fewer members$/,
    ],
    [
      "a protected environment",
      kill([1], { rules: { protected: true } }),
      /^environment staging is protected; .*pass --allow-protected staging$/,
    ],
    [
      "a protected environment, when another name was typed",
      kill([1], { rules: { protected: true }, allowProtected: "Staging" }),
      /^--allow-protected names Staging, but this is environment staging/,
    ],
    [
      "an environment that is not protected, when another name was typed",
      kill([1], { allowProtected: "production" }),
      /^--allow-protected names production, but this is environment staging/,
    ],
    [
      "another one's account",
      kill([1], { identity: { ...identity, accountId: "999999999999" } }),
      /AWS account 999999999999, but the environment file names 123456789012/,
    ],
    [
      "an account that could not be told",
      kill([1], { identity: { ...identity, accountId: undefined } }),
      /AWS account \(unknown\)/,
    ],
    [
      "another one's etcd",
      kill([1], { identity: { ...identity, etcdClusterId: "beef" } }),
      /etcd cluster beef, but the environment file names cafe/,
    ],
    [
      "anything while etcd has an alarm",
      kill([1], {
        platform: samplePlatform({
          member: () => ({ status: { ...status, alarms: [{ name: "CORRUPT", memberId: "222" }] } }),
        }),
      }),
      /^etcd has raised the alarm CORRUPT at member peer-2: a member's data differs from that of the others: replace that member, then disarm the alarm$/,
    ],
    [
      "what a right is missing for",
      kill([1], {
        shortcomings: shortcomings({
          absent: [],
          missing: ["AWS: may not ec2:StartInstances"],
          unknown: [],
          checked: 0,
        }),
      }),
      /^a permission is missing: AWS: may not ec2:StartInstances; grant it, see firedrill permissions$/,
    ],
    [
      "other targets than were approved",
      kill([1], { approved: approved([2]) }),
      /^fault f no longer matches what was approved: it would now kill i-1; approved: kill i-2/,
    ],
    [
      "more targets than were approved",
      kill([1, 2], { approved: approved([2]) }),
      /^fault f no longer matches what was approved/,
    ],
    [
      "one that was not among those of a rolling fault",
      kill([4], { approved: approved([1, 2], { rolling: true }) }),
      /^fault f no longer matches what was approved/,
    ],
    [
      "a repeat on something else than the approved candidates",
      kill([4], { approved: approved([1], { repeat: { maxTimes: 2, candidates: [], scope: ["instance i-1"] } }) }),
      /^fault f no longer matches what was approved/,
    ],
    ["a fault that was not in the plan", kill([1], { approved: planOf() }), /approved: no such fault/],
    [
      "what would stay broken for longer than the environment allows",
      lasting(61_000),
      /^fault f would last 61s, but environment staging allows 1 min/,
    ],
    [
      "members of which nobody knows the machine, when they might be what is hit",
      kill([1, 2, 3, 4, 5], { platform: unlocated(4) }),
      /^etcd might lose quorum: 8 of 9 voters would be left, and quorum needs 5, but 4 more voters may be on the machines to be hit, since their location is unknown/,
    ],
    [
      "members of which nobody knows the machine, where members down are counted",
      kill([1], { platform: unlocated(1), limits: { etcdMembersDown: 0, ...expected } }),
      /^1 etcd member might be down, since the machines of 1 of them are unknown, and limits\.etcdMembersDown is 0 in drill drill; select less/,
    ],
    [
      "a machine whose zone is not known, where zones are counted",
      kill([1], { platform: samplePlatform({ instance: () => ({ zone: "" }) }), limits: { zones: 1 } }),
      /^the zone of peer-1 is not known, and limits\.zones is 1; look again/,
    ],
    [
      "more of a group than a drill allows",
      kill([1, 2], { platform: grouped(), limits: half }),
      /^2 of 3 instances of group workers would be down, limits\.groupPercent is 50% in drill drill; select less/,
    ],
    [
      "one of a group in which another is not in service",
      kill([1], { platform: grouped({ lifecycle: "Pending" }), limits: half }),
      /^2 of 3 instances .* \(1 is already out of service\)/,
    ],
    [
      "one of a group in which another is not healthy",
      kill([1], { platform: grouped({ healthy: false }), limits: half }),
      /^2 of 3 instances/,
    ],
    [
      "one of a group that lacks one",
      kill([1], { platform: grouped({}, 4), limits: { groupPercent: "49%" } }),
      /^2 of 4 instances/,
    ],
    [
      "one of a group that lacks one, where instances have weights",
      kill([1], { platform: grouped({}, 8, 2), limits: { groupPercent: "49%" } }),
      /^4 of 8 units of group workers would be down \(2 are already out of service\)/,
    ],
    [
      "one of a group that has lost one to this drill and has not noticed yet",
      kill([1], { platform: grouped(), limits: half, unproven: { away: new Set(["i-2"]), serving: new Map() } }),
      /^2 of 3 instances .* \(1 is already out of service\)/,
    ],
    [
      "a group of one, which is lost whole",
      kill([9], { platform: groupOfOne, limits: half }),
      /^1 of 1 instance of group peer-9 would be down/,
    ],
    [
      "a machine of a group that is not told",
      kill([9], { limits: half }),
      /^cannot tell how much of the group would be down for group peer-9, and limits\.groupPercent is 50%; look again/,
    ],
    [
      "members down where none is told, though the drill expects to lose quorum",
      kill([1], { platform: withoutEtcd, limits: { ...expected, etcdMembersDown: 1 } }),
      /^cannot tell how many etcd members would be down/,
    ],
    [
      "a plan that nobody has approved, where somebody has to",
      kill([1], needsApproval),
      /^environment staging requires an approval, and nobody has approved plan 1-0; a second person has to approve it: firedrill approve 1-0 <drill>/,
    ],
    [
      "an approval of which the age is not known",
      kill([1], { ...needsApproval, approval }),
      /is only valid for 24 h in environment staging/,
    ],
    [
      "what the fault itself objects to",
      kill([1], { fault: { objections: ["its volume would die"] } }),
      /^fault f: its volume would die/,
    ],
    [
      "a second zone that is lost over several faults",
      kill([4, 5, 6], { limits: { zones: 1, ...expected }, hit: approved([1, 2, 3]).faults }),
      /2 zones would be lost/,
    ],
    [
      "more operations than etcd.maxRate",
      kill([1], { asksEtcd: [{ who: "probe lies", perSecond: 300 }] }),
      /would query etcd at 300\/s/,
    ],
    [
      "requests where the environment allows none",
      kill([1], { traffic: [{ who: "probe pay", hosts: ["payments:80"], perSecond: 1 }] }),
      /allows no requests/,
    ],
  ];
  for (const [what, input, says] of refused)
    it(`refuses ${what}`, () => assert.match(refusalsFor(input).join("\n"), new RegExp(says, "m")));

  it("gives all reasons at once", () => {
    assert.equal(
      refusalsFor(kill([1, 2, 3, 4, 5], { limits: { instances: 1 }, rules: { protected: true } })).length,
      3,
    );
  });
});

interface Given extends Partial<GuardInput> {
  readonly platform?: Inventory;
  /** The drill's limits. */
  readonly limits?: object;
  /** Additions to the environment file. */
  readonly rules?: Record<string, unknown>;
  readonly fault?: Partial<PlannedFault>;
}

function kill(
  numbers: number[],
  { platform = samplePlatform(), limits, rules, fault, ...more }: Given = {},
): GuardInput {
  return guardInput(platform, [faultOn(machinesOf(platform, ...numbers), fault)], {
    scenario: sampleScenario({ limits: { quorumLoss: "refuse", ...limits } }),
    environment: sampleEnvironment(rules),
    ...more,
  });
}

function approved(numbers: number[], more?: Partial<PlannedFault>): Plan {
  return planOf(faultOn(machinesOf(samplePlatform(), ...numbers), more));
}

/** A fault of that length, where one minute is allowed. */
function lasting(ms: number): GuardInput {
  const scenario = sampleScenario({ faults: [{ id: "f", kind: "instance-stop", for: ms }] });
  return kill([1], { scenario, fault: { undo: {} }, rules: { maxFaultMinutes: 1 } });
}

/** The first three machines in their own group, with changes to the last. */
function grouped(last: Partial<GroupMember> = {}, desired = 3, weight?: number): Inventory {
  const platform = samplePlatform({ instance: (n) => (n <= 3 ? { group: "workers" } : {}) });
  const workers = group("workers", desired, [1, 2, 3]);
  return {
    ...platform,
    groups: [
      {
        ...workers,
        members: workers.members.map((member, index) => ({
          ...member,
          ...(weight && { weight }),
          ...(index === 2 && last),
        })),
      },
    ],
  };
}

function group(name: string, desired: number, numbers: number[]): Group {
  const members = numbers.map((n) => ({
    instanceId: `i-${n}`,
    zone: "eu-west-1a",
    lifecycle: "InService",
    healthy: true,
  }));
  return { name, min: 0, max: 9, desired, zones: [], tags: {}, roles: [], members, suspended: [] };
}

function down(...numbers: number[]): Inventory {
  return samplePlatform({ member: (n) => (numbers.includes(n) ? silent : {}) });
}

function leaderless(...numbers: number[]): Inventory {
  return samplePlatform({
    member: (n) => (numbers.includes(n) ? { status: { ...status, leader: undefined, term: 9 } } : {}),
  });
}

/** The machines of the first members are unknown. */
function unlocated(count: number): Inventory {
  return samplePlatform({ member: (n) => (n > count ? {} : { instanceId: undefined }) });
}
