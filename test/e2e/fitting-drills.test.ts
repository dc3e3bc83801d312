import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { put, root, tempFolder, textAt } from "../scratch.ts";
import { expectExit } from "./firedrill.ts";
import { startLocalEtcd, type LocalEtcd } from "./local-etcd.ts";
import { answers } from "./in-process.ts";
import { optedIn } from "../open-policy.ts";

describe("drills that fit an etcd with one member in each zone", function () {
  this.timeout("3m");
  let etcd: LocalEtcd;
  let folder: string;
  let env: string;

  before(async () => {
    etcd = await startLocalEtcd(3, { apart: true });
    folder = tempFolder();
    env = join(folder, "zones.yaml");
    const status = await fetch(`${etcd.endpoints[0]}/v3/maintenance/status`, { method: "POST", body: "{}" });
    const { header } = (await status.json()) as { header: { cluster_id: string } };
    const machines = [1, 2, 3].map((n) => ({
      name: `m${n}`,
      address: `127.0.0.${n}`,
      zone: `rack-${n}`,
      roles: ["etcd"],
      tags: optedIn,
    }));
    writeFileSync(
      env,
      JSON.stringify({
        name: "racks",
        etcd: { endpoints: etcd.endpoints, clusterId: BigInt(header.cluster_id).toString(16) },
        machines,
        reach: { local: {} },
        optIn: { tags: optedIn },
        limits: { instances: 1, etcdMembersDown: 1 },
      }),
    );
  });
  after(() => etcd.close());

  it("are listed, the best first one on top, with what blocks the others", async () => {
    const { stdout } = await answers(0, "list", "drills", "--fits", "--env", env);
    assert.match(stdout, /^racks can run these, the least harmful first:\n\nfiredrill run etcd-leader-paused --env /);
    assert.match(stdout, / and \d+ more +no Kubernetes\n/);
    assert.match((await answers(2, "list", "faults", "--fits", "--env", env)).stderr, /^--fits only applies to drills/);
  });

  it("are allowed by a plan, though a zone has a single member", async () => {
    assert.match((await expectExit(0, "plan", "etcd-leader-paused", "--env", env)).stdout, /guard +allows it/);
  });

  it("are suggested instead of one that has nothing to hit there", async () => {
    // As a file, the drill is not replaced by its variant for hosts.
    const drill = put(folder, "on-aws.yaml", textAt(root, "scenarios/catalogue/etcd-leader-loss.yaml"));
    const { stderr } = await answers(2, "plan", drill, "--env", env);
    assert.match(
      stderr,
      /matches no etcd member on a running EC2 instance or in a pod; there are none at all\nwhat this platform can run: etcd-leader-paused, /,
    );
  });

  it("are all that a forecast recommends", async () => {
    assert.doesNotMatch((await answers(0, "forecast", "--env", env)).stdout, /firedrill run|unhealthy members/);
  });

  it("are refused with the limit that applies, and where it is set", async () => {
    const { stderr } = await answers(3, "plan", "etcd-out-of-space", "--env", env);
    assert.ok(
      stderr.includes(
        `limits.etcdMembersDown is 1 in environment racks (${env}); select less, or change the limit there\n`,
      ),
      stderr,
    );
  });
});
