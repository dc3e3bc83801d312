import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { warningsOf } from "../../lab/host/warnings.ts";

describe("a lab that is up warns", () => {
  let folder: string;
  beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), "firedrill-nats-"))));
  afterEach(() => rmSync(folder, { recursive: true }));

  const server = (version: string): string => {
    const path = join(folder, version);
    writeFileSync(path, `#!/bin/sh\necho "nats-server: v${version}"\n`, { mode: 0o755 });
    return path;
  };
  const whole = { specimen: true, events: true, sshd: "/usr/sbin/sshd", nats: null };

  it("of a wall that no drill watches, where its machines have no SSH server", () => {
    const [said, ...more] = warningsOf({ ...whole, events: false, sshd: null });
    assert.match(said!, /^warning: no drill watches the wall around the vault: .* root, with sshd and ssh-keygen/);
    assert.deepEqual(more, []);
    assert.deepEqual(warningsOf({ ...whole, specimen: false, events: false, sshd: null }), [], "it has no vault");
  });

  it("of a nats-server that may skip events, be it installed or given", () => {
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

  it("of nothing where all is there", () => {
    for (const version of ["2.11.0", "2.12.1", "3.0.0"])
      assert.deepEqual(warningsOf({ ...whole, nats: server(version) }, server("2.9.10")), [], version);
    assert.deepEqual(warningsOf({ ...whole, events: false }, server("2.9.10")), [], "it has no brokers");
  });
});
