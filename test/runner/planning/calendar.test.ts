import assert from "node:assert/strict";
import { parseEnvironment } from "../../../runner/environment/environment-file.ts";
import { createMask } from "../../../runner/core/mask.ts";
import { longestDrillMs, longestFaultMs, outsideHours, type Calendar } from "../../../runner/planning/calendar.ts";
import { timeZoneSchema } from "../../../scenarios/calendar.ts";
import { sampleEnvironment, samplePlatform } from "../sample-platform.ts";
import { faultOn, machinesOf } from "./sample-plan.ts";
import { sampleScenario } from "../sample-scenario.ts";

const minuteMs = 60_000;
const inOffice = { windows: [{ days: ["mon", "tue", "wed", "thu", "fri"], from: "09:00", to: "17:00" }] };
const atNight = { windows: [{ days: ["fri"], from: "22:00", to: "04:00" }] };
const wholeDay = { from: "00:00", to: "24:00" };
const always = { windows: [wholeDay] };
const hours = (...spans: string[]) => ({
  windows: spans.map((span) => ({ from: span.slice(0, 5), to: span.slice(6) })),
});
const sale = (from: string, to: string) => ({ blackouts: [{ from, to, why: "sale" }] });

const calendar = (overrides: object): Calendar => sampleEnvironment({ timeZone: "Europe/Berlin", ...overrides });
/** @param at in UTC */
const asked = (overrides: object, at: string, takesMinutes = 10): string[] =>
  outsideHours(calendar(overrides), { wallMs: Date.parse(at), takesMs: takesMinutes * minuteMs });

