import assert from "node:assert/strict";
import { labList, labSabotage, labStatus, type LabStatus } from "../../lab/index.ts";
import { familyOf, readProc } from "../../lab/procfs.ts";
import { expectExit, firedrill, main } from "../e2e/firedrill.ts";
import { expectInside } from "../e2e/inside-lab.ts";
import { sharedLab, untilStatus } from "../e2e/shared-lab.ts";

describe("the lab", () => {
  let lab: string;
  beforeEach(async () => {
    lab = await sharedLab();
  });

  const inside = async (...command: string[]): Promise<string> => (await expectInside(lab, ...command)).stdout;
  const etcdctl = (...args: string[]): Promise<string> => inside("etcdctl", "--command-timeout=10s", ...args);
  const terminate = (...ids: string[]): Promise<string> =>
    inside("aws", "ec2", "terminate-instances", "--instance-ids", ...ids);
  const member = (
    status: LabStatus,
    name: string,
  ): LabStatus["members"][number] & { address: string; instanceId: string } => {
    const found = status.members.find((each) => each.name === name);
    assert.ok(found?.address && found.instanceId, `${name} has a machine`);
    return { ...found, address: found.address, instanceId: found.instanceId };
  };
  const until = (what: string, holds: (now: LabStatus) => boolean | Promise<boolean>) => untilStatus(lab, what, holds);
  const logs = async (machine: string): Promise<string> =>
    (await expectExit(0, "lab", "logs", machine, "--lab", lab)).stdout;

  /** The process that runs the user data of the machine with this address. */
  const firstProcessOf = (address: string): number => {
    const { pid } = labList().find((each) => each.name === lab)!.process;
    const found = familyOf(pid).find(
      (each) =>
        readProc(`/proc/${each.pid}/cmdline`) === "sh\0/run/user-data\0" &&
        readProc(`/proc/${each.pid}/net/fib_trie`)?.includes(` ${address}\n`),
    );
    assert.ok(found, `somebody runs the user data at ${address}`);
    return found.pid;
  };

  it("has nine healthy members, three in each zone, that follow one leader", async () => {
    const { stdout } = await expectExit(0, "lab", "status", "--lab", lab, "--json");
    const { members, whole } = JSON.parse(stdout) as LabStatus;
    assert.equal(whole, true);
    assert.equal(members.filter((each) => each.leader).length, 1);
    for (const zone of ["eu-west-1a", "eu-west-1b", "eu-west-1c"]) {
      assert.equal(members.filter((each) => each.zone === zone && each.healthy).length, 3, zone);
    }
    assert.match(
      (await expectExit(0, "lab", "status", "--lab", lab)).stdout,
      /is healthy \(timing fast\): 9 of 9 etcd members are healthy/,
    );
  });

  it("replaces a terminated machine by one with a new address, the old volume and the old data", async () => {
    const value = `written at ${Date.now()}`;
    await etcdctl("put", "before", value);
    const old = member(await labStatus(lab), "peer-4");
    await terminate(old.instanceId);
    const whole = await until(
      "peer-4 is back on another machine",
      (status) => status.whole && member(status, "peer-4").instanceId !== old.instanceId,
    );
    const back = member(whole, "peer-4");
    assert.notEqual(back.address, old.address);
    assert.ok(back.address.startsWith("10.200.2."), "in the same zone");
    assert.match(
      await inside("getent", "ahostsv4", "peer-4.etcd3.eu-west-1.i.lab.example.com"),
      new RegExp(`^${back.address.replaceAll(".", "\\.")} `, "m"),
    );
    // A local read from that member alone.
    const own = await etcdctl(
      "--endpoints=http://peer-4.etcd3.eu-west-1.i.lab.example.com:2379",
      "get",
      "before",
      "--consistency=s",
      "--print-value-only",
    );
    assert.equal(own.trim(), value);
    assert.match(await logs("peer-4"), /boot: vol-[0-9a-f]+ is mounted at \/var\/lib\/etcd/);
  });

  it("recovers by itself when a majority is lost", async () => {
    await etcdctl("put", "majority", "kept");
    const before = await labStatus(lab);
    const lost = ["peer-1", "peer-2", "peer-4", "peer-5", "peer-7"].map((name) => member(before, name).instanceId);
    // On a busy machine they would be back before the loss is seen.
    await labSabotage(lab, "no-replacement", true);
    await terminate(...lost);
    await until("quorum is lost", (status) => status.members.every((each) => !each.healthy));
    await labSabotage(lab, "no-replacement", false);
    await until(
      "all nine are back",
      (status) => status.whole && status.members.every((each) => !lost.includes(each.instanceId ?? "")),
    );
    assert.equal((await etcdctl("get", "majority", "--print-value-only")).trim(), "kept");
  });

  it("replaces a machine whose init process exited", async () => {
    const old = member(await labStatus(lab), "peer-8");
    process.kill(firstProcessOf(old.address), "SIGKILL");
    await until("peer-8 is back", (status) => status.whole && member(status, "peer-8").instanceId !== old.instanceId);
  });

  it("under no-replacement a lost member stays lost, until a reset", async () => {
    await expectExit(0, "lab", "sabotage", "no-replacement", "on", "--lab", lab);
    const old = member(await labStatus(lab), "peer-9");
    await terminate(old.instanceId);
    const name = "peer-9.etcd3.eu-west-1.i.lab.example.com";
    await until("launches fail", async () =>
      /Failed/.test(
        await inside(
          "aws",
          "autoscaling",
          "describe-scaling-activities",
          "--auto-scaling-group-name",
          name,
          "--output",
          "json",
        ),
      ),
    );
    assert.equal(
      (await labStatus(lab)).members.find((each) => each.name === "peer-9")?.address,
      null,
      "its name leads nowhere",
    );
    assert.match(
      (await expectExit(0, "lab", "status", "--lab", lab)).stdout,
      /is unhealthy .*: 8 of 9 [^]*\nsabotage no-replacement is on/,
    );
    const { stdout } = await expectExit(0, "lab", "reset", "--lab", lab);
    assert.match(stdout, /is healthy again after/);
    assert.notEqual(member(await labStatus(lab), "peer-9").instanceId, old.instanceId);
  });

  it("under no-volume a new machine starts empty, and etcd rejects it as already bootstrapped, until a reset", async () => {
    await etcdctl("put", "volume", "kept");
    await expectExit(0, "lab", "sabotage", "no-volume", "on", "--lab", lab);
    const old = member(await labStatus(lab), "peer-6");
    await terminate(old.instanceId);
    await until("etcd refuses to start twice", async () => {
      const text = await logs("peer-6");
      return /boot: no volume; etcd starts on an empty disk/.test(text) && /has already been bootstrapped/.test(text);
    });
    assert.equal((await labStatus(lab)).members.find((each) => each.name === "peer-6")?.healthy, false);
    const { stdout } = await expectExit(0, "lab", "reset", "--lab", lab);
    assert.match(stdout, /replaced: peer-6/);
    const own = await etcdctl(
      "--endpoints=http://peer-6.etcd3.eu-west-1.i.lab.example.com:2379",
      "get",
      "volume",
      "--consistency=s",
      "--print-value-only",
    );
    assert.equal(own.trim(), "kept");
  });

  it("clears a leftover etcd alarm on reset, and keeps its data and machines", async () => {
    await etcdctl("put", "alarm", "kept");
    const request = { method: "POST", body: JSON.stringify({ action: "ACTIVATE", memberID: "1", alarm: "NOSPACE" }) };
    await inside(
      process.execPath,
      "-e",
      `fetch('http://peer-1.etcd3.eu-west-1.i.lab.example.com:2379/v3/maintenance/alarm', ${JSON.stringify(request)})`,
    );
    assert.match(
      (await firedrill("lab", "exec", "--lab", lab, "--", "etcdctl", "put", "alarm", "refused")).stderr,
      /database space exceeded/,
    );
    assert.match(
      (await expectExit(0, "lab", "reset", "--lab", lab)).stdout,
      /is healthy again after .* \(nothing to replace\)/,
    );
    assert.equal((await etcdctl("get", "alarm", "--print-value-only")).trim(), "kept");
    await etcdctl("put", "alarm", "taken");
  });

  it("is rebuilt with the same cluster id if its data was destroyed", async () => {
    const { clusterId } = await labStatus(lab);
    const before = await labStatus(lab);
    await inside("sh", "-c", "rm -rf /run/volumes/*/member");
    await terminate(...before.members.flatMap((each) => each.instanceId ?? []).slice(0, 5));
    const { stdout } = await expectExit(0, "lab", "reset", "--lab", lab);
    assert.match(stdout, /is healthy again after/);
    const after = await labStatus(lab);
    assert.deepEqual([after.whole, after.clusterId], [true, clusterId]);
  });

  it("refuses input that it doesn't understand", async () => {
    const wrong: [args: string[], says: RegExp][] = [
      [
        ["sabotage", "no-luck", "on"],
        /there is no sabotage "no-luck"; choose one of no-replacement, no-volume, slow-replacement/,
      ],
      [["sabotage", "no-volume"], /sabotage no-volume needs "on" or "off"/],
      [["logs", "peer-12"], /has no machine "peer-12"; give an instance id or one of peer-1, /],
      [["up"], new RegExp(`lab ${lab} is already up, since .*firedrill lab down --lab ${lab}`)],
    ];
    for (const [args, says] of wrong) {
      assert.match((await expectExit(2, "lab", ...args, "--lab", lab)).stderr, says);
    }
    // Inside, ps and kill agree on pids: process 1 is the lab's own.
    assert.match(await inside("sh", "-c", 'tr "\\0" " " < /proc/1/cmdline; ls -d /proc/self/cwd'), /lab\/world\/main/);
    assert.equal(
      (await firedrill("lab", "exec", "--lab", lab, "--", "sh", "-c", "exit 7")).code,
      7,
      "the command's own exit code",
    );
  });

  it("stays up when queried from inside, where its own process is invisible", async () => {
    assert.match(await inside(process.execPath, main, "lab", "list"), new RegExp(`^${lab} `, "m"));
    assert.match((await expectExit(0, "lab", "list")).stdout, new RegExp(`^${lab} `, "m"));
  });
});
