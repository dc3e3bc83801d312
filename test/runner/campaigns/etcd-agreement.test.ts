import assert from "node:assert/strict";
import { problemText } from "../../../reports/words/gate.ts";
import { healthGapInWords } from "../../../reports/words/health.ts";
import { compareMembers, describeProblem } from "../../../runner/campaigns/index.ts";
import { EtcdFailure, type EtcdMemberClient } from "../../../runner/platform/index.ts";
import { simulatedClock } from "../simulated-clock.ts";

interface Member {
  revision?(atMs: number): number;
  readonly hash?: string | EtcdFailure;
  compacted?(atMs: number): string;
}

/** What is said about members m1, m2 and so on, which by default agree at revision 7. */
async function compared(...given: readonly Member[]): Promise<string[]> {
  const clock = simulatedClock();
  const startMs = clock.now();
  const members = given.map(({ revision = () => 7, hash = "a", compacted = () => "-1" }, index) => ({
    name: `m${index + 1}`,
    status: async () => ({ memberId: String(index), revision: revision(clock.now() - startMs) }),
    async hash() {
      if (hash instanceof EtcdFailure) throw hash;
      return { hash, compactRevision: compacted(clock.now() - startMs) };
    },
  })) as unknown as EtcdMemberClient[];
  const { problems, gaps } = await clock.until(compareMembers({ members }, clock));
  return [...problems.map((one) => problemText(describeProblem(one))), ...gaps.map(healthGapInWords)];
}

describe("comparing etcd's members", () => {
  it("finds nothing if they agree, even if one lags or compacts late", async () => {
    assert.deepEqual(await compared({}, {}, {}), []);
    assert.deepEqual(await compared({}, {}, { revision: (atMs) => (atMs < 2_000 ? 3 : 7) }), []);
    assert.deepEqual(await compared({}, {}, { compacted: (atMs) => (atMs < 2_000 ? "2" : "-1") }), []);
  });

  it("names the member whose data differs from the majority's", async () => {
    assert.deepEqual(await compared({}, { hash: "b" }, {}), [
      "etcd member m2 has other data than the other members at revision 7",
    ]);
    assert.equal((await compared({}, { hash: "b" })).length, 2);
  });

  it("notices a write that only some members have applied", async () => {
    assert.deepEqual(await compared({}, {}, { revision: () => 6 }), [
      "etcd member m3 does not reach revision 7, which another member has",
    ]);
  });

  it("says that it is unknown if the hashes are withheld, or not comparable", async () => {
    const denied = { hash: new EtcdFailure("answered", "permission denied") };
    assert.match((await compared(denied, denied)).join(), /^the data .* could not be compared: permission denied$/);
    assert.match((await compared({}, { hash: "b", compacted: () => "2" })).join(), /^the data .* different revisions$/);
  });
});
