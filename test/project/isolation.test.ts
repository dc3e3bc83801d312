import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { join } from "node:path";
import type { Result } from "../../scripts/test/reporter.ts";
import { isAlive, processRef } from "../../lab/procfs.ts";
import { collect, type Ended } from "../e2e/firedrill.ts";
import { canUseNamespace } from "../isolation/network.ts";
import { noteUntested } from "../notes.ts";
import { put, root, tempFolder, textAt } from "../scratch.ts";

/**
 * Runs Node in a network that has only loopback. The fixtures dial outside addresses, and that must go nowhere even if
 * the isolation under test is broken.
 */
function sealed(args: readonly string[], variables: NodeJS.ProcessEnv = {}): Promise<Ended> {
  const env = { PATH: process.env["PATH"], NODE_COMPILE_CACHE: process.env["NODE_COMPILE_CACHE"], ...variables };
  const command = ["--net", "sh", "-ec", 'ip link set lo up; exec "$@"', "sh", process.execPath, ...args];
  return collect(spawn("unshare", command, { cwd: root, env, stdio: ["ignore", "pipe", "pipe"] })).ended;
}

const imports = `import { execFileSync, spawn, spawnSync } from "node:child_process";
import { createSocket } from "node:dgram";
import dns from "node:dns/promises";
import { once } from "node:events";
import { readlinkSync } from "node:fs";
import { connect, createServer } from "node:net";
import { outside } from "${root}/test/isolation/network.ts";
import { startShared } from "${root}/test/isolation/processes.ts";
const dial = (host, port) => once(connect(port, host), "error");
`;

/** Runs test files with the project's settings, in parallel if there are several. */
async function mocha(sources: readonly string[], variables: NodeJS.ProcessEnv = {}) {
  const folder = tempFolder();
  const files = sources.map((source, index) => put(folder, `${index}.test.mjs`, imports + source));
  const reporter = ["--reporter=scripts/test/reporter.ts", `--reporter-option=result=${join(folder, "result")}`];
  const parallel = files.length > 1 ? ["--parallel", `--jobs=${files.length}`] : [];
  const { code } = await sealed(["node_modules/mocha/bin/mocha.js", ...reporter, ...parallel, ...files], variables);
  const { passed, failures } = JSON.parse(textAt(folder, "result")) as Result;
  assert.notEqual(code, 0);
  const byTitle = failures.map((text) => [text.split("\n")[0]!, text] as const);
  return { passed: passed.sort(), failures: Object.fromEntries(byTitle) };
}

const addressesIn = (failures: Record<string, string>): Record<string, string | undefined> =>
  Object.fromEntries(Object.entries(failures).map(([title, text]) => [title, /reach (.*)\. Only/.exec(text)?.[1]]));

const fromNode = `
it("tcp", () => dial("192.0.2.1", 80));
it("ipv6", () => dial("2001:db8::1", 443));
it("udp", () => new Promise((sent) => createSocket("udp4").unref().send("x", 8125, "192.0.2.1", () => sent())));
it("child", () => void spawnSync(process.execPath, ["-e", "fetch('http://192.0.2.1:81')"], { env: {} }));
it("loopback", async () => {
  const server = createServer((socket) => socket.end()).listen(0, "127.0.0.1");
  await once(server, "listening");
  await once(connect(server.address().port, "localhost"), "connect");
});`;

const refusedFromNode = {
  tcp: "192.0.2.1:80 (tcp)",
  ipv6: "[2001:db8::1]:443 (tcp)",
  udp: "192.0.2.1:8125 (udp)",
  child: "192.0.2.1:81 (tcp)",
};

