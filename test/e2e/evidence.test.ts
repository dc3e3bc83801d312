import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { cpSync, existsSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { hashedLines, parseJournal } from "../../runner/journal/index.ts";
import { signJournal } from "../../runner/journal/receipts.ts";
import { tempFolder, put, textAt } from "../scratch.ts";
import { expectExit, root } from "./firedrill.ts";
import { answers } from "./in-process.ts";

const ofDecember = ["evidence", "--since", "2026-12-01", "--until", "2026-12-31"];

describe("what an auditor gets", () => {
  let folder: string;
  let runs: string;
  const run = "pod-kill";
  const journal = (): string => join(runs, run, "journal.ndjson");

  beforeEach(async () => {
    folder = tempFolder();
    runs = join(folder, "runs");
    cpSync(join(root, "test/released/stored"), runs, { recursive: true });
    // In this version's format.
    writeFileSync(journal(), parseJournal(readFileSync(journal(), "utf8"), run).map(hashedLines()).join(""));
    execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", join(folder, "key")]);
    put(folder, "signers", `drills@example.com ${textAt(folder, "key.pub")}`);
    await signJournal(join(runs, run), join(folder, "key"));
  });

  /** An otherwise invisible forgery: a bad answer turned good. */
  const forge = (): void => writeFileSync(journal(), readFileSync(journal(), "utf8").replace(/,"b","[^"]*"/, ',"g"'));

  it("verify exits with 0 for an intact run, 4 without trusted keys, 1 for a modified one, and 2 for none", async () => {
    const whole = await answers(0, "verify", run, "--out", runs, "--signers", join(folder, "signers"));
    assert.match(
      whole.stdout,
      /: unchanged since it was signed \(112 lines\)\n {2}signed up to line 112 by drills@example\.com, key SHA256:/,
    );
    const unchecked = await answers(4, "verify", run, "--out", runs);
    assert.match(unchecked.stdout, /: NOT VERIFIED: anybody may own the key that signed it/);
    forge();
    const { stdout } = await answers(1, "verify", run, "--out", runs);
    assert.match(stdout, /CHANGED.*\n {2}line \d+ was changed or added\n {2}journal\.112\.sig does not match/);
    assert.match((await answers(2, "verify", "nothing", "--out", runs)).stderr, /there is no run nothing/);
    assert.match((await answers(2, "verify", join(root, "docs"))).stderr, /give the folder of a run/);
  });

  it("evidence writes an owner-only folder with matching hashes", async () => {
    const out = join(folder, "evidence");
    const { stdout } = await answers(
      1,
      ...ofDecember,
      "--runs",
      runs,
      "--out",
      out,
      "--signers",
      join(folder, "signers"),
    );
    assert.match(stdout, /^2 tests, 0 open findings, 0 addressed\n/);
    assert.equal(statSync(out).mode & 0o777, 0o700);
    const sums = textAt(out, "SHA256SUMS")
      .trimEnd()
      .split("\n")
      .map((line) => line.split("  ") as [string, string]);
    for (const [sum, file] of sums)
      assert.equal(
        createHash("sha256")
          .update(readFileSync(join(out, file)))
          .digest("hex"),
        sum,
        file,
      );
    const files = sums.map(([, file]) => file);
    for (const name of ["evidence.html", "evidence.json", "tests.csv", "findings.csv"])
      assert.ok(files.includes(name), name);
    const copy = files.find((file) => file.endsWith("journal.112.sig"))!.replace(/\/[^/]*$/, "");
    await answers(0, "verify", join(out, copy), "--signers", join(folder, "signers"));
    assert.match(
      (await answers(2, "evidence", "--runs", runs, "--out", out)).stderr,
      /already exists, and evidence is never overwritten/,
    );
  });

  it("includes the minutes of game days, whose journals are signed and verified like those of runs", async () => {
    const gameday = join(folder, "gameday.yaml");
    const env = join(folder, "nowhere.yaml");
    writeFileSync(
      gameday,
      "name: d\ntitle: The spring game day\ndrills: [{ ask: Is everybody there? }, { drill: etcd-member-loss }]\n",
    );
    writeFileSync(env, "name: nowhere\nlock: { file: lock }\nsigningKey: key\n");
    await expectExit(2, "gameday", "run", gameday, "--env", env, "--out", runs, "--yes");
    const day = readdirSync(runs).find((name) => name.includes("-gameday-"))!;
    const verify = (code: number, where: string) =>
      answers(code, "verify", where, "--signers", join(folder, "signers"));
    assert.match((await verify(0, join(runs, day))).stdout, new RegExp(`^${day}: unchanged since it was signed`));

    const out = join(folder, "evidence");
    // The stored runs age out of the default period.
    await answers(
      1,
      "evidence",
      "--since",
      "2026-12-01",
      "--runs",
      runs,
      "--out",
      out,
      "--signers",
      join(folder, "signers"),
    );
    assert.match(textAt(out, "evidence.html"), /Game days[^]*The spring game day/);
    const copy = join(out, "runs", day);
    await verify(0, copy);
    put(copy, "day.ndjson", textAt(copy, "day.ndjson").replace('"go":true', '"go":false'));
    assert.match(
      (await verify(1, copy)).stdout,
      /CHANGED.*\n {2}line \d+ was changed or added\n {2}day\.\d+\.sig does not match/,
    );
  });

  for (const [name, file, code] of [
    ["20261210T100000Z-pod-kill-0a0a", "journal.ndjson", 4],
    ["20261210T100000Z-gameday-0a0a", "day.ndjson", 4],
    ["20251210T100000Z-gameday-0a0a", "day.ndjson", 0],
    ["notes", "notes.txt", 0],
  ] as const) {
    it(`evidence of December 2026 exits with ${code} if ${name}/${file} is unreadable`, async () => {
      put(runs, join(name, file), textAt(runs, join(run, "journal.ndjson")).slice(1));
      const { stdout } = await answers(code, ...ofDecember, "--runs", runs, "--out", join(folder, "evidence"));
      assert.ok(stdout.includes(`${name} is left out`), stdout);
    });
  }

  it("evidence names a modified record, and leaves out what was not requested", async () => {
    forge();
    const { stdout } = await answers(1, ...ofDecember, "--runs", runs, "--out", join(folder, "all"), "--no-journals");
    assert.match(stdout, /pod-kill\S* was changed after it was written: line \d+ was changed or added/);
    const mistyped = await answers(
      2,
      ...ofDecember,
      "--runs",
      runs,
      "--env",
      "production",
      "--out",
      join(folder, "none"),
    );
    assert.match(mistyped.stderr, /--env is production, which has no runs in this period; there are runs in lab/);
    assert.ok(!existsSync(join(folder, "none")));
    assert.match(
      (await answers(2, "evidence", "--since", "soon", "--runs", runs)).stderr,
      /--since is "soon"; give a date/,
    );
  });
});
