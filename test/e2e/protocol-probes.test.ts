import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer as createHttp2Server, type ServerHttp2Stream } from "node:http2";
import { createServer, type AddressInfo } from "node:net";
import { join } from "node:path";
import { Server, ServerCredentials, status, type handleUnaryCall } from "@grpc/grpc-js";
import { realClock } from "../../runner/core/index.ts";
import { loadKinds, type ProbeContext } from "../../runner/kinds/index.ts";
import { forAllAddresses } from "../../runner/planning/traffic.ts";
import type { observerKinds } from "../../runner/probes/index.ts";
import grpc from "../../runner/probes/services/grpc/grpc.ts";
import { eventually } from "../eventually.ts";
import { afterTest, listen, put, root, tempFolder, freePorts } from "../scratch.ts";
import { worldFor } from "../world.ts";
import { writeCertificates } from "./certificates.ts";
import { expectExit } from "./firedrill.ts";

const { probes } = await loadKinds();
const traffic = { hosts: ["127.0.0.1"], maxRate: "100/s", maxRequests: 1_000_000 };

/** One check, as `good` or `bad: why`. */
async function ask(
  kind: string,
  settings: object,
  sections: object = {},
  signal = AbortSignal.timeout(20_000),
): Promise<string> {
  const world = worldFor({ traffic, ...sections });
  const context = { world, clock: realClock, name: "p", timeoutMs: 20_000 } as ProbeContext;
  const probe = await probes[kind]!.open({ kind, ...settings }, context);
  const { value, why } = await probe.streams[0]!.check(signal);
  await probe.close();
  await world.close();
  return why === undefined ? value : `${value}: ${why}`;
}

function start(program: string, args: string[], cwd: string): void {
  const child = spawn(program, args, { cwd, stdio: "ignore" });
  const exited = once(child, "exit");
  afterTest(() => (child.kill("SIGKILL"), exited));
}

const zone = `$ORIGIN drill.test.
@ 60 SOA ns admin 1 60 60 60 60
@ NS ns
@ MX 10 db
@ TXT "Role=" "primary"
db A 127.0.0.1
db AAAA 2001:db8::1
all A 127.0.0.1
all A 127.0.0.2
all A 127.0.0.3
alias CNAME db
dangling CNAME drill.test.
_pg._tcp SRV 0 0 5432 db
`;

