import assert from "node:assert/strict";
import page from "../../../../reports/html.ts";
import { environmentSchema } from "../../../../runner/environment/environment.ts";
import type { Target } from "../../../../runner/core/index.ts";
import type { AffectsContext } from "../../../../runner/kinds/index.ts";
import { loadKinds, needsOf } from "../../../../runner/kinds/kinds.ts";
import { cut, drill } from "../../three-members.ts";

describe("role-holders", () => {
  it("holds if the primary is silent while it is hit, and says what that leaves open", async () => {
    const { text, run } = await drill({ 2_000: "-nn", 9_000: "-yn", 22_000: "nyn" });
    assert.match(text, /^Held.*machine db-1 \(the primary\) was cut off for 20 s/s);
    assert.match(text, /whether db-1 acted as a second primary during the 2[01] s in which its role could not be read/);
    assert.deepEqual(
      run.roles![0]!.segments.map(({ holders, silent }) => `${holders.join()}/${silent.join()}`),
      ["db-1/", "/db-1", "db-2/db-1", "db-2/"],
    );
    assert.match(page.render(run), /primary: db-1 from .* db-2 \(no answer from db-1\) from/);
  });

  it("breaks on two holders, even for a second while the third is silent", async () => {
    const { text } = await drill({ 9_000: "yy-", 10_000: "nyn" });
    assert.match(text, /^Broken.*split brain.*db-1 and db-2 each acted as the primary/s);
  });

  it("doesn't take a clean handover between two answers for a split brain", async () => {
    for (const atMs of [9_000, 9_200, 9_400])
      assert.match((await drill({ [atMs]: "nyn" }, [cut], { latenciesMs: [5, 900, 5] })).text, /^Held/);
  });

  it("has the cluster read if its candidates are pods, so that during can follow one that is removed", async () => {
    const [kinds, probes] = [await loadKinds(), { p: { kind: "role-holders", role: "primary" } }];
    const kubernetes = { kubeconfig: "/etc/kubeconfig", context: "staging" };
    const reads = [{ namespace: "bank", owner: "cluster/db" }, { role: "db" }].map((among) => {
      const roleLookups = { primary: { among, url: "http://{address}:8008/" } };
      const environment = environmentSchema.parse({
        name: "here",
        kubernetes,
        roles: { db: { team: "db" } },
        roleLookups,
      });
      return needsOf({ probes }, kinds, environment).kubernetes;
    });
    assert.deepEqual(reads, [true, false]);
  });

  it("watches the process that holds the role, but no other process of its machine", async () => {
    const roleLookups = { primary: { among: { role: "db" }, url: "http://{address}:8008/" } };
    const environment = environmentSchema.parse({ name: "here", roles: { db: { team: "db" } }, roleLookups });
    const context = { inventory: { instances: [], groups: [] }, world: { environment } } as unknown as AffectsContext;
    const spec = { kind: "role-holders", role: "primary" };
    const affects = await (await loadKinds()).probes["role-holders"]!.affectedBy!(spec, context);
    const process: Target = { kind: "process", id: "db-1/postgres", name: "postgres on db-1", zone: "a", roles: [] };
    assert.deepEqual([affects({ ...process, holds: "primary" }), affects(process)], ["yes", "unknown"]);
  });

  it("never holds if the role is left without a holder", async () => {
    const { text, run } = await drill({ 2_000: "nnn" });
    assert.match(text, /^Inconclusive.*nobody holds the role primary/s);
    assert.match(run.run.outcomeReason, /ran out: probe p was still waiting \(nobody holds the role primary\)/);
  });

  it("waits for the old primary, which may come back as a second one", async () => {
    assert.match((await drill({ 2_000: "-yn", 40_000: "yyn", 45_000: "nyn" })).text, /^Broken/);
  });

  it("is inconclusive if a candidate that nothing hit can't be asked", async () => {
    assert.match(
      (await drill({ 4_000: "yn-", 18_000: "ynn" })).text,
      /^Inconclusive.*whether db-3 acted as a second primary/s,
    );
  });
});

describe("a fault on the holder of a role", () => {
  const twice = [cut, { ...cut, id: "again", at: 12_000 }];

  it("hits the one that took over after planning", async () => {
    assert.deepEqual((await drill({ 500: "nny" })).hit, ["db-3"]);
  });

  it("doesn't hit that one if the environment denies it", async () => {
    const { hit, text } = await drill({ 500: "nny" }, [cut], { more: { deny: { names: ["db-3"] } } });
    assert.deepEqual(hit, []);
    assert.match(text, /db-3.*denies/);
  });

  it("follows a failover, while the old holder is silent", async () => {
    const { text } = await drill({ 2_000: "-nn", 9_000: "-ny", 22_000: "nny" }, twice);
    assert.match(text, /^Held.*db-1 \(the primary\) was cut off.*db-3 \(the primary\) was cut off/s);
  });

  it("counts the next holder towards the limits", async () => {
    assert.match(
      (await drill({ 9_000: "nyn" }, twice, { more: { limits: { instances: 1 } } })).text,
      /limits\.instances/,
    );
  });

  it("stops the drill if nobody has taken over by the second fault", async () => {
    const { hit, text, exitCode } = await drill({ 2_000: "nnn" }, twice);
    assert.deepEqual([hit, exitCode], [["db-1"], 4]);
    assert.match(text, /^Inconclusive: The run was stopped .*^Cause: fault again: no candidate says that it holds/ms);
  });

  for (const [answers, reason] of [
    ["nnn", /no candidate says that it holds the role primary: db-1 says no \(n\), db-2 says no/],
    ["yyn", /2 candidates hold the role primary: db-1 says yes \(y\), db-2 says yes \(y\), db-3 says no/],
    ["yn-", /may hold the role primary too: .*db-3 can't be asked/],
  ] as const)
    it(`is refused if the candidates answer ${answers} at the injection`, async () => {
      const { hit, text, exitCode } = await drill({ 3_000: answers }, [{ ...cut, at: 5_000 }]);
      assert.deepEqual([hit, exitCode], [[], 3]);
      assert.match(text, reason);
    });
});
