import assert from "node:assert/strict";
import { join } from "node:path";
import { realClock } from "../../runner/core/index.ts";
import { loadKinds, type ProbeContext } from "../../runner/kinds/index.ts";
import { connectDns } from "../../runner/platform/dns/client.ts";
import { eventually, settlesAt } from "../eventually.ts";
import { openSender, resultOf, withLogin } from "../runner/platform/http/sending.ts";
import { afterTest, put, root, setVariable, tempFolder, textAt, freePorts } from "../scratch.ts";
import { worldFor } from "../world.ts";
import { createAuthority } from "./certificates.ts";
import { pauseProcess } from "./local-etcd.ts";
import { serve } from "./store-servers.ts";

const { probes } = await loadKinds();

function worldWith(sections: object) {
  const world = worldFor({ traffic: { hosts: ["127.0.0.1"], maxRate: "10/s", maxRequests: 100 }, ...sections });
  afterTest(() => world.close());
  return world;
}

/** One check. @returns `good`, or why not */
async function check(kind: string, settings: object, sections: object = {}, timeoutMs = 20_000): Promise<string> {
  const context = { world: worldWith(sections), clock: realClock, name: "p", timeoutMs } as ProbeContext;
  const probe = await probes[kind]!.open({ kind, ...settings }, context);
  afterTest(() => probe.close());
  const { value, why } = await probe.streams[0]!.check(AbortSignal.timeout(timeoutMs));
  return why ?? value;
}

/** A certificate for `shop.test`, with the `tls` of credentials that accept it, and of some that must not. */
async function certificates() {
  const [folder, { ca, issue }] = [tempFolder(), await createAuthority()];
  const write = async (name: string, days?: [number, number]) => {
    const { cert, key } = await issue("CN=shop", ["shop.test"], days);
    return put(folder, name, cert + key);
  };
  const right = { ca: put(folder, "ca", ca), serverName: "shop.test" };
  const otherCa = put(folder, "other", (await createAuthority()).ca);
  const wrong = [{ ca: right.ca }, { ...right, serverName: "other.test" }, { ...right, ca: otherCa }];
  return { folder, ca, right, wrong, valid: await write("valid"), expired: await write("expired", [-9, -2]) };
}

describe("the probes' settings, against nginx", () => {
  async function startNginx() {
    const [tls, [port]] = [await certificates(), await freePorts(1)];
    const { folder } = tls;
    // With the certificate in a variable, nginx reads it for each handshake.
    const config = `daemon off; master_process off; pid pid; events {}
      http {
        ${["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((name) => `${name}_temp_path ${name};`).join(" ")}
        log_format seen '$request_method $uri $connection $ssl_session_reused'; access_log log seen;
        map "" $pem { default ${tls.valid}; }
        server {
          listen 127.0.0.1:${port} ssl http2;
          ssl_certificate $pem; ssl_certificate_key $pem; ssl_protocols TLSv1.3;
          location / { return 200; }
          location /drop { return 444; }
          location /busy { add_header Retry-After 0 always; return 503; }
          location /moved { return 302 /; }
        }
      }`;
    const nginx = ["env", `PATH=${process.env["PATH"]}:/usr/sbin`, "nginx", "-e", "stderr"];
    const pid = await serve(port!, [...nginx, "-p", folder, "-c", put(folder, "nginx.conf", config)]);
    const time = { ms: 0 };
    const options = { ...withLogin({ tls: { ca: tls.ca } }), clock: { ...realClock, now: () => time.ms } };
    return {
      ...tls,
      pid,
      time,
      address: `127.0.0.1:${port}`,
      sender: (path: string, spec: object) => openSender({ url: `https://shop.test:${port}${path}`, ...spec }, options),
      /** One column of the access log. */
      logged: async (column: number) =>
        textAt(folder, "log")
          .split("\n")
          .slice(0, -1)
          .map((line) => line.split(" ")[column]),
    };
  }

  for (const http2 of [false, true]) {
    const protocol = http2 ? "HTTP/2" : "HTTP/1.1";

    it(`a dropped, refused or redirected request fails, and is sent once, with ${protocol}`, async () => {
      const { sender, logged } = await startNginx();
      const paths = ["/drop", "/busy", "/moved"];
      for (const method of ["GET", "POST"])
        for (const path of paths) assert.doesNotMatch(await resultOf(sender(path, { http2, method })), /^(resent|ok)/);
      await settlesAt([...paths, ...paths], () => logged(1));
    });

    for (const [connection, count] of [
      ["close", 3],
      ["keep-alive", 1],
    ] as const)
      it(`connection: ${connection} uses ${count} for 3 requests, with ${protocol}`, async () => {
        const { sender, logged } = await startNginx();
        const one = sender("/", { http2, connection });
        for (let sent = 0; sent < 3; sent += 1) assert.equal(await resultOf(one), "ok");
        await eventually("the log", async () => (await logged(2)).length === 3);
        assert.equal(new Set(await logged(2)).size, count);
      });

    it(`a certificate that goes bad fails requests a second later, though sessions can be resumed, with ${protocol}`, async () => {
      const { sender, logged, time, folder, expired } = await startNginx();
      const one = sender("/", { http2, connection: "close" });
      for (time.ms of [0, 900]) assert.equal(await resultOf(one), "ok");
      await settlesAt([".", "r"], () => logged(3));
      put(folder, "valid", textAt(expired));
      for (time.ms of [1_000, 1_100]) assert.match(await resultOf(one), /^tls: .*expired/);
    });
  }

  it("tcp and grpc verify the CA and the name", async () => {
    const { address, right, wrong, logged } = await startNginx();
    const ask = (kind: string, tls: object) =>
      check(kind, { address, tls: true }, { credentials: { [address]: { tls } } });
    for (const tls of wrong) for (const kind of ["tcp", "grpc"]) assert.match(await ask(kind, tls), /^TLS: .*cert/);
    assert.equal(await ask("tcp", right), "good");
    assert.equal(await ask("grpc", right), "HTTP 200 without a gRPC status");
    await settlesAt(["/grpc.health.v1.Health/Check"], () => logged(1));
  });

  it("a write that is given up while the server is frozen isn't sent when it wakes up", async () => {
    const { sender, logged, pid } = await startNginx();
    await pauseProcess(pid);
    for (const http2 of [false, true]) sender("/late", { http2, method: "POST" }).send(() => {})();
    process.kill(pid, "SIGCONT");
    for (const http2 of [false, true]) assert.equal(await resultOf(sender("/next", { http2 })), "ok");
    await settlesAt(["/next", "/next"], () => logged(1));
  });
});

