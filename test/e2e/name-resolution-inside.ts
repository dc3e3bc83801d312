/** Run by name-resolution.test.ts, which mounts the files in `$ETC` over those in /etc. */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { createSocket } from "node:dgram";
import { lookup } from "node:dns/promises";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import { decode, encode, RECURSION_AVAILABLE } from "dns-packet";
import { connectDns } from "../../runner/platform/dns/client.ts";
import { eventually } from "../eventually.ts";
import { put, tempFolder } from "../scratch.ts";
import { startFiredrill } from "./firedrill.ts";

const [serverFailure, nameError, refused] = [2, 3, 5];
const zone: Record<string, string | number> = {
  "shop.test": "127.0.0.9",
  "shop.test.staging.test": "127.0.0.3",
  "shop.test.broken.test": serverFailure,
  "shop.test.closed.test": refused,
  "web.staging.test": "127.0.0.4",
  "web.other.test": "127.0.0.5",
  web: "127.0.0.9",
  localhost: "127.0.0.9",
  "app.localhost": "127.0.0.9",
};

function configure({ hosts = "", resolv = "", sources = "files dns", multi = "on" }): void {
  const files = {
    hosts,
    "resolv.conf": `nameserver 127.0.0.1\n${resolv}`,
    "nsswitch.conf": `hosts: ${sources}`,
    "host.conf": `multi ${multi}`,
  };
  for (const [name, text] of Object.entries(files)) put(process.env["ETC"]!, name, `${text}\n`);
}

const outputOf = (program: string, ...args: string[]): Promise<string> =>
  new Promise((resolve) => execFile(program, args, (_error, stdout) => resolve(stdout)));

