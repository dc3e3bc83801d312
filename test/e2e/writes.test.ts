import assert from "node:assert/strict";
import { existsSync, globSync } from "node:fs";
import { basename, join } from "node:path";
import { eventually } from "../eventually.ts";
import { PaymentsApi } from "../runner/probes/data/payments-api.ts";
import { afterTest, put, root, tempFolder, textAt } from "../scratch.ts";
import { expectEnded, startFiredrill } from "./firedrill.ts";

const run = ["run", "drill.yaml", "--yes"];

/** While the drill's fault is in force, the file `broken` exists. `was-broken` stays. */
async function project({ read = "/search/{{uuid}}", environment = "", keys = "maxLag: 300ms", timeout = "1m" } = {}) {
  const [cwd, api] = [tempFolder(), await PaymentsApi.start()];
  const probe = environment.includes("plugins")
    ? `kind: ledger, address: "${new URL(api.url).host}"`
    : `kind: http-writes, write: { url: "${api.url}/payments", body: '{"ref":"{{uuid}}"}' }, read: { url: "${api.url}${read}" }`;
  put(cwd, "ledger.ts", textAt(root, "examples/plugin/ledger.ts"));
  put(
    cwd,
    "env.yaml",
    `name: ${basename(cwd)}
machines: [{ name: m1, address: 127.0.0.1, tags: { drills: allowed } }]
optIn: { tags: { drills: allowed } }
reach: { local: {} }
limits: { instances: 1 }
traffic: { hosts: [127.0.0.1], maxRate: 200/s, maxRequests: 10000000 }
commands:
  break: { run: [touch, broken, was-broken], undo: [rm, -f, broken], inForce: [test, -e, broken], hits: { names: [m1] } }
${environment}`,
  );
  put(
    cwd,
    "drill.yaml",
    `name: pay
title: A failover
why: To count the payments.
probes: { pay: { ${probe}, noun: payment, rate: 30/s, retries: 1, timeout: 10s, ${keys} } }
baseline: { for: 300ms, within: 1m }
faults: [{ id: f, kind: command, run: break, for: 500ms }]
slos: [{ name: none lost, probe: pay, lossless: true }, { name: none twice, probe: pay, duplicates: 0 }]
recovery: { timeout: ${timeout}, stableFor: 300ms }
`,
  );
  const start = (command: string, ...args: string[]) => {
    const env = { ...process.env, XDG_STATE_HOME: join(cwd, "state") };
    const running = startFiredrill([command, "--env", "env.yaml", ...args], { cwd, env });
    afterTest(() => (running.child.kill(), running.ended));
    return running;
  };
  const has = (name: string): boolean => existsSync(join(cwd, name));
  return {
    api,
    has,
    start,
    async exits(code: number, ...args: string[]) {
      const { stdout, stderr } = expectEnded(code, args, await start(args[0]!, ...args.slice(1)).ended);
      return (stdout + stderr).replaceAll(/\s+/g, " ");
    },
    onFault(act: () => void): void {
      api.intercept = () => {
        if (!has("was-broken")) return;
        api.intercept = () => undefined;
        act();
      };
    },
    reported(): string[][] {
      const report = JSON.parse(textAt(cwd, globSync("runs/*/report.json", { cwd })[0]!));
      const { lost, duplicated } = report.writes[0] as Record<"lost" | "duplicated", { ids: string[] }>;
      return [lost.ids.toSorted(), duplicated.ids.toSorted()];
    },
  };
}

describe("a probe that writes, on the command line", function () {
  this.timeout(180_000);

  const ways = [
    ["a drill", "", run],
    ["the manual's plugin", "plugins: [ledger.ts]", run],
    ["firedrill during", "", ["during", "--drill", "drill.yaml", "--", "touch", "was-broken"]],
  ] as const;
  for (const [how, environment, args] of ways)
    it(`names exactly the lost and the doubled payments, with ${how}`, async () => {
      const { api, exits, onFault, reported } = await project({ environment });
      onFault(() => Object.assign(api, { honoursKeys: false, failAfterBooking: 2 }).failOver(3));
      assert.match(await exits(1, ...args), /3 of \d+ acknowledged payments were lost/);
      assert.deepEqual(reported(), [api.lost(), api.doubled()]);
      assert.equal(api.doubled().length, 2);
    });

  it("is refused before the fault if it reads one payment for each id, which can't show duplicates", async () => {
    const { exits, has } = await project({ read: "/payments/{{uuid}}" });
    const said = await exits(3, ...run);
    assert.match(said, /no fault was injected.*"none twice" could never be decided, .* let read.url list all/s);
    assert.ok(!has("was-broken"));
  });

  it("reads back after a recovery timeout", async () => {
    const { api, exits, onFault, reported } = await project({ timeout: "1s" });
    onFault(() => {
      api.rows.shift();
      api.intercept = ({ method }) => (method === "POST" ? [503] : undefined);
    });
    await exits(1, ...run);
    assert.deepEqual(reported(), [api.lost(), []]);
  });

  it("injects no fault if every id is found", async () => {
    const { exits, has } = await project({ read: "/anything/{{uuid}}" });
    assert.match(await exits(4, ...run), /was never written, but was found/);
    assert.ok(!has("was-broken"));
  });

  it("has undone the fault before it reads, and stops reading at Ctrl-C", async () => {
    const { api, start, has, onFault } = await project({ keys: "maxLag: 10m" });
    onFault(() => ((api.replica = []), api.requests.splice(0)));
    const { child, ended } = start("run", ...run.slice(1));
    await eventually("a read", () => api.replica && api.requests.some(({ method }) => method === "GET"), 120_000);
    assert.ok(!has("broken"));
    child.kill("SIGINT");
    expectEnded(130, run, await ended);
  });

  it("sends nothing in a plan, which says what it leaves behind", async () => {
    const { api, exits } = await project();
    assert.match(
      await exits(0, "plan", "drill.yaml"),
      /up to \d+ writes at 30\/s, by POST .* does not remove; their ids start with f12ed211-/,
    );
    await exits(0, "doctor", "drill.yaml");
    assert.deepEqual(api.requests, []);
  });

  it("is refused in a protected environment, even without a fault", async () => {
    const { api, exits } = await project({ environment: "protected: true" });
    assert.match(await exits(3, "during", "--drill", "drill.yaml", "--for", "1s"), /because probe pay writes data/);
    assert.match(await exits(3, "during", "--drill", "drill.yaml", "--", "true"), /is protected/);
    assert.deepEqual(api.requests, []);
  });
});
