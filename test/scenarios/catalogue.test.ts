import assert from "node:assert/strict";
import { parse } from "yaml";
import { readSabotage } from "../../lab/sabotage.ts";
import { loadKinds, type Kinds } from "../../runner/kinds/kinds.ts";
import { judgesRequests } from "../../runner/planning/required-requests.ts";
import { catalogue, findDrill, variants } from "../../scenarios/find.ts";
import { loadScenario } from "../../scenarios/load.ts";
import { actsOf, faultSchema, probeSchema, uptimeSlos, type Scenario } from "../../scenarios/schema.ts";
import { selectSchema } from "../../scenarios/select.ts";

describe("the catalogue", () => {
  let kinds: Kinds;
  const drills = new Map<string, Scenario>();
  before(async () => {
    kinds = await loadKinds();
    for (const name of await catalogue())
      drills.set(name, loadScenario((await findDrill(name)).text, { ...(await findDrill(name)), vocabulary: kinds }));
  });

  it("has the core drills", () => {
    for (const name of ["etcd-leader-loss", "etcd-member-loss", "etcd-zone-plus-one"])
      assert.ok(drills.has(name), name);
  });

  it("has a drill for every kind of fault", () => {
    const used = new Set([...drills.values()].flatMap(actsOf).map(({ kind }) => kind));
    const unused = Object.keys(kinds.faults).filter((kind) => !used.has(kind));
    assert.deepEqual(unused, [], `add a drill to scenarios/catalogue/ that uses ${unused.join(", ")}`);
  });

  it("undoes early in every drill for users' platforms whose faults could outlast a broken SLO", async () => {
    for (const name of drills.keys())
      for (const variant of [undefined, ...variants]) {
        const { text, file } = await findDrill(name, variant);
        if (variant && !file.endsWith(`${variant}/${name}.yaml`)) continue;
        // As written, since loading leaves out the SLOs of optional probes.
        const drill = parse(text) as Scenario;
        const isForLab = drill.lab === "specimen" && !drill.tags.includes("events");
        // A survey's cell or a surge says how long an outage lasts, and a chore is safer finished.
        const mustFinish =
          drill.tags.includes("survey") ||
          drill.faults.some(({ kind }) => kinds.faults[kind]!.raisesLoad ?? kinds.faults[kind]!.traits?.isChore);
        const lasts = drill.faults.some(
          ({ kind, rolling, signal }) => rolling ?? (kinds.faults[kind]!.undo && signal !== "KILL"),
        );
        const needsIt = !isForLab && !mustFinish && lasts && uptimeSlos(drill).length > 0;
        assert.equal(
          drill.undoEarly ?? false,
          needsIt,
          needsIt
            ? `add undoEarly: true to ${file}, because its faults could outlast a broken SLO`
            : `remove undoEarly from ${file}; docs/contributing/faults.md says which drills have it`,
        );
      }
  });

  it("can measure requests in every drill for a workload, as the environment that init writes requires", async () => {
    for (const name of drills.keys()) {
      const { text } = await findDrill(name);
      if (/names: workload\b/.test(text))
        assert.ok(
          judgesRequests(parse(text) as Scenario, kinds),
          `${name} measures no requests; add an optional http probe and an SLO on it, as pod-evict has`,
        );
    }
  });

  it("has no placeholder as a default", async () => {
    for (const name of drills.keys())
      assert.doesNotMatch(
        (await findDrill(name)).text,
        /\.invalid|placeholder/,
        `${name} has a placeholder; give a real default, or make the parameter optional`,
      );
  });

  it("keeps a drill's tags and parameters in its variants, so that suites work on every platform", async () => {
    for (const [name, { tags, parameters }] of drills)
      for (const variant of variants) {
        const read = await findDrill(name, variant);
        if (!read.file.endsWith(`${variant}/${name}.yaml`)) continue;
        const other = loadScenario(read.text, { ...read, vocabulary: kinds });
        assert.deepEqual(other.tags, tags);
        for (const key of Object.keys(parameters)) assert.ok(key in other.parameters, `${read.file} lacks ${key}`);
      }
  });

  it("has drills that load without parameters set, declare their limits, and can be stopped", () => {
    for (const [name, { limits, abort, why }] of drills) {
      assert.ok(
        limits.zones !== undefined && limits.instances !== undefined && limits.etcdMembersDown !== undefined,
        `${name} lacks a limit; give limits.zones, limits.instances and limits.etcdMembersDown`,
      );
      assert.ok(
        abort.length > 0,
        `${name} has no stop condition; add one, such as abort: [{ probe: pods, badFor: 2m }]`,
      );
      assert.match(why, /\.$/, `write the why of ${name} in sentences, with a full stop at the end`);
    }
  });

  it("has drills that judge each probe they watch", () => {
    for (const [name, { probes, slos }] of drills) {
      const judged = new Set(slos.map(({ probe }) => probe));
      assert.deepEqual(
        Object.keys(probes).filter((probe) => !judged.has(probe)),
        [],
        `${name} has a probe that no SLO judges; add an SLO on it, or remove it`,
      );
    }
  });

  it("has drills that can fail: each names a sabotage that the lab has", () => {
    for (const [name, { failsWhen = [], lab }] of drills) {
      assert.ok(
        failsWhen.length > 0 || lab === "none",
        `${name} has no failsWhen; name a sabotage and the SLO that it breaks`,
      );
      for (const { sabotage } of failsWhen)
        for (const one of [sabotage].flat()) assert.doesNotThrow(() => readSabotage(one), name);
    }
  });

  it("has drills for a primary that write to PostgreSQL, or instead to the API that they are given", async () => {
    const api = { "write-url": "http://api/payments", "read-url": "http://api/payments/{{uuid}}" };
    for (const name of [...drills.keys()].filter((one) => one.startsWith("primary-"))) {
      const { text } = await findDrill(name);
      const probesWith = (set: Record<string, string>): string[] =>
        Object.values(loadScenario(text, { file: name, vocabulary: kinds, set }).probes).map(({ kind }) => kind);
      assert.deepEqual(probesWith({}), ["postgres-writes", "role-holders"]);
      assert.deepEqual(probesWith(api), ["http-writes", "role-holders"]);
      assert.throws(() => probesWith({ "write-url": api["write-url"] }), /is missing.*--set read-url=/);
    }
  });

  it("uses only keys that each kind's schema has", () => {
    for (const [name, kind] of [...Object.entries(kinds.faults), ...Object.entries(kinds.probes)]) {
      const unknown = kind.selects.filter((key) => !Object.hasOwn(selectSchema.shape, key));
      assert.deepEqual(unknown, [], `${name} selects by keys that select doesn't have`);
    }
    for (const kind of Object.values(kinds.faults)) assert.ok(faultSchema(kind).shape.id);
    for (const kind of Object.values(kinds.probes)) assert.ok(probeSchema(kind).shape.every);
  });
});