describe("a name", function () {
  this.timeout("1m");
  const dns = connectDns(undefined);
  const asked: string[] = [];
  /** Answers for names that start with `slow`; undefined while none are held back. */
  let held: (() => void)[] | undefined;
  const web = createServer((_request, response) => response.end());
  const server = createSocket("udp4", (message, from) => {
    const { id = 0, questions = [] } = decode(message);
    const { name, type } = questions[0]!;
    asked.push(name.toLowerCase());
    const data = zone[name.toLowerCase()] ?? nameError;
    const answers = typeof data === "string" && type === "A" ? [{ type, name, ttl: 300, data }] : [];
    const flags = RECURSION_AVAILABLE | (typeof data === "number" ? data : 0);
    const send = () =>
      server.send(encode({ type: "response", id, flags, questions, answers }), from.port, from.address);
    if (held && name.startsWith("slow")) held.push(send);
    else send();
  });
  before(() =>
    Promise.all([once(server.bind(53, "127.0.0.1"), "listening"), once(web.listen(8080, "0.0.0.0"), "listening")]),
  );
  after(() => [server.close(), web.close()]);

  const hosts = "127.0.0.2 shop.test";
  const searching = (domains: string) => ({ resolv: `search ${domains}\noptions ndots:5` });
  const rows: [what: string, name: string, files: Parameters<typeof configure>[0], address: string][] = [
    ["only in DNS", "shop.test", {}, "127.0.0.9"],
    ["in the hosts file and in DNS", "shop.test", { hosts }, "127.0.0.2"],
    ["that is an alias, in other case", "Shop.test", { hosts: " 127.0.0.2\tone SHOP.test# staging" }, "127.0.0.2"],
    ["in a comment, or in a longer name", "shop.test", { hosts: `#${hosts}\n127.0.0.3 myshop.test` }, "127.0.0.9"],
    ["with a final dot", "shop.test.", { hosts, ...searching("staging.test") }, "127.0.0.9"],
    ["where DNS comes first", "shop.test", { hosts, sources: "dns files" }, "127.0.0.9"],
    ["where DNS isn't used", "shop.test", { sources: "files [NOTFOUND=return] dns" }, ""],
    ["on a desktop", "shop.test", { sources: "files mdns4_minimal [NOTFOUND=return] dns myhostname" }, "127.0.0.9"],
    ["without dots", "web", { resolv: "search none.test staging.test other.test" }, "127.0.0.4"],
    ["with the later of search and domain", "web", { resolv: "search staging.test\ndomain other.test" }, "127.0.0.5"],
    ["with enough dots", "shop.test", { resolv: "search staging.test" }, "127.0.0.9"],
    ["with fewer than ndots, as in a pod", "shop.test", searching("staging.test"), "127.0.0.3"],
    ["after a search domain that fails", "shop.test", searching("broken.test staging.test"), "127.0.0.3"],
    ["after a search domain that is refused", "shop.test", searching("closed.test staging.test"), "127.0.0.9"],
    ["that nobody knows", "nobody.test", searching("staging.test"), ""],
    ["that is localhost", "localhost", {}, "127.0.0.1"],
    ["below localhost", "app.localhost", {}, "127.0.0.1"],
  ];
  for (const [what, name, files, address] of rows)
    it(`${what} leads where curl goes`, async () => {
      configure(files);
      const curl = await outputOf("curl", "-s", "--noproxy", "*", "-w", "%{remote_ip}", `http://${name}:8080/`);
      const [ours = ""] = await dns.addresses(name);
      assert.deepEqual({ curl, ours }, { curl: address, ours: address });
    });

  for (const multi of ["on", "off"])
    it(`on two lines of the hosts file has the addresses that getent lists, with multi ${multi}`, async () => {
      configure({ hosts: `127.0.0.7 shop.test\n${hosts}`, multi });
      const listed = (await outputOf("getent", "ahosts", "shop.test")).match(/^\S+/gm);
      assert.deepEqual(await dns.addresses("shop.test"), [...new Set(listed)].sort());
    });

  it("is taken from the hosts file even if the environment has a name server", async () => {
    configure({ hosts });
    assert.deepEqual(await connectDns("127.0.0.1").addresses("shop.test"), ["127.0.0.2"]);
  });

  it("is searched for as LOCALDOMAIN and RES_OPTIONS say", async () => {
    configure({ resolv: "search other.test" });
    const variables = { LOCALDOMAIN: "staging.test", RES_OPTIONS: "ndots:2" };
    const settings = Object.entries(variables).map((pair) => pair.join("="));
    assert.match(await outputOf("env", ...settings, "getent", "ahosts", "shop.test"), /^127\.0\.0\.3 /);
    assert.deepEqual(await connectDns(undefined, variables).addresses("shop.test"), ["127.0.0.3"]);
  });

  it("follows a failover in DNS", async () => {
    configure(searching("staging.test"));
    for (const address of ["127.0.0.2", "127.0.0.3"]) {
      zone["db.staging.test"] = address;
      assert.deepEqual(await dns.addresses("db"), [address]);
    }
  });

  for (const sources of ["files dns", "files unknown dns"])
    it(`that gets no answer holds up neither files nor other clients' lookups, with "${sources}"`, async () => {
      configure({ hosts, sources, resolv: "options timeout:30 attempts:5" });
      const answers: (() => void)[] = (held = []);
      const stop = new AbortController();
      const all = Promise.allSettled(
        Array.from({ length: 20 }, (_, n) => dns.addresses(`slow-${n}.test`, stop.signal)),
      );
      await eventually("a query arrives", () => answers.length > 0);
      assert.match(await readFile("/etc/hosts", "utf8"), /shop/);
      assert.equal((await lookup("shop.test")).address, "127.0.0.2");
      stop.abort();
      assert.ok((await all).every(({ status }) => status === "rejected"));
      held = undefined;
      for (const send of answers) send();
    });

  it("is printed by plan with its addresses, which are not in the plan's hash", async () => {
    const cwd = tempFolder();
    put(
      cwd,
      "env.yaml",
      `name: names
traffic: { hosts: ['*.test'], maxRate: 500/s, maxRequests: 10000000 }
limits: { external: 1 }
commands: { break: { run: [touch, down], undo: [rm, -f, down], inForce: [test, -e, down], hits: { external: [service] } } }`,
    );
    put(
      cwd,
      "drill.yaml",
      `name: d
title: A drill
why: To see.
probes:
  web: { kind: http, url: 'http://shop.test:8080/' }
  proxied: { kind: http, url: 'http://behind.test/', proxy: 'proxy.test:8080' }
baseline: { for: 2s }
faults: [{ id: f, kind: command, run: break, for: 5s }]
slos: [{ name: up, probe: web, longestOutage: 2s }]
limits: { instances: 1 }
recovery: { timeout: 1m, stableFor: 2s }`,
    );
    const plan = async (...more: string[]): Promise<string> => {
      const args = ["plan", "drill.yaml", "--env", "env.yaml", "--seed", "1", ...more];
      const { code, stdout, stderr } = await startFiredrill(args, { cwd }).ended;
      assert.equal(code, 0, stderr);
      return stdout;
    };
    configure({ hosts });
    const text = await plan();
    assert.match(text, /^addresses +shop\.test is 127\.0\.0\.2\n +proxy\.test is unknown to this machine's DNS$/m);
    configure({});
    const { hash, addresses } = JSON.parse(await plan("--json")) as { hash: string; addresses: object[] };
    assert.deepEqual(addresses[0], { name: "shop.test", addresses: ["127.0.0.9"] });
    assert.ok(text.includes(`--plan ${hash}`));
    assert.ok(!asked.includes("behind.test"));
  });
});
