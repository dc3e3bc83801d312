import assert from "node:assert/strict";
import { Refused } from "../../runner/core/index.ts";
import { claimedBy, loadKinds } from "../../runner/kinds/index.ts";
import { failure } from "../runner/faults/kubernetes/fake-kubernetes.ts";
import { injected, planned, underTest } from "../runner/faults/fault-under-test.ts";
import { someTargets } from "./some-targets.ts";

const faults = Object.entries((await loadKinds()).faults).filter(([, { traits }]) => !traits?.isChore);

describe("the preflight of", () => {
  for (const [kind, fault] of faults.filter(([, { preflight }]) => preflight)) {
    it(`${kind} passes on a sound platform, and changes nothing`, async () => {
      const [one, plan] = await planned(fault, someTargets(fault, 2));
      const effects = one.aws.watchEffects();
      await one.preflight(plan);
      assert.deepEqual(effects, []);
    });
  }

  for (const [kind, fault] of faults.filter(([, { needs }]) => needs?.includes("kubernetes"))) {
    const { rbac = [] } = fault.permissions;
    if (rbac.every(({ verbs }) => verbs.every((verb) => /^(get|list|watch)$/.test(verb)))) continue;
    it(`${kind} is refused if Kubernetes rejects its changes`, async () => {
      const [one, plan] = await planned(fault, someTargets(fault, 2));
      one.kubernetes.down = failure(403, "Forbidden");
      await assert.rejects(one.preflight(plan), (error) => error instanceof Refused && /rejected/.test(error.message));
    });
  }
});

describe("a second fault on the same targets", () => {
  for (const [kind, fault] of faults.filter(([, { fromTags }]) => fromTags))
    it(`meets the ownership tags of ${kind} only where the plan foresees it`, async () => {
      const spec = someTargets(fault, 2);
      const [{ aws, clock }, first] = await injected(fault, spec);
      const second = underTest(fault, aws, aws.world(), clock, { id: "g", kind: "k" });
      const said = await second.plan(spec).then(({ objections }) => objections.join(), String);
      const claims = claimedBy(fault, first.undo);
      if (claims.length === 0) assert.doesNotMatch(said, /tags of run/);
      else assert.ok(said !== "" || aws.changes.some((change) => /^(Stop|Detach|patch nodes)/.test(change)), said);
    });
});
