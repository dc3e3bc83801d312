import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { afterTest, listen, put, tempFolder, textAt } from "../scratch.ts";
import { env, project, run } from "./fault-plugin-project.ts";
import type { Ended } from "./firedrill.ts";
import { startSmallService } from "./small-service.ts";

const key = "x0123456789abcdef0123456789abcdef";
/** Every other secret here has this word. It looks like a name, so no search for keys can find it. */
const word = "hush";
const named = ["--env", "env.json"];

/** A drill that sends headers from every source, to a service that echoes them while it is down. */
async function platform() {
  const [service, store] = [await startSmallService(), tempFolder()];
  afterTest(() => service.close());
  const received = new Set<unknown>();
  const server = createServer(({ headers }, response) => {
    for (const value of Object.values(headers)) received.add(value);
    const own = Object.entries(headers).filter(([name]) => /^(?:x|ocp)-/.test(name));
    response.writeHead(service.isDown() ? 503 : 200).end(`rejected ${own.map(([, value]) => String(value)).join(" ")}`);
  });
  afterTest(() => void server.close());
  const url = `http://127.0.0.1:${await listen(server)}/`;
  service.environment({
    store,
    notify: { webhooks: { team: { url: `${service.url}hook`, secret: "made-up-for-signing-4711" } } },
    survey: { entryUrls: { pay: { url, rate: "4/s", headers: { "x-entry": `${word}-entry` } } } },
  });
  const headers = { "Ocp-Apim-Subscription-Key": "$key", "X-Own": `${word}-literal`, "X-Tenant": "$tenant" };
  const ordinary = { "X-Env": "small", "X-Canary": "1", "X-Fault": "away", Accept: "text/plain" };
  const drill = {
    ...(JSON.parse(textAt(service.folder, "short.json")) as object),
    parameters: {
      key: { description: "The API key", formerly: "api-key" },
      tenant: { description: "The tenant", default: `${word}-default` },
    },
    probes: { service: { kind: "http", url, rate: "20/s", headers: { ...headers, ...ordinary } } },
    load: { rest: { rate: "5/s", endpoints: { headers: { url, headers: { "X-Load": `${word}-load` } } } } },
  };
  put(service.folder, "pay.json", JSON.stringify(drill));
  const records = (): string[] =>
    [join(service.folder, "runs"), join(service.folder, "state"), store].flatMap((folder) =>
      readdirSync(folder, { recursive: true, withFileTypes: true }).flatMap((one) =>
        one.isFile() ? join(one.parentPath, one.name) : [],
      ),
    );
  const leaks = (...printed: Ended[]): string[] =>
    [
      ...records().map((path) => [path, path.endsWith(".gz") ? gunzipSync(readFileSync(path)) : readFileSync(path)]),
      ...printed.map(({ stdout, stderr }) => ["the output", stdout + stderr]),
      ...service.posted.map(({ body }) => ["a notification", body]),
    ].flatMap(([where, text]) => {
      const found = new RegExp(`.{0,80}(?:${word}|${key}).{0,20}`).exec(String(text));
      return found ? `${String(where)}: ${found[0]}` : [];
    });
  return { ...service, url, received, records, leaks };
}

describe("header values", function () {
  this.timeout("3m");

  it("are sent, but are in no plan, approval, journal, report, store or notification", async () => {
    const on = await platform();
    const set = [`api-key=${key}`, `http-headers=x-more: ${word}-common`, "entry-urls=pay"];
    const given = ["pay.json", ...set.flatMap((one) => ["--set", one]), ...named];
    const plan = await on.expect(0, "plan", ...given, "--json");
    const printed = [
      plan,
      await on.expect(0, "approve", (JSON.parse(plan.stdout) as { hash: string }).hash, ...given, "--yes"),
      await on.expect(0, "run", ...given, "--yes", "--verbose"),
    ];
    assert.deepEqual(on.leaks(...printed), []);
    for (const value of [key, ...["literal", "default", "load", "common", "entry"].map((one) => `${word}-${one}`)])
      assert.ok(on.received.has(value), `${value} was not sent`);
    assert.ok(on.posted.length > 0 && on.records().some((path) => path.endsWith(".gz")));

    const journal = textAt(on.records().find((path) => path.endsWith("journal.ndjson"))!);
    assert.match(journal, /--set 'api-key=\*\*\*' --set 'http-headers=\*\*\*' --set entry-urls=pay/);
    assert.match(journal, /rejected \*\*\*/);
    // The environment and the fault have the same names as two of the values.
    for (const readable of ['"name":"small"', '"id":"away"', '"Accept":"text/plain"', `"headers":{"url":"${on.url}"`])
      assert.ok(journal.includes(readable), readable);
  });

  it("are in no record of during --probe", async () => {
    const on = await platform();
    const probe = `http ${on.url} headers.X-Own=${word}-probe headers.accept=text/plain`;
    const ended = await on.expect(0, "during", ...named, "--probe", probe, "--for", "1s");
    assert.deepEqual(
      on.leaks(ended, await on.expect(2, "during", ...named, "--probe", `${probe} 2`, "--for", "1s")),
      [],
    );
    assert.ok(on.received.has(`${word}-probe`));
    const journal = textAt(on.records().find((path) => path.endsWith("journal.ndjson"))!);
    assert.match(journal, /headers\.X-Own=\*\*\* headers\.accept=text\/plain/);
  });

  const drills = [{ drill: "./pay.json", set: { key: `${word}-set` } }];
  const schedule = [{ name: "always", cron: "* * * * *", timeZone: "UTC", drills }];
  for (const [name, file, command] of [
    ["a gate", { drills }, ["gate", "list.json", "--yes", "--junit", "runs/junit.xml"]],
    ["a game day", { title: "Day", drills, schedule }, ["gameday", "run", "list.json", "--yes"]],
    [
      "a schedule",
      { title: "Day", schedule },
      ["gameday", "schedule", "list.json", "--once", "--state", "state/slots"],
    ],
    [
      "a margin",
      {},
      ["margin", "pay.json", "--set", `key=${word}-set`, "--vary", "faults.away.for=1s..2s", "--runs", "2", "--yes"],
    ],
  ] as const)
    it(`are in no record of ${name}`, async () => {
      const on = await platform();
      put(on.folder, "list.json", JSON.stringify({ name: "list", ...file }));
      const ended = await on.start([...command, ...named]).ended;
      for (const value of [`${word}-set`, `${word}-literal`])
        assert.ok(on.received.has(value), `${value} was not sent: ${ended.stdout}${ended.stderr}`);
      assert.deepEqual(on.leaks(ended), []);
    });

  it("reach a fault plugin, and none of its run's files", async () => {
    const { exits, runFiles, outside, cwd, plugin } = project({
      fault: `for: 1s, select: { zone: east }, headers: { X-Own: ${word}-plugin }`,
      code: { inject: 'write("sent", settings.headers["X-Own"])' },
    });
    put(cwd, "off.ts", plugin.replace("password:", "headers: z.record(z.string(), z.string()), password:"));
    assert.doesNotMatch((await exits(0, "plan", "drill.yaml", "--json", ...env)) + (await exits(0, ...run)), /hush/);
    assert.equal(textAt(outside, "sent"), `${word}-plugin`);
    assert.deepEqual(
      runFiles().filter((path) => textAt(path).includes(word)),
      [],
    );
  });
});
