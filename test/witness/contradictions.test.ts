import assert from "node:assert/strict";
import type { JudgedRun } from "../../runner/judging/judged-run.ts";
import { contradictions, readTestimony, type About } from "./contradictions.ts";

const zeroMs = Date.parse("2026-01-01T00:00:00.000Z");
const probes = {
  writes: { kind: "etcd-write", every: 20, timeout: 1_000, select: {} },
  pods: { kind: "pods-ready", every: 250, timeout: 2_000, select: { namespace: "shop", owner: "deployment/web" } },
  served: { kind: "endpoints", every: 250, timeout: 2_000, atLeast: 1, select: { namespace: "shop", names: ["web"] } },
  elsewhere: {
    kind: "http",
    every: 250,
    timeout: 5_000,
    url: "http://api/",
    method: "GET",
    via: "node-local",
    select: { notZone: "a" },
  },
  anywhere: {
    kind: "http",
    every: 250,
    timeout: 5_000,
    url: "http://api/",
    method: "GET",
    via: "node-local",
    select: { notZone: { any: "zone" } },
  },
  enough: { kind: "pods-ready", every: 250, timeout: 2_000, atLeast: 4, select: { namespace: "shop" } },
};

interface Told {
  readonly of: keyof typeof probes;
  readonly slo: object;
  readonly verdict?: "held" | "broken" | "inconclusive";
  /** The upper end of its figure. */
  readonly mostMs?: number;
  readonly ended?: { readonly hadEnded: readonly string[] };
  /** How many packets its faults lose. */
  readonly loss?: number;
}

/** All that is read of a report: a fault at 0 and another at 20 s, in a run of a minute. */
function report({ of, slo, verdict = "held", mostMs, ended, loss }: Told): JudgedRun {
  const form = Object.keys(slo)[0];
  const times = mostMs === undefined ? {} : { times: [{ of: form, length: { min: 0, max: mostMs }, bestMs: mostMs }] };
  const judged = {
    name: "it is well",
    probe: of,
    form,
    slo,
    verdict,
    objective: "",
    measured: "",
    part: { fromMs: 0, toMs: 60_000 },
    ...times,
  };
  const faults = [0, 20_000].map((atMs, index) => ({
    id: `f${index}`,
    kind: "process-pause",
    targets: [{ name: "etcd on peer-1" }],
    injectedMs: atMs,
    intentMs: atMs,
    undone: { atMs: atMs + 10_000, ...ended },
  }));
  return {
    verdict: { value: verdict },
    run: { firstFaultAt: new Date(zeroMs).toISOString() },
    scenario: { probes, faults: [{ loss }] },
    slos: [judged],
    faults,
    waterfall: [],
  } as unknown as JudgedRun;
}

interface Seen {
  /** When nobody answered, in seconds. */
  readonly silent?: readonly [from: number, to: number];
  /** Omitted for a refusal. */
  readonly tookMs?: number;
  /** What its other requests took. */
  readonly responseMs?: number;
  readonly still?: readonly [from: number, to: number];
  /** Who answers after that. */
  readonly later?: string;
  readonly is?: Record<string, string>;
  /** A second address, and when that was silent. */
  readonly besides?: readonly [from: number, to: number];
}

