import assert from "node:assert/strict";
import { addresses, etcdMetricsAddress, newUser, startHosts } from "./platform/index.ts";

const env = ["--env", "environments/default.yaml"];
const server = `require("http").createServer((request, response) => request.resume().on("end", () => response.end())).listen(7000)`;

async function setUp() {
  const hosts = await startHosts();
  const user = newUser(hosts);
  await hosts.sh("m2", `systemd-run ${process.execPath} -e '${server}'`);
  await hosts.until("m1", `curl -sm 2 ${addresses.m2}:7000`);
  const drill = (fault: object) =>
    user.drill({
      probes: { writes: { kind: "etcd-write" } },
      baseline: { for: "1s" },
      faults: [{ id: "cut", kind: "dependency-failure", for: "5s", select: { names: ["m1"] }, ...fault }],
      slos: [{ name: "writes go on", probe: "writes", recoversWithin: "1m", outageUntilUndo: "expected" }],
      recovery: { timeout: "1m", stableFor: "1s" },
    });
  /** curl's exit code: 7 is a refusal, and 28 a timeout. */
  const curl = async (from: "m1" | "m3", args: string) =>
    Number(await hosts.sh(from, `curl -gso /dev/null -m 1.5 ${args} && echo 0 || echo $?`));
  const hasRules = "nft list tables | grep firedrill";
  async function during(fault: object, witness: () => Promise<void>): Promise<void> {
    await Promise.all([
      user.expectExit(0, "run", drill(fault), ...env, "--yes"),
      hosts.until("m1", hasRules).then(witness),
    ]);
    assert.doesNotMatch(await hosts.sh("m1", "nft list tables; tc qdisc show"), /firedrill|htb/);
  }
  return { hosts, user, drill, curl, during, hasRules };
}

describe("a host's dependency", () => {
  const to = { host: addresses.m2, port: 7000 };
  const url = `${addresses.m2}:7000`;

  it("is refused on one port, for that host alone", async () => {
    const { user, curl, during } = await setUp();
    await during({ to }, async () => {
      assert.deepEqual(
        await Promise.all([curl("m1", url), curl("m3", url), curl("m1", `${etcdMetricsAddress("m2")}/metrics`)]),
        [7, 0, 0],
      );
    });
    assert.deepEqual(user.runs.report().faults[0]!.undone!.dependencyUse, [{ id: "m1", name: "m1", attempts: 1 }]);
    assert.equal(await curl("m1", url), 0);
  });

  it("may be a range with firedrill in it, but not one that costs etcd its quorum", async () => {
    const { user, drill, curl, during } = await setUp();
    const fault = { to: { cidr: "10.89.0.0/24" }, mode: "hang" };
    const select = { names: ["m1", "m3"] };
    assert.match(
      (await user.expectExit(3, "plan", drill({ ...fault, select }), ...env)).stderr,
      /etcd would lose quorum/,
    );
    await user.expectExit(0, "plan", drill({ to, select }), ...env);
    await during(fault, async () => {
      assert.deepEqual(
        await Promise.all([curl("m1", url), curl("m3", `${etcdMetricsAddress("m1")}/metrics`)]),
        [28, 0],
      );
    });
  });

  it("is refused over IPv6, and slowed down", async () => {
    const { hosts, curl, during } = await setUp();
    for (const name of ["m1", "m2"] as const)
      await hosts.sh(name, `ip address add fd00:89::${name[1]}/64 dev eth0 nodad`);
    await hosts.until("m1", "curl -gsm 2 '[fd00:89::2]:7000'");
    await during({ to: { cidr: "fd00:89::/64" } }, async () => {
      assert.deepEqual([await curl("m1", "'[fd00:89::2]:7000'"), await curl("m1", url)], [7, 0]);
    });
    await hosts.sh("m1", "head -c 200000 /dev/zero > /tmp/body");
    const upload = (where: string) => curl("m1", `--data-binary @/tmp/body ${where}`);
    await during({ to, mode: "slow", bandwidth: "64kbit" }, async () => {
      assert.deepEqual([await upload(url), await upload("'[fd00:89::2]:7000'")], [28, 0]);
    });
  });

  it("comes back by itself after firedrill is killed", async () => {
    const { hosts, user, drill, curl, hasRules } = await setUp();
    const running = user.start("run", drill({ to }), ...env, "--yes", "--no-watchdog");
    await hosts.until("m1", hasRules);
    running.kill("SIGKILL");
    assert.equal(await curl("m1", url), 7);
    await hosts.until("m1", `curl -sm 2 ${url}`);
    await user.expectExit(0, "recover", ...env);
    assert.match(user.runs.journal(), /"dependencyUse":.*"attempts":[1-9]/, "the timer kept the count");
  });
});
