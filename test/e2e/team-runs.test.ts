import assert from "node:assert/strict";
import { cpSync, existsSync, globSync, readFileSync } from "node:fs";
import type { ServerResponse } from "node:http";
import { basename, join } from "node:path";
import { gunzipSync } from "node:zlib";
import type { Coverage, Evidence } from "../../runner/campaigns/index.ts";
import type { Listing } from "../../runner/history/index.ts";
import { eventually } from "../eventually.ts";
import { indexObject, podKill } from "../runner/history/stored-runs.ts";
import { afterTest, put, tempFolder, textAt } from "../scratch.ts";
import { dueOnce } from "./due-once.ts";
import { downCommand, startSmallService, type SmallService } from "./small-service.ts";
import { makeSshKeys } from "./ssh-keys.ts";
import { putObjects, reader, startFront, startSeaweed, writer } from "./store-servers.ts";
import { openMachines, optedIn } from "../open-policy.ts";

const env = ["--env", "env.json"];
const run = ["run", "short.json", "--yes", ...env];
const deny = (response: ServerResponse) =>
  response.writeHead(403).end("<Error><Code>AccessDenied</Code><Message>Access Denied</Message></Error>");
const history = async (on: SmallService, code = 0) =>
  JSON.parse((await on.expect(code, "history", "--json", ...env)).stdout) as Listing;
const namesIn = ({ runs }: Listing): string[] => runs.map(({ folder }) => folder).sort();

