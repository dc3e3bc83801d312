import assert from "node:assert/strict";
import type { EtcdMember } from "../../../../runner/core/index.ts";
import { releaseWarnings } from "../../../../runner/platform/index.ts";

function warningsFor(versions: readonly string[], hasAuth = false): string[] {
  const members = versions.map((version) => ({ learner: false, status: { version } }) as EtcdMember);
  return releaseWarnings({ members }, hasAuth);
}

describe("the warning about an etcd release with known bugs", () => {
  const fixesFor = (version: string, size = 3, hasAuth = false): string | undefined =>
    warningsFor(Array<string>(size).fill(version), hasAuth)[0]?.split(": ")[1];

  it("is one line for a cluster, and names the first releases that fix the bugs", () => {
    assert.deepEqual(warningsFor(["3.5.2", "3.5.2", "3.5.2"]), [
      "etcd 3.5.2 has known bugs that can lose or corrupt data: 3.5.14 fixes issues 13766, 14685 and 17780; 3.7.0 fixes issue 18667",
    ]);
  });

  it("leaves out what is fixed, or was introduced later", () => {
    assert.equal(fixesFor("3.4.23"), "3.4.32 fixes issue 17780; 3.7.0 fixes issue 18667");
    assert.equal(fixesFor("3.5.13"), "3.5.14 fixes issue 17780; 3.7.0 fixes issue 18667");
    for (const version of ["3.4.32", "3.5.14", "3.6.0"]) assert.equal(fixesFor(version), "3.7.0 fixes issue 18667");
    for (const version of ["3.7.0", "3.10.1", "unknown"]) assert.equal(fixesFor(version), undefined);
  });

  it("names the bugs of a single member, and of authentication, only where they apply", () => {
    assert.match(fixesFor("3.4.16")!, /^3.4.32 fixes issue 17780;/);
    assert.match(fixesFor("3.4.16", 1)!, /issues 14370 and 17780;/);
    assert.match(fixesFor("3.4.16", 3, true)!, /issues 14571 and 17780;/);
  });

  it("finds the one old member of a cluster that is being upgraded", () => {
    assert.match(warningsFor(["3.7.1", "3.6.5", "3.7.1"]).join(), /^etcd 3\.6\.5 [^,]*$/);
  });
});
