import assert from "node:assert/strict";
import { judge } from "../../judged.ts";
import type { RawObservation } from "../../../runner/journal/index.ts";
import { answers, faultAtMs, JournalBuilder } from "../journal-builder.ts";
import { endMs, started } from "./one-outage.ts";

describe("a judged run", () => {
  it("counts all times from the first fault", () => {
    const { run, phases, faults } = judge(started().fault(1_000, "extra").end(2_000, endMs).entries);
    assert.equal(run.firstFaultAt, new Date(Date.parse(run.startedAt) + faultAtMs).toISOString());
    assert.deepEqual([run.startMs, run.endMs], [-faultAtMs, endMs + 5]);
    assert.deepEqual(
      phases.map(({ phase, fromMs, toMs }) => [phase, fromMs, toMs]),
      [
        ["baseline", -5_900, -10],
        ["inject", -10, 2_000],
        ["recover", 2_000, endMs],
        ["done", endMs, endMs + 5],
      ],
    );
    assert.deepEqual(
      faults.map(({ id, intentMs, injectedMs }) => [id, intentMs, injectedMs]),
      [
        ["zone", 0, 8],
        ["extra", 1_000, 1_008],
      ],
    );
  });

  it("has a lane per stream, with equal neighbours merged, and its outages and reasons", () => {
    const { probes } = judge(started().end(1_000, endMs).entries);
    const [stream] = probes.find(({ name }) => name === "writes")!.streams;
    assert.deepEqual(
      stream?.segments.map(({ fromMs, toMs, value }) => [fromMs, Math.round(toMs), value]),
      [
        [-5_800, 100, "good"],
        [100, 1_340, "bad"],
        [1_340, endMs - 18, "good"],
      ],
    );
    assert.deepEqual([stream.good, stream.bad, stream.unknown], [728, 62, 0]);
    assert.deepEqual(stream.reasons, [{ why: "connection refused", count: 62 }]);
    assert.equal(stream.outages.length, 1);
    assert.deepEqual(
      stream.latency.map(({ max }) => max),
      Array(stream.latency.length).fill(2),
    );
  });

  it("leaves a gap in a lane where no checks were sent", () => {
    const journal = new JournalBuilder()
      .fault(0, "zone")
      .observe("writes", [...answers(-1_000, 1_000), ...answers(3_000, 4_000)]);
    const [stream] = judge(journal.end(1_000, 4_000).entries).probes.find(({ name }) => name === "writes")!.streams;
    assert.deepEqual(
      stream?.segments.map(({ fromMs, toMs }) => [fromMs, Math.round(toMs)]),
      [
        [-1_000, 982],
        [3_000, 3_982],
      ],
    );
  });

  it("keeps its lanes small however much a probe flaps", () => {
    const flapping = answers(0, 60_000).map(
      ([start, end], index) => [start, end, index % 3 === 0 ? "b" : "g"] as [number, number, "b" | "g"],
    );
    const journal = new JournalBuilder().fault(0, "zone").observe("writes", flapping).end(1_000, 60_000);
    const [stream] = judge(journal.entries).probes.find(({ name }) => name === "writes")!.streams;
    assert.ok(stream!.segments.length <= 700, `${stream?.segments.length} segments`);
    assert.ok(stream!.segments.some(({ value }) => value === "bad"));
  });

  it("shows the leaders and the instances' lifetimes", () => {
    const journal = started()
      .milestone({
        facet: "leader",
        subject: "cluster",
        state: "peer-1",
        detail: { term: 3 },
        notYet: null,
        seen: -5_000,
        source: "etcd",
      })
      .milestone({ facet: "leader", subject: "cluster", state: "none", notYet: 0, seen: 100, source: "etcd" })
      .milestone({
        facet: "leader",
        subject: "cluster",
        state: "peer-2",
        detail: { term: 4 },
        notYet: 1_200,
        seen: 1_300,
        source: "etcd",
      });
    for (const [state, id, seen] of [
      ["running", "i-1", -5_500],
      ["terminated", "i-1", 500],
      ["pending", "i-2", 2_000],
      ["running", "i-2", 3_000],
    ] as const) {
      journal.milestone({
        facet: "instance",
        subject: "peer-1",
        state,
        detail: { id, zone: "eu-west-1b" },
        notYet: null,
        seen,
        source: "ec2",
      });
    }
    const { leader, lives, run } = judge(journal.end(1_000, endMs).entries);
    assert.deepEqual(leader, [
      { fromMs: -5_000, toMs: 100, leader: "peer-1", term: 3 },
      { fromMs: 100, toMs: 1_300, leader: null, term: 3 },
      { fromMs: 1_300, toMs: run.endMs, leader: "peer-2", term: 4 },
    ]);
    assert.equal(lives[0]?.zone, "eu-west-1b");
    assert.deepEqual(
      lives[0].segments.map(({ fromMs, toMs, state, instanceId }) => [fromMs, toMs, state, instanceId]),
      [
        [-5_500, 500, "running", "i-1"],
        [500, 2_000, "terminated", "i-1"],
        [2_000, 3_000, "pending", "i-2"],
        [3_000, run.endMs, "running", "i-2"],
      ],
    );
  });

  it("gives a lane to each of two overlapping instances of one name, and none to one that ended earlier", () => {
    const journal = started();
    for (const [state, id, zone, seen] of [
      ["running", "i-1", "eu-west-1a", -5_500],
      ["running", "i-2", "eu-west-1b", -5_500],
      ["terminated", "i-1", "eu-west-1a", 500],
      ["running", "i-3", "eu-west-1a", 3_000],
      ["terminated", "i-0", "eu-west-1a", -5_500],
    ] as const) {
      journal.milestone({
        facet: "instance",
        subject: "worker",
        state,
        detail: { id, zone },
        notYet: null,
        seen,
        source: "ec2",
      });
    }
    const { lives } = judge(journal.end(1_000, endMs).entries);
    assert.deepEqual(
      lives.map(({ name, zone, segments }) => [
        name,
        segments[0]?.instanceId,
        zone,
        segments.map(({ state }) => state),
      ]),
      [
        ["worker", "i-1", "eu-west-1a", ["running", "terminated"]],
        ["worker", "i-2", "eu-west-1b", ["running"]],
        ["worker", "i-3", "eu-west-1a", ["running"]],
      ],
    );
  });

  it("has notes on stop conditions, blind spots and the journal's own notes", () => {
    const journal = started().blind(2_000, 2_300).blind(2_010, 2_310).add(4_000, "note", { text: "ec2: throttled" });
    journal.add(5_000, "abort", { reason: "writes was bad for 60s" });
    const { notes } = judge(journal.end(1_000, endMs, "aborted", "writes was bad for 60s").entries);
    assert.deepEqual(
      notes.map(({ text }) => text),
      [
        "firedrill itself stalled and could not observe: once, for 310 ms",
        "ec2: throttled",
        "stop condition: writes was bad for 60s",
      ],
    );
  });

  it("derives the interval from the checks if the drill leaves it to the kind", () => {
    const probes = { writes: { kind: "etcd-write" } };
    const { probes: judged } = judge(started({ probes }).end(1_000, endMs).entries);
    assert.equal(judged[0]?.everyMs, 20);
  });

  it("is the same for the same journal", () => {
    const { entries } = started().end(1_000, endMs);
    assert.deepEqual(judge(entries), judge(structuredClone(entries)));
  });
});

