import { execFileSync, spawn, type ChildProcess } from "node:child_process";
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { getCompileCacheDir } from "node:module";
import { dirname, join, resolve } from "node:path";
import { json } from "node:stream/consumers";
import { setTimeout as wait } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { walledCidr } from "../names.ts";
import { sweepCgroups } from "../cgroups.ts";
import { ignoreCodes, LabError } from "../errors.ts";
import type { Timing } from "../hypervisor.ts";
import type { KubeAssets } from "../kubernetes/assets/programs.ts";
import { childrenOf, familyOf, isAlive, kill, processRef, type ProcessRef } from "../procfs.ts";
import { findProgram, programPath } from "../programs.ts";
import { pause } from "../time.ts";
import { keptLog, sshConfigFile, sshFolder, type WorldConfig } from "../config.ts";
import type { ProgressEvent } from "../world/progress.ts";
import type { LabStatus } from "../world/status.ts";
import { removeEnvironmentFile, writeEnvironmentFile } from "./environment-file.ts";
import {
  askLab,
  checkName,
  claim,
  forget,
  labFolder,
  logOf,
  runtimeFolder,
  socketOf,
  streamLab,
  writeEntry,
  type LabEntry,
} from "./registry.ts";
import { checkEtcd, checkNats, checkRequirements, warningsOf } from "./requirements.ts";
import { beginStartup, defaultTimeoutMs, type Startup } from "./startup.ts";
import { canMapAllUsers, mapAllUsers, onceMapped } from "./user-mapping.ts";

export interface LabUpOptions {
  readonly name: string;
  readonly timing?: Timing["name"];
  readonly kubernetes?: boolean;
  /** linkerd on each worker, and six services that call one another through it. Implies Kubernetes. */
  readonly specimen?: boolean;
  /** Three brokers for the specimen's events. Implies the specimen. */
  readonly events?: boolean;
  /** Routed Services, and three workloads for the survey. Implies Kubernetes. */
  readonly demo?: boolean;
  /** A metrics server, and a service with a HorizontalPodAutoscaler. Implies Kubernetes. */
  readonly autoscaling?: boolean;
  readonly kubeAssets?: string | undefined;
  /** With IPv6 in the VPC, at the API level only. */
  readonly ipv6?: boolean;
  readonly etcd?: string | undefined;
  readonly etcdAuth?: boolean;
  readonly nats?: string | undefined;
  /** Where the environment file goes; `environments/lab.yaml` below the working folder for the lab named "lab". */
  readonly environmentFile?: string;
  readonly onProgress?: (line: string) => void;
  /** How long the whole start may take, downloads included; ten minutes by default. */
  readonly timeoutMs?: number | undefined;
  /** Aborting takes the half-built lab down. */
  readonly signal?: AbortSignal;
}

export interface RunningLab {
  readonly name: string;
  readonly environmentFile: string;
  readonly process: ProcessRef;
  readonly ended: Promise<void>;
  end(): Promise<void>;
  /** Lets it live on when this process ends. */
  stay(): Promise<void>;
}

const program = fileURLToPath(import.meta.resolve("#own/lab/world/main.ts"));
const app = resolve(program, "../../..");

/**
 * The lab lives as long as this process unless it is told to stay: it holds the reading end of a pipe, which the kernel
 * closes however this process ends. Resolves when all its parts are healthy.
 *
 * @throws LabError if a lab can't run here, the name is taken, or it doesn't come up in time; nothing of it runs then
 */
export async function makeLab(options: LabUpOptions): Promise<RunningLab> {
  const { name, timeoutMs = defaultTimeoutMs, onProgress = () => {}, signal } = options;
  const startup = beginStartup({ name, timeoutMs, onProgress, signal });
  try {
    return await buildLab({ ...options, onProgress }, startup);
  } catch (error) {
    throw await startup.fail(error);
  }
}

/** A lab that has just come up on a busy machine may be slow to answer, and giving up would end it. */
const stayWithinMs = 120_000;