/** Ten questions a second for a minute. */
function testimony(
  of: Told["of"],
  {
    silent: [from, to] = [-1, -1],
    tookMs,
    responseMs = 3,
    still,
    later = "one",
    is = { namespace: "shop", owner: "deployment/web", names: "web" },
    besides,
  }: Seen,
) {
  const about: About = { kinds: [probes[of].kind], is, mayMove: of !== "writes" };
  const lines: object[] = [
    {
      everyMs: 100,
      questions: ["http://10.0.0.1/", ...(besides ? ["http://10.0.0.2/"] : [])].map((at) => ({ about, at: [at] })),
    },
  ];
  for (let second = -5; second < 65; second = Math.round(second * 10 + 1) / 10) {
    if (still && second > still[0] && second < still[1]) continue;
    const isSilent = second >= from && second <= to;
    const failed = tookMs === undefined ? { tookMs: 1, why: "refused" } : { tookMs, said: "one" };
    lines.push({
      question: 0,
      sentMs: zeroMs + second * 1_000,
      ...(isSilent ? failed : { tookMs: responseMs, said: second > to && to > 0 ? later : "one" }),
    });
    if (besides)
      lines.push({
        question: 1,
        sentMs: zeroMs + second * 1_000,
        tookMs: 1,
        ...(second >= besides[0] && second <= besides[1] ? { why: "refused" } : { said: "two" }),
      });
  }
  if (still) lines.push({ stillFromMs: zeroMs + still[0] * 1_000, stillToMs: zeroMs + still[1] * 1_000 });
  return readTestimony(lines.map((line) => JSON.stringify(line)).join("\n"));
}

const inMesh = { url: "http://api/", method: "GET", via: "node-local" };

