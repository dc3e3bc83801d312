import assert from "node:assert/strict";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { createServer } from "node:tls";
import { createMask, realClock } from "../../../runner/core/index.ts";
import { commandDigest, readEnvironment } from "../../../runner/environment/index.ts";
import { drillWithProbe, loadKinds, type Kinds, type ProbeContext } from "../../../runner/kinds/index.ts";
import { loadScenario } from "../../../scenarios/load.ts";
import { writeCertificates } from "../../e2e/certificates.ts";
import { eventually } from "../../eventually.ts";
import { afterTest, listen, put, root, tempFolder, textAt } from "../../scratch.ts";
import { worldFor } from "../../world.ts";
import { onTerminal } from "../../terminal-output.ts";

const plugin = (members = "", before = ""): string => `import { defineProbe, z } from "firedrill/plugin"; ${before}
export default defineProbe({ name: "mine", schema: z.object({}), check: () => ({ value: "good" }), ${members} });`;

async function environmentWith(files: Record<string, string>, folder = tempFolder()) {
  for (const [name, text] of Object.entries(files)) put(folder, name, text);
  return readEnvironment(put(folder, "env.yaml", "name: x\nplugins: [mine.ts]"), { variables: {}, mask: createMask() });
}
const kindsWith = async (text: string): Promise<Kinds> => loadKinds(await environmentWith({ "mine.ts": text }));

async function open(text: string, { spec = { kind: "mine" }, sections = {}, timeoutMs = 20_000 } = {}) {
  const failures: string[] = [];
  const world = worldFor(sections);
  const context: Partial<ProbeContext> = {
    world,
    clock: realClock,
    name: "p",
    timeoutMs,
    note() {},
    failRun: ({ message }) => failures.push(message),
  };
  const probe = await (await kindsWith(text)).probes[spec.kind]!.open(spec, context as ProbeContext);
  afterTest(() => Promise.all([probe.close(), world.close()]));
  return { failures, check: (signal = new AbortController().signal) => probe.streams[0]!.check(signal) };
}

