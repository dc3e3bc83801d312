import { spawnSync } from "node:child_process";
import { realpathSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { LabError } from "../errors.ts";
import { readProc } from "../procfs.ts";
import { canRun, findProgram, programPath } from "../programs.ts";

const programs = [
  { name: "etcd", debian: "etcd-server", fedora: "etcd" },
  { name: "ip", debian: "iproute2", fedora: "iproute" },
  { name: "nft", debian: "nftables", fedora: "nftables" },
  { name: "unshare", debian: "util-linux", fedora: "util-linux" },
  { name: "nsenter", debian: "util-linux", fedora: "util-linux" },
  { name: "mount", debian: "mount", fedora: "util-linux" },
] as const;

const eventServer = { name: "nats-server", debian: "nats-server", fedora: "nats-server" } as const;

export interface System {
  readonly platform: string;
  has(program: string): boolean;
  /** Makes namespaces as a lab does, and says why that failed. */
  tryNamespaces(): string | undefined;
  /** A kernel setting such as `user.max_user_namespaces`; undefined when this kernel doesn't have it. */
  setting(name: string): string | undefined;
}

const thisSystem: System = {
  platform: process.platform,
  has: (program) => findProgram(program) !== undefined,
  tryNamespaces() {
    const args = [
      "--user",
      "--map-root-user",
      "--net",
      "--mount",
      "--pid",
      "--fork",
      "--kill-child",
      "--mount-proc",
      "true",
    ];
    const attempt = spawnSync("unshare", args, { encoding: "utf8", env: { ...process.env, PATH: programPath } });
    return attempt.status === 0 ? undefined : (attempt.error?.message ?? attempt.stderr).trim();
  },
  setting: (name) => readProc(`/proc/sys/${name.replaceAll(".", "/")}`)?.trim(),
};

/**
 * @param brought programs that the user supplies
 * @throws LabError saying what is missing and how to get it
 */
export function checkRequirements(
  system: System = thisSystem,
  brought: readonly string[] = [],
  hasEvents = false,
): void {
  if (system.platform !== "linux") {
    throw new LabError(
      "unsupported-system",
      `the lab is made of Linux namespaces, and this is ${system.platform}; run firedrill in a Linux container or virtual machine`,
    );
  }
  const missing = [...programs, ...(hasEvents ? [eventServer] : [])].filter(
    ({ name }) => !brought.includes(name) && !system.has(name),
  );
  if (missing.length > 0) {
    const packages = (of: "debian" | "fedora"): string => [...new Set(missing.map((each) => each[of]))].join(" ");
    throw new LabError(
      "missing-program",
      `the lab needs ${missing.map((each) => each.name).join(", ")}, not found in ${programPath}\n` +
        `on Debian and Ubuntu: apt-get install ${packages("debian")}\non Fedora: dnf install ${packages("fedora")}`,
    );
  }
  const refusal = system.tryNamespaces();
  if (refusal !== undefined) {
    throw new LabError(
      "no-namespaces",
      `this user is not allowed to create the namespaces that a lab needs: ${refusal}\n${namespaceAdvice(system)}`,
    );
  }
}

/** Settings that decide whether a user may make namespaces: the value that forbids it, and one that allows it. */
const settings = [
  ["kernel.unprivileged_userns_clone", "0", "1"],
  ["user.max_user_namespaces", "0", "10000"],
  ["kernel.apparmor_restrict_unprivileged_userns", "1", "0"],
] as const;

function namespaceAdvice(system: System): string {
  const forbidding = settings.filter(([name, bad]) => system.setting(name) === bad);
  if (forbidding.length > 0) {
    return forbidding
      .map(([name, bad, good]) => `${name} is ${bad} here; as root: sysctl -w ${name}=${good}`)
      .join("\n");
  }
  return (
    `the relevant settings are ${settings.map(([name]) => name).join(", ")}; a container has to be started with ` +
    "--privileged, or with a seccomp profile that allows unshare and mount"
  );
}

export interface EtcdProgram {
  /** Its real path, outside the lab. */
  readonly etcd: string;
  /** The etcdctl beside it; null where there is none, and the system's is used. */
  readonly etcdctl: string | null;
  readonly version: string;
}

interface Kind {
  readonly name: string;
  readonly option: string;
  /** Matches its `--version` output: the version, its major and its minor number. */
  readonly says: RegExp;
  readonly oldest: readonly [major: number, minor: number];
}

const answerWithinMs = 20_000;
/** Before 3.4, the gateway that the lab uses was at another path. */
const anEtcd: Kind = {
  name: "etcd",
  option: "--etcd takes an etcd",
  says: /^etcd Version: ((\d+)\.(\d+)\.[\w.+-]+)$/m,
  oldest: [3, 4],
};
const aNatsServer: Kind = {
  name: "nats-server",
  option: "--nats takes a nats-server",
  says: /^nats-server: v((\d+)\.(\d+)\.[\w.+-]+)$/m,
  oldest: [2, 9],
};

/** Checks, before anything starts, that a program is an etcd that runs here. */
export function checkEtcd(path: string): EtcdProgram {
  const { program: etcd, version } = check(path, anEtcd);
  // Look next to the given name first: a link may lead to a layout where each program has its own folder.
  const etcdctl = [path, etcd]
    .map((each) => join(dirname(each), "etcdctl"))
    .find((each) => obstacle(each) === undefined);
  return { etcd, etcdctl: etcdctl === undefined ? null : realpathSync(etcdctl), version };
}

export const checkNats = (path: string): string => check(path, aNatsServer).program;

/** With an older one, an event that was in flight when a broker hung may never reach a consumer. */
const firstSureNats = 11;

/**
 * @returns the version of a nats-server that may skip events; undefined for one that doesn't, or doesn't report its
 *   version
 */
function outdatedNats(program: string): string | undefined {
  const [, version, major, minor] = aNatsServer.says.exec(runVersion(program).stdout ?? "") ?? [];
  return Number(major) === 2 && Number(minor) < firstSureNats ? version : undefined;
}

export const runVersion = (program: string) =>
  spawnSync(program, ["--version"], { encoding: "utf8", timeout: answerWithinMs, stdio: ["ignore", "pipe", "pipe"] });

export const firstLine = ({ status, stdout, stderr }: ReturnType<typeof runVersion>): string =>
  (stdout.trim() || stderr.trim() || `nothing, and exited with ${status}`).split("\n")[0]!.slice(0, 100);

function check(path: string, kind: Kind): { program: string; version: string } {
  const { name, says, oldest } = kind;
  const problem = obstacle(path);
  if (problem !== undefined) throw unusable(path, kind, problem);
  const program = realpathSync(path);
  const answer = runVersion(program);
  const { error, stdout } = answer;
  if (error) throw unusable(path, kind, `it can't be run here: ${error.message}`);
  const [, version = "", major, minor] = says.exec(stdout) ?? [];
  if (version === "") {
    throw unusable(path, kind, `it is not ${name}: its --version printed "${firstLine(answer)}"`);
  }
  if (Number(major) !== oldest[0] || Number(minor) < oldest[1])
    throw unusable(path, kind, `it is ${name} ${version}, and ${oldest.join(".")} is the oldest supported`);
  return { program, version };
}

function obstacle(path: string): string | undefined {
  const found = statSync(path, { throwIfNoEntry: false });
  if (found === undefined) return "there is no such file";
  if (!found.isFile()) return "it is not a file; name the program itself";
  return canRun(path) ? undefined : "it is not executable";
}

const unusable = (path: string, { name, option, oldest }: Kind, problem: string): LabError =>
  new LabError(
    "bad-program",
    `the lab can't run ${path} as its ${name}: ${problem}\n${option} ${oldest.join(".")} or newer; without it, the lab runs the installed one`,
  );

interface Made {
  readonly specimen: boolean;
  readonly events: boolean;
  readonly sshd: string | null;
  readonly nats: string | null;
}

/** What a lab can't do here that the same lab can do elsewhere, and how to fix that: a line each. */
export function warningsOf({ specimen, events, sshd, nats }: Made, installed = findProgram("nats-server")): string[] {
  const program = nats ?? installed;
  const outdated = events && program !== undefined ? outdatedNats(program) : undefined;
  return [
    ...(specimen && sshd === null
      ? [
          "no drill watches the wall around the vault: that needs a lab started by root, with sshd and ssh-keygen installed (openssh-server)",
        ]
      : []),
    ...(outdated === undefined
      ? []
      : [
          `nats-server ${outdated} may skip an event when a broker hangs, and broker-loss then finds it lost: run drills in a lab started with lab up --events --nats <program>, 2.11 or newer`,
        ]),
  ].map((line) => `warning: ${line}`);
}
