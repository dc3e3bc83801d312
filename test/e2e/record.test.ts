import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { cpSync, globSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expectEnded } from "./firedrill.ts";
import { startSmallService, type SmallService } from "./small-service.ts";

describe("the record of runs", function () {
  this.timeout("6m");
  const marked = "marked7788";
  let service: SmallService;
  let first: string;
  let second: string;
  let said = "";
  const at = (...path: string[]): string => join(service.folder, ...path);
  /** On a machine that has kept no receipts. */
  const elsewhere = async (code: number, ...args: string[]): Promise<string> =>
    expectEnded(code, args, await service.start(args, { XDG_STATE_HOME: at("login") }).ended).stdout;
  const cut = (run: string): void =>
    writeFileSync(
      at("runs", run, "journal.ndjson"),
      readFileSync(at("runs", run, "journal.ndjson"), "utf8")
        .split("\n")
        .slice(0, 5)
        .join("\n") + "\n",
    );

  before(async () => {
    service = await startSmallService();
    service.environment({
      notify: {
        webhooks: {
          log: {
            url: `${service.url}hook?key=`,
            token: `${marked}-hook`,
            secret: `${marked}-signs-messages`,
            on: ["verdict"],
          },
        },
        slack: { chat: { url: `${service.url}chat`, on: ["verdict"] } },
      },
    });
    const drill = JSON.parse(readFileSync(at("short.json"), "utf8")) as { probes: { service: object } };
    drill.probes.service = {
      ...drill.probes.service,
      url: `${service.url}?token=${marked}-query`,
      headers: { authorization: `Bearer ${marked}-header` },
    };
    writeFileSync(at("short.json"), JSON.stringify(drill));
    said += Object.values(await service.expect(0, "run", "short.json", "--env", "env.json", "--yes")).join("\n");
    // It prints what it was given.
    said += (
      await service.expect(
        0,
        "during",
        "--env",
        "env.json",
        "--drill",
        "short.json",
        "--",
        "echo",
        "upgrade",
        "--set",
        `db.password=${marked}-argument`,
      )
    ).stderr;
    [first, second] = service.runs() as [string, string];
    writeFileSync(
      at("webhook.log"),
      service.posted.flatMap(({ path, body }) => (path.startsWith("/hook") ? body : [])).join("\n"),
    );
    writeFileSync(
      at("chat.log"),
      service.posted.flatMap(({ path, body }) => (path === "/chat" ? body : [])).join("\n"),
    );
    cpSync(at("runs"), at("as-written"), { recursive: true });
  });
  afterEach(() => {
    for (const folder of ["runs", "evidence"]) rmSync(at(folder), { recursive: true, force: true });
    cpSync(at("as-written"), at("runs"), { recursive: true });
  });
  after(() => service.close());

  it("has no secret in a file, a name, a message or the output", () => {
    const files = globSync("{runs,state}/**", { cwd: service.folder }).filter((file) => statSync(at(file)).isFile());
    assert.ok(files.length > 10);
    assert.deepEqual(
      files.filter((file) => `${file} ${readFileSync(at(file), "utf8")}`.includes(marked)),
      [],
    );
    assert.ok(!`${said} ${service.posted.map(({ body }) => body).join()}`.includes(marked), said);
    assert.match(second, /Z-during-echo-[\da-f]{4}$/);
    assert.ok(service.posted.some(({ path }) => path === `/hook?key=${marked}-hook`));
  });

  it("sends a receipt with each verdict, which sha256sum confirms and the next run records", () => {
    const { receipt } = JSON.parse(readFileSync(at("webhook.log"), "utf8").split("\n")[0]!) as { receipt: string };
    const [run, lines, hash] = receipt.split(".");
    assert.equal(
      execFileSync("sh", ["-c", `head -n ${lines} runs/${run}/journal.ndjson | sha256sum`], {
        cwd: service.folder,
        encoding: "utf8",
      }),
      `${hash}  -\n`,
    );
    assert.ok(
      readFileSync(at("runs", second, "journal.ndjson"), "utf8")
        .split("\n")[0]!
        .includes(`"previous":"${receipt}"`),
    );
  });

  it("detects a truncated last run, by a receipt from this machine, a webhook or a chat", async () => {
    assert.match(
      await elsewhere(0, "verify", second, "--against", "webhook.log"),
      /it matches the receipt in webhook\.log/,
    );
    cut(second);
    assert.match(
      (await service.expect(1, "verify", second)).stdout,
      /it has 5 lines, and the receipt that this machine has kept is for \d+: it was truncated/,
    );
    assert.match(
      await elsewhere(1, "verify", "--against", "chat.log"),
      new RegExp(`^2 records in runs: 1 changed\\n${second}: CHANGED`),
    );
  });

  it("says what it can't verify in a folder of runs, and doesn't take an empty journal for signed", async () => {
    cut(second);
    assert.match(await elsewhere(4, "verify"), new RegExp(`0 changed, 2 not verified\\n[^]*note on ${second}: `));
    writeFileSync(at("runs", second, "journal.ndjson"), "");
    writeFileSync(at("signers"), "");
    assert.match(await elsewhere(1, "verify", "--signers", "signers"), new RegExp(`${second}: CHANGED`));
  });

  it("verifies a run by this machine's receipt, but not by that in a later run", async () => {
    assert.match((await service.expect(0, "verify", first)).stdout, /: unchanged since its receipt was made/);
    assert.match(await elsewhere(4, "verify", first), /: NOT VERIFIED: [^]*add --signers <file> or --against/);
  });

  it("doesn't verify what was added after a receipt", async () => {
    const path = at("runs", first, "journal.ndjson");
    const whole = readFileSync(path);
    cut(first);
    writeFileSync(at("receipts.txt"), await elsewhere(0, "verify", first, "--receipts"));
    writeFileSync(path, whole);
    assert.match(await elsewhere(4, "verify", first, "--against", "receipts.txt"), /for what follows line 5;/);
  });

  it("detects a truncated earlier run through the next one", async () => {
    cut(first);
    assert.match(
      await elsewhere(1, "verify", first),
      new RegExp(`the receipt in run ${second} is for \\d+: it was truncated`),
    );
    assert.match(await elsewhere(1, "verify", second), new RegExp(`the run before it, ${first}: it has 5 lines`));
  });

  it("names a run in the folder that has no receipt", async () => {
    writeFileSync(at("receipts.txt"), await elsewhere(0, "verify", first, "--receipts"));
    assert.match(
      await elsewhere(4, "verify", "--against", "receipts.txt"),
      new RegExp(`receipts\\.txt has no receipt for ${second}`),
    );
  });

  it("names a missing run without calling it tampering", async () => {
    writeFileSync(at("receipts.txt"), await elsewhere(0, "verify", "--receipts"));
    rmSync(at("runs", first), { recursive: true });
    assert.match(await elsewhere(4, "verify", second), new RegExp(`note: the run before it, ${first}, is missing`));
    assert.match(
      await elsewhere(4, "verify", "--against", "receipts.txt"),
      new RegExp(`0 changed; 1 more missing\\n${first}: it is missing`),
    );
    assert.match(
      await elsewhere(0, "evidence", "--out", "evidence"),
      new RegExp(`^1 test, .*\\n${first} is left out: it is missing`),
    );
  });

  it("counts a copied run once, and never writes or copies through a link", async () => {
    cpSync(at("runs", first), at("runs", first.replace(/.{4}$/, "copy")), { recursive: true });
    writeFileSync(at("private"), "private");
    rmSync(at("runs", first, "report.html"));
    for (const link of ["report.html", "journal.9.sig"]) symlinkSync(at("private"), at("runs", first, link));
    await service.expect(0, "report", join("runs", first));
    assert.equal(readFileSync(at("private"), "utf8"), "private");
    assert.match(
      (await service.expect(1, "evidence", "--out", "evidence")).stdout,
      new RegExp(`^2 tests, [^]*copy is left out: it is a copy of ${first}`),
    );
    assert.deepEqual(globSync("evidence/**/*.sig", { cwd: service.folder }), []);
  });
});