describe("the hours in which drills may run", () => {
  // Berlin is UTC+1 in winter and UTC+2 in summer; 2026-11-27 is a Friday.
  const open: [what: string, overrides: object, at: string, takesMinutes?: number][] = [
    ["always, where nothing is said", {}, "2026-11-27T03:00Z", 1_000_000],
    ["in the middle of the day", inOffice, "2026-11-27T11:00Z"],
    ["from the very minute on", inOffice, "2026-11-27T08:00Z"],
    ["up to the very minute", inOffice, "2026-11-27T15:50Z"],
    ["in summer, by summer time", inOffice, "2026-07-01T07:00Z"],
    ["over midnight", atNight, "2026-11-27T22:30Z", 180],
    ["in the morning of a night that began the day before", atNight, "2026-11-28T02:00Z"],
    ["from one window into the next", hours("08:00-12:00", "12:00-16:00"), "2026-11-27T10:55Z"],
    ["from one whole day into the next", always, "2026-11-27T22:30Z", 3_000],
    ["in the hour that comes twice, both times", hours("02:00-03:00"), "2026-10-25T00:00Z", 120],
    ["around the hour that is left out", hours("01:00-04:00"), "2026-03-29T00:00Z", 120],
    ["on days without blackout", sale("2026-11-28", "2026-11-29"), "2026-11-27T22:50Z"],
    ["after a blackout", sale("2026-11-26", "2026-11-26"), "2026-11-26T23:00Z"],
    ["at the minute at which a blackout ends", sale("2026-11-27T08:00", "2026-11-27T12:00"), "2026-11-27T11:00Z"],
  ];
  for (const [what, overrides, at, takesMinutes] of open) {
    it(`are open ${what}`, () => assert.deepEqual(asked(overrides, at, takesMinutes), []));
  }

  const closed: [what: string, overrides: object, at: string, says: RegExp, takesMinutes?: number][] = [
    [
      "before",
      inOffice,
      "2026-11-27T07:59Z",
      /^it is fri 2026-11-27 08:59 in Europe\/Berlin, but drills may only run mon tue wed thu fri 09:00-17:00; run it then$/,
    ],
    ["after", inOffice, "2026-11-27T16:00Z", /^it is fri 2026-11-27 17:00/],
    ["on another day", inOffice, "2026-11-28T11:00Z", /^it is sat 2026-11-28 12:00/],
    ["in summer, when it would be open in winter", inOffice, "2026-07-01T15:30Z", /^it is wed 2026-07-01 17:30/],
    [
      "when the recovery would end after them",
      inOffice,
      "2026-11-27T15:51Z",
      /^this may take until fri 2026-11-27 17:01 in Europe\/Berlin, but the hours in which drills may run \(.* 09:00-17:00\) end fri 2026-11-27 17:00; start it earlier, or shorten recovery\.timeout$/,
    ],
    [
      "when they would close in between",
      hours("08:00-12:00", "12:05-16:00"),
      "2026-11-27T10:55Z",
      /end fri 2026-11-27 12:00/,
      60,
    ],
    ["in the night before the night", atNight, "2026-11-27T02:00Z", /drills may only run fri 22:00-04:00/],
    ["at the end of the night", atNight, "2026-11-28T03:00Z", /^it is sat 2026-11-28 04:00/],
    ["in an hour that is left out", hours("02:00-03:00"), "2026-03-29T01:00Z", /^it is sun 2026-03-29 03:00/],
    ["after the hour that came twice", hours("02:00-03:00"), "2026-10-25T00:00Z", /end sun 2026-10-25 03:00/, 121],
    [
      "on a day of a blackout",
      { windows: [wholeDay], blackouts: [{ from: "2026-11-27", to: "2026-11-27", why: "sale" }] },
      "2026-11-27T22:59Z",
      /^it is fri 2026-11-27 23:59 in Europe\/Berlin, within the blackout from 2026-11-27 to 2026-11-27 \(sale\); run it when that is over$/,
      1,
    ],
    [
      "when the recovery would reach a blackout",
      sale("2026-11-28", "2026-11-29"),
      "2026-11-27T22:51Z",
      /^this may take until sat 2026-11-28 00:01 in Europe\/Berlin, into the blackout from 2026-11-28/,
    ],
    [
      "when a short blackout would come and go meanwhile",
      { blackouts: [{ from: "2026-11-27T12:00", to: "2026-11-27T12:01", why: "cut-off" }] },
      "2026-11-27T10:00Z",
      /into the blackout from 2026-11-27T12:00 to 2026-11-27T12:01 \(cut-off\)/,
      600,
    ],
    [
      "when the drill may take more than a week",
      always,
      "2026-11-27T11:00Z",
      /^this may take 8d, but windows and blackouts can only be checked for up to 7d; shorten/,
      8 * 24 * 60,
    ],
    ["when nobody knows what time it is", always, "soon", /could not be worked out/],
    ["when nobody knows how long it takes", always, "2026-11-27T11:00Z", /could not be worked out/, Number.NaN],
  ];
  for (const [what, overrides, at, says, takesMinutes] of closed) {
    it(`are closed ${what}`, () => {
      const reasons = asked(overrides, at, takesMinutes);
      assert.equal(reasons.length, 1);
      assert.match(reasons[0]!, says);
    });
  }

  it("are closed if the time is unknown", () => {
    assert.match(outsideHours(calendar(always), undefined).join(), /could not be worked out/);
    assert.match(
      outsideHours({ ...calendar(always), timeZone: undefined }, { wallMs: 0, takesMs: 0 }).join(),
      /could not be worked out/,
    );
  });

  it("are reported with every blackout that applies", () => {
    const blackouts = ["sale", "audit"].map((why) => ({ from: "2026-11-27", to: "2026-11-27", why }));
    assert.equal(asked({ windows: [{ days: ["mon"], ...wholeDay }], blackouts }, "2026-11-27T11:00Z").length, 3);
  });

  it("use IANA time zones or an offset", () => {
    for (const name of "UTC GMT Europe/Berlin US/Pacific Etc/GMT+5 EST5EDT CET Japan Eire PRC +05:30 -08:00".split(" "))
      assert.equal(timeZoneSchema.safeParse(name).success, true, name);
  });

  const wrong: [lines: string, says: RegExp][] = [
    [
      'windows: [{ from: "09:00", to: "17:00" }]',
      /x\.yaml:.* timeZone is missing; windows and blackouts need it: .*Europe\/Berlin/,
    ],
    ["blackouts: [{ from: 2026-12-24, to: 2026-12-26, why: holidays }]", /timeZone is missing/],
    ["timeZone: Europe/Atlantis", /timeZone is "Europe\/Atlantis"; give the name of a time zone/],
    ["timeZone: UTC+1", /timeZone is "UTC\+1"; give the name .* or an offset such as \+01:00/],
    ...["PST", "EST", "IST", "BST", "CEST", "est"].map((name): [string, RegExp] => [
      `timeZone: ${name}`,
      new RegExp(
        `timeZone is "${name}"; abbreviations are ambiguous; give the name of a time zone, such as Europe/Berlin`,
      ),
    ]),
    ["{ timeZone: UTC, windows: [] }", /windows is an empty list; give at least 1/],
    [
      '{ timeZone: UTC, windows: [{ from: "9:00", to: "17:00" }] }',
      /windows\[0\]\.from is "9:00"; give a time of day with two digits each, such as 09:00/,
    ],
    ['{ timeZone: UTC, windows: [{ from: 0, to: "17:00" }] }', /windows\[0\]\.from is 0; give a time of day/],
    ['{ timeZone: UTC, windows: [{ from: "09:00", to: "24:30" }] }', /windows\[0\]\.to is "24:30"/],
    [
      '{ timeZone: UTC, windows: [{ from: "09:00", to: "09:00" }] }',
      /windows\[0\] is a mapping of from, to; give a from and a to that differ; a whole day is/,
    ],
    [
      '{ timeZone: UTC, windows: [{ days: [monday], from: "09:00", to: "17:00" }] }',
      /windows\[0\]\.days\[0\] is "monday"; .*mon/,
    ],
    [
      "{ timeZone: UTC, blackouts: [{ from: 2026-02-30, to: 2026-03-01, why: x }] }",
      /blackouts\[0\]\.from is "2026-02-30"; there is no such date/,
    ],
    [
      "{ timeZone: UTC, blackouts: [{ from: 24.12.2026, to: 2026-12-26, why: x }] }",
      /blackouts\[0\]\.from is "24\.12\.2026"; give a date such as 2026-12-24/,
    ],
    [
      "{ timeZone: UTC, blackouts: [{ from: 2026-12-26, to: 2026-12-24, why: x }] }",
      /give a to that is not before from/,
    ],
    ["{ timeZone: UTC, blackouts: [{ from: 2026-12-24, to: 2026-12-24 }] }", /blackouts\[0\]\.why is missing/],
  ];
  for (const [lines, says] of wrong) {
    it(`rejects ${lines}`, async () => {
      const text = lines.startsWith("{") ? lines.replace("{", "{ name: x,") : `name: x\n${lines}`;
      await assert.rejects(parseEnvironment(text, "x.yaml", { variables: {}, mask: createMask() }), { message: says });
    });
  }
});

