import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import { promisify } from "node:util";
import { makeSshKeys } from "../../e2e/ssh-keys.ts";
import { afterTest, put } from "../../scratch.ts";
import { writeBootScripts } from "./boot.ts";
import { addresses, etcdEndpoints, members, type Host } from "./layout.ts";
import { appFiles, memberFiles, type Dcs } from "./services.ts";

export interface Hosts {
  /** Has the scripts `on HOST COMMAND…` and, for the laptop, `power on|off|is-off HOST`. */
  readonly folder: string;
  /** For `ssh -F` on the laptop. */
  readonly sshConfig: string;
  /** The keys of an environment file for these hosts. */
  readonly environment: Readonly<Record<string, unknown>>;
  /** Runs a script as root, without the network. @returns its trimmed output @throws if it fails */
  sh(host: Host, script: string): Promise<string>;
  /** Repeats a script until it succeeds. @throws after three minutes, with the end of each log */
  until(host: Host, script: string): Promise<string>;
  stop(): Promise<void>;
}

const path = "/usr/sbin:/usr/bin:/sbin:/bin";

/** Three hosts with systemd, sshd and a healthy etcd. They are stopped after the test, or when this process dies. */
export async function startHosts({
  postgres = false,
  dcs = "etcd3",
}: { postgres?: boolean; dcs?: Dcs } = {}): Promise<Hosts> {
  assert.equal(process.getuid?.(), 0, "the hosts need root on Linux");
  const folder = mkdtempSync(join(tmpdir(), "firedrill-hosts-"));
  const hosts: readonly Host[] = postgres ? [...members, "app"] : members;
  const configure = (host: Host, files: Record<string, string>): void => {
    for (const [name, text] of Object.entries(files)) put(join(folder, host), name, text);
  };
  for (const name of members) configure(name, memberFiles(name, postgres, dcs));
  if (postgres) configure("app", appFiles());
  mkdirSync(join(folder, "ssh"));
  const sshConfig = makeSshKeys(join(folder, "ssh"), ["KexAlgorithms curve25519-sha256"]);

  // Detached, so that it can clean up after a signal to our process group.
  const platform = spawn(writeBootScripts(folder, hosts), {
    detached: true,
    env: { PATH: path },
    stdio: ["pipe", "pipe", "inherit"],
  });
  const exited = once(platform, "exit");
  const stop = async (): Promise<void> => {
    platform.stdin.destroy();
    await exited;
  };
  afterTest(stop);
  await Promise.race([once(platform.stdout, "data"), exited]);
  assert.equal(platform.exitCode, null, "the hosts did not boot");

  const sh: Hosts["sh"] = async (host, script) => {
    const env = { PATH: path, ETCDCTL_API: "3", PGCONNECT_TIMEOUT: "10" };
    const { stdout } = await promisify(execFile)(join(folder, "on"), [host, "sh", "-ec", script], { env, cwd: "/" });
    return stdout.trim();
  };
  const until: Hosts["until"] = async (host, script) => {
    for (const deadline = performance.now() + 180_000; ; await wait(500)) {
      try {
        return await sh(host, script);
      } catch (cause) {
        if (performance.now() < deadline) continue;
        const logs = await sh("laptop", "tail /run/disks/*/log/*.log");
        throw new Error(`never succeeded on ${host}: ${script}\n${logs}`, { cause });
      }
    }
  };

  const etcdctl = `etcdctl --endpoints ${etcdEndpoints.join()}`;
  await until("laptop", `${etcdctl} endpoint health`);
  const [, clusterId] = /"cluster_id":(\d+)/.exec(await until("laptop", `${etcdctl} member list -w json`))!;
  const tags = { drills: "allowed" };
  const roles = postgres ? ["etcd", "db"] : ["etcd"];
  const environment = {
    name: "hosts",
    etcd: { endpoints: etcdEndpoints, clusterId: BigInt(clusterId!).toString(16) },
    reach: { ssh: { config: sshConfig } },
    machines: members.map((name, at) => ({ name, address: addresses[name], zone: `rack-${at + 1}`, roles, tags })),
    optIn: { tags },
    limits: { zones: 3, instances: 3, etcdMembersDown: 3 },
    traffic: { hosts: hosts.map((name) => addresses[name]), maxRate: "100/s", maxRequests: 100_000 },
  };
  return { folder, sshConfig, environment, sh, until, stop };
}
