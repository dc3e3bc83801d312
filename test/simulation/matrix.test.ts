import assert from "node:assert/strict";
import { z } from "zod";
import {
  defineFault,
  loadKinds,
  machineSelects,
  pickInstances,
  targetOf,
  type Fault,
} from "../../runner/kinds/index.ts";
import { all, sample } from "../e2e/sample.ts";
import { failures } from "./matrix/failures.ts";
import { runRow, type Result } from "./matrix/matrix.ts";
import { rowsOf } from "./matrix/rows.ts";
import { shapesFor } from "./matrix/shapes.ts";

const seed = Number(process.env["SEED"] ?? 1);
const kinds = await loadKinds();
const shapes = shapesFor(seed);
const sampledRows = 2;

/** @param turn where its sample starts, so that kinds which select alike meet different shapes */
async function runKind(kind: string, fault: Fault, turn = 0): Promise<Result[]> {
  const withIt = { ...kinds, faults: { ...kinds.faults, [kind]: fault } };
  const rows = rowsOf(kind, fault, shapes);
  const sampled = sample(
    rows.map((_, index) => rows[(index + turn) % rows.length]!),
    sampledRows,
  );
  const results: Result[] = [];
  for (const row of sampled) results.push(...(await runRow(row, withIt, seed)));
  // The sample may have only shapes that the kind refuses.
  for (const row of rows.filter((one) => !sampled.includes(one)))
    if (platformsOf(results).length < 3) results.push(...(await runRow(row, withIt, seed)));
  return results;
}

function platformsOf(results: readonly Result[]): string[] {
  return [...new Set(results.map(({ failure }) => failure?.platform ?? "recovers"))];
}

function assertRight(results: readonly Result[]): void {
  const wrong = results.filter(({ problem }) => problem !== undefined);
  const lines = wrong.map(
    ({ row, failure, problem }) => `${row.name}, where ${failure?.name ?? "all recovers"}: ${problem}`,
  );
  if (wrong[0]) assert.fail([...lines, "", "The first of them:", ...wrong[0].details].join("\n"));
  const platforms = platformsOf(results);
  assert.equal(platforms.length, 3, `cells ran on ${platforms.length} of 3 platforms: ${platforms.join(", ")}`);
}

describe("a drill whose only probe is unrelated to its fault", function () {
  this.timeout(15 * 60_000);
  const ran = new Map<string, Promise<Result[]>>();
  // The simulated etcd has fixed members. test/runner/faults/etcd/etcd-chores.test.ts has the failures of chores.
  // A surge has no targets.
  const names = Object.keys(kinds.faults).filter(
    (kind) => !kinds.faults[kind]!.traits?.isChore && !kinds.faults[kind]!.raisesLoad,
  );
  const resultsOf = (kind: string): Promise<Result[]> => {
    if (!ran.has(kind)) ran.set(kind, runKind(kind, kinds.faults[kind]!, names.indexOf(kind)));
    return ran.get(kind)!;
  };

  for (const kind of names)
    it(`holds after ${kind} only if everything that was hit is back`, async () => assertRight(await resultsOf(kind)));

  for (const experiment of ["spot-instances", "volumes", "subnets"] as const)
    it(`holds after a fis-experiment on ${experiment} only if everything that was hit is back`, async () => {
      const like = shapes.find(({ name }) => name === "plain machines in a group")!;
      const shape = { ...like, platform: { ...like.platform, fleet: { ...like.platform.fleet!, experiment } } };
      const kind = "fis-experiment";
      const fault = { id: "hit", kind, ...kinds.faults[kind]!.example, allow: [experiment], for: "250s" };
      assertRight(await runRow({ name: `${kind} on ${experiment}`, fault, shape }, kinds, seed));
    });

  if (all)
    it("has met every failure and every shape", async () => {
      const results: Result[] = [];
      for (const kind of names) results.push(...(await resultsOf(kind)));
      const met = new Set(results.flatMap(({ row, failure }) => (failure ? [row.shape, failure] : [])));
      assert.deepEqual(
        [...shapes, ...failures].filter((one) => !met.has(one)).map(({ name }) => name),
        [],
      );
    });

  describe("with a fault that nobody has listed", () => {
    const shred = defineFault({
      name: "shred",
      summary: "shreds machines",
      example: { select: { role: "etcd", pick: 1 } },
      schema: z.strictObject({}),
      selects: machineSelects,
      permissions: { iam: ["ec2:DescribeInstances", "ec2:TerminateInstances"] },
      together: true,
      isSelfVerifying: true,
      pick: (spec, context) => ({
        targets: pickInstances(spec, context).map((one) => targetOf(one, context.inventory)),
        says: "shred them",
      }),
      async inject(_settings, { targets, world, strike }) {
        const ids = targets.map(({ id }) => id);
        await strike(ids, async () => (await world.ec2()).terminate(ids));
      },
    });

    it("is run on all three platforms, and one target at a time too", async () => {
      const results = await runKind("shred", shred);
      assertRight(results);
      assert.ok(results.some(({ row }) => row.fault["rolling"]));
    });

    const flaws: readonly [string, Partial<Fault>, RegExp][] = [
      ["is always refused", { prepare: (_spec, { refuse }) => refuse("not today") }, /cells ran on 0 of 3/],
      ["does nothing", { inject: async () => {} }, /the fault was not injected/],
    ];
    for (const [flaw, change, says] of flaws)
      it(`fails the matrix if the fault ${flaw}`, async () => {
        const results = await runKind("shred", { ...shred, ...change });
        assert.throws(() => assertRight(results), says);
      });
  });
});