async function buildLab(
  options: LabUpOptions & Required<Pick<LabUpOptions, "onProgress">>,
  startup: Startup,
): Promise<RunningLab> {
  const {
    name,
    timing = "fast",
    events = false,
    specimen = events,
    demo = false,
    autoscaling = false,
    kubernetes = specimen || demo || autoscaling,
    etcdAuth = false,
    onProgress,
  } = options;
  checkName(name);
  const etcd = options.etcd === undefined ? null : checkEtcd(options.etcd);
  if (options.nats !== undefined && !events)
    throw new LabError("bad-program", `--nats ${options.nats} is for a lab with events; give --events as well`);
  const nats = options.nats === undefined ? null : checkNats(options.nats);
  if (etcdAuth && kubernetes)
    throw new LabError(
      "bad-program",
      "--etcd-auth is for a lab without Kubernetes: API servers can't log in to etcd with a password",
    );
  checkRequirements(undefined, [...(etcd ? ["etcd"] : []), ...(nats ? ["nats-server"] : [])], events);
  const assets = await assetsFor(options.kubeAssets, kubernetes, startup, onProgress);

  const own = processRef(process.pid);
  if (!own) throw new LabError("unsupported-system", "/proc is not mounted here, and the lab needs it");
  let entry: LabEntry = { name, timing, kubernetes, etcdAuth, process: own, createdAt: new Date().toISOString() };
  claim(entry);
  sweepCgroups();

  let world: World | undefined;
  const end = async (): Promise<void> => {
    await world?.kill();
    removeEnvironmentFile(entry);
    forget(name);
  };
  try {
    startup.waitingFor("the lab's first process");
    const sshd = prepareSsh(labFolder(name));
    const parts = { specimen, events, demo, autoscaling, ipv6: options.ipv6 ?? false, etcdAuth };
    const child = startWorld(entry, { ...parts, sshd, kubeAssets: assets, etcd, nats });
    world = superviseWorld(child);
    const ref = await refOf(child);
    if (canMapAllUsers()) await mapAllUsers(ref);
    writeEntry((entry = { ...entry, process: ref }));
    const status = await comeUp(name, world, startup);
    const warnings = warningsOf({ specimen, events, sshd, nats });
    const environmentFile = writeEnvironmentFile(options.environmentFile ?? environmentFileOf(name), status, ref);
    writeEntry((entry = { ...entry, environmentFile }));
    startup.ready();
    for (const line of warnings) onProgress(line);
    const stay = async (): Promise<void> => {
      await askLab(name, "/stay", {}, stayWithinMs);
      child.stdin?.destroy();
      child.unref();
    };
    return { name, environmentFile, process: ref, ended: world.ended, end, stay };
  } catch (error) {
    await end();
    throw error;
  }
}

interface World {
  readonly ended: Promise<void>;
  /** Aborts when it has ended. */
  readonly signal: AbortSignal;
  /** Resolves when all its processes are gone. */
  kill(): Promise<void>;
}

function superviseWorld(child: ChildProcess): World {
  // A process that could not be started has a "close" event, but no "exit".
  const ended = new Promise<void>((resolve) => child.once("close", () => resolve()));
  const closed = new AbortController();
  child.once("close", () => closed.abort());
  return {
    ended,
    signal: closed.signal,
    async kill() {
      const family = child.pid === undefined ? [] : familyOf(child.pid);
      // The world goes first. Otherwise it could see its input close, and be killed halfway through removing its folder.
      for (const pid of child.pid === undefined ? [] : childrenOf(child.pid)) kill(pid);
      child.kill("SIGKILL");
      await ended;
      await allGone(family);
    },
  };
}

export function environmentFileOf(name: string): string {
  return resolve("environments", name === "lab" ? "lab.yaml" : `lab-${name}.yaml`);
}

