import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eventually, patiently } from "../eventually.ts";
import { afterTest, put, tempFolder } from "../scratch.ts";
import { expectEnded, startFiredrill } from "./firedrill.ts";
import { startLocalEtcd } from "./local-etcd.ts";
import { openMachines } from "../open-policy.ts";

const etcdctl = (endpoint: string, ...args: string[]): string =>
  execFileSync("etcdctl", ["--endpoints", endpoint, ...args], { encoding: "utf8", stdio: "pipe" });
const fieldOf = (endpoint: string, name: string): string =>
  new RegExp(`"${name}" : (\\d+)`).exec(etcdctl(endpoint, "endpoint", "status", "-w", "fields"))![1]!;

/** Three members, and a drill whose command lasts until the test has done something to them. */
async function setUp(probe: string, more: object = {}) {
  const flags: string[] = [];
  const etcd = await startLocalEtcd(3, { flags });
  afterTest(() => etcd.close());
  const cwd = tempFolder();
  const environment = {
    name: "staging",
    etcd: { endpoints: etcd.endpoints, clusterId: fieldOf(etcd.endpoints[0]!, "ClusterID") },
    commands: {
      wait: {
        run: ["sh", "-c", "touch begun on; until [ -e done ]; do sleep 0.1; done"],
        undo: ["rm", "-f", "on"],
        inForce: ["test", "-e", "on"],
        hits: { external: ["nothing"] },
      },
    },
    ...openMachines,
    ...more,
  };
  const drill = {
    name: "identity",
    title: "etcd comes back as it was",
    why: "Members that answer may still not be one cluster.",
    probes: { etcd: { kind: probe, every: "250ms", timeout: "2s" } },
    baseline: { for: "1s" },
    faults: [{ id: "wait", kind: "command", run: "wait", for: "1s" }],
    slos: [{ name: "etcd recovers", probe: "etcd", recoversWithin: "20s" }],
    limits: { quorumLoss: "expected" },
    recovery: { timeout: "20s", stableFor: "1s" },
  };
  const files = [
    put(cwd, "drill.yaml", JSON.stringify(drill)),
    "--env",
    put(cwd, "e.yaml", JSON.stringify(environment)),
  ];
  const start = () => startFiredrill(["run", ...files, "--yes"], { cwd });
  const during = ["during", ...files.slice(1), "--probe", probe, "--", ...environment.commands.wait.run];
  async function runWhile(act: () => Promise<unknown> | string, command = "run") {
    const { child, ended } = command === "run" ? start() : startFiredrill(during, { cwd });
    const hasBegun = (): boolean => existsSync(join(cwd, "begun"));
    await eventually("the fault", () => hasBegun() || child.exitCode !== null, patiently);
    if (!hasBegun()) assert.fail(`the run ended before its fault: ${JSON.stringify(await ended)}`);
    await act();
    writeFileSync(join(cwd, "done"), "");
    return ended;
  }
  return { etcd, flags, start, runWhile };
}

async function raiseCorrupt(endpoint: string): Promise<void> {
  const body = JSON.stringify({ action: "ACTIVATE", alarm: "CORRUPT", memberID: "0" });
  await fetch(`${endpoint}/v3/maintenance/alarm`, { method: "POST", body });
  assert.match(etcdctl(endpoint, "alarm", "list"), /CORRUPT/);
}

describe("an etcd that answers after a fault", function () {
  this.timeout("3m");

  for (const [probe, exitCode, says] of [
    ["etcd-write", 4, /etcd has split: 127\.0\.0\.1:\d+ and 127\.0\.0\.1:\d+ no longer belong to the cluster/],
    ["etcd-members", 1, /members disagree about the leader/],
  ] as const)
    it(`has not recovered for ${probe} if each member has become a cluster of its own`, async () => {
      const { etcd, flags, runWhile } = await setUp(probe);
      const leaders = (): Set<string> => new Set(etcd.endpoints.map((one) => fieldOf(one, "Leader")));
      const ended = await runWhile(async () => {
        await Promise.all([0, 1, 2].map((member) => etcd.kill(member)));
        // A member exits if it reaches a former peer, which tells it that it has been removed. So their ports change.
        flags.push("--force-new-cluster", "--listen-peer-urls", "http://127.0.0.1:0");
        for (const member of [0, 1, 2]) etcd.start(member);
        const isSplit = (): boolean => leaders().size === 3 && !leaders().has("0");
        await eventually("three leaders", isSplit, { ...patiently, retryErrors: true });
      });
      expectEnded(exitCode, ["run"], ended);
      assert.match(ended.stdout, says);
    });

  it("has not recovered if it has lost a voter @nightly", async () => {
    const { etcd, runWhile } = await setUp("etcd-write");
    const follower = etcd.endpoints.find((one) => fieldOf(one, "Leader") !== fieldOf(one, "MemberID"))!;
    const id = BigInt(fieldOf(follower, "MemberID")).toString(16);
    const other = etcd.endpoints.find((one) => one !== follower)!;
    // etcd only removes a member once its peers have been connected for five seconds.
    const ended = await runWhile(() =>
      eventually("the removal", () => etcdctl(other, "member", "remove", id), { ...patiently, retryErrors: true }),
    );
    expectEnded(4, ["run"], ended);
    assert.match(ended.stdout, /etcd has 2 voters instead of 3/);
  });

  for (const [command, exitCode, says] of [
    ["run", 4, /etcd no longer has the same voters: m\d was replaced/],
    ["during", 0, /etcd voter m\d was replaced/i],
  ] as const)
    it(`exits with ${exitCode} from ${command} if a voter was replaced by a new member`, async () => {
      const { etcd, flags, runWhile } = await setUp("etcd-quorum");
      const member = etcd.endpoints.findIndex((one) => fieldOf(one, "Leader") !== fieldOf(one, "MemberID"));
      const other = etcd.endpoints[(member + 1) % 3]!;
      const listed = (): string[] =>
        etcdctl(other, "member", "list")
          .split("\n")
          .find((line) => line.includes(`, m${member},`))!
          .split(", ");
      const [id, , name, peerUrl] = listed();
      const retry = (...args: string[]) =>
        eventually(args.join(" "), () => etcdctl(other, ...args), { ...patiently, retryErrors: true });
      const ended = await runWhile(async () => {
        await retry("member", "remove", id!);
        await etcd.wipe(member);
        await retry("member", "add", name!, "--peer-urls", peerUrl!);
        flags.push("--initial-cluster-state", "existing");
        etcd.start(member);
        await eventually("the new member", listed, { ...patiently, retryErrors: true });
      }, command);
      assert.notEqual(listed()[0], id);
      expectEnded(exitCode, [command], ended);
      assert.match(`${ended.stdout}${ended.stderr}`, says);
    });

  it("has not recovered if it is corrupt, and refuses the next drill", async () => {
    // A corrupt etcd would keep the first run's lock, which refuses the next drill before the guard does.
    const { etcd, start, runWhile } = await setUp("etcd-quorum", { lock: { file: "lock" } });
    const ended = await runWhile(() => raiseCorrupt(etcd.endpoints[0]!));
    expectEnded(4, ["run"], ended);
    assert.match(ended.stdout, /etcd has raised the alarm CORRUPT/);
    const next = await start().ended;
    expectEnded(3, ["run"], next);
    assert.match(next.stderr, /etcd has raised the alarm CORRUPT: /);
  });

  it("has recovered if a member has only restarted @nightly", async () => {
    const { etcd, runWhile } = await setUp("etcd-members");
    expectEnded(0, ["run"], await runWhile(() => etcd.kill(0).then(() => etcd.start(0))));
  });
});
