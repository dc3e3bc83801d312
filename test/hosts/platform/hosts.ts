import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { createAuthority } from "../../e2e/certificates.ts";
import { makeSshKeys } from "../../e2e/ssh-keys.ts";
import { afterTest, put } from "../../scratch.ts";
import { writeBootScripts } from "./boot.ts";
import { etcdFiles } from "./etcd.ts";
import { addresses, etcdctlVariables, etcdEndpoints, etcdTls, members, type Host, type Member } from "./layout.ts";
import { appFiles, patroniFiles, sshFiles, targets, type Dcs, type Files } from "./services.ts";
import { eventually } from "../../eventually.ts";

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

export interface Setup {
  /** Of each member in the environment file. */
  readonly roles: readonly string[];
  /** A member's /var/config. Every `*.service` in it starts at boot. */
  member(name: Member): Files | Promise<Files>;
  /** The same for the host `app`, which doesn't exist otherwise. */
  readonly app?: Files | undefined;
  /** A folder of this machine, which every host has as /run/programs. */
  readonly programs?: string;
}

/**
 * Three hosts with systemd, sshd and the given services, which may still be starting. They are stopped after the test,
 * or when this process dies.
 */
export async function bootHosts(setup: Setup): Promise<Hosts> {
  assert.equal(process.getuid?.(), 0, "the hosts need root on Linux");
  const { roles, app } = setup;
  const folder = mkdtempSync(join(tmpdir(), "firedrill-hosts-"));
  const hosts: readonly Host[] = app ? [...members, "app"] : members;
  const configure = (host: Host, files: Files): void => {
    for (const [name, text] of Object.entries({ ...targets(files), ...files })) put(join(folder, host), name, text);
  };
  for (const name of members) configure(name, { ...sshFiles(), ...(await setup.member(name)) });
  if (app) configure("app", app);
  mkdirSync(join(folder, "ssh"));
  if (setup.programs) symlinkSync(setup.programs, join(folder, "programs"));
  makeSshKeys(join(folder, "ssh"), ["KexAlgorithms curve25519-sha256"]);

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
  return { ...hostsIn(folder, roles, hosts), stop };
}

/** Hosts that are running already. Only the process that booted them can stop them. */
export function hostsIn(folder: string, roles: readonly string[], hosts: readonly Host[] = members): Hosts {
  const sshConfig = join(folder, "ssh/config");
  const sh: Hosts["sh"] = async (host, script) => {
    const env = { PATH: path, ...etcdctlVariables(host), PGCONNECT_TIMEOUT: "10" };
    const { stdout } = await promisify(execFile)(join(folder, "on"), [host, "sh", "-ec", script], { env, cwd: "/" });
    return stdout.trim();
  };
  const until: Hosts["until"] = (host, script) =>
    eventually(`success on ${host} of ${script}`, () => sh(host, script), {
      withinMs: 180_000,
      everyMs: 500,
      retryErrors: true,
      show: () => sh("laptop", "tail /run/disks/*/log/*.log"),
    });

  const tags = { drills: "allowed" };
  const environment = {
    name: "hosts",
    reach: { ssh: { config: sshConfig } },
    machines: members.map((name, at) => ({ name, address: addresses[name], zone: `rack-${at + 1}`, roles, tags })),
    optIn: { tags },
    limits: { zones: 3, instances: 3, etcdMembersDown: 3 },
    traffic: { hosts: hosts.map((name) => addresses[name]), maxRate: "100/s", maxRequests: 100_000 },
  };
  return { folder, sshConfig, environment, sh, until, stop: async () => {} };
}

/** The hosts with a healthy etcd, which requires certificates. */
export async function startHosts({
  postgres = false,
  dcs = "etcd3",
  program = "/usr/bin/etcd",
}: { postgres?: boolean; dcs?: Dcs; program?: string | undefined } = {}): Promise<Hosts> {
  const authority = await createAuthority();
  const hosts = await bootHosts({
    roles: postgres ? ["etcd", "db"] : ["etcd"],
    member: async (name) => ({
      ...(await etcdFiles(name, authority, { program, servesV2: dcs === "etcd" })),
      ...(postgres && patroniFiles(name, dcs)),
    }),
    app: postgres ? appFiles() : undefined,
  });
  const etcdctl = `etcdctl --endpoints ${etcdEndpoints.join()}`;
  await hosts.until("laptop", `${etcdctl} endpoint health`);
  const [, clusterId] = /"cluster_id":(\d+)/.exec(await hosts.until("laptop", `${etcdctl} member list -w json`))!;
  const etcd = { endpoints: etcdEndpoints, clusterId: BigInt(clusterId!).toString(16), tls: etcdTls() };
  return { ...hosts, environment: { ...hosts.environment, etcd } };
}
