import assert from "node:assert/strict";
import { exemptionsAmong } from "../../../../runner/campaigns/survey/planning/exemptions.ts";

const taken = (keys: readonly string[]): string[] =>
  exemptionsAmong(Object.fromEntries(keys.map((key) => [key, "all"]))).map(([key]) => key);

describe("a key that was meant to exempt a service", () => {
  it("is recognised with any prefix, case or slip", () => {
    const keys = [
      ...["firedrill.io/", "firedrill/", "Firedrill.dev/", "firedril.dev/", "fire-drill.dev/", ""].map(
        (prefix) => `${prefix}exempt`,
      ),
      ...["Exempt", "exmpt", "excempt", "exempted", "exemptions", "skip", "opt-out"].map(
        (name) => `firedrill.dev/${name}`,
      ),
      ...[
        "firedrill.dev.exempt",
        "firedrill-exempt",
        "FiredrillExempt",
        "FIREDRILL_EXEMPT",
        "survey.firedrill.dev/exempt",
      ],
    ];
    assert.deepEqual(taken(keys), keys);
  });

  it("is not another tool's, or another of ours", () => {
    const keys = ["polaris.fairwinds.com/exempt", "linkerd.io/skip", "app", "firedrill:expires", "firedrill.dev/path"];
    assert.deepEqual(taken([...keys, "firedrill.dev/cut-off", "firedrill.dev/restarted-by", "firedrill"]), []);
  });
});
