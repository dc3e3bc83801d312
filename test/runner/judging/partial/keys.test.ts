import assert from "node:assert/strict";
import { z } from "zod";
import { seeded } from "../../../../runner/core/rng.ts";
import type { JudgedRun } from "../../../../runner/judging/index.ts";
import { defineWritesProbe, numberOfWrite, type Probe } from "../../../../runner/kinds/index.ts";
import { repeatedKeys, valueOfWindow, type Sender } from "../../../../runner/platform/index.ts";
import type { Scenario, Slo } from "../../../../scenarios/schema.ts";
import { judge } from "../../../judged.ts";
import { contradictionsIn } from "../../../reports/invariants.ts";
import { worldFor } from "../../../world.ts";
import { runDrill, Service, serviceKinds } from "../../engine.ts";
import { outagesOf } from "./scene.ts";
import { verdictText } from "../../../verdict-text.ts";

interface Asked {
  /** The time since the fault began; negative before that. */
  readonly atMs: number;
  /** Uniform between 0 and 1: one is the same for every request of a key, the other is new each time. */
  readonly key: number;
  readonly chance: number;
  readonly isRead: boolean;
}

interface Setup {
  fails(request: Asked): boolean;
  /** What becomes of a write that fails; `reads` is a probe like `http` instead. */
  readonly mode?: "stored" | "refused" | "reads";
  readonly follows?: false;
  readonly slos?: readonly Partial<Slo>[];
  readonly faultMs?: number;
  readonly drill?: Partial<Scenario>;
  readonly seed?: number;
}

/** Runs a drill at 10 requests a second against a sharded store, which books a write each time that it gets it. */
async function play({ fails, mode = "stored", follows, slos, faultMs = 40_000, drill, seed = 3 }: Setup) {
  const service = new Service();
  const { faults, probes } = serviceKinds(service);
  const [keyRng, rng] = [seeded(seed), seeded(seed + 1)];
  const keys = Array.from({ length: 5_000 }, () => keyRng.next());
  const rows: string[] = [];
  const requestsMs: number[] = [];
  let faultAtMs = Infinity;
  const isBad = (n: number, nowMs: number, isRead: boolean): boolean => {
    requestsMs.push(nowMs);
    return fails({ atMs: nowMs - faultAtMs, key: keys[n]!, chance: rng.next(), isRead });
  };
  const stop: (typeof faults)[string] = {
    ...faults["stop"]!,
    inject: (settings, context) => ((faultAtMs = context.clock.now()), faults["stop"]!.inject(settings, context)),
  };
  const writes = defineWritesProbe({
    summary: "",
    example: {},
    schema: z.strictObject({}),
    leaves: () => "",
    connect: async (_spec, { clock }) => ({
      reads: "one",
      seesDuplicates: true,
      async write(id) {
        const hasFailed = isBad(numberOfWrite(id), clock.now(), false);
        if (!hasFailed || mode === "stored") rows.push(id);
        await clock.sleep(5);
        if (!hasFailed) return { outcome: "acknowledged" };
        return { outcome: mode === "refused" ? "refused" : "unanswered", why: "503" };
      },
      async readBack([id]) {
        if (isBad(numberOfWrite(id!), clock.now(), true)) throw new Error("503");
        return rows.filter((row) => row === id);
      },
      close: async () => {},
    }),
  });
  const masked: Probe = {
    ...(writes as Probe),
    open: (spec, context) => (writes as Probe).open(spec, { ...context, world: worldFor({}) }),
  };
  const reads: Probe = {
    ...probes["ping"]!,
    traits: {
      wording: { failed: "requests failed", still: "requests were still failing", fine: "no request failed" },
      countsRequests: true,
    },
    async open(_spec, { name, clock }) {
      const sender: Sender = {
        ...(follows !== false && { keys: repeatedKeys }),
        send(done, _isBehind, _sentTo, n, onKey) {
          onKey?.(async () => (isBad(n!, clock.now(), true) ? "failed" : "served"));
          const outcome = isBad(n!, clock.now(), true) ? "5xx" : "ok";
          return clock.schedule(clock.now() + 5, () => done(outcome));
        },
        close() {},
      };
      const requests = [{ name, sender, perSecond: 10, answerOf: valueOf }];
      return { streams: [], requests, close: async () => {} };
    },
  };
  const settings = mode === "reads" ? {} : writes.schema.parse({});
  const { entries } = await runDrill(
    service,
    {
      probes: { p: { kind: "http", every: 100, timeout: 1_000, ...settings } },
      baseline: { for: 2_000, within: 60_000 },
      faults: [{ id: "f", kind: "stop", at: 0, for: faultMs }],
      slos: (slos ?? [{ longestOutage: 5_000 }]).map((slo, n) => ({ name: `objective ${n}`, probe: "p", ...slo })),
      recovery: { timeout: 60_000, stableFor: 2_000, undoTimeout: 10_000 },
      undoEarly: false,
      ...drill,
    },
    { faults: { stop }, probes: { http: mode === "reads" ? reads : masked } },
  );
  const run = judge(entries);
  assert.deepEqual(contradictionsIn(run), []);
  const during = requestsMs.filter((ms) => ms >= faultAtMs && ms < faultAtMs + faultMs);
  return { run, rows, during, perSecond: during.length / (faultMs / 1_000) };
}

