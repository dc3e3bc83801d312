// Keeps a process, and all that it starts, from reaching any other machine, and records where they tried to connect.
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, readlinkSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { findProgram, programPath } from "../../lab/programs.ts";

export type Command = readonly [program: string, ...args: string[]];

/** Only set for the program that `isolated()` starts: `namespace`, or the file that the Node guard writes to. */
const startVariable = "FIREDRILL_TEST_ISOLATION";
/** Inherited by everything that is isolated: the path of the machine's own network namespace, or `none`. */
const outsideVariable = "FIREDRILL_TEST_OUTSIDE";

/**
 * The default routes lead to a device whose other end is in the same namespace, so nothing could leave even without the
 * rules. They record and refuse what is routed there. Multicast is the kernel's own, or a browser's.
 */
const rules = `table inet isolation {
  set v4 { type ipv4_addr . inet_proto . inet_service; flags dynamic; }
  set v6 { type ipv6_addr . inet_proto . inet_service; flags dynamic; }
  chain refuse {
    ip daddr 224.0.0.0/4 drop
    ip6 daddr ff00::/8 drop
    add @v4 { ip daddr . meta l4proto . th dport }
    add @v6 { ip6 daddr . meta l4proto . th dport }
    meta l4proto tcp reject with tcp reset
    reject
  }
  chain output { type filter hook output priority 0; oifname "sink" jump refuse; }
  chain forward { type filter hook forward priority 0; oifname "sink" jump refuse; }
}`;

const setUp = `(
PATH='${programPath}'
ip -batch - <<END
link set lo up
link add sink up type veth peer name sink-end
link set sink-end up
address add 198.18.0.1/32 dev sink
route add default dev sink
END
if grep -qs sink /proc/net/if_inet6; then
  ip address add 2001:2::1/128 dev sink nodad
  ip -6 route add default dev sink
fi
nft '${rules}'
)
exec "$@"`;

/** Keeps the machine's network open as a file descriptor, which children don't inherit, for `outside()`. */
const keepOutside = `exec 9</proc/self/ns/net; export ${outsideVariable}="\${${outsideVariable}:-/proc/$$/fd/9}"; exec "$@"`;

function inNamespace(command: Command): Command {
  const unshare = findProgram("unshare") ?? "unshare";
  return ["/bin/sh", "-ec", keepOutside, "sh", unshare, "--net", "/bin/sh", "-ec", setUp, "sh", ...command];
}

/** That takes Linux, root, `ip` and `nft`. As root of a user namespace, tests would see other owners and rights. */
export function canUseNamespace(): boolean {
  if (process.platform !== "linux" || process.getuid!() !== 0) return false;
  const [program, ...args] = inNamespace(["true"]);
  return spawnSync(program, args, { stdio: "ignore" }).status === 0;
}

/** How to start a Node program in an isolation of its own. The program has to call `isolate()`. */
export function isolated(command: Command, usual: NodeJS.ProcessEnv): { command: Command; env: NodeJS.ProcessEnv } {
  // Without these, AWS's clients ask the metadata address when they find no credentials, and npm looks for its update.
  const env = { ...usual, AWS_EC2_METADATA_DISABLED: "true", npm_config_update_notifier: "false" };
  if (usual["FIREDRILL_TEST_GUARD"] !== "node" && canUseNamespace())
    return { command: inNamespace(command), env: { ...env, [startVariable]: "namespace" } };
  const log = join(mkdtempSync(join(tmpdir(), "firedrill-guard-")), "refused");
  writeFileSync(log, "");
  const guard = new URL("node-guard.js", import.meta.url);
  guard.searchParams.set("log", log);
  if (existsSync("/proc/self/ns/net")) guard.searchParams.set("network", readlinkSync("/proc/self/ns/net"));
  const others = (usual["NODE_OPTIONS"] ?? "").replaceAll(/--import=\S*\/node-guard\.js\S*/g, "");
  const NODE_OPTIONS = `--import=${guard.href} ${others}`.trim();
  return { command, env: { [outsideVariable]: "none", ...env, NODE_OPTIONS, [startVariable]: log } };
}

let isolation: string | undefined;

/** Starts this process again in isolation, under the same id. It only returns in the isolated process. */
export function isolate(): void {
  isolation ??= process.env[startVariable];
  delete process.env[startVariable];
  if (isolation === undefined) {
    const { command, env } = isolated([process.execPath, ...process.execArgv, ...process.argv.slice(1)], process.env);
    process.execve!(command[0], command, env);
  } else if (isolation !== "namespace") {
    const folder = join(isolation, "..");
    process.once("exit", () => rmSync(folder, { recursive: true, force: true }));
  }
}

/** Whether this process or one that started it has called `isolate()`. */
export const isIsolated = (): boolean => process.env[outsideVariable] !== undefined && !process.env[startVariable];

/** The only way out: wraps a package manager's command so that it runs in the machine's own network. */
export function outside(...command: Command): [program: string, args: string[]] {
  const network = process.env[outsideVariable] ?? "none";
  const enter = network === "none" ? [] : [findProgram("nsenter") ?? "nsenter", `--net=${network}`, "--"];
  const unguarded = ["-u", "NODE_OPTIONS", ...enter, ...command];
  return ["env", unguarded];
}

/** @returns a message with the addresses that were refused since the last call, if there are any */
export function takeRefused(): string | undefined {
  const refused = isolation === "namespace" ? takeFromRules() : takeFromLog(isolation!);
  if (refused.length === 0) return undefined;
  const hint = refused.some((one) => one.includes(":53 ")) ? " Port 53 is the lookup of a name." : "";
  return `tried to reach ${[...new Set(refused)].join(", ")}. Only loopback and its own namespaces are allowed.${hint}`;
}

let logLength = 0;

function takeFromLog(log: string): string[] {
  const added = readFileSync(log, "utf8").slice(logLength);
  logLength += added.length;
  return added.split("\n").filter(Boolean);
}

interface Listing {
  readonly nftables: { set?: { name: string; elem?: { concat: [string, string | number, number] }[] } }[];
}

const nft = findProgram("nft");
let lastCounters = "";

function takeFromRules(): string[] {
  // A refusal comes back over loopback. Most tests send nothing at all, and needn't wait for nft.
  const counters = readFileSync("/proc/net/dev", "utf8");
  if (counters === lastCounters) return [];
  lastCounters = counters;
  const listing = execFileSync(nft!, ["--json", "list table inet isolation"], { encoding: "utf8", cwd: "/" });
  return (JSON.parse(listing) as Listing).nftables.flatMap(({ set }) => {
    if (!set?.elem) return [];
    execFileSync(nft!, [`flush set inet isolation ${set.name}`]);
    return set.elem.map(({ concat: [address, protocol, port] }) => {
      const name = { 6: "tcp", 17: "udp" }[protocol] ?? protocol;
      if (name !== "tcp" && name !== "udp") return `${address} (${name})`;
      return `${address.includes(":") ? `[${address}]` : address}:${port} (${name})`;
    });
  });
}