describe("a plugin", () => {
  for (const [what, text, message] of [
    ["has no default export", "export const a = 1;", /mine\.ts: it has no default export/],
    ["has a syntax error", "\nconst = ;", /\(mine\.ts:2\)/],
    ["mistypes a member", plugin("adresses: () => []"), /adresses is not known here; did you mean addresses\?/],
    [
      "has a line break in its wording",
      plugin('wording: { failed: "a\\nb", still: "b", fine: "c" }'),
      /wording\.failed .*give a phrase on one line/,
    ],
    ["takes a built-in name", plugin('name: "http"'), /already a probe named http/],
    ["takes a common key", plugin("schema: z.object({ timeout: z.number() })"), /itself uses the key timeout/],
    ["exits as it loads", "process.exit(0);", /it exited with 0/],
  ] as const)
    it(`is rejected if it ${what}`, () => assert.rejects(kindsWith(text), { message, exitCode: 2 }));

  it("gives headlines its own words, or else its name", async () => {
    const wording = { failed: "reads failed", still: "reads were still failing", fine: "no read failed" };
    const wordingOf = async (members?: string) => (await kindsWith(plugin(members))).probes["mine"]!.traits?.wording;
    assert.deepEqual(await wordingOf(`wording: ${JSON.stringify(wording)}`), wording);
    assert.equal((await wordingOf())?.failed, "mine checks failed");
  });

  it("checks a drill's settings with its own schema, by line and column", async () => {
    const vocabulary = await kindsWith(
      plugin(
        'schema: z.object({ key: z.string(), db: z.int().refine((n) => n < 16, "give 0 to 15") }), example: { db: 16, kye: "a" }',
      ),
    );
    assert.throws(() => loadScenario(drillWithProbe(vocabulary, "mine"), { file: "d", vocabulary }), {
      message:
        /^d:\d+:\d+ probes.mine.key is missing; give a string\nd:7:9 probes.mine.db is 16; give 0 to 15\nd:8:5 .*did you mean key\?$/,
    });
  });

  describe("with imports", () => {
    const files = {
      "package.json": '{ "type": "commonjs" }',
      "mine.ts": plugin("summary", 'import { summary } from "./lib/words.ts";'),
      "lib/words.ts": 'import client from "client"; export const summary: string = client;',
      "node_modules/client/package.json": '{ "dependencies": { "parser": "1" } }',
      "node_modules/client/index.js": 'module.exports = require("par" + "ser");',
      "node_modules/parser/package.json": "{}",
      "node_modules/parser/index.js": 'module.exports = "parses";',
    };

    it("loads files and packages, and is hashed with them, the same in every checkout", async () => {
      assert.equal((await loadKinds(await environmentWith(files))).probes["mine"]!.summary, "parses");
      const digest = async (changes = {}) => commandDigest((await environmentWith({ ...files, ...changes })).plugins!);
      assert.equal(await digest({ "other.ts": "" }), await digest());
      for (const [name, text] of Object.entries(files).slice(1))
        assert.notEqual(await digest({ [name]: `${text} ` }), await digest(), name);
    });

    it("can't load a file that has changed since, or that wasn't hashed", async () => {
      const folder = tempFolder();
      const environment = await environmentWith(files, folder);
      put(folder, "node_modules/parser/index.js", "");
      await assert.rejects(loadKinds(environment), /parser\/index\.js has changed since/);
      const computed = await environmentWith({ "mine.ts": plugin("", 'await import("./a" + "b.ts");'), "ab.ts": "" });
      await assert.rejects(loadKinds(computed), /ab\.ts is not among the files that were hashed/);
    });
  });

  for (const [what, check, message] of [
    ["returns no result", "() => true", /check returned true; return/],
    ["lets a library's error through", '() => { throw new Error("closed") }', /closed \(mine\.ts:2\); if that means/],
    ["exits", "() => process.exit(0)", /it exited with 0/],
    [
      "throws outside of a check",
      '() => new Promise(() => setTimeout(() => { throw new Error("late") }))',
      /late \(mine\.ts:2\)/,
    ],
    [
      "asks for another host's credentials",
      '(_, { credentials }) => credentials("a.test:1")',
      /credentials of a\.test:1/,
    ],
  ] as const)
    it(`fails the run if it ${what}`, async () => {
      const probe = await open(plugin(`check: ${check}`));
      assert.equal((await probe.check()).value, "unknown");
      assert.match(probe.failures[0]!, message);
    });

  it("keeps only its own words and a status if it logs in, unless the environment allows quotes", async () => {
    const text = plugin(
      `addresses: () => ["bank.test:443"],
      check() {
        const reply = String.fromCharCode(88, 88, 48, 48);
        console.log("got " + reply);
        const why = ["no such key", "status " + (500 + 3) + ": " + reply, reply][count++];
        return why ? { value: "bad", why } : JSON.parse(reply);
      }`,
      "let count = 0;",
    );
    const saidWith = async (login: object): Promise<string> => {
      const traffic = { hosts: ["bank.test"], maxRate: "9/s", maxRequests: 9 };
      const shown = onTerminal();
      const { check, failures } = await open(text, {
        sections: { traffic, credentials: { "bank.test": login } },
      });
      const reasons = [await check(), await check(), await check(), await check()].map(({ why }) => why);
      // A line that came late would count as the next plugin's.
      await eventually("the output of every check", () => shown.length === reasons.length && failures.length > 0);
      return [...reasons, ...failures, shown[0]].join("\n").replaceAll("[hidden, see quoteResponses]", "…");
    };
    const said = await saidWith({ token: "a-token" });
    assert.match(said, /^no such key\nstatus 503 …\n…\n… \(mine.ts:\d\).*\n.*failed: … .*\nprobe p printed: got …$/);
    assert.equal((await saidWith({ token: "a-token", quoteResponses: true })).match(/^.*XX00/gm)!.length, 5);
  });

  it("doesn't stay good if it forgets to wait for what fails", async () => {
    const refused = 'Object.assign(new Error("refused"), { code: "ECONNREFUSED" })';
    const forgetting = (start: string) => open(plugin(`check() { ${start}; return { value: "good" }; }`));
    const promise = await forgetting(`Promise.reject(${refused})`);
    await promise.check();
    assert.match(await eventually("the failure", () => promise.failures[0]), /add the missing await/);
    const socket = await forgetting(`setImmediate(() => { throw ${refused}; })`);
    await eventually("a gap", async () => (await socket.check()).value === "unknown");
  });

  it("is unknown rather than bad while it loops, and then fails the run", async () => {
    const { check, failures } = await open(plugin("check() { for (;;); }"), { timeoutMs: 200 });
    assert.deepEqual(await check(), { value: "unknown", why: "the plugin is blocked" });
    assert.match(await eventually("its end", () => failures[0]), /it blocked for 5 s/);
  });

  it("has the connection of a check that hangs closed, and gets another", async () => {
    const { check, failures } = await open(
      plugin(
        `connect: () => ++opened, close: (n) => closed.push(n),
       check: (_, { connection }) => connection === 1 ? new Promise(() => {}) : { value: "bad", why: "closed " + closed }`,
        "let opened = 0; const closed = [];",
      ),
    );
    await check(AbortSignal.timeout(50));
    await eventually("the first to close", async () => /\b1\b/.test((await check()).why!));
    assert.deepEqual(failures, []);
  });

  it("from the manual logs in once with the host's credentials, and is bad when its server is gone", async () => {
    const folder = tempFolder();
    await writeCertificates(folder, ["localhost"]);
    const heard: string[] = [];
    const server = createServer({ cert: textAt(folder, "cert.pem"), key: textAt(folder, "key.pem") }, (socket) => {
      socket.write("+OK\r\n");
      createInterface(socket).on("line", (line) => (heard.push(line) < 5 ? socket.write("+OK\r\n") : socket.destroy()));
    });
    const spec = { kind: "pop3", address: `localhost:${await listen(server)}` };
    afterTest(() => server.close());
    const sections = {
      traffic: { hosts: ["localhost"], maxRate: "9/s", maxRequests: 9 },
      credentials: {
        [spec.address]: { username: "drills", password: "open:sesame", tls: { ca: join(folder, "ca.pem") } },
      },
    };
    const { check, failures } = await open(
      textAt(root, "docs/reference/plugins.md").split("```ts\n")[1]!.split("```")[0]!,
      {
        spec,
        sections,
      },
    );
    assert.deepEqual([await check(), await check()], [{ value: "good" }, { value: "good" }]);
    assert.deepEqual(heard, ["USER drills", "PASS open:sesame", "STAT", "STAT"]);
    server.close();
    assert.equal((await check()).value, "bad");
    assert.deepEqual([await check(), failures], [{ value: "bad", why: "connection refused", failure: "closed" }, []]);
  });
});