describe("the longest that a drill may take", () => {
  const targets = machinesOf(samplePlatform(), 1, 2, 3);
  // The sample: 5 s for a baseline, 60 s for the recovery, and 1 s to see it last.
  const drills: [what: string, faults: object[], seconds: number][] = [
    ["a baseline and the recovery", [{ id: "a" }], 66],
    [
      "the last fault to start",
      [
        { id: "a", at: 9_000 },
        { id: "b", at: 2_000 },
      ],
      75,
    ],
    [
      "the last fault to end",
      [
        { id: "a", at: 9_000 },
        { id: "b", at: 2_000, for: 30_000 },
      ],
      98,
    ],
    [
      "faults that come after others",
      [
        { id: "c", after: "b", at: 1_000 },
        { id: "b", after: "a" },
        { id: "a", at: 3_000 },
      ],
      70,
    ],
    [
      "evictions that may be refused for a while",
      [
        { id: "a", waitsMs: 30_000 },
        { id: "b", after: "a" },
      ],
      96,
    ],
    ["a recovery between two targets of a rolling fault", [{ id: "a", rolling: true }], 186],
  ];
  for (const [what, faults, seconds] of drills) {
    it(`waits for ${what}`, () => {
      const plan = faults.map((fault) => faultOn(targets, fault));
      assert.equal(longestDrillMs(sampleScenario({ faults: faults as never }), plan), seconds * 1_000);
    });
  }

  it("from an injection on is that fault's duration plus the recovery", () => {
    const { recovery } = sampleScenario();
    assert.equal(longestFaultMs({}, faultOn(targets), recovery), 61_000);
    assert.equal(longestFaultMs({ for: 20_000 }, faultOn(targets, { waitsMs: 5_000 }), recovery), 86_000);
  });
});
