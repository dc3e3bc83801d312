import assert from "node:assert/strict";
import * as fc from "fast-check";
import { exitCodes, mostSevere } from "../../../../runner/core/errors.ts";
import { mayBegin, roundsOf } from "../../../../runner/campaigns/gate/gate.ts";
import { calledForBy, checkPaths, parseShard, shardOf, taggedWith } from "../../../../runner/campaigns/gate/select.ts";
import { gateDrill } from "./sample-gate.ts";

describe("the exit code of a gate", () => {
  it("is the worst of all, as docs/reference/exit-codes.md orders them", async () => {
    const worstFirst = [6, 130, 1, 7, 5, 4, 3, 2, 0];
    assert.deepEqual(
      [...worstFirst].sort((a, b) => a - b),
      Object.values(exitCodes).sort((a, b) => a - b),
    );
    await fc.assert(
      fc.property(fc.array(fc.constantFrom(...worstFirst), { minLength: 1 }), (codes) => {
        assert.equal(
          mostSevere(codes),
          worstFirst.find((code) => codes.includes(code)),
        );
      }),
    );
  });

  it("treats a killed run as missing data", () => {
    assert.equal(mostSevere([0, 137]), 4);
    assert.equal(mostSevere([1, 137]), 1);
    assert.equal(mostSevere([]), 0);
  });
});

describe("the order of a gate", () => {
  const names = (...drills: ReturnType<typeof gateDrill>[]): string[] =>
    roundsOf(drills).map(({ drill, round }) => `${drill.id}${round}`);

  it("is round after round, as listed", () => {
    assert.deepEqual(names(gateDrill("a", { repeat: 2 }), gateDrill("b"), gateDrill("c", { repeat: 3 })), [
      "a1",
      "b1",
      "c1",
      "a2",
      "c2",
      "c3",
    ]);
  });

  it("puts a drill after its dependencies, and ignores those that aren't selected", () => {
    assert.deepEqual(
      names(gateDrill("a", { after: ["c", "gone"] }), gateDrill("b"), gateDrill("c", { after: ["b"] })),
      ["b1", "c1", "a1"],
    );
    assert.deepEqual(names(), []);
  });

  const may = (next: Parameters<typeof gateDrill>[1], running: Parameters<typeof gateDrill>[1], round = 1): boolean =>
    mayBegin({ drill: gateDrill("next", next), round: 1 }, [{ drill: gateDrill("running", running), round }]);

  it("runs drills in parallel only in different environments, and only if one asks for it", () => {
    assert.equal(mayBegin({ drill: gateDrill("a"), round: 1 }, []), true);
    assert.equal(may({}, {}), false);
    assert.equal(may({ environment: "x" }, {}), false);
    assert.equal(may({ environment: "x", beside: ["running"] }, {}), true);
    assert.equal(may({ environment: "x" }, { beside: ["next"] }), true);
    assert.equal(may({ beside: ["running"] }, {}), false);
  });

  it("holds a drill back while a dependency is running", () => {
    assert.equal(may({ environment: "x", beside: ["running"], after: ["running"] }, {}), false);
    assert.equal(may({ environment: "x", beside: ["running"], after: ["running"] }, {}, 2), true);
  });
});

describe("sharding", () => {
  it("puts every drill in exactly one shard, and related drills in the same one", async () => {
    const drills = fc
      .array(fc.record({ repeat: fc.integer({ min: 1, max: 9 }), after: fc.nat(20), tied: fc.boolean() }), {
        maxLength: 12,
      })
      .map((list) =>
        list.map(({ repeat, after, tied }, index) =>
          gateDrill(`d${index}`, { repeat, after: tied && after < index ? [`d${after}`] : [] }),
        ),
      );
    await fc.assert(
      fc.property(drills, fc.integer({ min: 1, max: 5 }), (all, of) => {
        const shards = Array.from({ length: of }, (_, index) => shardOf(all, { index: index + 1, of }));
        assert.deepEqual(
          shards
            .flat()
            .map(({ id }) => id)
            .sort(),
          all.map(({ id }) => id).sort(),
        );
        for (const shard of shards)
          for (const { after } of shard) for (const id of after) assert.ok(shard.some((drill) => drill.id === id));
        assert.deepEqual(shardOf(all, { index: 1, of }), shards[0]);
      }),
      { numRuns: 100 },
    );
  });

  it("gives shards of similar length", () => {
    const all = [5, 1, 1, 1, 1, 1].map((repeat, index) => gateDrill(`d${index}`, { repeat }));
    assert.deepEqual(
      [1, 2].map((index) => shardOf(all, { index, of: 2 }).map(({ id }) => id)),
      [["d0"], ["d1", "d2", "d3", "d4", "d5"]],
    );
  });

  it("is written as index/count", () => {
    assert.deepEqual(parseShard("2/4"), { index: 2, of: 4 });
    for (const text of ["5/4", "0/4", "2", "2/", "a/b", "2/4/6", "-1/4"])
      assert.throws(() => parseShard(text), /--shard is ".*"; give the shard and the total, such as 2\/4/);
  });
});

describe("a gate's selection of drills", () => {
  const etcd = gateDrill("leader", { tags: ["etcd", "quick"], slos: [{ file: "drills/leader.yaml", line: 9 }] });
  const zone = gateDrill("zone", { tags: ["zone"] });
  const all = [etcd, zone];

  it("goes by tag, and rejects an unknown tag", () => {
    assert.deepEqual(taggedWith(all, ["quick"]), [etcd]);
    assert.deepEqual(taggedWith(all, ["quick", "zone"]), all);
    assert.throws(
      () => taggedWith(all, ["quik"]),
      /--only is "quik", a tag that no drill of this gate has; did you mean quick\?$/,
    );
  });

  it("follows changed files: by path, by tag, or the drill's own file", () => {
    const paths = { "terraform/etcd/**": ["etcd"], "terraform/{vpc,nacl}/*.tf": ["zone"] };
    const called = (...changed: string[]): string[] => calledForBy(changed, paths, all).map(({ id }) => id);
    assert.deepEqual(called("terraform/etcd/main.tf", "README.md"), ["leader"]);
    assert.deepEqual(called("terraform/nacl/a.tf"), ["zone"]);
    assert.deepEqual(called("drills/leader.yaml"), ["leader"]);
    assert.deepEqual(called("README.md"), []);
    assert.deepEqual(called(), []);
  });

  it("is never triggered by an unknown word", () => {
    checkPaths({ "a/**": ["leader", "zone", "quick"] }, all, "s.yaml");
    assert.throws(
      () => checkPaths({ "a/**": ["etdc"] }, all, "s.yaml"),
      /s\.yaml gate\.paths\.a\/\*\* calls for "etdc", which is neither a drill of this suite nor a tag of one; did you mean etcd\?$/,
    );
  });
});
