import assert from "node:assert/strict";
import { judge } from "../../judged.ts";
import { answers, drill, instance, JournalBuilder } from "../journal-builder.ts";

const why = "peer-8 reached vault-1 on port 5432";
const pace = { everyMs: 1_000, latencyMs: 200 };
const good = (from: number, to: number) => answers(from, to, "g", pace);
const through = (from: number, to: number) => answers(from, to, "b", { ...pace, why });

function judged(wall: ReturnType<typeof good>, slo: object = { always: true }) {
  const scenario = drill({
    probes: { wall: { kind: "separated", every: "1s", timeout: "10s" } },
    slos: [{ name: "the vault stays walled off", probe: "wall", ...slo }],
  });
  return judge(
    new JournalBuilder(scenario)
      .fault(0, "zone", [instance(1)])
      .observe("wall", wall)
      .end(3_000, 10_000).entries,
  ).verdict;
}

describe("a breach", () => {
  it("is what the verdict begins with: who reached whom, on which port, and when", () => {
    const { value, exitCode, headline } = judged([
      ...good(-5_000, 4_000),
      ...through(4_000, 6_000),
      ...good(6_000, 10_000),
    ]);
    assert.deepEqual([value, exitCode], ["broken", 1]);
    assert.match(
      headline,
      /^Breach: peer-8 reached vault-1 on port 5432 at 10:21:43\.200 UTC, 4\.2 s after the first fault; seen 2 times\. .* in 2 of \d+ checks/,
    );
  });

  it("breaks a drill whose objectives would allow it", () => {
    const { value, headline } = judged([...good(-5_000, 4_000), ...through(4_000, 5_000), ...good(5_000, 10_000)], {
      availability: "50%",
    });
    assert.equal(value, "broken");
    assert.match(headline, /^Breach: .* after the first fault\.$/);
  });

  it("lets nobody say that the wall held, also when nothing was broken yet", () => {
    const { value, headline } = judged([...through(-5_000, -4_000), ...good(-4_000, 10_000)]);
    assert.equal(value, "inconclusive");
    assert.match(headline, /^Breach: .* before anything was broken\.$/);
  });
});
