import assert from "node:assert/strict";
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { tempFolder, textAt } from "../scratch.ts";
import { main, root, type Ended } from "./firedrill.ts";
import { letsIn, makeSshKeys, sshServer } from "./ssh-keys.ts";
import { commandOnTerminal } from "./terminal.ts";
import { twoMachines, type TwoMachines } from "./two-machines.ts";
import { retryAfterStall } from "./retry.ts";
import { noteUntested } from "../notes.ts";
import { eventually, patiently } from "../eventually.ts";

/** Verbatim. */
const commands = /^```sh\n([^]*?)^```/m.exec(textAt(root, "docs/how-to/etcd.md"))![1]!.trim().split("\n");
const [, network, host, user] = /http:\/\/([\d.]+\.)(\d+):2379 --ssh (\w+)@/.exec(commands[0]!)!;
const addresses = [0, 1, 2].map((n) => `${network}${Number(host) + n}`);

// sshd lets nobody in if it is only root of a user namespace.
if (process.getuid?.() === 0 && existsSync("/usr/sbin/sshd")) {
  describe("the manual's steps for etcd on hosts", function () {
    this.timeout("10m");
    let folder: string;
    let machines: TwoMachines;
    before(async () => {
      folder = tempFolder();
      const keys = join(folder, ".ssh");
      mkdirSync(keys);
      makeSshKeys(keys);
      machines = await twoMachines();
      assert.ok(
        machines.can(
          "here",
          `${addresses.map((address) => `ip addr add ${address}/24 dev lo`).join("\n")}\n${letsIn(user!, folder)}`,
        ),
      );
      machines.start("here", ...sshServer(keys), "-D");
      const peers = addresses.map((address, index) => `m${index}=http://${address}:2380`).join(",");
      for (const [index, address] of addresses.entries()) {
        const [client, peer] = [`http://${address}:2379`, `http://${address}:2380`];
        // Its log is long, whatever its level.
        machines.start(
          "here",
          "sh",
          "-c",
          'exec etcd "$@" 2> /dev/null',
          "sh",
          "--name",
          `m${index}`,
          "--data-dir",
          join(folder, `m${index}`),
          "--log-level",
          "error",
          "--initial-cluster",
          peers,
          "--listen-client-urls",
          client,
          "--advertise-client-urls",
          client,
          "--listen-peer-urls",
          peer,
          "--initial-advertise-peer-urls",
          peer,
        );
      }
      await eventually(
        "etcd and sshd",
        () =>
          machines.can(
            "here",
            `etcdctl --endpoints ${addresses.map((address) => `${address}:2379`).join()} endpoint health && ssh ${user}@${addresses[2]} true`,
          ),
        patiently,
      );
    });
    after(() => machines.end());

    const type = async (line: string): Promise<Ended> => {
      // With separate locks and copies, as other tests have runs too.
      const [program, args] = machines.on(
        "here",
        "env",
        `FIREDRILL_RUNTIME_DIR=${folder}`,
        `TMPDIR=${folder}`,
        "sh",
        "-c",
        `firedrill() { '${process.execPath}' '${main}' "$@"; }\ncd '${folder}'\n${line}`,
      );
      const terminal = commandOnTerminal([program, ...args]);
      if (line.startsWith("firedrill run")) {
        await terminal.sees(/Type the environment's name \(/);
        terminal.types("my-etcd");
      }
      return terminal.ended;
    };

    for (const line of commands) {
      it(line, async () => {
        const ended = await retryAfterStall(join(folder, "runs"), () => type(line));
        assert.equal(ended.code, 0, ended.stdout);
        if (line.startsWith("firedrill init"))
          assert.ok(
            commands.some((other) => ended.stdout.includes(`then     ${other.replace(/ +#.*/, "")}`)),
            `init names the drill of the manual:\n${ended.stdout}`,
          );
        if (line.startsWith("firedrill run")) assert.match(ended.stdout, /HELD/);
      });
    }
  });
} else noteUntested("the manual's steps for etcd on hosts", "needs root and sshd");
