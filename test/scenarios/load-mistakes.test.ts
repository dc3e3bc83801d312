import assert from "node:assert/strict";
import { goodDrill } from "./vocabulary.ts";
import { change, load, table } from "./problems.ts";

const giveName = "give a name of lower-case letters, digits and dashes that starts with a letter";
const givePick = "give a number, a percentage such as 50%, or one of all, minority, majority, one-per-zone";
const giveForm =
  "give exactly one of always, never, availability, longestOutage, recoversWithin, firesWithin, latency, errorBudget, consistent, lossless, duplicates, rpo, ordered";
const giveDuration = "give a duration with its unit, such as 250ms, 5s, 8m or 1h30m";

describe("a drill whose values are wrong", () => {
  table([
    [
      "has an unknown key",
      change("baseline:", "baselin: 3\nbaseline:"),
      "9:1 baselin is not known here; did you mean baseline?",
    ],
    [
      "has a key of another kind",
      change("every: 20ms", "election: 5s"),
      "7:31 probes.writes.election is not known here; keys: kind, every, timeout, select, optional, formerly, hedge, via, prefix",
    ],
    [
      "has no unit",
      change("for: 3s", 'for: "3"'),
      '9:18 baseline.for is "3"; its unit is missing; write 3ms, 3s or 3m',
    ],
    ["has an unknown unit", change("for: 3s", "for: 3 moons"), `9:18 baseline.for is "3 moons"; ${giveDuration}`],
    ["has an empty value", change("for: 3s", "for:"), `9:18 baseline.for is empty; ${giveDuration}`],
    [
      "has an interval of zero",
      change("every: 20ms", "every: 0s"),
      '7:38 probes.writes.every is "0s"; give more than zero',
    ],
    [
      "waits for ages",
      change("for: 3s", "for: 4000d"),
      [
        '9:18 baseline.for is "4000d"; give at most 3650d, which is ten years',
        "9:18 baseline.for is 4000d; give at most baseline.within, 1m",
      ],
    ],
    [
      "has a percentage above 100",
      change("longestOutage: 5s", "availability: 101%"),
      '14:59 slos[0].availability is "101%"; give a percentage from 0% to 100%, such as 99.95%',
    ],
    [
      "has a ratio for a percentage",
      change("longestOutage: 5s", "availability: 0.99"),
      "14:59 slos[0].availability is 0.99; give a percentage from 0% to 100%, such as 99.95%",
    ],
    [
      "has a number for a text",
      change("name: writes are back", "name: 5"),
      "14:13 slos[0].name is 5; give a string: put it in quotes",
    ],
    [
      "has an empty text",
      change("name: writes are back", 'name: ""'),
      '14:13 slos[0].name is ""; give a non-empty string',
    ],
    ["has a capital in a name", change("id: extra", "id: Extra"), `12:11 faults[1].id is "Extra"; ${giveName}`],
    [
      "has a capital in the name of a probe",
      change("  groups:", "  Groups:").replace("probe: groups", "probe: writes"),
      `8:3 probes.Groups has an invalid name; ${giveName}`,
    ],
    [
      "breaks nothing",
      change(/faults:\n.*\n.*\n/, "faults: []\n").replace(/parameters:\n.*\n/, ""),
      [
        "8:9 faults is empty; give at least one, or say how long to measure what others change, such as observe: 1h",
        "11:46 slos[1].recoversWithin counts from a fault, and there is none; give longestOutage",
      ],
    ],
    [
      "breaks nothing, and counts from a fault",
      change(/faults:\n.*\n.*\n/, "faults: []\nobserve: 1h\n").replace(/parameters:\n.*\n/, ""),
      "12:46 slos[1].recoversWithin counts from a fault, and there is none; give longestOutage",
    ],
    [
      "breaks something, and observes",
      change("recovery:", "observe: 1h\nrecovery:"),
      "16:1 observe only works with faults: []; leave it out, as a drill with faults ends by itself",
    ],
    [
      "has one fault in place of a list",
      change(/faults:\n.*\n.*\n/, "faults: { id: a }\n").replace(/parameters:\n.*\n/, ""),
      "8:9 faults is a mapping of id; give a list",
    ],
    ["has a fault that is a text", change(/- \{ id: extra.*/, "- extra"), '12:5 faults[1] is "extra"; give a mapping'],
    [
      "repeats for a time without a unit",
      change("id: extra", "repeat: { for: 10 }, id: extra"),
      "12:22 faults[1].repeat.for is 10; its unit is missing; write 10ms, 10s or 10m",
    ],
    [
      "repeats for a time under an unknown key",
      change("id: extra", "repeat: { for: 5m, every: 1s }, id: extra"),
      "12:26 faults[1].repeat.every is not known here; keys: for",
    ],
    ["has a fraction", change("pick: 1", "pick: 1.5"), "12:84 faults[1].select.pick is 1.5; give a whole number"],
    ["picks none", change("pick: 1", "pick: 0%"), `12:84 faults[1].select.pick is "0%"; ${givePick}`],
    ["picks more than all", change("pick: 1", "pick: 101%"), `12:84 faults[1].select.pick is "101%"; ${givePick}`],
    ["picks by an unknown word", change("pick: 1", "pick: some"), `12:84 faults[1].select.pick is "some"; ${givePick}`],
    [
      "has a zone that is a number",
      change("notZone: $zone", "notZone: 1"),
      "12:71 faults[1].select.notZone is 1; give a string: put it in quotes",
    ],
    [
      "has a misspelled choice",
      change("every: 20ms", "via: ech"),
      '7:36 probes.writes.via is "ech"; did you mean each?',
    ],
    [
      "has always: false",
      change("longestOutage: 5s", "always: false"),
      "14:53 slos[0].always is false; give true, or leave it out",
    ],
    [
      "has a negative limit",
      change("recovery:", "limits: { zones: -1 }\nrecovery:"),
      "16:18 limits.zones is -1; give at least 0",
    ],
    ["has no probes at all", change(/probes:\n.*\n.*\n/, ""), "1:1 probes is missing; give a mapping"],
    ["has no baseline", change(/baseline:.*\n/, ""), "1:1 baseline is missing; give a mapping, such as { for: 3s }"],
    [
      "has no recovery",
      change(/recovery:.*\n/, ""),
      "1:1 recovery is missing; give a mapping, such as { timeout: 2m, stableFor: 5s }",
    ],
    [
      "has an SLO without an objective",
      change(", longestOutage: 5s", ""),
      `14:5 slos[0] is a mapping of name, probe; ${giveForm}`,
    ],
    [
      "has an SLO with two",
      change("longestOutage: 5s", "longestOutage: 5s, always: true"),
      `14:5 slos[0] is a mapping of name, probe, longestOutage, always; ${giveForm}`,
    ],
    [
      "has a latency without a figure",
      change("longestOutage: 5s", "latency: {}"),
      "14:54 slos[0].latency is an empty mapping; give at least one of p50, p99, p99.9, max",
    ],
  ]);
});

describe("a drill whose parts don't fit together", () => {
  table([
    [
      "names an unknown kind of fault",
      change("id: zone, kind: instance-terminate", "id: zone, kind: instance-terminat"),
      '11:23 faults[0].kind is "instance-terminat"; did you mean instance-terminate?',
    ],
    [
      "names an unknown kind of probe",
      change("kind: asg-capacity", "kind: http"),
      '8:19 probes.groups.kind is "http"; kinds of probe: etcd-quorum, etcd-write, etcd-members, etcd-consistency, asg-capacity',
    ],
    [
      "names a kind that every object has",
      change("kind: asg-capacity", "kind: toString"),
      '8:19 probes.groups.kind is "toString"; kinds of probe: etcd-quorum, etcd-write, etcd-members, etcd-consistency, asg-capacity',
    ],
    [
      "selects by what its kind doesn't take",
      change("role: etcd, zone", "leader: true, zone"),
      "11:53 faults[0].select.leader does not apply to instance-terminate; it selects by role, zone, notZone, tags, names, pick",
    ],
    [
      "selects for a kind that takes nothing",
      change("every: 20ms", "select: { role: etcd }"),
      "7:41 probes.writes.select.role does not apply to etcd-write; it selects nothing",
    ],
    [
      "selects by an unknown key",
      change("role: etcd, zone", "rolle: etcd, zone"),
      "11:53 faults[0].select.rolle is not known here; did you mean role?",
    ],
    [
      "judges by an unknown probe",
      change("probe: writes", "probe: write"),
      '14:37 slos[0].probe is "write"; did you mean writes?',
    ],
    [
      "aborts by a wall that has no name",
      change("recovery:", 'abort: [{ probe: "wall ", badFor: 60s }]\nrecovery:'),
      `16:18 abort[0].probe is "wall "; ${giveName}, or such a name after "wall ", for a wall of the environment`,
    ],
    [
      "aborts by an unknown probe",
      change("recovery:", "abort: [{ probe: x, badFor: 60s }]\nrecovery:"),
      '16:18 abort[0].probe is "x"; probes: writes, groups',
    ],
    [
      "starts after an unknown fault",
      change("at: 1s", "after: zones"),
      '12:51 faults[1].after is "zones"; did you mean zone?',
    ],
    [
      "starts after itself",
      change("at: 1s", "after: extra"),
      "12:51 faults[1].after forms a cycle, extra after extra; start one of them with at",
    ],
    [
      "has faults that wait for each other",
      change("at: 1s", "after: zone").replace("id: zone,", "id: zone, after: extra,"),
      "11:24 faults[0].after forms a cycle, zone after extra after zone; start one of them with at",
    ],
    [
      "counts from an unknown fault",
      change("recoversWithin: 5m", "recoversWithin: 5m, from: extr"),
      '15:72 slos[1].from is "extr"; did you mean extra?',
    ],
    [
      "counts from a fault without recoversWithin",
      change("longestOutage: 5s", "longestOutage: 5s, from: extra"),
      '14:70 slos[0].from is "extra"; it only works with recoversWithin or firesWithin',
    ],
    [
      "has a fault id twice",
      change("id: extra", "id: zone"),
      '12:11 faults[1].id is "zone", the same as faults[0].id; give another',
    ],
    [
      "fails by an unknown SLO",
      `${goodDrill}failsWhen: [{ sabotage: no-volume, slo: writes are bac }]\n`,
      '17:41 failsWhen[0].slo is "writes are bac"; did you mean writes are back?',
    ],
    [
      "fails by the undo of an unknown fault",
      `${goodDrill}failsWhen: [{ sabotage: no-volume, undo: zon }]\n`,
      '17:42 failsWhen[0].undo is "zon"; did you mean zone?',
    ],
    [
      "fails for no reason",
      `${goodDrill}failsWhen: [{ sabotage: no-volume }]\n`,
      "17:13 failsWhen[0] is a mapping of sabotage; give either slo or undo",
    ],
    [
      "has an SLO twice",
      change("name: groups are whole", "name: writes are back"),
      '15:13 slos[1].name is "writes are back", the same as slos[0].name; give another',
    ],
    [
      "ends before its SLO does",
      change("timeout: 10m", "timeout: 1m"),
      "15:62 slos[1].recoversWithin is 5m; give at most recovery.timeout, 1m, as the run ends then",
    ],
    [
      "asks for a history where none is recorded",
      change("longestOutage: 5s", "consistent: true"),
      "14:45 slos[0].consistent is about a history, and probe writes (etcd-write) records none; give a probe of kind etcd-consistency, or another form of SLO",
    ],
    [
      "wants a baseline longer than it waits",
      change("for: 3s", "for: 3s, within: 2s"),
      "9:18 baseline.for is 3s; give at most baseline.within, 2s",
    ],
  ]);
});

describe("a drill whose parameters are wrong", () => {
  table([
    [
      "uses one that is not declared",
      change("notZone: $zone", "notZone: $zon"),
      "12:71 faults[1].select.notZone is $zon, a parameter that this drill doesn't declare; did you mean zone?",
    ],
    [
      "uses one, and declares none",
      change(/parameters:\n.*\n/, "").replace("notZone: $zone", "role: x"),
      "9:71 faults[0].select.zone is $zone, a parameter that this drill doesn't declare; there are no parameters",
    ],
    [
      "declares one that is not used",
      change("parameters:", "parameters:\n  spare: { default: 1, description: nothing }"),
      "5:3 parameters.spare is not used; write $spare where it belongs, or remove it",
    ],
    [
      "declares one without a description",
      change(", description: the zone to lose", ""),
      "5:9 parameters.zone.description is missing; give a string",
    ],
    [
      "declares one without a default, and it is not set",
      change("default: any, ", ""),
      "5:3 parameters.zone has no value; give one with --set zone=…, or a default",
    ],
    [
      "has a default that is a list",
      change("default: any", "default: [a]"),
      [
        "5:3 parameters.zone has no value; give one with --set zone=…, or a default",
        "5:20 parameters.zone.default is a list of 1; give a string, a number, or true or false",
      ],
    ],
    [
      "is given an undeclared one",
      goodDrill,
      "4:1 --set zon is for a parameter that this drill doesn't declare; did you mean zone?",
      { zon: "x" },
    ],
    [
      "is given one that every object has",
      goodDrill,
      "4:1 --set constructor is for a parameter that this drill doesn't declare; parameters: zone",
      { constructor: "x" },
    ],
    [
      "is given an empty zone",
      goodDrill,
      [
        '11:71 faults[0].select.zone is "" (from $zone); give a non-empty string',
        '12:71 faults[1].select.notZone is "" (from $zone); give a non-empty string',
      ],
      { zone: "" },
    ],
    [
      "is given an invalid value",
      change("for: 3s", "for: $wait").replace(
        "parameters:",
        "parameters:\n  wait: { default: 3s, description: how long }",
      ),
      "10:18 baseline.for is 5 (from $wait); its unit is missing; write 5ms, 5s or 5m",
      { wait: "5" },
    ],
  ]);

  it("accepts a parameter without a default once it is set", () => {
    assert.equal(load(change("default: any, ", ""), { zone: "b" }).faults[0]?.select?.zone, "b");
  });
});
