import assert from "node:assert/strict";
import { globSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import type { Evidence } from "../../runner/campaigns/index.ts";
import type { Listing } from "../../runner/history/index.ts";
import { eventually } from "../eventually.ts";
import { afterTest, put, tempFolder, textAt } from "../scratch.ts";
import { downCommand, startSmallService, type SmallService } from "./small-service.ts";
import { createLockedBucket, startFront, startSeaweed, writer } from "./store-servers.ts";

describe("the record of a run whose runner is lost", function () {
  this.timeout("5m");
  const env = ["--env", "env.json"];
  let store: string;
  let runner: SmallService;
  let colleague: SmallService;
  /** Reads them without firedrill. */
  let checkpoints: () => Promise<Buffer[]>;
  const notices = (): string[] => runner.posted.map(({ body }) => (JSON.parse(body) as { says: string }).says);
  const history = async () => JSON.parse((await colleague.expect(0, "history", "--json", ...env)).stdout) as Listing;
  const evidence = async (out: string): Promise<Evidence> => {
    await colleague.expect(0, "evidence", "--out", out, ...env);
    return JSON.parse(textAt(colleague.folder, out, "evidence.json")) as Evidence;
  };

  /** @returns the run's id */
  const loseRun = async (): Promise<string> => {
    const run = runner.start(["run", "long.json", ...env, "--yes", "--no-watchdog"]);
    await run.says(/says yes/);
    const isStored = async () =>
      (await checkpoints()).some((one) => gunzipSync(one).includes('"type":"fault.injected"'));
    await eventually("the stored fault", isStored, 120_000);
    run.child.kill("SIGKILL");
    await run.ended;
    return runner.runs()[0]!;
  };

  /** Gives each machine its own checkout. The fault only begins if the command `check` succeeds. */
  const checkOut = (place: string | object, check: string): void => {
    const down = join(runner.folder, "down");
    for (const machine of [runner, colleague]) {
      put(machine.folder, "cut.sh", `#!/bin/sh\n${check} && touch ${down}\n`, 0o755);
      put(machine.folder, "mend.sh", `#!/bin/sh\nrm -f ${down}\n`, 0o755);
      machine.environment({
        store: place,
        commands: { down: { ...downCommand, run: ["./cut.sh"], undo: ["./mend.sh"], inForce: ["test", "-e", down] } },
        notify: { webhooks: { pager: { url: runner.url, secret: "0123456789abcdef0123", on: ["abort"] } } },
      });
    }
  };

  beforeEach(async () => {
    store = tempFolder();
    [runner, colleague] = [await startSmallService(), await startSmallService()];
    afterTest(() => [runner, colleague].forEach((one) => one.close()));
    checkOut(store, `ls ${store}/runs/small/started/*.started`);
    checkpoints = async () => globSync(join(store, "runs/small/started/*/*.gz")).map((file) => readFileSync(file));
  });

  /** @returns the run's id */
  const loseAndSweep = async (): Promise<string> => {
    assert.deepEqual((await evidence("empty")).runs, []);
    const id = await loseRun();
    assert.deepEqual(
      (await history()).odd.map(({ folder }) => folder),
      [id],
    );
    assert.match((await evidence("before")).odd[0]!.why, /is still running or was lost/);

    assert.doesNotMatch((await colleague.expect(0, "recover", "--sweep", ...env)).stderr, /has changed|warning/);
    await colleague.expect(0, "recover", "--sweep", "--expired", ...env);
    assert.equal(runner.isDown(), false);
    assert.deepEqual(notices(), [
      `Run ${id} in small died before its end, and has no verdict. No fault is left to undo (by firedrill recover --sweep).`,
    ]);
    const { runs, odd, leftBroken } = await evidence("after");
    assert.deepEqual(
      [runs.map(({ run, verdict, faults, record }) => [run, verdict, faults.length, record.changes]), odd, leftBroken],
      [[[id, "inconclusive", 1, []]], [], []],
    );
    assert.deepEqual(
      (await history()).runs.map(({ folder }) => folder),
      [id],
    );
    assert.match((await colleague.expect(0, "status", ...env)).stdout, new RegExp(`long: died before its end.*${id}`));
    return id;
  };

  it("is named at once, and completed and reported once by a sweep from another machine", async () => {
    await loseAndSweep();
  });

  it("is completed in the same way in a bucket with Object Lock and required encryption", async () => {
    const seaweed = await startSeaweed();
    const bucket = `${seaweed}/locked`;
    await createLockedBucket(bucket);
    // S3 insists on the checksum, and such a bucket's policy on the rest.
    const rejected: string[] = [];
    const endpoint = await startFront(seaweed, ({ method, url, headers }, response) => {
      const isSealed = headers["content-md5"] && headers["x-amz-server-side-encryption"] === "AES256";
      if (method === "GET" || (method === "PUT" && isSealed)) return false;
      rejected.push(`${method} ${url}`);
      return response.writeHead(403).end();
    });
    const keys = async (): Promise<string[]> =>
      [...(await (await fetch(`${bucket}?list-type=2`)).text()).matchAll(/<Key>(.+?)<\/Key>/g)].map(([, key]) => key!);
    const read = async (key: string) => Buffer.from(await (await fetch(`${bucket}/${key}`)).arrayBuffer());
    checkOut({ url: "s3://locked", endpoint, credentials: writer, encryption: "AES256" }, "true");
    checkpoints = async () => Promise.all((await keys()).filter((key) => /started\/.*\.gz$/.test(key)).map(read));

    const id = await loseAndSweep();
    const journal = (await keys()).find((key) => key.startsWith(`runs/small/files/${id}/`))!;
    assert.match(gunzipSync(await read(journal)).toString(), /"cleanedUpBy":"firedrill recover --sweep"/);
    for (const key of [journal, `runs/small/started/${id}.ended`]) {
      const { headers } = await fetch(`${bucket}/${key}`, { method: "HEAD" });
      assert.equal(headers.get("x-amz-object-lock-mode"), "COMPLIANCE", key);
    }
    assert.deepEqual(rejected, []);
  });

  it("is completed by the next run, which doesn't claim an undo that nobody has recorded", async () => {
    const id = await loseRun();
    const { stderr } = await colleague.expect(3, "status", "--break-lock", id, ...env);
    assert.match(stderr, /fault away of run \S+ is still in force/);
    rmSync(join(runner.folder, "down"));
    await colleague.expect(0, "status", "--break-lock", id, ...env);
    colleague.environment({
      store,
      notify: { webhooks: { pager: { url: runner.url, secret: "0123456789abcdef0123", on: ["abort"] } } },
    });
    await colleague.expect(0, "run", "short.json", ...env, "--yes");
    assert.match(notices().join("\n"), /^Run \S+ in small died .* doesn't show the undo of fault away .*$/);
    assert.deepEqual(
      (await evidence("after")).leftBroken.map(({ run }) => run),
      [id],
    );
    assert.deepEqual(readdirSync(join(colleague.folder, "state/firedrill/runs")), []);
  });

  it("can't be missing: a run that can't be stored injects nothing", async () => {
    put(store, "runs", "a file in place of the folder");
    const { stdout } = await runner.expect(4, "run", "short.json", ...env, "--yes");
    assert.match(stdout, /can't\s+be\s+stored/);
    assert.doesNotMatch(textAt(runner.folder, "runs", runner.runs()[0]!, "journal.ndjson"), /fault\.intent/);
  });
});
