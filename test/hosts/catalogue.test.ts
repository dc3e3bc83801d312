import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { dirname, join } from "node:path";
import type { FittingDrill } from "../../cli/drills/fitting-drills.ts";
import { idInDrill, parseFaultId } from "../../runner/core/index.ts";
import { etcds } from "../e2e/etcds.ts";
import { put, setVariable, textAt } from "../scratch.ts";
import {
  etcdctlVariables,
  etcdEndpoints,
  etcdMetricsAddress,
  members,
  newUser,
  startHosts,
  type Hosts,
} from "./platform/index.ts";

const environmentFile = "environments/default.yaml";
const etcdctl = `etcdctl --endpoints ${etcdEndpoints.join()}`;
const set = (...values: string[]): string[] => values.flatMap((value) => ["--set", value]);

/** New hosts, and a user whose environment file is the one that `init` writes. */
async function afterInit() {
  const hosts = await startHosts();
  const user = newUser(hosts, {}, etcdctlVariables());
  rmSync(join(user.home, environmentFile));
  // In place of ~/.ssh/config, which ssh doesn't look for in $HOME.
  const ssh = put(user.home, "bin/ssh", `#!/bin/sh\nexec /usr/bin/ssh -F '${hosts.sshConfig}' "$@"\n`, 0o755);
  setVariable("PATH", `${dirname(ssh)}:${process.env["PATH"]}`);
  const { stdout } = await user.expectExit(0, "init", "--etcd", etcdEndpoints[0]!, "--ssh", "root@");
  return { hosts, user, stdout };
}

/** Each member, as systemd and etcdctl see it. */
function witness(hosts: Hosts) {
  return Promise.all(
    members.map(async (name, index) => {
      const status = await hosts.sh("laptop", `etcdctl --endpoints ${etcdEndpoints[index]} endpoint status`);
      const [, , , , leads, , term] = status.split(", ");
      return {
        leads: leads === "true",
        term: Number(term),
        pid: await hosts.sh(name, "systemctl show -p MainPID etcd"),
      };
    }),
  );
}

