import assert from "node:assert/strict";
import { refusalText, type Damage } from "../../../runner/core/index.ts";
import { environmentSchema } from "../../../runner/environment/index.ts";
import { damageCaveats, damageInWords, damageRefusals, type DamageBy } from "../../../runner/planning/damage.ts";
import { refusalsFor } from "../../../runner/planning/guard.ts";
import { sampleEnvironment, samplePlatform } from "../sample-platform.ts";
import { faultOn, guardInput, machinesOf } from "./sample-plan.ts";

const history = { loss: "etcd-history", says: "it compacts etcd" };
const disk = { loss: "volume/vol-1", says: "vol-1 is deleted with its instance" };
const risky: DamageBy = {
  subject: { kind: "probe", id: "p" },
  loss: "etcd-integrity",
  says: "it may corrupt etcd",
  otherwise: "leaves one check out",
};

function refusals(damage: readonly Damage[], rules: object): string[] {
  const platform = samplePlatform();
  const input = guardInput(platform, [faultOn(machinesOf(platform, 1), { damage })]);
  return refusalsFor({ ...input, environment: { ...input.environment, ...rules } });
}

describe("permanent damage", () => {
  it("is refused by default, with one line that allows all of it and keeps what is allowed already", () => {
    const reasons = refusals([history, disk], { allowLoss: ["etcd-writes"] });
    assert.equal(reasons.length, 2);
    assert.match(reasons[0]!, /it compacts etcd; that can't be undone, .* does not allow the loss of etcd-history/);
    for (const reason of reasons) assert.match(reason, / allowLoss: \[etcd-writes, etcd-history, volume\/vol-1\]$/);
  });

  it("is allowed by its name or a pattern, but not by another's", () => {
    assert.deepEqual(refusals([history, disk], { allowLoss: ["etcd-history", "volume/*"] }), []);
    assert.equal(refusals([history, disk], { allowLoss: ["etcd-integrity", "volume/vol-10", "volume"] }).length, 2);
  });

  it("takes etcd.allowCompaction for the loss of etcd's history, and for nothing else", () => {
    const etcd = { ...sampleEnvironment().etcd, allowCompaction: true };
    assert.deepEqual(refusals([history], { etcd }), []);
    assert.equal(refusals([{ ...history, loss: "etcd-integrity" }], { etcd }).length, 1);
  });

  it("can't be allowed without naming it", () => {
    for (const name of ["*", "etcd-*", "*/vol-1", "etcd-history etcd-writes"])
      assert.ok(!environmentSchema.safeParse({ name: "staging", allowLoss: [name] }).success, name);
  });

  it("is left out if it is optional, and the verdict is told so", () => {
    const environment = sampleEnvironment();
    assert.deepEqual(damageRefusals([risky], environment).map(refusalText), []);
    assert.deepEqual(damageInWords([risky], environment), []);
    assert.match(damageCaveats([risky], environment).join(), /^probe "p" leaves one check out; .*\[etcd-integrity\]$/);
  });

  it("is shown in the plan once it is allowed", () => {
    const environment = sampleEnvironment({ allowLoss: ["etcd-integrity"] });
    assert.deepEqual(damageInWords([risky], environment), ["etcd-integrity, by probe p: it may corrupt etcd"]);
    assert.deepEqual(damageCaveats([risky], environment), []);
  });
});
