import assert from "node:assert/strict";
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import type { MachineSpec } from "../../lab/hypervisor.ts";
import { createAddressRoutes } from "../../lab/machine/create.ts";
import { createConsole, shutDownMachine, type Machine } from "../../lab/machine/machine.ts";
import { members, zones } from "../../lab/names.ts";
import { familyOf, isAlive, kill, processRef, type ProcessRef } from "../../lab/procfs.ts";
import { etcdMemberUserData } from "../../lab/roles/etcd-member.ts";
import { createSabotage, isSabotageName } from "../../lab/sabotage.ts";
import { createProgress, type ProgressEvent } from "../../lab/world/progress.ts";

describe("a machine's console", () => {
  it("keeps a bounded tail of the output, from the start of a line", () => {
    const console = createConsole();
    for (let line = 0; line < 20_000; line++) console.write(`line ${line} of many\n`);
    const text = console.text();
    assert.ok(text.length <= 65_536 && text.length > 60_000, `${text.length} characters`);
    assert.match(text, /^line \d+ of many\n/);
    assert.ok(text.endsWith("line 19999 of many\n"));
  });

  it("streams to followers until they stop", () => {
    const console = createConsole();
    const heard: string[] = [];
    console.write("before");
    const stop = console.follow((text) => heard.push(text));
    console.write("one");
    stop();
    console.write("two");
    assert.deepEqual(heard, ["one"]);
  });
});

describe("the members of etcd", () => {
  it("are nine, three in each zone, named as in the public recipe", () => {
    assert.equal(new Set(members.map((member) => member.name)).size, 9);
    for (const zone of zones) assert.equal(members.filter((member) => member.zone === zone).length, 3);
    assert.equal(members[2]?.name, "peer-3.etcd3.eu-west-1.i.lab.example.com");
    assert.equal(members[2].volumeName, "peer-3-ssd.etcd3.eu-west-1.i.lab.example.com");
    assert.equal(members[2].role, "peer-3.etcd3");
  });

  it("boot into a new cluster that knows all nine by their DNS names", () => {
    const script = etcdMemberUserData(members[4]!, "lab-x", { deadlineMs: 1_000, retryMs: 100 });
    assert.match(script, /^#!\/bin\/sh\n/);
    assert.match(
      script,
      /--volume peer-5-ssd\.etcd3\.eu-west-1\.i\.lab\.example\.com --device \/dev\/xvdf --mount-point \/var\/lib\/etcd/,
    );
    assert.match(script, /--name peer-5 .*--initial-cluster-token lab-x --initial-cluster-state new/s);
    for (const { short, peerUrl } of members) assert.ok(script.includes(`${short}=${peerUrl}`), short);
  });
});

describe("the sabotage switches", () => {
  it("are off until switched on, and off again after a clear", () => {
    const sabotage = createSabotage();
    assert.ok(sabotage.list().every((each) => !each.on && each.description.length > 10));
    sabotage.set("no-volume", true);
    assert.deepEqual([sabotage.isOn("no-volume"), sabotage.isOn("no-replacement")], [true, false]);
    sabotage.clear();
    assert.equal(sabotage.isOn("no-volume"), false);
  });

  it("are known by name only", () => {
    assert.deepEqual(["no-replacement", "no-volume", "slow-replacement", "toString"].map(isSabotageName), [
      true,
      true,
      true,
      false,
    ]);
  });
});

describe("progress", () => {
  it("is replayed from the start to each listener, up to its end", async () => {
    const progress = createProgress();
    const heard: ProgressEvent["type"][] = [];
    progress.step("a");
    const told = progress.follow((event) => heard.push(event.type), new AbortController().signal);
    progress.step("b");
    progress.ready();
    await told;
    assert.deepEqual(heard, ["step", "step", "ready"]);
    assert.equal(progress.isReady(), true);
  });

  it("stops when the listener is gone", async () => {
    const gone = new AbortController();
    const told = createProgress().follow(() => assert.fail("nothing has happened"), gone.signal);
    gone.abort();
    await told;
  });
});

describe("processes @linux", () => {
  it("are identified by pid and start time, so a reused pid is another process", () => {
    const own = processRef(process.pid)!;
    assert.equal(isAlive(own), true);
    assert.equal(isAlive({ ...own, startTime: own.startTime + 1 }), false);
    assert.deepEqual(
      familyOf(process.pid).find((each) => each.pid === own.pid),
      own,
    );
  });
});

describe("addresses behind a machine", () => {
  const machine: MachineSpec = {
    instanceId: "i-1",
    zone: "eu-west-1a",
    subnetId: "subnet-1",
    address: "10.200.1.5",
    instanceType: "m4.large",
    name: "worker",
    tags: {},
    userData: "",
  };

  it("are routed to it until they or the machine are gone", async () => {
    const lines: string[] = [];
    const routes = createAddressRoutes(async (some) => void lines.push(...some));
    await Promise.all([
      routes.set(machine, ["10.200.1.7", "10.200.1.8"]),
      routes.set(machine, ["10.200.1.8", "10.200.1.9"]),
    ]);
    assert.deepEqual(lines, [
      "route replace 10.200.1.7/32 via 10.200.1.5 dev zone-a src 10.200.0.10",
      "route replace 10.200.1.8/32 via 10.200.1.5 dev zone-a src 10.200.0.10",
      "route del 10.200.1.7/32 via 10.200.1.5 dev zone-a",
      "route replace 10.200.1.9/32 via 10.200.1.5 dev zone-a src 10.200.0.10",
    ]);
    assert.deepEqual(routes.of("i-1"), ["10.200.1.8", "10.200.1.9"]);
    await routes.drop(machine);
    assert.deepEqual(routes.of("i-1"), []);
    assert.equal(lines.length, 6);
  });

  it("stay with another machine that has taken them over", async () => {
    const routes = createAddressRoutes(async ([line]) => {
      if (line?.startsWith("route del")) throw new Error("RTNETLINK answers: No such process");
    });
    await routes.set(machine, ["10.200.1.7"]);
    await routes.drop(machine);
  });
});

/** As on a machine: a shepherd, an init process that ignores signals, and its service. */
function machineThatRuns(service: string): ChildProcess {
  const first = `trap : TERM; sh -c '${service}' & wait; while :; do sleep 0.05; done`;
  return spawn("sh", ["-c", `sh -c "$FIRST" & wait`], {
    env: { ...process.env, FIRST: first },
    stdio: ["ignore", "pipe", "ignore"],
  });
}

describe("the shutdown of a machine @linux", () => {
  let shepherd: ChildProcess;
  let family: ProcessRef[];
  afterEach(() => {
    for (const { pid } of familyOf(shepherd.pid!).reverse()) kill(pid);
  });

  const start = async (service: string): Promise<Pick<Machine, "shepherd">> => {
    shepherd = machineThatRuns(service);
    await once(shepherd.stdout!, "data");
    family = familyOf(shepherd.pid!);
    return { shepherd: shepherd.pid! };
  };

  it("ends its processes gracefully, although init ignores signals", async () => {
    const machine = await start('trap "echo bye; exit" TERM; echo up; while :; do sleep 0.02; done');
    const said = once(shepherd.stdout!, "data");
    await shutDownMachine(machine, 600_000);
    assert.equal(String((await said)[0]), "bye\n");
    assert.equal(family.filter(isAlive).length, 2, "the shepherd and the first process");
  });

  it("ends at its deadline, whatever is still running", async () => {
    const machine = await start('trap "" TERM; echo up; while :; do sleep 0.02; done');
    await shutDownMachine(machine, 100);
    assert.ok(family.filter(isAlive).length >= 3);
  });
});