describe("the catalogue on three etcd hosts reached by ssh", () => {
  it("has at least 12 drills that fit after init, and loses quorum once the limits allow it", async () => {
    const { hosts, user, stdout } = await afterInit();
    const listed = await user.expectExit(0, "list", "drills", "--fits", "--json");
    const drills = JSON.parse(listed.stdout) as FittingDrill[];
    const fitting = drills.filter(({ fits }) => fits).map(({ name }) => name);
    assert.ok(fitting.length >= 12, fitting.join());
    assert.deepEqual(
      fitting.filter((name) => name.endsWith("-loss")),
      ["etcd-leader-loss", "etcd-member-loss"],
    );

    assert.match(stdout, /for etcd-quorum-loss, raise etcdMembersDown and instances to 2/);
    put(user.home, environmentFile, textAt(user.home, environmentFile).replaceAll(/(instances|Down): 1/g, "$1: 2"));
    await Promise.all([
      user.expectExit(0, "run", "etcd-quorum-loss", ...set("continues-after=8s"), "--yes"),
      hosts.until(
        "laptop",
        `[ "$(${etcdctl} --command-timeout 2s endpoint health 2>&1 | grep -c 'is unhealthy')" = 3 ]`,
      ),
    ]);
    await hosts.sh("laptop", `${etcdctl} endpoint health`);
  });

  it("kills the leader, or a follower, and no other member", async () => {
    const { hosts, user } = await afterInit();
    for (const [drill, hitsLeader] of [
      ["etcd-leader-loss", true],
      ["etcd-member-loss", false],
    ] as const) {
      const before = await witness(hosts);
      await user.expectExit(0, "run", drill, "--yes");
      const after = await witness(hosts);
      assert.deepEqual(
        before.filter(({ pid }, index) => pid !== after[index]!.pid).map(({ leads }) => leads),
        [hitsLeader],
      );
      if (hitsLeader) assert.ok(after[0]!.term > before[0]!.term);
    }
  });

  const newest = etcds.at(-1)!;
  for (const drill of [
    "leader-loss",
    "leader-paused",
    "leader-partition",
    "one-way-partition",
    "disk-errors",
    "out-of-space",
  ])
    it(`holds etcd-${drill} on ${newest.name}`, async () => {
      const hosts = await startHosts({ program: newest.program });
      await newUser(hosts).expectExit(0, "run", `etcd-${drill}`, "--yes");
      await hosts.sh("laptop", `${etcdctl} endpoint health`);
    });

  it("finds bugs of Debian's etcd with etcd-robustness, and leaves no key and no paused member", async function () {
    this.timeout("10m");
    const hosts = await startHosts();
    for (const name of members)
      await hosts.sh(name, "echo ETCD_SNAPSHOT_COUNT=100 >> /var/config/etcd.env; systemctl restart etcd");
    await hosts.until("laptop", `${etcdctl} endpoint health`);
    const user = newUser(hosts);
    const allowed = "allowLoss: [etcd-history, etcd-integrity]\n$&  maxRate: 1000/s\n";
    put(user.home, environmentFile, textAt(user.home, environmentFile).replace(/^etcd:.*\n/m, allowed));

    const { stdout } = await user.expectExit(1, "run", "etcd-robustness", ...set("duration=10s", "rate=50/s"), "--yes");
    assert.match(stdout, /BROKEN etcd was inconsistent/);
    assert.deepEqual(
      new Set(user.runs.report().faults.map(({ id }) => idInDrill(parseFaultId(id)))),
      new Set(["crash", "defrag", "compaction", "behind"]),
    );
    await hosts.sh("laptop", `${etcdctl} endpoint health`);
    // The keys that time a kill expire after the run.
    await hosts.until("laptop", `keys=$(${etcdctl} get "" --prefix --keys-only) && [ -z "$keys" ]`);
  });

  it("surveys etcd, and restarts a follower and the leader for it", async () => {
    const { hosts, user } = await afterInit();
    const before = await witness(hosts);
    const { stdout } = await user.expectExit(0, "survey", "--yes");
    assert.match(stdout, /member lost +leader lost\netcd +[✓△].*[✓△]/);
    const after = await witness(hosts);
    const restarted = before.filter(({ pid }, index) => pid !== after[index]!.pid);
    assert.deepEqual([restarted.length, restarted.some(({ leads }) => leads)], [2, true]);
  });

  it("leaves nothing down where nothing restarts etcd", async () => {
    const hosts = await startHosts();
    const folder = "/run/systemd/system/etcd.service.d";
    for (const name of members)
      await hosts.sh(
        name,
        `mkdir -p ${folder}; printf '[Service]\\nRestart=no\\n' > ${folder}/once.conf; systemctl daemon-reload`,
      );
    const user = newUser(hosts);
    const { stderr } = await user.expectExit(3, "run", "etcd-leader-loss", "--yes");
    assert.match(stderr, /found nothing that would restart etcd/);
    await user.expectExit(0, "gate", "etcd-quorum-loss", "--env", environmentFile, "--yes");
    await hosts.sh("laptop", `${etcdctl} endpoint health`);
  });

  const urlOf = (host: "m1" | "m2"): string => `url=http://${etcdMetricsAddress(host)}/health`;
  const pressure = ["take=1%", "released-after=12s"];
  for (const [drill, settings, flaw] of [
    ["process-kill", ["port=2379", urlOf("m1")], "served-again-within=200ms"],
    ["service-stop", ["unit=etcd.service", urlOf("m2"), "started-after=12s", "served-again-within=8s"], urlOf("m1")],
    ["cpu-pressure", [...pressure, urlOf("m1")], "p99=0ms"],
    ["memory-pressure", [...pressure, urlOf("m1")], "p99=0ms"],
  ] as const)
    it(`runs ${drill} without YAML, and breaks it with ${flaw}`, async () => {
      const user = newUser(await startHosts());
      await user.expectExit(0, "run", drill, ...set("machine=m1", ...settings), "--yes");
      await user.expectExit(1, "run", drill, ...set("machine=m1", ...settings, flaw), "--yes");
    });
});