async function assetsFor(
  folder: string | undefined,
  kubernetes: boolean,
  startup: Startup,
  say: (line: string) => void,
): Promise<KubeAssets | null> {
  if (!kubernetes && folder !== undefined)
    throw new LabError("bad-assets", `--kube-assets ${folder} is for a lab with Kubernetes; give --kubernetes as well`);
  if (!kubernetes) return null;
  const { findKubeAssets } = await import("./kube-assets.ts");
  const { missingWith } = await import("../kubernetes/assets/programs.ts");
  startup.waitingFor("the download of Kubernetes");
  const assets = await findKubeAssets({ folder, say, signal: startup.signal });
  const missing = missingWith(assets);
  if (missing) say(missing);
  return assets;
}

function startWorld(
  entry: LabEntry,
  chosen: Pick<
    WorldConfig,
    "specimen" | "events" | "demo" | "autoscaling" | "kubeAssets" | "ipv6" | "etcd" | "etcdAuth" | "nats" | "sshd"
  >,
): ChildProcess {
  const config: WorldConfig = {
    name: entry.name,
    timing: entry.timing === "aws" ? "aws" : "fast",
    kubernetes: entry.kubernetes,
    ...chosen,
    folder: labFolder(entry.name),
    runtime: runtimeFolder(),
    node: process.execPath,
    app,
  };
  const hasUsers = canMapAllUsers();
  const log = openSync(logOf(entry.name), "a", 0o600);
  try {
    return spawn(
      "unshare",
      // prettier-ignore
      ['--user', ...(hasUsers ? [] : ['--map-root-user']), '--net', '--mount', '--uts', '--ipc', '--pid', '--fork', '--kill-child', '--mount-proc', '--',
        ...(hasUsers ? onceMapped : []), process.execPath, program, JSON.stringify(config)],
      {
        stdio: ["pipe", log, log],
        // A session of its own: Ctrl-C in the terminal is for the lab's creator, not for the lab.
        detached: true,
        cwd: "/",
        env: { PATH: programPath, HOME: "/root", LANG: "C.UTF-8", ...compileCache() },
      },
    );
  } finally {
    closeSync(log);
  }
}

function compileCache(): NodeJS.ProcessEnv {
  const folder = getCompileCacheDir();
  return folder === undefined ? {} : { NODE_COMPILE_CACHE: dirname(folder) };
}

async function refOf(world: ChildProcess): Promise<ProcessRef> {
  if (world.pid === undefined) {
    const [error] = (await new Promise((resolve) => world.once("error", (...args) => resolve(args)))) as [Error];
    throw new LabError("start-failed", `unshare could not be started: ${error.message}`);
  }
  world.stdin?.on("error", () => {});
  const ref = processRef(world.pid);
  if (!ref) throw new LabError("start-failed", "the lab ended as soon as it started");
  return ref;
}

/** Follows the world until it is ready, and returns its status. */
async function comeUp(name: string, world: World, startup: Startup): Promise<LabStatus> {
  const signal = AbortSignal.any([world.signal, startup.signal]);
  try {
    await followProgress(name, startup, signal);
    startup.waitingFor("the clusters to report their ids");
    return await statusWithIds(name, signal);
  } catch (error) {
    // A lab that dies is first noticed by its silence, then by the end of its process.
    if (error instanceof LabError && error.code === "not-up") await pause(10_000, signal);
    if (!world.signal.aborted) throw error;
    const log = keepLog(name);
    // A lab that is told to stop removes its own log.
    const reason = log ? `its first process ended${causeIn(log.text)}; ${log.where}` : "somebody stopped it";
    throw new Error(reason, { cause: error });
  }
}

