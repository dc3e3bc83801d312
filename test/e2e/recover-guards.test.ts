import assert from "node:assert/strict";
import { cpSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "../eventually.ts";
import { startSmallService, type SmallService } from "./small-service.ts";
import { openMachines, optedIn } from "../open-policy.ts";

describe("stopping and recovering", function () {
  this.timeout("3m");
  let service: SmallService;
  beforeEach(async () => (service = await startSmallService()));
  afterEach(() => service.close());
  const env = ["--env", "env.json"];
  const at = (...path: string[]): string => join(service.folder, ...path);
  const unset = () => ({ notify: { webhooks: { chat: { url: service.url, secret: "${env:NOT_SET}" } } } });

  it("asks before following a foreign journal, refuses a denied machine, and needs no webhook secret", async () => {
    const platform = {
      lock: { file: at("lock") },
      machines: ["m1", "m2"].map((name) => ({ name, zone: "a", tags: optedIn })),
      ...openMachines,
      reach: { local: {} },
      deny: { names: ["m2"] },
      commands: {
        down: {
          run: ["touch", "down", "$names"],
          undo: ["rm", "-f", "down", "$names"],
          inForce: ["test", "-e", "down"],
        },
      },
    };
    service.environment({ ...platform, ...unset() });
    const drill = readFileSync(at("long.json"), "utf8");
    writeFileSync(at("long.json"), drill.replace('"run":"down"', '"run":"down","select":{"names":["m1"]}'));
    const run = service.start(["run", "long.json", ...env, "--yes", "--no-watchdog"], {
      NOT_SET: "0123456789abcdef0123",
    });
    await run.says(/fault away: injected/);
    await eventually("the notice of its start", () => service.posted.length > 0);
    run.child.kill("SIGKILL");
    await run.ended;
    service.posted.length = 0;

    cpSync(at("runs", service.runs()[0]!), at("brought"), { recursive: true });
    const journal = at("brought/journal.ndjson");
    writeFileSync(journal, readFileSync(journal, "utf8").replaceAll('"m1"', '"m2"'));
    assert.match(
      (await service.expect(2, "recover", "brought", ...env)).stderr,
      /would undo:\n {2}away \(command\): .*"m2".*\n.*recover brought --env env\.json --yes/,
    );
    assert.match((await service.expect(6, "recover", "brought", ...env, "--yes")).stdout, /names m2, .*deny\.names/);
    assert.match((await service.expect(0, "recover", "--sweep", "--dry-run", ...env)).stdout, /^would undo fault away/);
    // This is no etcd, so it can't be searched.
    service.environment({ ...platform, etcd: { endpoints: [service.url.slice(0, -1)], clusterId: "cafe" } });
    assert.match((await service.expect(6, "recover", "--sweep", "--dry-run", ...env)).stdout, /A HUMAN IS NEEDED/);
    service.environment({ ...platform, ...unset() });
    assert.equal(service.isDown(), true);

    assert.match((await service.expect(0, "recover")).stderr, /continuing without notify\.webhooks\.chat\.secret/);
    assert.deepEqual([service.isDown(), service.posted], [false, []]);
  });

  it("doesn't treat another machine's run as ended while its faults are open", async () => {
    service.environment({ lock: { file: at("lock") }, ...unset() });
    const now = new Date().toISOString();
    const lock = (more: object): void => {
      const record = {
        run: "run-1",
        environment: "small",
        host: "elsewhere",
        since: now,
        renewed: now,
        folder: "/runs/run-1",
      };
      writeFileSync(at("next"), JSON.stringify({ ...record, lastsMs: 600_000, ...more }));
      renameSync(at("next"), at("lock"));
    };
    lock({ pid: 1 });
    const stop = service.start(["stop", "--hold", "incident 42", ...env]);
    await stop.says(/asked run run-1/);
    lock({ pid: 2, left: true });
    const { code, stdout, stderr } = await stop.ended;
    assert.equal(code, 6, stdout);
    assert.match(stderr, /have not been undone/);
  });
});
