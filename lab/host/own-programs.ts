import { spawnSync } from "node:child_process";
import { accessSync, constants, realpathSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { LabError, systemCode } from "../errors.ts";

/** The etcd that a lab's members run instead of the system's. */
export interface EtcdProgram {
  /** Its real path, outside the lab. */
  readonly etcd: string;
  /** The etcdctl beside it; null where there is none, and the system's is used. */
  readonly etcdctl: string | null;
  /** Such as `3.5.16`. */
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

/**
 * Makes sure, before anything is started, that a program is an etcd which runs here.
 *
 * @param path relative to the working folder, or absolute
 * @throws LabError that says what is wrong with it
 */
export function checkEtcd(path: string): EtcdProgram {
  const { program: etcd, version } = check(path, anEtcd);
  // Look next to the given name first: a link may lead to a layout where each program has its own folder.
  const etcdctl = [path, etcd]
    .map((each) => join(dirname(each), "etcdctl"))
    .find((each) => obstacle(each) === undefined);
  return { etcd, etcdctl: etcdctl === undefined ? null : realpathSync(etcdctl), version };
}

/** The same for the event broker. @returns its real path */
export const checkNats = (path: string): string => check(path, aNatsServer).program;

/** With an older one, an event that was in flight when a broker hung may never reach a consumer. */
const firstSureNats = 11;

/**
 * @returns the version of a nats-server that may skip events; undefined for one that doesn't, or doesn't report its
 *   version
 */
export function outdatedNats(program: string): string | undefined {
  const [, version, major, minor] = aNatsServer.says.exec(askVersion(program).stdout ?? "") ?? [];
  return Number(major) === 2 && Number(minor) < firstSureNats ? version : undefined;
}

const askVersion = (program: string) =>
  spawnSync(program, ["--version"], { encoding: "utf8", timeout: answerWithinMs, stdio: ["ignore", "pipe", "pipe"] });

function check(path: string, kind: Kind): { program: string; version: string } {
  const { name, says, oldest } = kind;
  const problem = obstacle(path);
  if (problem !== undefined) throw refusal(path, kind, problem);
  const program = realpathSync(path);
  const { error, status, stdout, stderr } = askVersion(program);
  if (error) throw refusal(path, kind, `it can't be run here: ${error.message}`);
  const [, version = "", major, minor] = says.exec(stdout) ?? [];
  if (version === "") {
    const said = (stdout.trim() || stderr.trim() || `nothing, and exited with ${status}`).split("\n")[0]!.slice(0, 100);
    throw refusal(path, kind, `it is not ${name}: its --version printed "${said}"`);
  }
  if (Number(major) !== oldest[0] || Number(minor) < oldest[1])
    throw refusal(path, kind, `it is ${name} ${version}, and ${oldest.join(".")} is the oldest supported`);
  return { program, version };
}

/** Why a program can't be started, judging by its file. */
function obstacle(path: string): string | undefined {
  const found = statSync(path, { throwIfNoEntry: false });
  if (found === undefined) return "there is no such file";
  if (!found.isFile()) return "it is not a file; name the program itself";
  try {
    accessSync(path, constants.X_OK);
    return undefined;
  } catch (error) {
    if (systemCode(error) !== "EACCES") throw error;
    return "it is not executable";
  }
}

const refusal = (path: string, { name, option, oldest }: Kind, problem: string): LabError =>
  new LabError(
    "bad-program",
    `the lab can't run ${path} as its ${name}: ${problem}\n${option} ${oldest.join(".")} or newer; without it, the lab runs the installed one`,
  );