async function followProgress(name: string, startup: Startup, signal: AbortSignal): Promise<void> {
  while (!existsSync(socketOf(name))) await wait(20, undefined, { signal });
  let pending = "";
  for await (const text of streamLab(name, "/progress", {}, signal)) {
    const lines = (pending + text).split("\n");
    pending = lines.pop() ?? "";
    for (const event of lines.map((line) => JSON.parse(line) as ProgressEvent)) {
      if (event.type === "ready") return;
      if (event.type === "step") startup.step(event.text);
      else if (event.type === "waiting") startup.waitingFor(event.what, event.missing);
      else {
        const log = event.toldAll ? undefined : keepLog(name);
        throw new Error(log ? `${event.message}; ${log.where}` : event.message);
      }
    }
  }
  throw new LabError("not-up", `lab ${name} stopped reporting while it came up`);
}

/** The environment file needs the ids of etcd and Kubernetes, which a status lacks when they answer too slowly. */
async function statusWithIds(name: string, signal: AbortSignal): Promise<LabStatus> {
  for (;;) {
    const status = (await json(streamLab(name, "/status", {}, signal))) as LabStatus;
    if (status.clusterId !== null && status.kubernetes?.clusterUid !== null) return status;
    await wait(250, undefined, { signal });
  }
}

/** The line of a log that names the error of a Node program that crashed, or of `unshare` if Node never ran. */
function causeIn(log: string): string {
  const line = /^(?:\w*Error(?: \[\w+\])?|FATAL ERROR|unshare|setpriv): .+/m.exec(log)?.[0];
  return line === undefined ? "" : ` (${line})`;
}

/** Copies the log of a lab that has failed to a place that outlasts the lab. */
function keepLog(name: string): { text: string; where: string } | undefined {
  const text = ignoreCodes(["ENOENT"], () => readFileSync(logOf(name), "utf8"));
  if (text === undefined) return undefined;
  const file = keptLog({ runtime: runtimeFolder(), name }, "lab");
  writeFileSync(file, text, { mode: 0o600 });
  return { text, where: `its log is kept in ${file}` };
}

export async function endLab(entry: LabEntry): Promise<void> {
  const family = familyOf(entry.process.pid);
  try {
    await askLab(entry.name, "/shutdown", {}, 2_000);
  } catch (error) {
    // It may be on its way out already, or stuck: what follows ends it either way.
    if (!(error instanceof LabError)) throw error;
  }
  const deadline = performance.now() + 3_000;
  while (isAlive(entry.process)) {
    if (performance.now() > deadline) kill(entry.process.pid);
    await wait(20);
  }
  await allGone(family);
  forget(entry.name);
  removeEnvironmentFile(entry);
}

/** The kernel kills a world's processes with its first one, but not in the same instant. */
async function allGone(family: readonly ProcessRef[]): Promise<void> {
  while (family.some(isAlive)) await wait(20);
}

/**
 * Creates the machines' keys. An SSH server needs users and groups besides root, which only root can map.
 *
 * @returns the server's path; null if machines have none
 */
function prepareSsh(folder: string): string | null {
  const server = findProgram("sshd");
  if (!canMapAllUsers() || server === undefined || findProgram("ssh-keygen") === undefined) return null;
  const own = join(folder, sshFolder);
  rmSync(own, { recursive: true, force: true });
  mkdirSync(own, { mode: 0o700 });
  for (const key of ["host", "user"])
    execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-C", "lab", "-f", join(own, key)]);
  writeFileSync(join(own, "known_hosts"), `* ${readFileSync(join(own, "host.pub"), "utf8")}`);
  // The vault drops these packets, so every run would wait for a timeout there.
  const vault = `Host ${walledCidr.replace("0.0/16", "*")}\n  ProxyCommand sh -c 'echo "this is expected, as the vault of the lab lets nobody log in" >&2'\n`;
  writeFileSync(
    join(folder, sshConfigFile),
    `${vault}Host *\n  User root\n  IdentityFile ${join(own, "user")}\n  IdentitiesOnly yes\n  UserKnownHostsFile ${join(own, "known_hosts")}\n  GlobalKnownHostsFile none\n  StrictHostKeyChecking yes\n`,
    { mode: 0o600 },
  );
  return server;
}
