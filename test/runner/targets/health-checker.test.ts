import assert from "node:assert/strict";
import type { WayToPods } from "../../../runner/core/index.ts";
import type { PodSays } from "../../../runner/platform/index.ts";
import { HealthChecker } from "../../../runner/targets/index.ts";
import { samplePod } from "../sample-platform.ts";

const { signal } = new AbortController();
const podOn = (node: string) => ({
  ...samplePod(node, { workload: "deployment/web", node }),
  address: "192.0.2.1",
  healthChecks: [{ container: "web", port: 80, timeoutMs: 1_000 }],
});
const [first, second, replacement] = [podOn("first"), podOn("second"), podOn("new")];

function checkerFor(says: (name: string, way: WayToPods) => PodSays, hasProxy = async () => false) {
  return new HealthChecker({ pods: async () => ({ ask: async ({ name }, way) => says(name, way), hasProxy }) });
}

async function isProven(checker: HealthChecker, pod = replacement): Promise<boolean | undefined> {
  checker.begin();
  return (await checker.askPods([pod], signal)).get(pod.uid);
}

describe("a run's health checker", () => {
  const baselines = {
    "the preflight": (checker: HealthChecker) => checker.preflight([first], signal),
    "a probe": async (checker: HealthChecker) => {
      for (let round = 0; round < 3; round += 1) await checker.run(first);
    },
  };
  for (const [who, baseline] of Object.entries(baselines))
    for (const [failures, isKept] of [
      [0, true],
      [1, true],
      [2, false],
    ] as const)
      it(`${isKept ? "keeps" : "drops"} a check for probes and proofs after ${failures} failures in ${who}`, async () => {
        let asked = 0;
        const checker = checkerFor((name) => (name === "first" && asked++ >= failures ? "answers" : "silent"));
        await baseline(checker);
        assert.equal(await isProven(checker), isKept ? false : undefined);
        assert.equal(checker.mustAnswer(replacement), isKept);
      });

  for (const later of ["silent", "unsure"] as const)
    it(`doesn't prove a pod back that passed the preflight, and is ${later} ever since`, async () => {
      let asked = 0;
      const checker = checkerFor(() => (asked++ === 0 ? "answers" : later));
      for (const baseline of Object.values(baselines)) await baseline(checker);
      if (later === "silent") assert.equal(await isProven(checker, first), false);
      else await assert.rejects(isProven(checker, first), /did not pass a request on/);
    });

  for (const hasProxy of [true, false])
    it(`${hasProxy ? "uses the proxy" : "asks for no proof"} if only one node is reached directly`, async () => {
      const checker = checkerFor(
        (name, way) => (name === "first" || way === "proxy" ? "answers" : "silent"),
        async () => hasProxy,
      );
      await checker.run(first);
      await checker.preflight([first, second], signal);
      assert.equal(await isProven(checker), hasProxy ? true : undefined);
      assert.equal(checker.wayOf(first, first.healthChecks[0]!), "direct");
    });

  it("asks again whether it may use the proxy, if the API server didn't say", async () => {
    let asked = 0;
    const hasProxy = async () => asked++ > 0 || assert.fail("no answer");
    const checker = checkerFor((_, way) => (way === "proxy" ? "answers" : "silent"), hasProxy);
    await checker.run(first);
    assert.deepEqual(await checker.preflight([first], signal), []);
    assert.equal(await isProven(checker), true);
  });
});