describe("how a connection failed", () => {
  const failuresIn = (rows: readonly RawObservation[]) =>
    judge(new JournalBuilder().fault(0, "zone").observe("writes", rows).end(1_000, 10_000).entries)
      .probes.find(({ name }) => name === "writes")!
      .streams[0]!.segments.filter(({ value }) => value === "bad")
      .map(({ failure }) => failure);

  it("is what the probe recorded, whatever its reason says", () => {
    assert.deepEqual(
      failuresIn([
        [100, 110, "b", "went away", { failure: "closed" }],
        [120, 130, "b", "went quiet", { failure: "silent" }],
        [140, 150, "b", "UNAVAILABLE: the database refused, after a timeout"],
      ]),
      ["closed", "silent", undefined],
    );
  });

  it("follows from the kind of most failed requests in a window", () => {
    const window = (fromMs: number, why: string, failed: Record<string, number>): RawObservation => [
      fromMs,
      fromMs + 100,
      "b",
      why,
      {},
      {
        to: faultAtMs + fromMs + 100,
        ok: 0,
        failed,
        bad: [faultAtMs + fromMs, faultAtMs + fromMs + 50, faultAtMs + fromMs + 60, null, null, null],
      },
    ];
    assert.deepEqual(
      failuresIn([
        window(100, "reset", { reset: 3, timeout: 1 }),
        window(200, "timeout", { timeout: 2 }),
        window(300, "5xx", { "5xx": 2, refused: 1 }),
      ]),
      ["closed", "silent", undefined],
    );
  });
});