const valueOf = (window: Parameters<typeof valueOfWindow>[0]) => valueOfWindow(window, 0);
const shardDown =
  (share: number, forMs = 30_000) =>
  ({ atMs, key }: Asked): boolean =>
    atMs >= 0 && atMs < forMs && key < share;
const verdictsOf = ({ slos }: JudgedRun): string[] => slos.map(({ verdict }) => verdict);

function onlyOutage(run: JudgedRun, trueMs: number) {
  const [outage, ...others] = outagesOf(run);
  assert.deepEqual(others, []);
  const { min, max } = outage!.length;
  assert.ok(min <= trueMs && trueMs <= max, `${trueMs} ms is not between ${min} and ${max}`);
  return outage!;
}

describe("an outage of some keys", () => {
  for (const mode of ["stored", "refused", "reads"] as const) {
    const what = mode === "reads" ? "reads" : `writes that are ${mode} when they fail`;

    it(`is named by its share of the keys, for ${what}`, async () => {
      const { run } = await play({ mode, fails: shardDown(1 / 3) });
      assert.ok(onlyOutage(run, 30_000).length.min > 28_000);
      assert.match(verdictText(run.verdict), /only about a third of the keys were affected/);
    });

    it(`is found if one shard of 50 is down, for ${what}`, async () => {
      const { run } = await play({ mode, fails: shardDown(1 / 50) });
      const { end } = onlyOutage(run, 30_000);
      assert.equal(run.verdict.value, "broken");
      assert.match(verdictText(run.verdict), /only about \d% of the keys were affected/);
      if (mode !== "stored") assert.ok(end!.max - end!.min < 1_200);
    });

    it(`is not claimed if requests fail whatever their key, for ${what}`, async () => {
      const { run } = await play({ mode, fails: ({ atMs, chance }) => atMs >= 0 && atMs < 30_000 && chance < 1 / 3 });
      assert.equal(onlyOutage(run, 30_000).partial!.byKey, undefined);
    });
  }

  for (const mode of ["stored", "refused"] as const)
    it(`stores nothing twice, and stays within the planned rate, if failed writes are ${mode}`, async () => {
      const slos = [{ duplicates: 0 }, { lossless: true as const }, { availability: 0.5 }];
      const { run, rows, during } = await play({ mode, slos, fails: shardDown(1 / 3) });
      assert.equal(new Set(rows).size, rows.length);
      assert.deepEqual(verdictsOf(run), ["held", "held", "held"]);
      assert.ok(during.length > 450 && during.slice(20).every((ms, n) => ms - during[n]! >= 1_000));
    });

  it("counts no follow-up as a request", async () => {
    const { run } = await play({ mode: "refused", fails: shardDown(1 / 3) });
    const { failed, of } = onlyOutage(run, 30_000).partial!;
    assert.ok(of <= 300 && failed < 120, `${failed} of ${of}`);
  });

  it("keeps the rate of reads, and an error bar that holds their availability without follow-ups", async () => {
    const setup = { mode: "reads", slos: [{ availability: 0.5 }], fails: shardDown(1 / 3) } as const;
    const [followed, plain] = [await play(setup), await play({ ...setup, follows: false })];
    const [own, truth] = [followed, plain].map(({ run }) => run.slos[0]!.measure);
    assert.ok(own?.code === "share" && truth?.code === "share");
    assert.equal(followed.perSecond, plain.perSecond);
    assert.equal(own.unknown, truth.unknown);
    assert.ok(own.share.min <= truth.share.max && truth.share.min <= own.share.max, JSON.stringify([own, truth]));
    assert.ok(own.share.max - own.share.min < 0.05);
  });

  it("sends no follow-up while nobody is served", async () => {
    const { during } = await play({ mode: "refused", fails: shardDown(1, 40_000) });
    // The self-test's reads come in the same instant as the fault.
    assert.equal(during.filter((ms) => ms > during[0]!).length, 399);
  });

  it("keeps the run waiting until the keys are served", async () => {
    const { run } = await play({ mode: "refused", faultMs: 15_000, fails: shardDown(1 / 50, 45_000) });
    assert.ok(onlyOutage(run, 45_000).end!.min > 44_000);
  });

  it("undoes the fault early", async () => {
    const { run } = await play({ fails: shardDown(1 / 50), drill: { undoEarly: true } });
    assert.equal(run.verdict.value, "broken");
    assert.ok(run.faults[0]!.lastedMs! < 20_000);
  });

  it("is not claimed for one failed write while all reads fail", async () => {
    const { run } = await play({
      fails: ({ atMs, isRead }) => atMs >= 1_000 && atMs < (isRead ? 30_000 : 1_100),
    });
    assert.deepEqual([outagesOf(run), run.verdict.value], [[], "held"]);
  });

  it("is not claimed for isolated failures", async () => {
    const { run } = await play({ mode: "refused", fails: ({ atMs, chance }) => atMs >= 0 && chance < 0.005 });
    assert.deepEqual([outagesOf(run), run.verdict.value], [[], "held"]);
  });

  describe("that comes and goes, or moves from shard to shard", () => {
    const seeds = Array.from({ length: 5 }, (_, n) => 10 + 2 * n);
    async function verdicts(setup: Setup): Promise<string[]> {
      const all = new Set<string>();
      for (const seed of seeds) all.add((await play({ ...setup, seed })).run.verdict.value);
      return [...all];
    }
    const flapping = ({ atMs, key }: Asked): boolean =>
      atMs >= 0 && atMs < 32_000 && atMs % 6_000 < 2_000 && key < 1 / 3;
    /** Each of two shards is down for 4 s. */
    const inTurn = (pauseMs: number) => (request: Asked) =>
      shardDown(1 / 3, 4_000)(request) ||
      shardDown(1 / 3, 4_000)({ ...request, atMs: request.atMs - 4_000 - pauseMs, key: 1 - request.key });
    const slos = [{ longestOutage: 7_000 }];

    for (const mode of ["reads", "refused", "stored"] as const) {
      it(`is as long as one downtime of a flapping shard, for ${mode}`, async () => {
        assert.deepEqual(await verdicts({ mode, slos, fails: flapping }), ["held"]);
      });

      it(`is as long as one restart if shards restart with a pause between them, for ${mode}`, async () => {
        for (const seed of seeds) {
          const outages = outagesOf((await play({ mode, seed, fails: inTurn(5_000) })).run).filter(
            (one) => one.partial,
          );
          assert.equal(outages.length, 2);
          for (const { length, lengthMs } of outages) assert.ok(lengthMs <= 4_500 && length.max >= 4_000);
        }
      });

      it(`may be one restart or both if there is no pause, as other keys may have been down throughout, for ${mode}`, async () => {
        assert.deepEqual(await verdicts({ mode, slos, fails: inTurn(0) }), ["inconclusive"]);
      });

      it(`doesn't hide another shard that is down throughout, for ${mode}`, async () => {
        const fails = (one: Asked): boolean => flapping(one) || shardDown(0.1, 32_000)({ ...one, key: 1 - one.key });
        assert.deepEqual(await verdicts({ mode, slos, fails }), ["broken"]);
      });

      it(`doesn't hide failures that belong to no key, for ${mode}`, async () => {
        const fails = (one: Asked): boolean => flapping(one) || shardDown(0.1, 32_000)({ ...one, key: one.chance });
        assert.deepEqual(await verdicts({ mode, slos, fails }), ["broken"]);
      });
    }
  });

  describe("in a drill that tolerates a larger share of failures", () => {
    const slos = [{ longestOutage: 5_000 }, { availability: 0.7 }];

    for (const [what, forMs] of [
      ["for 15 s", 15_000],
      ["for good", Infinity],
    ] as const)
      it(`still counts if a shard is down ${what}`, async () => {
        const { run } = await play({ mode: "reads", slos, fails: shardDown(0.15, forMs) });
        assert.deepEqual(verdictsOf(run), ["broken", "held"]);
      });

    it("is tolerated if the service rejects those keys without the fault too", async () => {
      const { run } = await play({ mode: "refused", slos, fails: ({ key }) => key < 1 / 50 });
      assert.equal(run.verdict.value, "held");
    });
  });
});
