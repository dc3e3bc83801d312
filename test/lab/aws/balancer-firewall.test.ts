import assert from "node:assert/strict";
import {
  Firewall,
  type FieldToMatch,
  type FirewallRule,
  type Judged,
  type Statement,
} from "../../../lab/aws/load-balancing/node/firewall.ts";

const request = (more: Partial<Judged> = {}): Judged => ({
  method: "GET",
  url: "/accounts/acc_1?full=yes",
  headers: { "x-mark": "Flood" },
  address: "10.200.0.10",
  ...more,
});
const bytes = (
  text: string,
  FieldToMatch: FieldToMatch,
  PositionalConstraint = "EXACTLY",
  Type = "NONE",
): Statement => ({
  ByteMatchStatement: {
    SearchString: Buffer.from(text).toString("base64"),
    FieldToMatch,
    TextTransformations: [{ Priority: 0, Type }],
    PositionalConstraint,
  },
});
const header = { SingleHeader: { Name: "X-Mark" } };

function firewall(rules: readonly (Statement | [Statement, "Allow" | "Block" | "Count"])[], now = (): number => 0) {
  const made = new Firewall(now);
  const ruleOf = (one: (typeof rules)[number], index: number): FirewallRule => {
    const [statement, action] = Array.isArray(one) ? (one as [Statement, string]) : [one, "Block"];
    return { Name: `rule-${index}`, Priority: index, Statement: statement, Action: { [action]: {} } };
  };
  made.apply({ blocks: false, rules: rules.map(ruleOf), ipSets: { bad: ["10.200.0.0/28", "192.0.2.1/32"] }, nodes: 2 });
  return made;
}

describe("the firewall of a load balancer", () => {
  for (const [what, statement, isBlocked] of [
    ["a header", bytes("Flood", header), true],
    ["a header that is written otherwise", bytes("flood", header), false],
    ["a header, whatever its case", bytes("flood", header, "EXACTLY", "LOWERCASE"), true],
    ["a header that is not there", bytes("", { SingleHeader: { Name: "x-other" } }, "CONTAINS"), false],
    ["the beginning of a path", bytes("/accounts/", { UriPath: {} }, "STARTS_WITH"), true],
    ["the end of a path, without its query", bytes("yes", { UriPath: {} }, "ENDS_WITH"), false],
    ["a query", bytes("full", { QueryString: {} }, "CONTAINS"), true],
    ["a method", bytes("POST", { Method: {} }), false],
    ["addresses", { IPSetReferenceStatement: { ARN: "bad" } }, true],
    [
      "both of two things",
      { AndStatement: { Statements: [bytes("Flood", header), bytes("POST", { Method: {} })] } },
      false,
    ],
    [
      "one of two things",
      { OrStatement: { Statements: [bytes("Flood", header), bytes("POST", { Method: {} })] } },
      true,
    ],
    ["what is not so", { NotStatement: { Statement: bytes("Flood", header) } }, false],
  ] as const) {
    it(`blocks by ${what}: ${isBlocked ? "yes" : "no"}`, () =>
      assert.equal(firewall([statement]).blocks(request()), isBlocked));
  }

  it("applies the first terminating rule; Count is not one", () => {
    const [all, marked] = [{ NotStatement: { Statement: bytes("none", header) } }, bytes("Flood", header)];
    assert.equal(firewall([[marked, "Allow"], all]).blocks(request()), false);
    assert.equal(firewall([[marked, "Count"], all]).blocks(request()), true);
  });

  it("blocks an address for as long as it exceeds the rate", () => {
    let nowMs = 0;
    const own = firewall(
      [{ RateBasedStatement: { Limit: 10, EvaluationWindowSec: 60, ScopeDownStatement: bytes("Flood", header) } }],
      () => nowMs,
    );
    const ask = (more: Partial<Judged> = {}): boolean => own.blocks(request(more));
    // This node gets half of the traffic.
    assert.deepEqual(
      Array.from({ length: 6 }, () => ask()),
      [false, false, false, false, false, true],
    );
    assert.equal(ask({ address: "10.200.0.11" }), false);
    assert.equal(ask({ headers: {} }), false);
    nowMs = 61_000;
    assert.equal(ask(), false);
  });
});
