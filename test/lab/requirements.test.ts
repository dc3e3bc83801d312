import assert from "node:assert/strict";
import { mkdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { checkEtcd, checkNats, checkRequirements, warningsOf, type System } from "../../lab/host/requirements.ts";
import { findProgram } from "../../lab/programs.ts";
import { tempFolder, put } from "../scratch.ts";
import { refusalOf } from "./refusal.ts";

describe("a lab's system requirements", () => {
  const good: System = { platform: "linux", has: () => true, tryNamespaces: () => undefined, setting: () => undefined };
  const messageOn = (system: Partial<System>): string => refusalOf(() => checkRequirements({ ...good, ...system }));

  it("are met by a Linux that has everything", () => {
    assert.equal(messageOn({}), "accepted");
  });

  it("name each missing package once, on Debian and on Fedora", () => {
    const message = messageOn({ has: (program) => !["etcd", "nft", "unshare", "nsenter"].includes(program) });
    assert.match(message, /^the lab needs etcd, nft, unshare, nsenter, not found in /);
    assert.match(message, /^on Debian and Ubuntu: apt-get install etcd-server nftables util-linux$/m);
    assert.match(message, /^on Fedora: dnf install etcd nftables util-linux$/m);
  });

  it("send users of other systems to a Linux container", () => {
    assert.match(
      messageOn({ platform: "darwin" }),
      /Linux namespaces, and this is darwin; run firedrill in a Linux container/,
    );
  });

  const settings: [name: string, value: string, remedy: string][] = [
    ["kernel.unprivileged_userns_clone", "0", "sysctl -w kernel.unprivileged_userns_clone=1"],
    ["user.max_user_namespaces", "0", "sysctl -w user.max_user_namespaces=10000"],
    ["kernel.apparmor_restrict_unprivileged_userns", "1", "sysctl -w kernel.apparmor_restrict_unprivileged_userns=0"],
  ];
  for (const [name, value, remedy] of settings) {
    it(`names ${name} when it forbids namespaces`, () => {
      const message = messageOn({
        tryNamespaces: () => "unshare: unshare failed: Operation not permitted",
        setting: (asked) => (asked === name ? value : undefined),
      });
      assert.match(
        message,
        /is not allowed to create the namespaces that a lab needs: unshare: unshare failed: Operation not permitted/,
      );
      assert.ok(message.endsWith(`${name} is ${value} here; as root: ${remedy}`), message);
    });
  }

  it("list all possible causes when no setting forbids it", () => {
    const message = messageOn({ tryNamespaces: () => "no" });
    for (const [name] of settings) assert.ok(message.includes(name), name);
    assert.match(message, /a container has to be started with --privileged/);
  });
});

describe("a program for the lab", () => {
  let folder: string;
  beforeEach(() => (folder = tempFolder()));

  const script = (name: string, text: string, mode = 0o755): string => put(folder, name, text, mode);
  const saying = (version: string): string =>
    script("etcd", `#!/bin/sh\n[ "$*" = --version ] && printf 'etcd Version: ${version}\\nGit SHA: 0\\n'\n`);
  const refusal = (path: string): string => refusalOf(() => checkEtcd(path), "bad-program");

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
    const etcdctl = script("etcdctl", "#!/bin/sh\n");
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
    ["is not executable", () => script("etcd", "#!/bin/sh\n", 0o644), /: it is not executable\n/],
    [
      "is something else",
      () => script("etcd", '#!/bin/sh\necho "redis 7"\n'),
      /: it is not etcd: its --version printed "redis 7"\n/,
    ],
    ["says nothing", () => script("etcd", "#!/bin/sh\nexit 3\n"), /--version printed "nothing, and exited with 3"\n/],
    ["is for another machine", () => script("etcd", "#!/no/such/interpreter\n"), /: it can't be run here: .*ENOENT/],
    ["is too old", () => saying("3.3.27"), /: it is etcd 3\.3\.27, and 3\.4 is the oldest supported\n/],
  ];
  for (const [what, path, says] of wrong) {
    it(`is refused when it ${what}`, () => assert.match(refusal(path()), says));
  }

  it("may be a nats-server", () => {
    const program = script("nats-server", '#!/bin/sh\n[ "$*" = --version ] && echo "nats-server: v2.15.1"\n');
    assert.equal(checkNats(program), program);
    assert.throws(
      () => checkNats(saying("3.5.16")),
      /etcd as its nats-server: it is not nats-server: its --version printed "etcd Version: 3\.5\.16"\n--nats takes a nats-server 2\.9 or newer; without it, the lab runs the installed one/,
    );
  });
});

describe("a lab that is up warns", () => {
  const server = (version: string): string =>
    put(tempFolder(), version, `#!/bin/sh\necho "nats-server: v${version}"\n`, 0o755);
  const whole = { specimen: true, events: true, sshd: "/usr/sbin/sshd", nats: null };

  it("of a wall that no drill watches, if its machines have no SSH server", () => {
    const [said, ...more] = warningsOf({ ...whole, events: false, sshd: null });
    assert.match(said!, /^warning: no drill watches the wall around the vault: .* root, with sshd and ssh-keygen/);
    assert.deepEqual(more, []);
    assert.deepEqual(warningsOf({ ...whole, specimen: false, events: false, sshd: null }), [], "it has no vault");
  });

  it("of a nats-server that may skip events, whether installed or given", () => {
    const [said, ...more] = warningsOf(whole, server("2.9.10"));
    assert.match(
      said!,
      /^warning: nats-server 2\.9\.10 may skip an event when a broker hangs, .*broker-loss.* --nats <program>, 2\.11 or newer$/,
    );
    assert.deepEqual(more, []);
    assert.match(
      warningsOf({ ...whole, nats: server("2.10.27") }, server("2.12.1")).join("\n"),
      /nats-server 2\.10\.27/,
    );
  });

  it("of nothing if nothing is missing", () => {
    for (const version of ["2.11.0", "2.12.1", "3.0.0"])
      assert.deepEqual(warningsOf({ ...whole, nats: server(version) }, server("2.9.10")), [], version);
    assert.deepEqual(warningsOf({ ...whole, events: false }, server("2.9.10")), [], "it has no brokers");
  });
});