describe("tcp, dns and grpc, against CoreDNS and etcd", () => {
  let [folder, server, plain, secure, closed] = ["", "", "", "", ""];
  const certificates = (...names: string[]) => ({
    credentials: { [secure]: { tls: Object.fromEntries(names.map((name) => [name, join(folder, `${name}.pem`)])) } },
  });

  before(async () => {
    folder = tempFolder();
    const ports = await freePorts(5);
    [server = "", plain = "", secure = "", closed = ""] = ports.map((port) => `127.0.0.1:${port}`);
    put(folder, "zone", zone);
    put(folder, "Corefile", `drill.test:${ports[0]} {\n bind 127.0.0.1\n file zone\n}\n`);
    start(join(root, "test/programs/coredns/bin/coredns"), [], folder);
    await writeCertificates(folder, ["127.0.0.1"]);
    const flags = `--listen-client-urls http://${plain},https://${secure} --advertise-client-urls http://${plain}
      --listen-peer-urls http://127.0.0.1:${ports[4]}
      --cert-file cert.pem --key-file key.pem --trusted-ca-file ca.pem --client-cert-auth`;
    start("etcd", flags.split(/\s+/), folder);
    await eventually("CoreDNS", async () => (await ask("dns", { server, name: "db.drill.test" })) === "good");
    await eventually("etcd", async () => (await ask("grpc", { address: plain })) === "good");
  });

  for (const [settings, answer] of [
    [{ name: "alias.drill.test", expect: "127.0.0.1" }, "good"],
    [{ name: "db.drill.test", type: "AAAA", expect: "2001:DB8:0::1" }, "good"],
    [{ name: "alias.drill.test.", type: "CNAME", expect: "db.drill.test." }, "good"],
    [{ name: "_pg._tcp.drill.test", type: "SRV", expect: "db.drill.test:5432" }, "good"],
    [{ name: "drill.test", type: "MX", expect: "db.drill.test" }, "good"],
    [{ name: "drill.test", type: "NS", expect: "ns.drill.test" }, "good"],
    [{ name: "drill.test", type: "TXT", expect: "Role=primary" }, "good"],
    [
      { name: "db.drill.test", expect: ["127.0.0.1", "127.0.0.2"] },
      "bad: the answer lacks 127.0.0.2: it has 127.0.0.1",
    ],
    [{ name: "gone.drill.test" }, "bad: NXDOMAIN"],
    [{ name: "dangling.drill.test" }, "bad: no record of this type"],
    [{ name: "other.test" }, "bad: REFUSED"],
  ] as const)
    it(`dns ${Object.values(settings).join(" ")} is ${answer}`, async () => {
      assert.equal(await ask("dns", { server, ...settings }), answer);
    });

  it("all use the environment's resolver", async () => {
    const sections = { dns: { server } };
    assert.equal(await ask("dns", { name: "db.drill.test" }, sections), "good");
    for (const kind of ["tcp", "grpc"]) {
      assert.equal(await ask(kind, { address: plain.replace("127.0.0.1", "db.drill.test") }, sections), "good");
      assert.equal(await ask(kind, { address: "gone.drill.test:1" }, sections), "bad: the name has no address");
    }
  });

  it("tcp and grpc ask every address of a name in each check, and name those that fail", async () => {
    const address = plain.replace("127.0.0.1", "all.drill.test");
    for (const kind of ["tcp", "grpc"])
      assert.equal(
        await ask(kind, { address }, { dns: { server } }),
        "bad: connection refused at 127.0.0.2, 127.0.0.3",
      );
  });

  it("tcp and grpc reach localhost if its server has only one address family", async () => {
    assert.equal(await ask("grpc", { address: plain.replace("127.0.0.1", "localhost") }), "good");
    const onlyIpv6 = createServer((socket) => socket.destroy()).listen(0, "::1");
    afterTest(() => void onlyIpv6.close());
    await once(onlyIpv6, "listening");
    assert.equal(await ask("tcp", { address: `localhost:${(onlyIpv6.address() as AddressInfo).port}` }), "good");
  });

  it("each address counts towards the environment's rate", async () => {
    const world = worldFor({ traffic: { ...traffic, hosts: ["*.drill.test", "localhost"] }, dns: { server } });
    const demands = ["all.drill.test:1", "gone.drill.test:1", "localhost:1"].map((address) => ({
      who: "p",
      ...probes["tcp"]!.traffic!({ address }),
    }));
    assert.deepEqual(
      (await forAllAddresses(demands, world)).map(({ perSecond }) => perSecond),
      [15, 5, 5],
    );
  });

  it("all are bad at a closed port", async () => {
    assert.equal(await ask("dns", { name: "db.drill.test", server: closed }), "bad: connection refused");
    for (const kind of ["tcp", "grpc"]) assert.equal(await ask(kind, { address: closed }), "bad: connection refused");
  });

  it("tcp and grpc close their connection to a silent server at the timeout", async () => {
    for (const [kind, more] of [
      ["grpc", {}],
      ["tcp", { expect: "hello" }],
    ] as const)
      for (const tls of [false, true]) {
        const timeout = new AbortController();
        let isClosed = false;
        const silent = createServer((socket) => {
          socket
            .on("error", () => socket.destroy())
            .on("close", () => (isClosed = true))
            .resume();
          setTimeout(() => timeout.abort(), 50);
        });
        afterTest(() => silent.close());
        await ask(kind, { address: `127.0.0.1:${await listen(silent)}`, tls, ...more }, {}, timeout.signal);
        await eventually(`the end of ${kind}, tls: ${tls}`, () => isClosed);
      }
  });

  it("tcp checks the reply", async () => {
    const request = { address: plain, send: "GET /version HTTP/1.0\r\n\r\n" };
    assert.equal(await ask("tcp", { ...request, expect: "etcdserver" }), "good");
    assert.equal(await ask("tcp", { ...request, expect: "redis" }), "bad: the reply lacks the expected text");
  });

  it("tcp and grpc use the host's CA and client certificate", async () => {
    for (const [kind, more] of [
      ["grpc", {}],
      ["tcp", { send: "GET /version HTTP/1.0\r\n\r\n", expect: "200" }],
    ] as const) {
      const settings = { address: secure, tls: true, ...more };
      assert.equal(await ask(kind, settings, certificates("ca", "cert", "key")), "good");
      assert.match(await ask(kind, settings, certificates("ca")), /^bad: /);
      assert.match(await ask(kind, settings), /^bad: TLS: .*certificate/);
    }
  });

  it("grpc is bad for an unknown service, and for a server that speaks something else", async () => {
    for (const service of ["bank.Ledger", "x".repeat(300)])
      assert.equal(await ask("grpc", { address: plain, service }), "bad: NOT_FOUND: unknown service");
    for (const greeting of ["", "HTTP/1.1 400 Bad Request\r\n\r\n"]) {
      const other = createServer((socket) =>
        socket
          .on("error", () => socket.destroy())
          .resume()
          .end(greeting),
      );
      afterTest(() => other.close());
      assert.match(await ask("grpc", { address: `127.0.0.1:${await listen(other)}` }), /^bad: /);
    }
  });

  it("grpc sends the host's token, is good only for SERVING, and is unknown without a login", async () => {
    let reply = [8, 1];
    const health = new Server();
    const handle: handleUnaryCall<Buffer, Buffer> = ({ metadata }, done) =>
      metadata.get("authorization")[0] === "Bearer the-right-token"
        ? done(null, Buffer.from(reply))
        : done({ code: status.UNAUTHENTICATED, details: "who is it?" });
    const same = (bytes: Buffer): Buffer => bytes;
    health.register("/grpc.health.v1.Health/Check", handle, same, same, "unary");
    afterTest(() => health.forceShutdown());
    const address = await new Promise<string>((resolve) =>
      health.bindAsync("127.0.0.1:0", ServerCredentials.createInsecure(), (_, port) => resolve(`127.0.0.1:${port}`)),
    );
    const token = { token: "the-right-token" };
    const askWith = (login: object, host = `http://${address}`) =>
      ask("grpc", { address }, { credentials: { [host]: login } });
    assert.equal(await askWith(token), "good");
    assert.equal(
      await askWith(token, address),
      `unknown: the credentials of ${address} are for TLS; to use them without, list them as http://${address}`,
      "a token for TLS went in clear text",
    );
    assert.equal(await ask("grpc", { address }), "bad: UNAUTHENTICATED: who is it?");
    const wrong = { token: "a-wrong-token" };
    assert.equal(await askWith(wrong), "bad: UNAUTHENTICATED: [hidden, see quoteResponses]");
    assert.equal(await askWith({ ...wrong, quoteResponses: true }), "bad: UNAUTHENTICATED: who is it?");
    assert.match(await askWith({ tokenFile: join(folder, "none") }), /^unknown: can't log in/);
    reply = [8, 2];
    assert.equal(await askWith(token), "bad: NOT_SERVING");
    reply = [];
    assert.equal(await askWith(token), "bad: UNKNOWN");
  });

  for (const [headers, unauthenticated] of [
    [{ ":status": 403 }, true],
    [{ "grpc-status": status.PERMISSION_DENIED }, true],
    [{ ":status": 503 }, false],
  ] as const)
    it(`grpc ${unauthenticated ? "doubts" : "trusts"} its token after ${JSON.stringify(headers)}`, async () => {
      const gateway = createHttp2Server().on("stream", (stream: ServerHttp2Stream) =>
        stream.resume().respond(headers, { endStream: true }),
      );
      afterTest(() => gateway.close());
      const context = {
        signal: AbortSignal.timeout(20_000),
        credentials: async () => ({ headers: {} }),
        quote: String,
      };
      const result = await grpc.check({ address: `127.0.0.1:${await listen(gateway)}` }, context as never);
      assert.partialDeepStrictEqual(result, { value: "bad", unauthenticated });
    });

  const environment = (sections: object): string[] => [
    ...["--env", put(folder, "env.yaml", JSON.stringify({ name: "protocols", traffic, ...sections }))],
    ...["--out", join(folder, "runs")],
  ];

  it("during --probe knows them, and refuses hosts that traffic.hosts doesn't list", async () => {
    const named = [`tcp ${plain} expect=220`, `grpc ${secure} tls=true`, `dns db.drill.test server=${server}`];
    const { stderr } = await expectExit(
      3,
      "during",
      "--for",
      "1s",
      ...named.flatMap((one) => ["--probe", one]),
      ...environment({ traffic: { ...traffic, hosts: [closed] } }),
    );
    for (const host of [plain, secure, server]) assert.ok(stderr.includes(`to ${host}, which is not among`), stderr);
  });

  it("run in observers like all other kinds that can, with the host's certificates, and each observer counts towards traffic.maxRate @nightly", async () => {
    const common = { observers: ["here", { machines: { names: ["m1"] } }], timeout: "5s" };
    const everyKind = {
      tcp: { kind: "tcp", address: secure, tls: true, ...common },
      dns: { kind: "dns", name: "db.drill.test", server, ...common },
      grpc: { kind: "grpc", address: secure, tls: true, ...common },
      http: { kind: "http", url: `http://${plain}/version`, rate: "10/s", ...common },
      "etcd-write": { kind: "etcd-write", every: "200ms", ...common },
    } satisfies Record<keyof typeof observerKinds, object>;
    const drill = {
      name: "protocols",
      title: "Protocols",
      why: "To see them work.",
      probes: everyKind,
      baseline: { for: "500ms", within: "30s" },
      faults: [],
      observe: "1s",
      slos: Object.keys(everyKind).map((probe) => ({ name: probe, probe, longestOutage: "20s" })),
      recovery: { timeout: "30s", stableFor: "500ms" },
    };
    const file = put(folder, "drill.yaml", JSON.stringify(drill));
    const answer = await fetch(`http://${plain}/v3/maintenance/status`, { method: "POST", body: "{}" });
    const { header } = (await answer.json()) as { header: { cluster_id: string } };
    const sections = {
      machines: [{ name: "m1", address: "127.0.0.1" }],
      reach: { local: {} },
      observers: { node: process.execPath },
      etcd: { endpoints: [`http://${plain}`], clusterId: BigInt(header.cluster_id).toString(16) },
      ...certificates("ca", "cert", "key"),
    };
    const { stdout } = await expectExit(0, "run", file, "--yes", "--json", ...environment(sections));
    for (const probe of Object.keys(drill.probes)) assert.ok(stdout.includes(`"stream":"${probe}/m1"`), probe);
    assert.match(stdout, /the observers of probe etcd-write fail over; only via: each sees a member that hangs/);
    const refused = await expectExit(
      3,
      "run",
      file,
      "--yes",
      ...environment({ ...sections, traffic: { ...traffic, maxRate: "20/s" } }),
    );
    assert.match(refused.stderr, /would send 40\/s together/);
  });
});

describe("a tcp probe that only connects", () => {
  it("says that it can't see a frozen server", async () => {
    const caveats = async (settings: object) =>
      JSON.stringify(await probes["tcp"]!.preflight!({ kind: "tcp", address: "db:1", ...settings }, {} as never));
    assert.match(await caveats({}), /while the server is frozen/);
    assert.doesNotMatch(await caveats({ expect: "220" }), /frozen/);
  });
});
