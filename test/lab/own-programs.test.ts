import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LabError } from "../../lab/errors.ts";
import { checkEtcd, checkNats } from "../../lab/host/own-programs.ts";
import { findProgram } from "../../lab/host/requirements.ts";

describe("a program for the lab", () => {
  let folder: string;
  beforeEach(() => void (folder = realpathSync(mkdtempSync(join(tmpdir(), "firedrill-etcd-")))));
  afterEach(() => rmSync(folder, { recursive: true }));

  const put = (name: string, script: string, mode = 0o755): string => {
    writeFileSync(join(folder, name), script, { mode });
    return join(folder, name);
  };
  const saying = (version: string): string =>
    put("etcd", `#!/bin/sh\n[ "$*" = --version ] && printf 'etcd Version: ${version}\\nGit SHA: 0\\n'\n`);
  const refusal = (path: string): string => {
    try {
      checkEtcd(path);
    } catch (error) {
      assert.ok(error instanceof LabError);
      assert.deepEqual([error.code, error.exitCode], ["bad-program", 2]);
      return error.message;
    }
    return "nothing to complain of";
  };

  it("may be the one that is installed", () => {
    const installed = findProgram("etcd")!;
    assert.match(checkEtcd(installed).version, /^3\.\d+\.\d+/);
  });

  for (const version of ["3.4.23", "3.5.30", "3.6.0-rc.1", "3.5.16+debian"]) {
    it(`may be ${version}`, () =>
      assert.deepEqual(checkEtcd(saying(version)), { etcd: join(folder, "etcd"), etcdctl: null, version }));
  }

  it("brings the etcdctl that is beside it, also beside a link to it", () => {
    saying("3.5.16");
    const etcdctl = put("etcdctl", "#!/bin/sh\n");
    mkdirSync(join(folder, "links"));
    symlinkSync(join(folder, "etcd"), join(folder, "links/etcd"));
    assert.equal(checkEtcd(join(folder, "etcd")).etcdctl, etcdctl);
    assert.equal(checkEtcd(join(folder, "links/etcd")).etcdctl, etcdctl);
  });

  const wrong: [what: string, path: () => string, says: RegExp][] = [
    [
      "is not there",
      () => join(folder, "nope"),
      /nope as its etcd: there is no such file\n--etcd takes an etcd 3\.4 or newer/,
    ],
    ["is a folder", () => folder, /: it is not a file; name the program itself\n/],
    ["is not executable", () => put("etcd", "#!/bin/sh\n", 0o644), /: it is not executable\n/],
    [
      "is something else",
      () => put("etcd", '#!/bin/sh\necho "redis 7"\n'),
      /: it is not etcd: its --version printed "redis 7"\n/,
    ],
    ["says nothing", () => put("etcd", "#!/bin/sh\nexit 3\n"), /--version printed "nothing, and exited with 3"\n/],
    ["is for another machine", () => put("etcd", "#!/no/such/interpreter\n"), /: it can't be run here: .*ENOENT/],
    ["is too old", () => saying("3.3.27"), /: it is etcd 3\.3\.27, and 3\.4 is the oldest supported\n/],
  ];
  for (const [what, path, says] of wrong) {
    it(`is refused when it ${what}`, () => assert.match(refusal(path()), says));
  }

  it("may be a nats-server", () => {
    const program = put("nats-server", '#!/bin/sh\n[ "$*" = --version ] && echo "nats-server: v2.15.1"\n');
    assert.equal(checkNats(program), program);
    assert.throws(
      () => checkNats(saying("3.5.16")),
      /etcd as its nats-server: it is not nats-server: its --version printed "etcd Version: 3\.5\.16"\n--nats takes a nats-server 2\.9 or newer; without it, the lab runs the installed one/,
    );
  });
});
