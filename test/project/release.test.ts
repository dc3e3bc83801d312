import assert from "node:assert/strict";
import { spawnSync, type SpawnSyncReturns } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { installation, version } from "../../cli/version.js";

const root = resolve(import.meta.dirname, "../..");
const read = (path: string): string => readFileSync(join(root, path), "utf8");
const node = (...args: string[]): SpawnSyncReturns<string> =>
  spawnSync(process.execPath, args, { cwd: root, encoding: "utf8" });

describe("a release", () => {
  let folder: string;
  before(() => {
    folder = mkdtempSync(join(tmpdir(), "firedrill-release-"));
    for (const file of ["cli/main.js", "cli/version.js", "scripts/prepublish.ts"])
      cpSync(join(root, file), join(folder, file));
  });
  after(() => rmSync(folder, { recursive: true }));

  const manifest = JSON.parse(read("package.json")) as { scripts: { prepublishOnly: string } };
  const livesAt = (url: string): void =>
    writeFileSync(join(folder, "package.json"), JSON.stringify({ ...manifest, repository: { url } }));
  const prepublish = (dryRun = ""): SpawnSyncReturns<string> =>
    spawnSync("sh", ["-c", manifest.scripts.prepublishOnly.replace(/^node/, `'${process.execPath}'`)], {
      cwd: folder,
      env: { npm_config_dry_run: dryRun },
      encoding: "utf8",
    });

  it("is refused while the repository's address is a placeholder, except for a dry run", () => {
    livesAt("git+https://repository.invalid/firedrill.git");
    const { status, stderr } = prepublish();
    assert.equal(status, 1);
    assert.match(stderr, /repository\.url in package\.json is still a placeholder/);
    assert.equal(prepublish("true").status, 0);
  });

  it("may be published once the address is filled in, and then sends bug reports there", () => {
    livesAt("git+https://example.com/ops/firedrill.git");
    assert.equal(prepublish().status, 0);
    const { stdout } = node(join(folder, "cli/main.js"), "--version", "--json");
    assert.match(stdout, /"reportBugsAt": "https:\/\/example\.com\/ops\/firedrill\/issues"/);
  });

  it("has the same version in the package file, its lock file and the changelog", () => {
    assert.equal((JSON.parse(read("package-lock.json")) as { version: string }).version, version());
    assert.equal(/^## \[(\d.*)\] - \d{4}-\d\d-\d\d$/m.exec(read("CHANGELOG.md"))?.[1], version());
  });
});

describe("a bug report", () => {
  it("gets versions and the kind of machine from --version --json", () => {
    const facts = JSON.parse(node("cli/main.js", "--json", "-V").stdout) as ReturnType<typeof installation>;
    assert.deepEqual(
      [facts.firedrill, facts.from, facts.node, facts.arch, facts.os],
      [
        version(),
        "checkout",
        process.versions.node,
        process.arch,
        spawnSync("uname", ["-sr"], { encoding: "utf8" }).stdout.trim(),
      ],
    );
  });

  it("is requested after an error in firedrill itself, with where to send it and what to include", () => {
    const { status, stderr } = node(
      "--input-type=module",
      "--eval",
      `import { runGuarded } from "./cli/terminal/output.ts";
      process.exitCode = await runGuarded(async () => null.length);`,
    );
    const { reportBugsAt, ...facts } = installation();
    assert.equal(status, 4);
    assert.ok(
      stderr.includes(`Please report it, with the lines below, at ${reportBugsAt}\n${JSON.stringify(facts)}\n`),
    );
    assert.match(stderr, /^TypeError: .*\n +at /m);
  });
});
