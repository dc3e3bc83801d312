import assert from "node:assert/strict";
import * as fc from "fast-check";
import { labelsOf, tagsIn } from "../../../../runner/platform/aws/waf.ts";
import { callWaf, region, startAws } from "../../../lab/aws/aws-under-test.ts";
import { worldAt } from "../worlds.ts";

describe("the web ACL client", () => {
  it("encodes ownership tags as labels, within AWS's limits", async () => {
    await fc.assert(
      fc.property(
        fc.string({ minLength: 1, maxLength: 400 }),
        fc.string({ minLength: 1, unit: "grapheme" }),
        (undo, run) => {
          const tags = { "firedrill:run": run.toWellFormed(), "firedrill:undo": undo.toWellFormed() };
          const labels = labelsOf(tags);
          for (const { Name } of labels)
            assert.ok(
              Name.split(":").every((part) => /^[\w-]{1,128}$/.test(part)),
              Name,
            );
          assert.deepEqual(tagsIn([...labels, { Name: "theirs:0:ff" }].reverse()), tags);
        },
      ),
    );
  });

  it("adds and removes a rule, and leaves everything else unchanged", async () => {
    const lab = await startAws();
    await lab.aws.createBalancer({
      name: "web",
      zones: ["a", "b"].map((letter) => `${region}${letter}`),
      port: 80,
      targetPort: 8080,
      healthPath: "/",
      drainSeconds: 1,
      webAcl: "web",
    });
    const world = worldAt(lab.endpoint);
    try {
      const waf = await world.waf();
      const [acl] = await waf.acls();
      assert.equal(acl?.name, "web");
      const named = { Name: acl.name, Id: acl.id, Scope: "REGIONAL" };
      const { LockToken } = await callWaf<{ LockToken: string }>(lab.endpoint, "GetWebACL", named);
      // The last is a field that doesn't exist yet.
      const others = {
        CustomResponseBodies: { sorry: { ContentType: "TEXT_PLAIN", Content: "sorry" } },
        CaptchaConfig: { ImmunityTimeProperty: { ImmunityTime: 60 } },
        ConfigOfTomorrow: { Prices: [{ Amount: 0.25 }] },
      };
      await callWaf(lab.endpoint, "UpdateWebACL", { ...named, LockToken, DefaultAction: { Block: {} }, ...others });
      const before = lab.aws.normalForm();
      const rule = (name: string) => ({ name, header: "x-mark", value: "yes", tags: { "firedrill:run": name } });
      // Each has to see the others' changes.
      await Promise.all(["one", "two", "three"].map((name) => waf.addRule(acl, rule(name))));
      await waf.addRule(acl, rule("one"));
      assert.deepEqual(
        Object.fromEntries((await waf.rules(acl))!.map(({ name, tags }) => [name, tags["firedrill:run"]])),
        { one: "one", two: "two", three: "three" },
      );
      for (const name of ["one", "two", "three", "three"]) assert.equal(await waf.removeRule(acl, name), true);
      assert.deepEqual(lab.aws.normalForm(), before);
      assert.equal(await waf.rules({ name: "none", id: "none" }), undefined);
      assert.equal(await waf.removeRule({ name: "none", id: "none" }, "one"), true);
    } finally {
      await world.close();
      await lab.close();
    }
  });
});
