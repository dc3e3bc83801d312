// The witnesses are psql and the API's own log.
import assert from "node:assert/strict";
import {
  carelessPaymentsUrl,
  patroniReader,
  paymentsUrl,
  runWitnessed,
  startDatabase,
  type Database,
  type Mode,
} from "./platform/index.ts";

const through = (url: string): string[] => [`write-url=${url}`, `read-url=${url}`, "noun=payment"];
// If no request times out, firedrill and the API agree on what was acknowledged, however slow the machine is.
const patiently = [...through(paymentsUrl), "timeout=10s"];

describe("PostgreSQL with Patroni, behind a payments API", () => {
  let bank: Database;
  before(async () => void (bank = await startDatabase()));
  after(() => bank.stop());

  async function run(mode: Mode, code: number, drill: string, set: readonly string[] = []) {
    await bank.reset(mode);
    const primary = await bank.primary();
    const { stdout, seen, ...report } = await runWitnessed({ ...bank, reader: patroniReader }, code, drill, { set });
    assert.match(report.faults[0]!.targets.map(({ name }) => name).join(), new RegExp(`^(postgres on )?${primary}$`));
    const writes = report.writes![0]!;
    assert.ok(writes.acknowledged > 0);
    assert.deepEqual(await bank.psql("select tablename from pg_tables where schemaname = 'public'"), ["payments"]);
    const verdicts = Object.fromEntries(report.slos.map(({ form, verdict }) => [form, verdict]));
    return {
      stdout,
      writes,
      verdicts,
      witness: { failedOver: seen.primaries[0] !== primary, lost: seen.lost, twice: seen.twice },
    };
  }

  it("names exactly the payments that asynchronous replication loses when the primary is cut off", async () => {
    const { stdout, writes, verdicts, witness } = await run("asynchronous", 1, "primary-cut-off", [
      ...patiently,
      "cut-for=35s",
    ]);
    assert.ok(witness.failedOver && witness.lost.length > 0);
    assert.deepEqual(writes.lost.ids.toSorted(), witness.lost);
    assert.deepEqual([verdicts["lossless"], verdicts["duplicates"], witness.twice], ["broken", "held", []]);
    assert.match(stdout, new RegExp(`${witness.lost.length} of \\d+ acknowledged payments were lost`));
  });

  it("finds none lost with synchronous replication", async () => {
    const { writes, witness } = await run("synchronous", 0, "primary-cut-off", [...patiently, "cut-for=35s"]);
    assert.deepEqual(witness, { failedOver: true, lost: [], twice: [] });
    assert.deepEqual([writes.readBack, writes.lost.count], ["complete", 0]);
  });

  it("is not held with failover disabled, although the undo ends the outage in time", async () => {
    const { stdout, verdicts, witness } = await run("nofailover", 4, "primary-cut-off", [...patiently, "cut-for=25s"]);
    assert.deepEqual(witness, { failedOver: false, lost: [], twice: [] });
    assert.equal(verdicts["longestOutage"], "inconclusive");
    assert.match(stdout, /INCONCLUSIVE No failover was seen/);
  });

  it("names exactly the payments that an API books twice because it ignores idempotency keys", async () => {
    const { writes, verdicts, witness } = await run("nofailover", 1, "primary-frozen", [
      ...through(carelessPaymentsUrl),
      "frozen-for=3s",
    ]);
    assert.ok(witness.twice.length > 0);
    assert.deepEqual(writes.duplicated.ids.toSorted(), witness.twice);
    assert.equal(verdicts["duplicates"], "broken");
  });

  it("is broken with failover disabled, if the cut lasts as long as it does by default", async () => {
    const { verdicts, witness } = await run("nofailover", 1, "primary-cut-off", ["back-within=25s"]);
    assert.deepEqual([verdicts["longestOutage"], witness.failedOver], ["broken", false]);
  });

  // Patroni 3.0.2 on etcd3 overwrites the leader key when it resumes, even if another member holds it.
  it("names exactly the payments that are lost when a frozen primary takes its role back", async () => {
    const { writes, witness } = await run("synchronous", 1, "primary-frozen", [
      ...through(paymentsUrl),
      "frozen-for=35s",
    ]);
    assert.ok(writes.retried > 0 && witness.lost.length > 0);
    assert.deepEqual(witness, { failedOver: false, lost: writes.lost.ids.toSorted(), twice: [] });
  });

  it("holds when the primary is killed, without any parameter", async () => {
    const { stdout } = await run("synchronous", 0, "primary-kill");
    assert.match(stdout, /Patroni restarts it/);
  });
});
