import assert from "node:assert/strict";
import { etcdEndpoints, members, newUser, startHosts, type Hosts, type Member, type User } from "./platform/index.ts";

const folder = "/run/systemd/system";
const stop = { kind: "service-stop", for: "5s" };
const kill = { kind: "process-kill", restartedBy: "the test" };

/** Starts `keys.service`, and gives etcd's unit this line. */
async function depend(hosts: Hosts, host: Member, line: string, restart = "always"): Promise<void> {
  await hosts.sh(
    host,
    `mkdir -p ${folder}/etcd.service.d && cd ${folder}
printf '%s\\n' '[Unit]' '${line}' > etcd.service.d/keys.conf
printf '%s\\n' '[Service]' 'ExecStart=/bin/sleep 1000' 'Restart=${restart}' 'RestartSec=0' > keys.service
printf '%s\\n' '[Unit]' 'Requires=keys.service' '[Service]' 'ExecStart=/bin/sleep 1000' > 'etcd\\x2ddata.service'
systemctl daemon-reload && systemctl reset-failed && systemctl start keys 'etcd\\x2ddata.service' etcd`,
  );
  await hosts.until("laptop", `etcdctl --endpoints ${etcdEndpoints.join()} endpoint health`);
}

const onKeys = (user: User, fault: object, select: object): string =>
  user.drill({
    probes: { members: { kind: "etcd-quorum" } },
    baseline: { for: "1s" },
    faults: [{ id: "keys", ...fault, process: { unit: "keys.service" }, select }],
    slos: [{ name: "quorum is back", probe: "members", recoversWithin: "30s" }],
    limits: { instances: 3, zones: 3, etcdMembersDown: 3 },
    recovery: { timeout: "1m", stableFor: "3s" },
  });

const pidOn = (hosts: Hosts, host: Member): Promise<string> => hosts.sh(host, "systemctl show -p MainPID etcd");

describe("a fault on a unit that etcd's unit depends on", () => {
  for (const fault of [stop, kill])
    it(`is refused if ${fault.kind} would take the quorum, and otherwise takes one member`, async () => {
      const hosts = await startHosts();
      for (const name of members) await depend(hosts, name, "Requires=etcd\\x2ddata.service");
      const user = newUser(hosts);
      const pids = (): Promise<string[]> => Promise.all(members.map((name) => pidOn(hosts, name)));
      const before = await pids();
      const { stderr } = await user.expectExit(3, "run", onKeys(user, fault, { pick: 2 }), "--yes");
      assert.match(stderr, /quorum/);
      await user.expectExit(0, "run", onKeys(user, fault, { pick: 1 }), "--yes");
      assert.equal((await pids()).filter((pid, index) => pid !== before[index]).length, 1);
      await hosts.sh("laptop", `etcdctl --endpoints ${etcdEndpoints.join()} endpoint health`);
    });

  it("counts the member exactly if systemd takes it down", async () => {
    const hosts = await startHosts();
    const user = newUser(hosts);
    const killed =
      "systemctl kill -s KILL keys; until [ $(systemctl show -p MainPID --value keys) != $pid ]; do :; done";
    const wrong: string[] = [];
    for (const key of ["Requires", "BindsTo", "PartOf", "StopPropagatedFrom", "Wants"])
      for (const [fault, restart, command] of [
        [stop, "always", "systemctl stop keys"],
        [kill, "always", `${killed}; until systemctl is-active keys; do :; done`],
        [kill, "no", killed],
      ] as const) {
        await depend(hosts, "m1", `${key}=keys.service`, restart);
        const { stdout } = await user.expectExit(0, "plan", onKeys(user, fault, { names: ["m1"] }));
        const isCounted = /^quorum +kept: 2 of 3 voters/m.test(stdout);
        const before = await pidOn(hosts, "m1");
        await hosts.sh(
          "m1",
          `pid=$(systemctl show -p MainPID --value keys); ${command}
while [ -n "$(systemctl list-jobs --no-legend)" ]; do sleep 0.1; done`,
        );
        const isTaken = (await pidOn(hosts, "m1")) !== before;
        if (isCounted !== isTaken)
          wrong.push(`${key}, ${fault.kind}, Restart=${restart}: ${isTaken ? "missed" : "counted"}`);
      }
    assert.deepEqual(wrong, []);
  });
});
