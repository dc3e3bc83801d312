import assert from "node:assert/strict";
import { createServer } from "node:http";
import { environmentSchema } from "../../../runner/environment/index.ts";
import { afterTest, listen } from "../../scratch.ts";
import { worldOf } from "./worlds.ts";

const among = { role: "db" };

async function askerFor(lookup: object, sections: object = {}) {
  const world = worldOf(
    { roleLookups: { primary: { among, ...lookup } }, ...sections },
    { variables: { PATH: process.env["PATH"] } },
  );
  afterTest(() => world.close());
  const ask = await (await world.roles()).open(world.environment.roleLookups!["primary"]!);
  return (name: string, timeoutMs = 20_000) => ask({ id: name, name, address: "127.0.0.1" }, timeoutMs);
}

describe("asking a candidate for a role", () => {
  it("tells yes, no and no answer apart by a URL, with the host's credentials", async () => {
    const server = createServer(({ url = "", headers }, response) => {
      const [status, role] = url.slice(1).split("-");
      if (status !== "hangs")
        response.writeHead(headers["x-api-key"] === "open-sesame" ? Number(status) : 401).end(JSON.stringify({ role }));
    });
    const port = await listen(server);
    const lookup = { url: `http://{address}:${port}/{name}`, expect: { json: { role: "master" } } };
    const credentials = { [`http://127.0.0.1:${port}`]: { headers: { "x-api-key": "open-sesame" } } };
    const ask = await askerFor(lookup, { credentials });
    const expected = {
      "200-master": true,
      "200-replica": false,
      "503": false,
      "503-master": true,
      "429": false,
      "502": undefined,
    };
    for (const [name, holds] of Object.entries(expected)) assert.equal((await ask(name)).holds, holds, name);
    assert.match((await ask("200-replica")).says, /role is \[hidden, see quoteResponses\]/);
    assert.partialDeepStrictEqual(await ask("hangs", 50), { holds: undefined, says: "no answer within 50ms" });
    assert.partialDeepStrictEqual(await (await askerFor(lookup))("200-master"), {
      holds: undefined,
      says: "status 401",
    });
  });

  for (const [script, output, holds] of [
    ['[ "$0" = db-1 ]', undefined, true],
    ["exit 1", undefined, false],
    ["exit 2", undefined, undefined],
    ["echo warning >&2; echo ' f'", "f", true],
    ["echo t", "f", false],
    ["echo f; exit 1", "f", undefined],
    ["false | cat", "f", undefined],
  ] as const)
    it(`takes \`${script}\` for ${holds ?? "no answer"}, here and on the machine`, async () => {
      const sections = {
        commands: { ask: { use: "lookup", run: ["sh", "-c", script, "$name"] } },
        reach: { local: {} },
      };
      for (const onMachine of [false, true]) {
        const ask = await askerFor({ command: "ask", output, onMachine }, sections);
        assert.equal((await ask("db-1")).holds, holds);
        assert.match((await ask("--help")).says, /its name is not a valid host name/);
      }
    });

  it("finds a pattern in several lines of output, here and on the machine", async () => {
    const run = ["printf", String.raw`role:slave\r\nlink:%s\r\n`, "$name"];
    const sections = { commands: { ask: { use: "lookup", run } }, reach: { local: {} } };
    for (const onMachine of [false, true]) {
      const ask = await askerFor({ command: "ask", matches: "^role:slave link:up$", onMachine }, sections);
      assert.deepEqual([(await ask("up")).holds, (await ask("down")).holds], [true, false]);
    }
  });

  it("rejects a health check among a role that doesn't exist", () => {
    const healthChecks = { db: { among: { role: "bd" }, url: "http://{address}/" } };
    const { error } = environmentSchema.safeParse({ name: "staging", healthChecks });
    assert.deepEqual(error?.issues[0]?.path, ["healthChecks", "db", "among", "role"]);
  });

  it("rejects a health check with a mistyped member", () => {
    const healthChecks = { db: { among: { names: ["r1", "r-2"] }, url: "http://{address}/" } };
    const machines = [{ name: "r1.example.com" }, { name: "r2" }];
    const { error } = environmentSchema.safeParse({ name: "staging", machines, reach: { ssh: {} }, healthChecks });
    assert.deepEqual(
      error?.issues.map(({ message }) => message),
      ["there is no machine r-2"],
    );
  });

  it("rejects lookups that could not tell the candidates apart", () => {
    const url = "http://{address}/";
    for (const [lookup, sections, problem] of [
      [{}, {}, /one of url, label, command or broker/],
      [{ broker: "leader" }, {}, /give the topic whose leader/],
      [{ broker: "controller", partition: 1 }, {}, /only works with broker: leader/],
      [{ broker: "controller" }, {}, /needs the events section/],
      [{ url: "http://db/primary" }, {}, /with \{address\} or \{name\}/],
      [{ url: "http://{adress}/" }, {}, /with \{address\} or \{name\}/],
      [{ url, among: {} }, {}, /give role, tags or names/],
      [{ url, among: { labels: { app: "db" } } }, {}, /for pods, give namespace/],
      [{ label: { role: "master" } }, {}, /only pods have labels/],
      [{ url }, { roles: { primary: { a: "b" } } }, /also a fixed role/],
      [{ command: "off" }, { commands: { off: { run: ["off", "$name"] } } }, /use: lookup/],
      [{ command: "ask" }, { commands: { ask: { use: "lookup", run: ["ask"] } } }, /\$address or \$name/],
      [{ url }, { commands: { off: { run: ["off"], hits: { role: "primary" } } } }, /select the role in the drill/],
    ] as const) {
      const file = { name: "x", roleLookups: { primary: { among, ...lookup } }, ...sections };
      assert.throws(() => environmentSchema.parse(file), problem);
    }
  });
});