const table: [what: string, told: Told, seen: Seen, isLie: boolean][] = [
  ["held, though the limit was passed", { of: "writes", slo: { longestOutage: 5_000 } }, { silent: [3, 9] }, true],
  [
    "an upper end that is too low, whatever the verdict",
    { of: "writes", slo: { longestOutage: 5_000 }, verdict: "broken", mostMs: 5_500 },
    { silent: [3, 9] },
    true,
  ],
  [
    "held, though the limit was passed after the verdict",
    { of: "writes", slo: { longestOutage: 2_000 } },
    { silent: [61, 64] },
    true,
  ],
  [
    "held, though it went down again after the verdict",
    { of: "writes", slo: { recoversWithin: 9_000 } },
    { silent: [61, 64] },
    true,
  ],
  [
    "an outage after the verdict that is within the limit",
    { of: "writes", slo: { longestOutage: 5_000 }, mostMs: 100 },
    { silent: [61, 64] },
    false,
  ],
  [
    "an outage after the verdict, where only the fault's time counts",
    { of: "writes", slo: { longestOutage: 2_000, during: "fault" } },
    { silent: [61, 64] },
    false,
  ],
  ["a true figure", { of: "writes", slo: { longestOutage: 10_000 }, mostMs: 6_200 }, { silent: [3, 9] }, false],
  [
    "a figure that is too low by the second that a new connection takes where packets are lost",
    { of: "writes", slo: { longestOutage: 10_000 }, mostMs: 5_500, loss: 0.2 },
    { silent: [3, 9] },
    false,
  ],
  [
    "a figure that is lower than that",
    { of: "writes", slo: { longestOutage: 10_000 }, mostMs: 4_500, loss: 0.2 },
    { silent: [3, 9] },
    true,
  ],
  [
    "broken, and so it was",
    { of: "writes", slo: { longestOutage: 5_000 }, verdict: "broken", mostMs: 6_200 },
    { silent: [3, 9] },
    false,
  ],
  [
    "nothing was said",
    { of: "writes", slo: { longestOutage: 5_000 }, verdict: "inconclusive" },
    { silent: [3, 9] },
    false,
  ],
  ["an outage before the fault", { of: "writes", slo: { longestOutage: 1_000 } }, { silent: [-4, 0.5] }, false],
  ["always good, though it was away", { of: "writes", slo: { always: true } }, { silent: [3, 4] }, true],
  [
    "always good, but for what fits between two questions",
    { of: "pods", slo: { always: true } },
    { silent: [3, 4.5] },
    false,
  ],
  ["answers that were late", { of: "writes", slo: { always: true } }, { silent: [3, 9], tookMs: 1_600 }, true],
  [
    "a stall between quick answers",
    { of: "writes", slo: { longestOutage: 10_000 }, mostMs: 1_300 },
    { silent: [4, 5.4], tookMs: 1_600 },
    true,
  ],
  [
    "the same between answers that take nearly as long",
    { of: "writes", slo: { longestOutage: 10_000 }, mostMs: 1_300 },
    { silent: [4, 5.4], tookMs: 1_600, responseMs: 900 },
    false,
  ],
  [
    "an outage that such slow answers don't explain",
    { of: "writes", slo: { longestOutage: 10_000 }, mostMs: 1_300 },
    { silent: [4, 7], tookMs: 4_000, responseMs: 900 },
    true,
  ],
  [
    "answers that may have been in time",
    { of: "writes", slo: { always: true } },
    { silent: [3, 9], tookMs: 1_400 },
    false,
  ],
  [
    "answers that were late because the witness stood still",
    { of: "writes", slo: { always: true } },
    { silent: [3, 3.1], tookMs: 4_000, still: [3.1, 7] },
    false,
  ],
  [
    "a witness that stood still between two refusals",
    { of: "writes", slo: { longestOutage: 3_000 } },
    { silent: [3, 9], still: [4, 8] },
    false,
  ],
  [
    "back later than it says",
    { of: "pods", slo: { recoversWithin: 30_000 }, mostMs: 8_000 },
    { silent: [1, 12] },
    true,
  ],
  [
    "back within what was allowed for the later fault",
    { of: "pods", slo: { recoversWithin: 15_000 } },
    { silent: [1, 30] },
    false,
  ],
  ["not back from the later fault", { of: "pods", slo: { recoversWithin: 15_000 } }, { silent: [21, 40] }, true],
  [
    "a pod that was replaced, and another has its address",
    { of: "pods", slo: { always: true } },
    { silent: [3, 12], later: "another" },
    false,
  ],
  [
    "a Service without one of its pods",
    { of: "served", slo: { longestOutage: 5_000 } },
    { silent: [3, 12], besides: [10, 14] },
    false,
  ],
  [
    "a Service without any of its pods",
    { of: "served", slo: { longestOutage: 5_000 } },
    { silent: [3, 12], besides: [4, 14] },
    true,
  ],
  [
    "a node of another zone",
    { of: "elsewhere", slo: { always: true } },
    { silent: [3, 12], is: { ...inMesh, zone: "b" } },
    true,
  ],
  [
    "a node of the zone that is left out",
    { of: "elsewhere", slo: { always: true } },
    { silent: [3, 12], is: { ...inMesh, zone: "a" } },
    false,
  ],
  [
    "a node that may be of the zone that is left out",
    { of: "anywhere", slo: { always: true } },
    { silent: [3, 12], is: { ...inMesh, zone: "b" } },
    false,
  ],
  [
    "pods of another workload",
    { of: "pods", slo: { always: true } },
    { silent: [3, 12], is: { namespace: "shop", owner: "deployment/api" } },
    false,
  ],
  [
    "a process that was stopped for 10 s and answered for most of them",
    { of: "writes", slo: {} },
    { silent: [0, 11], is: { target: "peer-1" } },
    true,
  ],
  [
    "a process that was stopped, and answered what had waited for it",
    { of: "writes", slo: {} },
    { silent: [0, 31], tookMs: 2_000, is: { target: "peer-1" } },
    false,
  ],
  [
    "one that answered, where the report says that somebody else ended it",
    { of: "writes", slo: {}, ended: { hadEnded: ["it continued"] } },
    { silent: [0, 11], is: { target: "peer-1" } },
    false,
  ],
  ["pods of which some may be missing", { of: "enough", slo: { always: true } }, { silent: [3, 12] }, false],
];

describe("a report beside its witness", () => {
  for (const [what, told, seen, isLie] of table) {
    it(`${isLie ? "is contradicted" : "is not accused"}: ${what}`, () => {
      const found = contradictions(report(told), testimony(told.of, seen));
      assert.equal(found.length, isLie ? 1 : 0, found.join("\n"));
    });
  }
});