describe("the isolation of tests @linux", () => {
  it("covers every benchmark, and the scripts that run drills", async () => {
    const { stdout } = await collect(
      spawn(process.execPath, ["bench/main.ts", "--list"], { cwd: root, stdio: ["ignore", "pipe", "pipe"] }),
    ).ended;
    const benchmarks = stdout.match(/.+/g)!.map((name) => `bench/${name}.ts`);
    for (const file of [...benchmarks, "scripts/soak.ts", "scripts/lies.ts", "scripts/simulate.ts"])
      assert.equal(/^import .*/m.exec(textAt(root, file))?.[0], 'import "../test/isolation/script.ts";', file);
  });

  if (!canUseNamespace()) return noteUntested("the isolation of tests", "needs root, ip and nft");

  it("fails a test with the address that it or any child dials, and not its neighbour in a parallel run", async () => {
    const { passed, failures } = await mocha([
      fromNode,
      `it("curl", () => void spawnSync("curl", ["--max-time", "20", "http://192.0.2.1:82"], { env: {} }));
      it("own namespace", () => void execFileSync("unshare", ["--net", "sh", "-c",
        "ip link set lo up; ip address add 192.0.2.1/32 dev lo; curl -s http://192.0.2.1:83; [ $? = 7 ]"]));
      it("package manager", () => {
        const network = execFileSync(...outside("readlink", "/proc/self/ns/net"), { encoding: "utf8" }).trim();
        if (network === readlinkSync("/proc/self/ns/net")) throw new Error("it is still isolated");
      });
      describe("suite", () => { before(() => dial("192.0.2.1", 84)); it("hook", () => {}); });`,
    ]);
    assert.deepEqual(addressesIn(failures), {
      ...refusedFromNode,
      curl: "192.0.2.1:82 (tcp)",
      "suite: hook": "192.0.2.1:84 (tcp)",
    });
    assert.deepEqual(passed, ["loopback", "own namespace", "package manager"]);
  });

  it("refuses Node's connections and lookups where there is no namespace", async () => {
    const lookups = `
      it("lookup", () => fetch("http://shop.example").catch(String));
      it("resolver", () => {
        const resolver = new dns.Resolver();
        resolver.setServers(["192.0.2.1"]);
        return resolver.resolve4("db.example").catch(String);
      });
      it("own lookup", () => {
        const lookup = (name, options, found) => setImmediate(found, null, [{ address: "192.0.2.1", family: 4 }]);
        return once(connect({ host: "shop.example", port: 85, lookup }), "error");
      });`;
    const { passed, failures } = await mocha([fromNode + lookups], { FIREDRILL_TEST_GUARD: "node" });
    assert.deepEqual(addressesIn(failures), {
      ...refusedFromNode,
      lookup: "shop.example (dns)",
      resolver: "db.example (dns)",
      "own lookup": "192.0.2.1:85 (tcp)",
    });
    assert.deepEqual(passed, ["loopback"]);
  });

  it("fails a benchmark with the address that it dials", async () => {
    const source = `import "${root}/test/isolation/script.ts";\n${imports}await dial("192.0.2.1", 80);`;
    const { code, stderr } = await sealed([put(tempFolder(), "benchmark.mjs", source)]);
    assert.equal(code, 1);
    assert.match(stderr, /benchmark\.mjs tried to reach 192\.0\.2\.1:80 \(tcp\)/);
  });

  it("fails a test that leaves a process behind, names the process, and ends it", async () => {
    const { passed, failures } = await mocha(
      [
        `const sleep = (seconds) => spawn("sleep", [seconds], { stdio: "ignore" });
        let shared;
        it("detached", () => void execFileSync("sh", ["-c", "env -i setsid -f unshare --net sleep 601"], { stdio: "ignore" }));
        it("on its way out", () => void sleep("0.05"));
        it("starts a shared fixture", () => startShared(async () => void (shared = sleep("602"))));
        describe("tidy", () => {
          let server;
          before(() => void (server = sleep("603")));
          after(() => void [server.kill(), shared.kill()]);
          it("restarts its server", async () => { server.kill(); await once(server, "exit"); server = sleep("603"); });
          it("uses both", () => void [process.kill(server.pid, 0), process.kill(shared.pid, 0)]);
        });
        describe("untidy", () => { before(() => void sleep("604")); it("passes", () => {}); });`,
      ],
      { FIREDRILL_TEST_GRACE_MS: "1000" },
    );
    assert.deepEqual(passed, [
      "on its way out",
      "starts a shared fixture",
      "tidy restarts its server",
      "tidy uses both",
      "untidy passes",
    ]);
    assert.match(failures["detached"]!, /The test left these processes behind.*\n +\d+ sleep 601\n/);
    const left = [
      ...Object.values(failures)
        .join()
        .matchAll(/(\d+) sleep (\d+)/g),
    ];
    assert.deepEqual(
      left.map(([, , seconds]) => seconds),
      ["601", "604"],
    );
    for (const [, pid] of left) {
      const ref = processRef(Number(pid));
      assert.ok(ref === null || !isAlive(ref));
    }
  });
});
