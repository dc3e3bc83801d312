import assert from "node:assert/strict";
import edgeRule from "../../../../runner/faults/aws/edge-rule/edge-rule.ts";
import { planned, underTest } from "../fault-under-test.ts";

const spec = { acl: "shop", url: "http://shop.example.com/", select: { namespace: "shop", owner: "deployment/web" } };

describe("edge-rule", () => {
  it("blocks only its own run's requests, and leaves other rules alone", async () => {
    const [one, plan] = await planned(edgeRule, spec);
    assert.equal(
      plan.says,
      "add a rule to web ACL shop that blocks the requests of this run to deployment/web (UpdateWebACL, undone by removing the rule)",
    );
    await one.inject(plan);
    const blocks = (run: string): boolean => one.aws.waf.blocks({ "x-firedrill-run": run });
    assert.deepEqual([blocks("run-1"), blocks("run-2"), one.aws.waf.blocks({})], [true, false, false]);
    assert.deepEqual(await one.seen(plan), [[true, "6 of 6 marked requests to shop.example.com are refused"]]);
    await one.undo(plan);
    assert.deepEqual(
      one.aws.waf.rules.get("acl-1")!.map(({ name }) => name),
      ["theirs"],
    );
    assert.deepEqual(await one.took(plan), [false]);
  });

  it("refuses a URL that answers 403 anyway, but not one that is served or silent", async () => {
    const [one, plan] = await planned(edgeRule, spec);
    await one.preflight(plan);
    one.aws.waf.blocks = () => true;
    await assert.rejects(one.preflight(plan), /its url answers 403 without the rule/);
    one.aws.waf.http = () => ({ sender: () => ({ send: () => () => {}, close() {} }) });
    await one.preflight(plan);
  });

  it("objects to a host that the environment does not allow", async () => {
    const one = underTest(edgeRule);
    const { objections } = await one.plan({ ...spec, url: "http://shop.example.org/" });
    assert.match(
      objections.join(),
      /fault f would send requests to shop\.example\.org:80, which is not among the traffic\.hosts of environment staging/,
    );
  });

  it("lists the web ACLs when none has that name", async () => {
    await assert.rejects(
      underTest(edgeRule).plan({ ...spec, acl: "none" }),
      /there is no web ACL none; there are shop and edge|there are shop, edge/,
    );
  });
});
