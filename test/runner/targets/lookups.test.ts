import assert from "node:assert/strict";
import html from "../../../reports/html.ts";
import junit from "../../../reports/junit.ts";
import markdown from "../../../reports/markdown.ts";
import text from "../../../reports/text.ts";
import { FakeAws } from "../faults/aws/fake-aws.ts";
import { sampleAws } from "../sample-platform.ts";
import { cut, drill } from "../three-members.ts";
import { asLab } from "../../open-policy.ts";

/** No probe watches the role, and the service never fails. */
const probes = { p: { kind: "ping" } };
const isolate = { ...cut, kind: "isolate" };
const byName = { ...cut, select: { names: ["db-1"] } };
const script = { id: "switch", kind: "script", for: 20_000 };

describe("a run that hits a candidate for a role", () => {
  for (const [how, fault] of Object.entries({ "by its role": cut, "by its name": byName, "by a script": script })) {
    it(`goes on until the old holder has stepped down, if it was hit ${how}`, async () => {
      const { run, text } = await drill({ 9_000: "yyn", 40_000: "nyn" }, [fault], { probes });
      assert.match(text, /^Held.*db-1 and db-2 each acted as the primary for about 3[01] s.*db-2 became the primary/s);
      assert.ok(run.run.endMs - run.run.startMs > 40_000);
    });

    it(`never holds if two holders stay, if it was hit ${how}`, async () => {
      const { text } = await drill({ 9_000: "yyn" }, [fault], { probes });
      assert.match(text, /^Inconclusive.*db-1 and db-2 hold the role primary at once/s);
    });
  }

  it("never holds if a script leaves two holders among the instances of aws.scope", async () => {
    const account = new FakeAws();
    for (const n of [1, 2, 3])
      Object.assign(account.instances.get(`i-${n}`)!, { name: `db-${n}`, tags: { team: "db" } });
    const { ec2, autoScaling, sts } = account.world();
    const more = {
      machines: undefined,
      aws: { ...sampleAws, scope: { tags: { team: "db" } } },
      roles: { db: { team: "db" } },
    };
    const calls = { byAction: new Map<string, number>(), mostInASecond: () => 0 };
    const options = { probes, more, clients: { ec2, autoScaling, sts, calls, onChange: () => {} } };
    assert.match(
      (await drill({ 9_000: "yyn" }, [script], options)).text,
      /^Inconclusive.*hold the role primary at once/s,
    );
    assert.equal((await drill({ 9_000: "nyn" }, [script], options)).value, "held");
  });

  it("never holds while another candidate is silent", async () => {
    const { text } = await drill({ 9_000: "ny-" }, [cut], { probes });
    assert.match(text, /^Inconclusive.*db-3 doesn't say whether it is the primary/s);
  });

  it("doesn't wait for one that is gone for good, but for its successor", async () => {
    const forGood = [{ ...cut, comesBack: false }];
    assert.equal((await drill({ 9_000: "-yn" }, forGood, { probes })).value, "held");
    assert.match((await drill({ 9_000: "-nn" }, forGood, { probes })).text, /nobody holds the role primary/);
  });

  it("says so if the role had several holders all along, and goes without it", async () => {
    const { text } = await drill({ [-1]: "yyy" }, [byName], { probes, more: asLab });
    assert.match(text, /^Held.*the recovery doesn't wait for one primary: 3 candidates hold/s);
  });
});

describe("a failover drill", () => {
  it("names both holders, also if the role comes back", async () => {
    const { text, run } = await drill({ 9_000: "nyn", 21_000: "ynn" }, [isolate], { probes });
    assert.match(text, /^Held.*db-2 became the primary .*; later, db-1 took the role back/s);
    const { min, max } = run.failovers![0]!.at!;
    assert.ok(min <= 9_000 + run.run.startMs && 9_000 + run.run.startMs <= max);
  });

  it("waits for a preferred member to take its role back, for as long as the lookup says", async () => {
    assert.match(
      (await drill({ 9_000: "nyn", 33_000: "ynn" }, [isolate])).text,
      /^Held.*db-2 became the primary .*; later, db-1 took the role back/s,
    );
    const primary = { among: { role: "db" }, url: "http://{address}/", failbackWithin: "40s" };
    const late = await drill({ 9_000: "nyn", 55_000: "yyn" }, [isolate], { more: { roleLookups: { primary } } });
    assert.equal(late.value, "broken");
  });

  it("proves nothing if the role keeps moving", async () => {
    const turns = Array.from({ length: 300 }, (_, n) => [9_000 + 700 * n, ["nyn", "nny", "ynn"][n % 3]!] as const);
    const { value } = await drill(Object.fromEntries(turns), [isolate], { probes, stableFor: 10_000 });
    assert.equal(value, "inconclusive");
  });

  it("proves nothing if the role never moves", async () => {
    for (const fault of [isolate, { ...isolate, peers: { role: "db" } }, { ...cut, failover: "required" as const }])
      assert.match(
        (await drill({}, [fault])).text,
        /^Inconclusive: No failover.*nobody else was seen to take over from db-1 as the primary/s,
      );
  });

  it("proves nothing if the role only moves after the undo", async () => {
    const { text } = await drill({ 20_000: "nnn", 30_000: "nyn" }, [isolate]);
    assert.match(text, /^Inconclusive: No failover.*db-2 became the primary after 29 s/s);
  });

  it("needs a failover for each of its faults", async () => {
    const twice = [isolate, { ...isolate, id: "again", at: 30_000 }];
    assert.match(
      (await drill({ 9_000: "nyn" }, twice)).text,
      /^Inconclusive: No failover.*nobody else was seen to take over from db-2/s,
    );
    assert.match(
      (await drill({ 35_000: "nyn" }, twice)).text,
      /^Inconclusive: No failover.*nobody else was seen to take over from db-1/s,
    );
  });

  it("may leave the role where it is if it says so, or only cuts one link", async () => {
    for (const more of [{ failover: "optional" as const }, { peers: { names: ["db-2"] } }])
      assert.match((await drill({}, [{ ...isolate, ...more }])).text, /^Held.*Not tested: a failover/s);
  });

  it("can't rule out two primaries if it only silenced the agent that answers the lookup", async () => {
    const [answers, pause] = [{ 2_000: "-nn", 9_000: "-yn", 22_000: "nyn" }, [{ ...cut, kind: "pause-agent" }]];
    const service = { api: { kind: "ping" } };
    assert.match((await drill(answers, pause, { probes: service })).text, /^Inconclusive.*only the agent/s);
    assert.equal((await drill(answers, pause, { probes: service, failsAtOnce: true })).value, "held");
  });
});

describe("a health check of the environment", () => {
  it("keeps the run going until the member has rejoined, and is named in the headline", async () => {
    const { text, notChecked } = await drill({}, [byName], { probes, health: { 2_000: "nyy", 40_000: "yyy" } });
    assert.match(text, /everything had recovered at most 4\d s after the fault/);
    assert.doesNotMatch(notChecked!, /the health of/);
  });

  it("rules out held if any member stays unhealthy, even one that wasn't hit", async () => {
    const { text } = await drill({}, [byName], { probes, health: { 2_000: "yyn" } });
    assert.match(text, /^Inconclusive.*db-3 fails health check db/s);
  });

  it("overrules a port that only a leader opens, unless it asks another service of the machine", async () => {
    const [kill, health] = [[{ ...byName, kind: "demote" }], {}];
    assert.match((await drill({}, kill, { probes })).text, /^Inconclusive.*nothing listens on port 2888/s);
    assert.equal((await drill({}, kill, { probes, health })).value, "held");
    const more = { healthChecks: { web: { among: { role: "db" }, url: "http://{address}/" } } };
    assert.equal((await drill({}, kill, { probes, health, more })).value, "inconclusive");
    const { notChecked } = await drill({}, [{ ...byName, kind: "pause-agent" }], { probes, health, more });
    assert.match(notChecked!, /the health of db-1/);
  });

  it("is asked for below the headline of every format, if there is none", async () => {
    const { run, unchecked } = await drill({}, [byName], { probes });
    assert.deepEqual(unchecked, [
      { code: "health", key: "healthChecks", names: ["db-1"] },
      { code: "reach", names: ["db-1"] },
    ]);
    for (const format of [text, markdown, html, junit])
      assert.match(format.render(run), /the health of db-1 .{1,2}add healthChecks/);
    assert.equal(
      (await drill({}, [script])).notChecked,
      "Not tested: which targets the command switch hit (add hits to the command).",
    );
  });
});
