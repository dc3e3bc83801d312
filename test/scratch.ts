// Folders, variables and servers that last as long as a test. What a `before` hook sets up lasts until the tests end.
import { execFileSync } from "node:child_process";
import { randomInt } from "node:crypto";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { cpSync, globSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type AddressInfo, type Server } from "node:net";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { adviseWith } from "../runner/core/advice.ts";

/** The checkout. */
export const root = join(import.meta.dirname, "..");

// firedrill warns of a local lock in CI, and tests expect the same output everywhere.
for (const name of ["CI", "GITHUB_ACTIONS", "GITLAB_CI"]) delete process.env[name];

const cleanUps: (() => unknown)[] = [];
let beforeTest = 0;
const testsBegun: Mocha.Test[] = [];

/** Runs after the test and its own `afterEach` hooks, in reverse order. */
export function afterTest(cleanUp: () => unknown): void {
  cleanUps.push(cleanUp);
}

async function cleanUpTo(length: number): Promise<void> {
  while (cleanUps.length > length) await cleanUps.pop()!();
}

/** Loaded by `.mocharc.json`. */
export const mochaHooks = {
  beforeEach(this: Mocha.Context): void {
    testsBegun.push(this.currentTest!);
    beforeTest = cleanUps.length;
    // An earlier test may have run a command in this process.
    adviseWith({});
  },
  afterEach: (): Promise<void> => cleanUpTo(beforeTest),
  afterAll: (): Promise<void> => cleanUpTo(0),
};

/**
 * Returns what to call before a folder is removed. If a test has failed by then, that copies the folder's runs to the
 * one that FIREDRILL_TEST_FAILED names.
 */
export function failedRunsKeeper(folder: string): () => void {
  const first = Math.max(0, testsBegun.length - 1);
  return () => {
    const kept = process.env["FIREDRILL_TEST_FAILED"];
    if (!kept || !testsBegun.slice(first).some((test) => test.isFailed())) return;
    for (const file of globSync("**/{*.ndjson,report.json,watchdog.log}", { cwd: folder }))
      cpSync(join(folder, file), join(kept, basename(folder), file));
  };
}

export function tempFolder(): string {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), "firedrill-tmp-")));
  afterTest(() => rmSync(folder, { recursive: true, force: true, maxRetries: 3 }));
  afterTest(failedRunsKeeper(folder));
  return folder;
}

/** Writes a file, with any missing folders. @returns its path */
export function put(folder: string, name: string, content: string | Uint8Array, mode = 0o666): string {
  const path = join(folder, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content, { mode });
  return path;
}

export const textAt = (...path: string[]): string => readFileSync(join(...path), "utf8");

/** Sets or unsets an environment variable. */
export function setVariable(name: string, value: string | undefined): void {
  const set = (to: string | undefined): unknown =>
    to === undefined ? delete process.env[name] : (process.env[name] = to);
  const usual = process.env[name];
  afterTest(() => set(usual));
  set(value);
}

export function gitIn(folder: string, ...args: string[]): string {
  const author = ["-c", "user.name=t", "-c", "user.email=t@example.com"];
  return execFileSync("git", [...author, ...args], { cwd: folder, encoding: "utf8", stdio: "pipe" }).trim();
}

/** Starts a server on a free loopback port; the caller closes it. @returns the port */
export async function listen(server: Server): Promise<number> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}

/** Below the ephemeral range, from which the kernel could give a port to any socket before its server has started. */
const portRange = { from: 15_000, size: 8_000 };

/**
 * A loopback port that nothing listens on, and that no other test gets while this process lives. It is reserved by
 * holding a UDP port above the range.
 */
export async function freePort(): Promise<number> {
  for (;;) {
    const port = portRange.from + randomInt(portRange.size);
    const reservation = createSocket("udp4").unref();
    try {
      await once(reservation.bind(port + portRange.size, "127.0.0.1"), "listening");
      const server = createServer().listen(port, "127.0.0.1");
      await once(server, "listening");
      await once(server.close(), "close");
      return port;
    } catch (error) {
      reservation.close();
      if ((error as NodeJS.ErrnoException).code !== "EADDRINUSE") throw error;
    }
  }
}

export const freePorts = (count: number): Promise<number[]> => Promise.all(Array.from({ length: count }, freePort));
