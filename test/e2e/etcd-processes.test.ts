import assert from "node:assert/strict";
import { execFileSync, spawn, type ChildProcess } from "node:child_process";
import { createMask, realClock, seeded, type FaultPlan } from "../../runner/core/index.ts";
import { loadKinds, prepareFault } from "../../runner/kinds/index.ts";
import { connect, takeInventory } from "../../runner/platform/index.ts";
import { eventually } from "../eventually.ts";
import { sampleEnvironment } from "../runner/sample-platform.ts";
import { outerEtcds } from "./etcds.ts";
import { startLocalEtcd, type LocalEtcd } from "./local-etcd.ts";
import { pathWithTools } from "../toolsets.ts";
import { freePorts } from "../scratch.ts";

const { faults } = await loadKinds();

/** Forwards two ports in one process, as a load balancer, an ssh tunnel or a container engine does. */
const forwarder = `process.title = "forwarder";
for (const [from, to] of JSON.parse(process.argv[1]))
  net.createServer((one) => stream.pipeline(one, net.connect(to, "127.0.0.1"), one, () => {})).listen(from, "127.0.0.1");`;

for (const { name, program, etcdctl } of outerEtcds)
  describe(`the process of a member of ${name} whose advertised ports are forwarded`, () => {
    const children: ChildProcess[] = [];
    let etcd: LocalEtcd;
    let ports: { client: number; peer: number; proxy: number; own: number };
    let ids: { member: string; cluster: string };

    before(async () => {
      const [client, peer, ownPeer, proxy] = (await freePorts(4)) as [number, number, number, number];
      const flags = [
        `--advertise-client-urls=http://127.0.0.1:${client}`,
        `--listen-peer-urls=http://127.0.0.1:${ownPeer}`,
        `--initial-advertise-peer-urls=http://127.0.0.1:${peer}`,
        `--initial-cluster=m0=http://127.0.0.1:${peer}`,
      ];
      etcd = await startLocalEtcd(1, { program, flags });
      const endpoints = `--endpoints=${etcd.endpoints[0]!}`;
      ports = { client, peer, proxy, own: Number(new URL(etcd.endpoints[0]!).port) };
      children.push(
        spawn(process.execPath, ["-e", forwarder, `[[${client},${ports.own}],[${peer},${ownPeer}]]`]),
        spawn(
          program,
          [
            "grpc-proxy",
            "start",
            endpoints,
            `--listen-addr=127.0.0.1:${proxy}`,
            `--advertise-client-url=127.0.0.1:${proxy}`,
          ],
          { stdio: "ignore" },
        ),
      );
      const status = execFileSync(etcdctl, [endpoints, "endpoint", "status", "-w", "json"], { encoding: "utf8" });
      const id = (of: string): string => BigInt(new RegExp(`"${of}_id":(\\d+)`).exec(status)![1]!).toString(16);
      ids = { member: id("member"), cluster: id("cluster") };
      await eventually("the proxies listen", () =>
        [client, peer, proxy].every((port) => execFileSync("ss", ["-Hlnt"]).includes(`:${port} `)),
      );
    });
    after(async () => {
      for (const child of children) child.kill("SIGKILL");
      await etcd.close();
    });

    async function plan(kind: string, spec: object = {}, advertisedPort = ports.client): Promise<FaultPlan> {
      const environment = sampleEnvironment({
        aws: undefined,
        etcd: { endpoints: [`http://localhost:${ports.client}`], clusterId: ids.cluster },
        machines: [{ name: "here", address: "127.0.0.1" }],
        reach: { local: {} },
      });
      const world = connect(environment, {
        version: "0",
        clock: realClock,
        mask: createMask(),
        variables: { ...process.env, PATH: pathWithTools() },
      });
      try {
        const found = await takeInventory(world, { kubernetes: false });
        const members = found.etcd!.members.map((one) => ({
          ...one,
          clientUrls: [`http://127.0.0.1:${advertisedPort}`],
        }));
        const inventory = { ...found, etcd: { ...found.etcd!, members } };
        const fault = faults[kind]!;
        return await prepareFault(
          fault,
          { id: "f", kind, ...fault.schema.parse(spec) },
          { inventory, world, rng: seeded(1), lastsMs: 1000 },
        );
      } finally {
        await world.close();
      }
    }

    for (const kind of ["process-pause", "process-kill", "service-stop", "disk-slow", "disk-fail"])
      it(`is not the forwarder, which ${kind} refuses with a remedy`, async () => {
        assert.match(
          (await plan(kind)).objections.join("\n"),
          /forwarder \(\d+\) listens on port \d+, but is not etcd member m0.*process: \{ container: etcd \}/,
        );
      });

    it("is not etcd's own gRPC proxy", async () => {
      const asMember = await plan("process-pause", {}, ports.proxy);
      assert.match(asMember.objections.join(), /etcd \(\d+\) listens on port \d+, but is not etcd member m0/);
      const { targets, objections } = await plan("process-pause", { process: { port: ports.proxy } });
      assert.deepEqual([targets[0]!.etcdMember, objections], [undefined, []]);
    });

    it("can't be taken down uncounted through the forwarder", async () => {
      const { objections } = await plan("process-pause", { process: { port: ports.client } });
      assert.match(objections.join(), /forwarder \(\d+\) listens on the peer port of etcd member m0/);
    });

    it("is the one that writes its log, with the id that etcdctl reports", async () => {
      const named = await plan("process-pause", { process: { port: ports.own } });
      for (const { targets, objections } of [named, await plan("process-pause", {}, ports.own)])
        assert.deepEqual([targets[0]!.etcdMember, objections], [ids.member, []]);
    });
  });
