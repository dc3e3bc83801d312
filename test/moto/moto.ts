// moto is an AWS emulator that shares no code with firedrill or its lab. boto3 sets it up, and is the witness.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { stringify } from "yaml";
import { collect, expectEnded, main, RunsFolder, type Ended, type Running } from "../e2e/firedrill.ts";
import { afterTest, put, root, tempFolder } from "../scratch.ts";
import { optIn, region, type Boto3 } from "./account.ts";
import { killWatchdogsOf } from "../e2e/watchdogs.ts";

export { createAccount, tagsFor, zones, type Account } from "./account.ts";

const python = join(process.env["FIREDRILL_MOTO"] || join(root, "test/programs/moto"), "bin/python");
const credentials = { accessKeyId: "moto", secretAccessKey: "not-a-real-secret-key" };

/** Someone with a home folder of their own, which has `env.yaml` and is where their commands run. */
export interface User {
  readonly home: string;
  readonly runs: RunsFolder;
  /** Writes a drill; its name, title and reason may be left out. @returns its path */
  drill(keys: object): string;
  start(...args: string[]): Running;
  expectExit(code: number, ...args: string[]): Promise<Ended>;
}

export interface Moto {
  readonly boto3: Boto3;
  /** The `aws` section of an environment file. */
  readonly aws: { region: string; accountId: string; endpoint: string; credentials: typeof credentials };
  /** @param environment replaces top-level keys of the environment file */
  newUser(environment?: object): User;
}

/** Starts one moto for the enclosing `describe`, and empties it after each test. */
export function useMoto(): Moto {
  const aws = { region, accountId: "123456789012", endpoint: "", credentials };
  let server: ReturnType<typeof startServer> | undefined;
  before(async () => {
    server = startServer();
    aws.endpoint = await server.nextAnswer<string>();
  });
  afterEach(async () => {
    assert.equal((await fetch(`${aws.endpoint}/moto-api/reset`, { method: "POST" })).status, 200);
  });
  after(() => server?.stop());
  return {
    aws,
    boto3: (service, operation, parameters = {}) => {
      server!.input.write(`${JSON.stringify([service, operation, parameters])}\n`);
      return server!.nextAnswer();
    },
    newUser: (environment) => newUser({ aws, ...environment }),
  };
}

/** None of this machine's profiles, endpoints or proxies. */
export function variablesFor(home: string): NodeJS.ProcessEnv {
  const { PATH, NODE_COMPILE_CACHE } = process.env;
  return {
    PATH,
    NODE_COMPILE_CACHE,
    HOME: home,
    TMPDIR: home,
    XDG_RUNTIME_DIR: home,
    AWS_EC2_METADATA_DISABLED: "true",
  };
}

function startServer() {
  assert.ok(existsSync(python), `${python} is missing: run sh scripts/setup.sh moto, or set FIREDRILL_MOTO`);
  const child = spawn(python, [join(import.meta.dirname, "server.py")], {
    env: {
      ...variablesFor(tempFolder()),
      AWS_DEFAULT_REGION: region,
      AWS_ACCESS_KEY_ID: credentials.accessKeyId,
      AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey,
      // They take seconds to load, and moto launches from any image id.
      MOTO_EC2_LOAD_DEFAULT_AMIS: "false",
    },
  });
  const closed = once(child, "close");
  let log = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => (log = (log + text).slice(-2_000)));
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  return {
    input: child.stdin,
    async nextAnswer<T>(): Promise<T> {
      const line = await lines.next();
      if (line.done) throw new Error(`moto has exited\n${log}`);
      const { result, error } = JSON.parse(line.value) as { result: T; error?: string };
      if (error !== undefined) throw new Error(`${error}\n${log}`);
      return result;
    },
    async stop(): Promise<void> {
      child.kill();
      await closed;
    },
  };
}

function newUser(environment: object): User {
  const home = tempFolder();
  afterTest(() => killWatchdogsOf(home));
  const defaults = {
    name: "moto",
    roles: { app: { role: "app" } },
    optIn: { tags: optIn },
    traffic: { hosts: ["127.0.0.1"], maxRate: "20/s", maxRequests: 5_000 },
    limits: { zones: 1, instances: 3, databases: 2, caches: 2, tasks: 9 },
  };
  put(home, "env.yaml", stringify({ ...defaults, ...environment }));
  const start = (...args: string[]): Running => {
    const running = collect(
      spawn(process.execPath, [main, ...args], {
        stdio: ["ignore", "pipe", "pipe"],
        cwd: home,
        env: variablesFor(home),
      }),
    );
    afterTest(() => running.child.kill("SIGKILL"));
    return running;
  };
  return {
    home,
    runs: new RunsFolder(join(home, "runs")),
    drill(keys) {
      const drill = { name: "drill", title: "A drill against moto", why: "It is a test.", ...keys };
      return put(home, `${drill.name}.yaml`, stringify(drill));
    },
    start,
    expectExit: async (code, ...args) => expectEnded(code, args, await start(...args).ended),
  };
}