describe("the client's settings, against Prometheus", () => {
  it("a query verifies the CA and the name, is sent once, and ends at its timeout", async () => {
    const [{ folder, valid, right, wrong }, [port]] = [await certificates(), await freePorts(1)];
    const pid = await serve(port!, [
      "prometheus",
      `--config.file=${put(folder, "config.yml", `global: { query_log_file: ${folder}/log }`)}`,
      `--web.config.file=${put(folder, "web.yml", `tls_server_config: { cert_file: ${valid}, key_file: ${valid} }`)}`,
      `--storage.tsdb.path=${folder}/data`,
      `--web.listen-address=127.0.0.1:${port}`,
    ]);
    const url = `https://127.0.0.1:${port}`;
    const query = async (tls: object, promql: string, timeoutMs = 20_000) => {
      const client = await worldWith({ prometheus: { url }, credentials: { [url]: { tls } } }).prometheus();
      return client.query(promql, AbortSignal.timeout(timeoutMs));
    };
    await eventually("Prometheus", () => query(right, "1").catch(() => false));
    for (const tls of wrong) await assert.rejects(query(tls, "2"), /certificate/);
    await assert.rejects(query(right, "topk(NaN, vector(3))"), /execution/);
    assert.deepEqual(textAt(folder, "log").match(/(?<="query":")[^"]+/g), ["1", "topk(NaN, vector(3))"]);
    await pauseProcess(pid);
    await assert.rejects(query(right, "4", 200), { name: "AbortError" });
  });
});

describe("the resolvers' settings, against CoreDNS", () => {
  async function startCoreDns() {
    const [port, metrics] = await freePorts(2);
    const answer = 'template IN A {\n answer "{{ .Name }} 600 IN A 127.0.0.1"\n }';
    const zones = {
      ready: answer,
      sound: answer,
      failing: "template IN A {\n rcode SERVFAIL\n }",
      silent: "erratic {\n drop 1\n }",
      slow: "erratic {\n delay 1 8s\n }",
    };
    const config = Object.entries(zones).map(
      ([zone, plugin]) => `${zone}.test:${port} {\n bind 127.0.0.1\n prometheus 127.0.0.1:${metrics}\n ${plugin}\n}\n`,
    );
    const program = join(root, "test/programs/coredns/bin/coredns");
    await serve(port!, [program, "-conf", put(tempFolder(), "Corefile", config.join(""))]);
    const server = `127.0.0.1:${port}`;
    // It accepts TCP connections before it listens on UDP.
    await eventually("CoreDNS", async () => (await check("dns", { server, name: "ready.test" })) === "good");
    setVariable("RES_OPTIONS", "attempts:5 timeout:1");
    return {
      server,
      async received(zone: keyof typeof zones): Promise<number> {
        const text = await (await fetch(`http://127.0.0.1:${metrics}/metrics`)).text();
        return Number(new RegExp(`^coredns_dns_requests_total.*zone="${zone}.* (\\d+)$`, "m").exec(text)?.[1]);
      },
    };
  }

  it("each check of a dns probe is one query, without a cache or a retry", async () => {
    const { server, received } = await startCoreDns();
    for (const [zone, result] of [
      ["sound", "good"],
      ["failing", "SERVFAIL"],
    ] as const) {
      for (let sent = 0; sent < 2; sent += 1)
        assert.equal(await check("dns", { server, name: `${zone}.test` }), result);
      await settlesAt(2, () => received(zone));
    }
  });

  it("a dns probe waits for a slow answer as long as its timeout says", async () => {
    const { server, received } = await startCoreDns();
    assert.equal(await check("dns", { server, name: "slow.test" }), "good");
    await settlesAt(1, () => received("slow"));
  });

  it("the lookups of other clients aren't cached, and end after three lost queries", async () => {
    const { server, received } = await startCoreDns();
    const dns = connectDns(server);
    for (let sent = 0; sent < 2; sent += 1) assert.deepEqual(await dns.addresses("sound.test"), ["127.0.0.1"]);
    await assert.rejects(dns.addresses("silent.test"), /ETIMEOUT/);
    await settlesAt([2, 3], () => Promise.all([received("sound"), received("silent")]));
  });
});
