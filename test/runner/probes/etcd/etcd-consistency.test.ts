import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { checkEtcd } from "../../../../runner/consistency/etcd/check.ts";
import { readHistory } from "../../../../runner/consistency/read-history.ts";
import { noLimit } from "../../../../runner/consistency/budget.ts";
import etcdConsistency from "../../../../runner/probes/etcd/etcd-consistency/etcd-consistency.ts";
import { SampleEtcd } from "./sample-etcd.ts";
import { simulatedClock } from "../../simulated-clock.ts";
import { askOnce, sampleContext } from "../aws/sample-fleet.ts";
import { scratchFolder } from "../../scratch.ts";

describe("etcd-consistency", () => {
  const spec = { kind: "etcd-consistency", clients: 4, keys: 3, rate: 40 };

  async function setUp() {
    const folder = scratchFolder();
    const clock = simulatedClock();
    const etcd = new SampleEtcd(3, clock);
    const context = sampleContext(clock, { fleet: etcd.fleet, timeoutMs: 1000, folder });
    const probe = await clock.until(etcdConsistency.open(spec, context));
    return { clock, etcd, context, probe, folder };
  }

  it("records a full history next to the journal, which is judged as held, and removes its keys", async () => {
    const { clock, etcd, context, probe, folder } = await setUp();
    assert.deepEqual(context.lefts, [{ record: { prefix: "drills/run-1/mine/" }, cleaned: false }]);
    await clock.advance(5_000);
    assert.equal((await askOnce(probe, clock)).value, "good");
    await clock.until(probe.close());
    const path = join(folder, "etcd-history.ndjson");
    const text = readFileSync(path, "utf8");
    assert.deepEqual(context.files, [
      {
        file: "etcd-history.ndjson",
        lines: text.trimEnd().split("\n").length,
        sha256: createHash("sha256").update(text).digest("hex"),
      },
    ]);
    assert.deepEqual(etcd.deleted, ["drills/run-1/mine/"]);
    assert.equal(context.lefts[0]!.cleaned, true);
    const read = await readHistory(path, "auto", noLimit);
    assert.ok(read.kind === "etcd");
    for (const { check, verdict, basis } of checkEtcd(read.history, noLimit))
      assert.equal(verdict, "held", `${check}: ${basis.code}`);
  });

  it("is bad while nothing is answered, and good again afterwards", async () => {
    const { clock, etcd, probe } = await setUp();
    await clock.advance(1_000);
    for (const mood of etcd.moods) mood.answers = "deaf";
    await askOnce(probe, clock);
    await clock.advance(3_000);
    assert.deepEqual(await askOnce(probe, clock), { value: "bad", why: "no answer", tookMs: 0 });
    etcd.moods[0]!.answers = "well";
    await clock.advance(3_000);
    assert.equal((await askOnce(probe, clock)).value, "good");
    await clock.until(probe.close());
  });

  it("refuses to start when no member answers", async () => {
    const clock = simulatedClock();
    const etcd = new SampleEtcd(3, clock);
    for (const mood of etcd.moods) mood.answers = "refused";
    await assert.rejects(
      clock.until(etcdConsistency.open(spec, sampleContext(clock, { fleet: etcd.fleet, folder: scratchFolder() }))),
      /^ExpectedError: .*could not read from any member: connection refused/,
    );
  });

  it("refuses a second history in one run", async () => {
    const { clock, context, probe } = await setUp();
    await assert.rejects(
      clock.until(etcdConsistency.open(spec, context)),
      /a drill can only have one etcd-consistency probe/,
    );
    await clock.until(probe.close());
  });
});
