import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  rmSync,
  symlinkSync,
  utimesSync,
} from "node:fs";
import { join } from "node:path";
import { root, tempFolder, put, textAt } from "../scratch.ts";

const labCommands = ["etcd", "nft", "ip", "unshare", "nsenter", "mount"];
const newerSuites = ["trixie", "forky", "sid"];
const testPrograms = ["lab", "chromium", "aws", "newer", "seaweedfs", "coredns"];
const testCommands = ["chromium", "aws"];

describe("the set-up script @linux", () => {
  let machine: ReturnType<typeof makeMachine>;
  beforeEach(() => {
    machine = makeMachine();
  });

  it("says and does nothing when nothing is missing", () => {
    machine.hasAll(...labCommands, ...testCommands);
    assert.deepEqual(machine.setUp(), { status: 0, said: "" });
    assert.deepEqual(machine.setUp(...testPrograms), { status: 0, said: "" });
    assert.deepEqual(machine.calls(), []);
  });

  it("needs no program for unit tests, and only the named ones for others", () => {
    machine.has("id", "echo 1000");
    assert.deepEqual(machine.setUp("dev"), { status: 0, said: "" });
    assert.match(machine.setUp("kcat").said, /^setup: missing: kcat\. /);
    assert.deepEqual(machine.calls(), []);
  });

  it("tells an ordinary user in two lines what to install, on Debian, Fedora and macOS", () => {
    machine.has("id", "echo 1000");
    machine.has("apt-get");
    const { status, said } = machine.setUp();
    assert.equal(status, 1);
    const lines = said.trimEnd().split("\n");
    assert.equal(lines.length, 2, said);
    assert.match(lines[0]!, /missing:.* etcd.*Debian, Ubuntu: sudo apt-get install .*etcd-server.*util-linux/);
    assert.match(
      lines[1]!,
      /Fedora: sudo dnf install .*etcd.*util-linux.*macOS: the lab needs a Linux container: mkdir .* docker run .*npm start/,
    );
    assert.deepEqual(machine.calls(), []);
  });

  it("tells root the same where there is no apt", () => {
    machine.has("id", "echo 0");
    const { status, said } = machine.setUp(...testPrograms);
    assert.equal(status, 1);
    assert.match(said, /missing:.* etcd.* aws chromium\. Debian.*awscli chromium\n.*npm test\n$/);
  });

  it("installs only what is missing with apt, as root", () => {
    machine.has("id", "echo 0");
    machine.hasAll(...labCommands.filter((command) => command !== "etcd"));
    machine.has("apt-get", installs("etcd"));
    const { status, said } = machine.setUp();
    assert.equal(status, 0, said);
    assert.equal(said, "setup: installing system packages: etcd-server\n");
    assert.equal(machine.calls().length, 1);
    assert.match(machine.calls()[0]!, /^apt-get .*install -y .*--no-install-recommends etcd-server$/);
  });

  it("updates the package lists if they are too old", () => {
    machine.has("id", "echo 0");
    machine.hasAll(...labCommands.filter((command) => command !== "etcd"));
    machine.has(
      "apt-get",
      `case "$*" in update*) touch updated ;; *) [ -f updated ] || exit 100; ${installs("etcd")} ;; esac`,
    );
    assert.equal(machine.setUp().status, 0);
    assert.deepEqual(
      machine.calls().map((call) => /install|update/.exec(call)![0]),
      ["install", "update", "install"],
    );
  });

  it("shows what apt said when it fails", () => {
    machine.has("id", "echo 0");
    machine.has("apt-get", 'echo "E: the disk is full" >&2; exit 100');
    const { status, said } = machine.setUp();
    assert.equal(status, 1);
    assert.match(said, /apt-get update failed:\nE: the disk is full/);
  });

  describe("with the newer programs of the tests", () => {
    /** A fake apt that keeps its lists in the given folder, and whose packages are one program each. */
    const apt = `case "$*" in
      indextargets*) echo 'jammy main http://other.test/x/debian/'; echo 'bookworm main http://mirror.test/debian/' ;;
      *update*) cat "$2" "\${2%apt.conf}sources.list" >>updated ;;
      *download*) for last; do :; done; touch "\${last%/*}.deb" ;;
    esac`;
    beforeEach(() => {
      machine.has("id", "echo 1000");
      machine.hasAll(...labCommands, ...testCommands);
      rmSync(join(machine.checkout, "test/programs/sid"), { recursive: true });
    });

    it("unpacks what is missing into its own folder, from apt's mirror, and installs nothing", () => {
      machine.has("apt-get", apt);
      machine.has("dpkg-deb", 'touch "$3/${2##*/}"');
      assert.deepEqual(machine.setUp(...testPrograms), {
        status: 0,
        said: "setup: fetching newer versions of etcd, kubectl and nats-server, and user-mode-linux, for the tests: sid\n",
      });
      assert.deepEqual(readdirSync(join(machine.checkout, "test/programs/sid")).toSorted(), [
        "etcd-client.deb",
        "etcd-server.deb",
        "kubectl.deb",
        "nats-server.deb",
      ]);
      const told = textAt(machine.checkout, "updated");
      assert.match(told, /^deb (\[signed-by=\S+\] )?http:\/\/mirror\.test\/debian\/ sid main$/m);
      for (const own of ["Dir::State::lists", "Dir::Cache", "Dir::Etc::sourcelist"])
        assert.match(told, new RegExp(`^${own} "/tmp/`, "m"));
      assert.equal(machine.calls().filter((call) => / install /.test(call)).length, 0);
      assert.deepEqual(machine.setUp(...testPrograms), { status: 0, said: "" });
    });

    it("says what goes untested without Debian's apt", () => {
      const without = machine.setUp(...testPrograms);
      assert.equal(without.status, 0);
      assert.match(
        without.said,
        /^setup: there is no apt here: tests of etcd run on this machine's own alone.* test\/programs\/sid\n$/,
      );
      machine.has("apt-get", `echo 'noble main http://other.test/ubuntu/'`);
      machine.has("dpkg-deb");
      assert.match(machine.setUp(...testPrograms).said, /^setup: apt's sources name no mirror of Debian: /);
    });

    it("shows apt's output if the download fails, and leaves no partial files", () => {
      machine.has(
        "apt-get",
        `case "$*" in indextargets*) echo 'bookworm main http://mirror.test/debian/' ;; *update*) ;; *) echo 'E: no such package'; exit 100 ;; esac`,
      );
      machine.has("dpkg-deb");
      const { status, said } = machine.setUp(...testPrograms);
      assert.equal(status, 1);
      assert.match(said, /fetching etcd-server of sid failed:\nE: no such package/);
      assert.deepEqual(readdirSync(join(machine.checkout, "test/programs")), [
        "coredns",
        "forky",
        "seaweedfs",
        "trixie",
      ]);
    });
  });

  it("installs npm packages when the lock file is newer than they are", () => {
    machine.hasAll(...labCommands);
    machine.has("npm", "touch node_modules/.package-lock.json");
    machine.makePackagesOlder();
    assert.equal(machine.setUp().status, 0);
    assert.deepEqual(
      machine.calls().map((call) => call.split(" ").slice(0, 2).join(" ")),
      ["npm ci"],
    );
    assert.deepEqual(machine.setUp(), { status: 0, said: "" });
  });

  it("leaves development-only packages to npm test", () => {
    machine.hasAll(...labCommands, ...testCommands);
    machine.has(
      "npm",
      'case "$*" in *--omit=dev*) ;; *) touch node_modules/.bin/mocha ;; esac; touch node_modules/.package-lock.json',
    );
    rmSync(join(machine.checkout, "node_modules/.bin/mocha"));
    machine.makePackagesOlder();
    assert.equal(machine.setUp().status, 0);
    assert.deepEqual(machine.setUp(), { status: 0, said: "" });
    assert.equal(machine.setUp(...testPrograms).status, 0);
    assert.deepEqual(
      machine.calls().map((call) => call.includes("--omit=dev")),
      [true, false],
    );
    assert.deepEqual(machine.setUp(...testPrograms), { status: 0, said: "" });
  });

  for (const [cores, threads] of [
    [2, 1],
    [8, 4],
  ])
    it(`runs npm with UV_THREADPOOL_SIZE=${threads} on ${cores} cores`, () => {
      machine.has("getconf", `echo ${cores}`);
      machine.has("npm", 'echo "$UV_THREADPOOL_SIZE" >threads');
      machine.makePackagesOlder();
      assert.equal(machine.setUp("dev").status, 0);
      assert.equal(textAt(machine.checkout, "threads"), `${threads}\n`);
    });

  describe("where the system's Node is too old", () => {
    const fetchesNode = `while [ "$1" != --prefix ]; do shift; done; mkdir -p "$2/bin"; printf '#!/bin/sh\\n' >"$2/bin/node"; chmod +x "$2/bin/node"`;
    const tooOld = "firedrill needs a newer Node than 20.20.2; use 26 or newer";
    beforeEach(() => {
      machine.hasAll(...labCommands);
      machine.has("node", `echo '${tooOld}; in a checkout: npm run -s firedrill -- …' >&2; exit 2`);
    });

    it("fetches one that npm finds first, and does so once", () => {
      machine.has("micromamba", fetchesNode);
      assert.deepEqual(machine.setUp(), {
        status: 0,
        said: "setup: fetching Node 26 from conda-forge for this checkout\n",
      });
      assert.match(
        machine.calls().join("\n"),
        /^micromamba create .*--override-channels --channel conda-forge nodejs=26$/,
      );
      assert.ok(existsSync(join(machine.checkout, "node_modules/.bin/node")));
      assert.deepEqual(machine.setUp(), { status: 0, said: "" });
    });

    it("fetches one before npm run firedrill, too, which installs nothing else", () => {
      const { scripts } = JSON.parse(textAt(root, "package.json")) as {
        scripts: Record<string, string>;
      };
      assert.equal(scripts["prefiredrill"], "sh scripts/setup.sh node");
      machine.has("micromamba", fetchesNode);
      machine.makePackagesOlder();
      assert.equal(machine.setUp("node").status, 0);
      assert.match(machine.calls().join("\n"), /^micromamba create [^\n]*$/);
      assert.deepEqual(machine.setUp("node"), { status: 0, said: "" });
    });

    it("says what to install where there is no micromamba", () => {
      const { status, said } = machine.setUp();
      assert.equal(status, 1);
      assert.equal(
        said,
        `setup: ${tooOld}, or install micromamba, with which this script fetches one for this checkout alone\n`,
      );
    });

    it("shows what micromamba said when it fails", () => {
      machine.has("micromamba", 'echo "critical: no space left" >&2; exit 1');
      const { status, said } = machine.setUp();
      assert.equal(status, 1);
      assert.match(said, /fetching Node 26 failed:\ncritical: no space left\n$/);
    });
  });

  it("installs npm packages when an install was cut short", () => {
    machine.hasAll(...labCommands);
    machine.has("npm", 'echo "no network" >&2; exit 1');
    rmSync(join(machine.checkout, "node_modules/.package-lock.json"));
    const { status, said } = machine.setUp();
    assert.equal(status, 1);
    assert.match(said, /npm ci failed:\nno network/);
  });
});

/** A fake install: the command is there afterwards. */
function installs(command: string): string {
  return `printf '#!/bin/sh\\n' >bin/${command}; chmod +x bin/${command}`;
}

/** A checkout with only the set-up script, on a machine with only the commands that a test gives it. */
function makeMachine() {
  const checkout = tempFolder();
  const bin = join(checkout, "bin");
  const callsFile = join(checkout, "calls");
  for (const folder of ["bin", "scripts", "node_modules/.bin"]) mkdirSync(join(checkout, folder), { recursive: true });
  for (const script of ["setup.sh", "newer-programs.sh"])
    copyFileSync(join(root, "scripts", script), join(checkout, "scripts", script));
  for (const suite of newerSuites) mkdirSync(join(checkout, "test/programs", suite, "usr/bin"), { recursive: true });
  put(checkout, "test/programs/seaweedfs/bin/weed", "");
  put(checkout, "test/programs/coredns/bin/coredns", "");
  put(checkout, "package-lock.json", "{}");
  put(checkout, "node_modules/.package-lock.json", "{}");
  put(checkout, "node_modules/.bin/mocha", "");
  for (const tool of [
    "cat",
    "chmod",
    "dirname",
    "env",
    "find",
    "ln",
    "mkdir",
    "mktemp",
    "mv",
    "rm",
    "sed",
    "sh",
    "tail",
    "touch",
  ]) {
    const path = ["/usr/bin", "/bin"].map((folder) => join(folder, tool)).find((candidate) => existsSync(candidate));
    symlinkSync(path!, join(bin, tool));
  }
  /** Puts a shell script on the machine's PATH. */
  const has = (command: string, script = ""): void => {
    const record = ["getconf", "id", "node", "systemctl"].includes(command)
      ? ""
      : `echo "${command} $*" >>'${callsFile}'\n`;
    put(bin, command, `#!/bin/sh\n${record}${script}\n`, 0o755);
  };
  // As root with systemd the script calls systemctl, which must not be the real one.
  has("systemctl");
  has("node");
  has("getconf", "echo 2");
  return {
    checkout,
    has,
    hasAll: (...commands: string[]) => commands.forEach((command) => has(command)),
    setUp(...programs: string[]) {
      const args = ["scripts/setup.sh", ...programs];
      const { status, stdout, stderr } = spawnSync("/bin/sh", args, {
        cwd: checkout,
        env: { PATH: bin },
        encoding: "utf8",
      });
      return { status, said: stdout + stderr };
    },
    /** Calls of the fake commands so far, one line each. */
    calls: () => (existsSync(callsFile) ? readFileSync(callsFile, "utf8").trimEnd().split("\n") : []),
    /** As after a pull that brought a new lock file. */
    makePackagesOlder: () => utimesSync(join(checkout, "node_modules/.package-lock.json"), 1, 1),
  };
}