describe("a team's runs", function () {
  this.timeout("5m");
  let seaweed: string;
  let tests = 0;
  let store: object;
  let intercept: Parameters<typeof startFront>[1];
  /** With its own files, state and temporary folder. */
  const machine = async (keys: object = {}): Promise<SmallService> => {
    const service = await startSmallService();
    afterTest(() => service.close());
    service.environment({ store, ...keys });
    return service;
  };
  const auditor = () => machine({ store: { ...store, credentials: reader } });
  /** As the server lists them, without firedrill. */
  const keysUnder = async (folder: string): Promise<string[]> =>
    (await (await fetch(`${seaweed}/team?list-type=2&prefix=${tests}/runs/small/${folder}/`)).text()).match(
      /(?<=<Key>)[^<]+/g,
    ) ?? [];

  before(async () => (seaweed = await startSeaweed()));
  beforeEach(async () => {
    intercept = () => false;
    const endpoint = await startFront(seaweed, (...call) => intercept(...call));
    store = { url: `s3://team/${(tests += 1)}`, endpoint, credentials: writer };
  });

  it("reach a colleague who may only read, once the next command has made up for half an upload", async () => {
    const [ada, bob] = [await machine(), await auditor()];
    intercept = ({ url }, response) => url!.includes("/index/") && deny(response);
    assert.match((await ada.expect(0, ...run)).stderr, /the upload failed: .* need s3:PutObject/);
    assert.deepEqual(await keysUnder("index"), []);
    let writes = 0;
    intercept = ({ url }, response) =>
      url!.includes("/index/") &&
      (writes += 1) === 1 &&
      response.writeHead(500).end("<Error><Code>InternalError</Code></Error>");
    assert.match((await ada.expect(0, ...run)).stderr, /uploaded 2 records/);

    const [first = ""] = ada.runs();
    const stored = gunzipSync(
      await (await fetch(`${seaweed}/team/${(await keysUnder(`files/${first}`))[0]}`)).bytes(),
    ).toString();
    assert.equal(stored, textAt(ada.folder, "runs", first, "journal.ndjson"));
    assert.ok(!stored.includes(writer.secretAccessKey));
    await bob.expect(0, "report", first, ...env);
    assert.match((await bob.expect(0, "evidence", ...env)).stdout, /^2 tests, 0 open findings.*\n.*html\n$/);
    const [own, seen] = [await history(ada), await history(bob)];
    assert.deepEqual([namesIn(own), seen.odd], [ada.runs(), []]);
    assert.deepEqual(
      seen.runs.map(({ summary }) => summary),
      own.runs.map(({ summary }) => summary),
    );
  });

  it("are not taken for none when the store can't be listed", async () => {
    const bob = await auditor();
    intercept = (_incoming, response) => deny(response);
    assert.match((await history(bob, 4)).incomplete!, /s3:ListBucket/);
    intercept = (_incoming, response) => response.end("<html><body>Please log in</body></html>");
    assert.match((await bob.expect(3, "evidence", "--out", "audit", ...env)).stderr, /can't be listed/);
    assert.equal(existsSync(join(bob.folder, "audit")), false);
  });

  it("count for betweenKills on a fresh runner, which breaks nothing if it can't read them", async () => {
    const keys = {
      reach: { local: {} },
      machines: [{ name: "web-1", address: "127.0.0.1", zone: "a", roles: ["web"], tags: optedIn }],
      ...openMachines,
      commands: { down: { ...downCommand, hits: { role: "web" } } },
    };
    const slot = async (code: number): Promise<string> => {
      const runner = await machine(keys);
      put(
        runner.folder,
        "short.json",
        textAt(runner.folder, "short.json").replace("{", '{"limits":{"instances":1,"zones":1},'),
      );
      const schedule = [{ name: "a", cron: dueOnce(), drills: [{ drill: "./short.json" }] }];
      put(
        runner.folder,
        "day.json",
        JSON.stringify({ name: "day", title: "A day", timeZone: "UTC", betweenKills: "20h", schedule }),
      );
      const { stdout, stderr } = await runner.expect(
        code,
        "gameday",
        "schedule",
        "day.json",
        ...env,
        "--state",
        "slots",
        "--once",
      );
      return stdout + stderr;
    };
    await slot(0);
    assert.match(await slot(0), /skipped: .*\(betweenKills\)/);
    intercept = ({ url }, response) => url!.includes("list-type") && deny(response);
    assert.match(await slot(3), /betweenKills can't be checked: .*s3:ListBucket/);
    assert.equal((await keysUnder("index")).length, 1);
  });

  it("give coverage from more than a page of keys, in four requests once somebody has read them", async () => {
    const objects = Array.from({ length: 1_010 }, (_, index) => indexObject(podKill(index, {}, `web-${index % 7}`)));
    await putObjects(`${seaweed}/team/${tests}/runs/small/index`, objects);
    await (await machine()).expect(0, "history", "--coverage", "--html", ...env);
    const asked: string[] = [];
    intercept = ({ url }) => void asked.push(/list-type|index\.json/.exec(url!)?.[0] ?? url!);
    const { runs, services } = JSON.parse(
      (await (await auditor()).expect(0, "history", "--coverage", "--json", ...env)).stdout,
    ) as Coverage;
    assert.deepEqual([runs, services.length, asked], [1_010, 7, ["list-type", "list-type", "list-type", "index.json"]]);
  });

  it("are uploaded with their gate's folder, and give a colleague a baseline", async () => {
    const [runner, bob] = [await machine({ store: undefined }), await machine()];
    await runner.expect(0, "gate", "short.json", "--yes", ...env);
    const [artifact = ""] = globSync(join(runner.folder, "runs/*-gate-*"));
    const gate = basename(artifact);
    await bob.expect(0, "history", "--upload", artifact, ...env);
    const update = ["baseline", "update", "--accept-regression", "one run has to do"];
    await bob.expect(0, ...update, gate, ...env);
    assert.match(textAt(bob.folder, "firedrill.baseline.json"), /"runs": 1/);
    assert.match((await bob.expect(2, "verify", gate, ...env)).stderr, /name one of its runs, such as \d{8}T/);

    const elsewhere = join(tempFolder(), "ci.baseline.json");
    put(artifact, "gate.json", textAt(artifact, "gate.json").replace("firedrill.baseline.json", elsewhere));
    assert.match((await bob.expect(2, ...update, artifact)).stderr, /name the file to write here with --baseline/);
    await bob.expect(0, ...update, artifact, "--baseline", "own.json");
    assert.equal(existsSync(elsewhere), false);
  });

  for (const ending of ["no answer within 10 s", "interrupted by SIGTERM"])
    it(`keep their verdict when the upload hangs: ${ending}`, async () => {
      const ada = await machine();
      const { child, ended } = ada.start(run);
      intercept = ({ url }) => url!.includes("/files/") && (!ending.includes("SIGTERM") || child.kill());
      const { code, stderr } = await ended;
      assert.deepEqual([code, ada.isDown(), stderr.includes(ending)], [0, false, true], stderr);
    });

  it("are uploaded from nested CI artifacts by two jobs at once, but not one that was edited", async () => {
    const [runner, ada, bob] = [await machine({ store: undefined }), await machine(), await machine()];
    await runner.expect(0, ...run);
    const artifacts = tempFolder();
    for (const job of ["job 1/unpacked", "job 2/a/b"])
      cpSync(join(runner.folder, "runs", runner.runs()[0]!), join(artifacts, job), { recursive: true });
    await Promise.all([ada, bob].map((one) => one.expect(0, "history", "--upload", artifacts, ...env)));
    put(artifacts, "job 3/journal.ndjson", textAt(artifacts, "job 2/a/b/journal.ndjson").replace("To see", "To hide"));
    assert.match((await ada.expect(4, "history", "--upload", artifacts, ...env)).stderr, /its record was changed/);
    assert.equal((await keysUnder("index")).length, 1);
    assert.deepEqual(namesIn(await history(bob)), runner.runs());
  });

  for (const by of ["the watchdog", "recover", "recover --job 7"])
    it(`include a killed one, once ${by} has undone it`, async () => {
      const ada = await machine();
      const isWatched = by === "the watchdog";
      const { child, ended } = ada.start(
        ["run", "long.json", "--yes", ...env, ...(isWatched ? [] : ["--no-watchdog"])],
        { FIREDRILL_JOB: "7" },
      );
      await eventually("the fault", () => ada.isDown(), 120_000);
      child.kill("SIGKILL");
      await ended;
      if (!isWatched) await ada.expect(0, ...by.split(" "), ...env);
      await eventually("the upload", async () => (await keysUnder("index")).length === 1, 120_000);
      assert.equal((await history(await auditor())).runs[0]!.summary.exitCode, 4);
    });

  it("include signed gates, game days and measurements, in a folder that the default environment names", async () => {
    const [folder, keys] = [tempFolder(), tempFolder()];
    makeSshKeys(keys);
    const signingKey = globSync(join(keys, "*.pub"))[0]!.replace(/\.pub$/, "");
    const signers = ["--signers", put(keys, "signers", `ci@example.com ${readFileSync(`${signingKey}.pub`, "utf8")}`)];
    const [ada, bob] = [await machine({ store: folder, signingKey }), await machine()];
    put(bob.folder, "environments/default.yaml", `name: small\nstore: ${folder}\n`);
    put(
      ada.folder,
      "day.json",
      JSON.stringify({ name: "day", title: "A day", countdown: "0s", drills: [{ drill: "./short.json" }] }),
    );
    await ada.expect(0, "gate", "short.json", "--repeat", "2", "--yes", ...env);
    await ada.expect(0, "gameday", "run", "day.json", "--yes", ...env);
    await ada.expect(
      0,
      "during",
      "--probe",
      `http ${ada.url}`,
      "--objective",
      "longestOutage: 1m",
      ...env,
      "--",
      "sleep",
      "1",
    );

    await bob.expect(0, "evidence", "--out", "audit", ...signers);
    const { runs, days, odd } = JSON.parse(textAt(bob.folder, "audit/evidence.json")) as Evidence;
    assert.deepEqual([runs.length, days.length, odd], [4, 1, []]);
    const gate = runs.at(-1)!.campaign!;
    await bob.expect(0, "verify", runs[0]!.run, ...signers);
    await bob.expect(0, "history", "--compare", gate, runs[1]!.run);
    await bob.expect(0, "report", gate);
    assert.match((await bob.expect(0, "history", "--no-store")).stdout, /^no runs found\n$/);
  });
});
