// Finds the processes that this one has started, directly or not, and ends those that are left behind. Linux only.
import { execFileSync } from "node:child_process";
import { setTimeout as wait } from "node:timers/promises";
import { isAlive, kill, listProcesses, processRef, readProc, type ProcessRef } from "../../lab/procfs.ts";
import { findProgram } from "../../lab/programs.ts";

/** For a process that is on its way out, such as a watchdog whose run has just ended, on a busy machine. */
const graceMs = Number(process.env["FIREDRILL_TEST_GRACE_MS"] ?? 15_000);

const maxLoadingMs = 500;

/** How long a process may live: until the end of the current test, of the tests, or of this process. */
type Life = "test" | "tests" | "process";

interface Started extends ProcessRef {
  life: Life;
  command?: string;
}

/** Every process that has been looked at, with `null` for those that aren't ours. */
const known = new Map<number, Started | null>();
/** Fixtures' processes that have ended. One that a test starts again, with the same command, takes its place. */
const ended: Started[] = [];
let mark: RegExp | undefined;

/**
 * Marks this process with its id as the limit on file locks, which Linux no longer enforces. Unlike a variable, a
 * session or a parent, a limit stays with every descendant, also in another namespace or as another user.
 */
export function markProcesses(): void {
  const prlimit = process.platform === "linux" ? findProgram("prlimit") : undefined;
  if (prlimit === undefined) return;
  for (const pid of listProcesses()) known.set(pid, null);
  execFileSync(prlimit, [`--pid=${process.pid}`, `--locks=${process.pid}:`]);
  mark = new RegExp(`^Max file locks +${process.pid} `, "m");
}

/**
 * Whether the kernel is still loading a process's program, as it may be when `spawn` returns: it has memory, but no end
 * of its environment yet. These are fields 23 and 51 of its `stat`.
 */
function isLoading(pid: number): boolean {
  const fields = readProc(`/proc/${pid}/stat`)?.split(") ").at(-1)!.split(" ");
  return fields !== undefined && fields[20] !== "0" && fields[48] === "0";
}

/** A command line is empty while its program is loading. Some stay empty, such as those of User-Mode Linux. */
function commandOf({ pid }: ProcessRef): string {
  const read = (): string => (readProc(`/proc/${pid}/cmdline`) ?? "").replaceAll(/[\0\s]+/g, " ").trim();
  const command = read();
  if (command !== "") return command;
  for (let waitedMs = 0; waitedMs < maxLoadingMs && isLoading(pid); waitedMs += 1)
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1);
  return read();
}

const parentOf = (pid: number): number => Number(/^PPid:\s+(\d+)/m.exec(readProc(`/proc/${pid}/status`) ?? "")?.[1]);

/** Our running processes. New ones are given this life, unless they belong to an older one, as a server's workers do. */
function scan(life: Life): Started[] {
  if (mark === undefined) return [];
  const running = new Set(listProcesses());
  for (const [pid, started] of known) {
    if (running.has(pid)) continue;
    known.delete(pid);
    if (started?.command) ended.push(started);
  }
  const lookAt = (pid: number): Started | null => {
    if (!running.has(pid)) return null;
    if (!known.has(pid)) {
      known.set(pid, null);
      const ref = mark!.test(readProc(`/proc/${pid}/limits`) ?? "") && processRef(pid);
      if (ref) known.set(pid, { ...ref, life: lookAt(parentOf(pid))?.life ?? life });
    }
    return known.get(pid)!;
  };
  const ours = [...running].flatMap((pid) => lookAt(pid) ?? []);
  for (const started of ours) {
    if (started.life !== "test") started.command ||= commandOf(started);
    else if (ended.length > 0) {
      const command = commandOf(started);
      const earlier = ended.findIndex((one) => one.command === command);
      if (earlier >= 0) Object.assign(started, { command, life: ended.splice(earlier, 1)[0]!.life });
    }
  }
  return ours;
}

/** What has started since the last test comes from a `before` hook, or from loading a file. */
export function keepProcessesOfHooks(): void {
  scan("tests");
}

/** Starts a fixture that later tests use too. Its processes may outlive the test, and the fixture has to end them. */
export async function startShared<T>(start: () => Promise<T>): Promise<T> {
  const before = new Set(scan("test"));
  try {
    return await start();
  } finally {
    for (const started of scan("test"))
      if (!before.has(started)) Object.assign(started, { life: "process", command: commandOf(started) });
  }
}

/** Waits for the processes whose life is over, and kills those that stay. @returns a message that names those */
export async function endLeftProcesses(life: "test" | "tests"): Promise<string | undefined> {
  const findLeft = (): Started[] => scan(life).filter((one) => one.life === life && isAlive(one));
  const deadline = performance.now() + graceMs;
  let left = findLeft();
  for (; left.length > 0 && performance.now() < deadline; left = findLeft()) await wait(20);
  if (left.length === 0) return undefined;
  const names = left.map((one) => `\n  ${one.pid} ${commandOf(one).slice(0, 300)}`);
  for (const killBy = performance.now() + graceMs; left.length > 0 && performance.now() < killBy; left = findLeft()) {
    for (const { pid } of left) kill(pid);
    await wait(20);
  }
  return `left these processes behind, which have now been killed:${names.join("")}`;
}
