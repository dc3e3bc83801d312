// A checkout on a CI runner, with a process that a drill really pauses. `ps` is the witness.
import { execFileSync, spawn } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import { dirname, join } from "node:path";
import { eventually, patiently } from "../eventually.ts";
import { afterTest, gitIn, listen, put, tempFolder, textAt } from "../scratch.ts";
import { collect, main, type Running } from "./firedrill.ts";

export type Variables = Readonly<Record<string, string>>;
export type Runner = Awaited<ReturnType<typeof ciRunner>>;

export function kill(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
  }
}

/** Empty for a process that has gone, or is somebody else's. */
export function procFile(pid: number, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, "utf8");
  } catch (error) {
    if (["ENOENT", "ESRCH", "EACCES", "EPERM"].includes((error as NodeJS.ErrnoException).code!)) return "";
    throw error;
  }
}

/** Like Terraform, it cleans up after a signal, and prints meanwhile. It ends when the file `release` appears. */
const deployment = `const fs = require("fs");
for (const name of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(name, () => fs.appendFileSync("../signals", name + "\\n"));
fs.writeFileSync("../deploying", "");
setInterval(() => {
  if (!fs.existsSync("../release")) return;
  fs.writeSync(1, "state saved\\n");
  fs.writeFileSync("../saved", "");
  process.exit(1);
}, 50);
`;

/** The fault's undo creates the file `undoing`, and then takes until `release()`. */
export async function ciRunner({ environment = "", faultFor = "5m" } = {}) {
  const folder = tempFolder();
  const checkout = join(folder, "checkout");
  const server = createServer((_request, response) => void response.end());
  const url = `http://127.0.0.1:${await listen(server)}/`;
  const cache = spawn("sleep", ["3600"], { stdio: "ignore" });
  /** Only what this runner has started, newest first. */
  const processes = (variable = "TEST_RUNNER"): number[] =>
    readdirSync("/proc")
      .map(Number)
      .filter((pid) => pid > 0 && procFile(pid, "environ").split("\0").includes(`${variable}=${folder}`))
      .sort((a, b) => b - a);
  const killAll = (variable?: string): Promise<boolean> =>
    eventually("the job's processes to end", () => processes(variable).map((pid) => kill(pid, "SIGKILL")).length === 0);
  afterTest(async () => {
    await killAll();
    cache.kill("SIGKILL");
    server.close().closeAllConnections();
  });

  put(folder, "bin/firedrill", `#!/bin/sh\nexec ${process.execPath} ${main} "$@"\n`, 0o755);
  put(checkout, "deploy.cjs", deployment);
  put(
    checkout,
    "env.yaml",
    `name: staging
traffic: { hosts: [127.0.0.1], urls: ["${url}"], maxRate: 50/s, maxRequests: 1000000 }
commands:
  pause:
    run: [sh, -c, "kill -STOP ${cache.pid}"]
    undo: [sh, -c, "cd ${folder}; touch undoing; until test -e release; do sleep 0.1; done; sleep 0.5; kill -CONT ${cache.pid}"]
    inForce: [grep, -q, stopped, /proc/${cache.pid}/status]
    hits: { external: [cache] }
limits: { external: 1 }
${environment}
`,
  );
  put(
    checkout,
    "drill.yaml",
    `name: cache-paused
title: The cache hangs
why: The shop must go on without it.
probes: { web: { kind: http, url: "${url}", rate: 10/s, every: 250ms } }
baseline: { for: 1s }
faults: [{ id: pause, kind: command, run: pause, for: ${faultFor} }]
slos: [{ name: it answers, probe: web, longestOutage: 1m }]
limits: { instances: 1 }
recovery: { timeout: 2m, stableFor: 1s }
`,
  );
  put(
    checkout,
    "day.yaml",
    "name: often\ntitle: Often\ntimeZone: UTC\nschedule: [{ name: a, cron: '* * * * *', drills: [{ drill: ./drill.yaml }] }]\n",
  );
  const commit = (): void => {
    gitIn(checkout, "add", "-A");
    gitIn(checkout, "commit", "-qm", "a");
    gitIn(checkout, "fetch", "-q", "origin");
  };
  gitIn(checkout, "init", "-qb", "main");
  gitIn(checkout, "remote", "add", "origin", checkout);
  commit();

  let homes = 0;
  const has = (name: string): boolean => existsSync(join(folder, name));
  return {
    folder,
    checkout,
    commit,
    processes,
    killAll,
    has,
    release: () => void put(folder, "release", ""),
    signals: (): string[] => (has("signals") ? textAt(folder, "signals").trim().split("\n") : []),
    isPaused: () => execFileSync("ps", ["-o", "stat=", "-p", String(cache.pid)], { encoding: "utf8" }).startsWith("T"),
    /** Only the checkout stays. */
    async replaceContainer(): Promise<void> {
      await killAll();
      homes += 1;
    },
    /** Runs a script in a session of its own. */
    step(script: string, variables: Variables = {}): Running {
      const home = join(folder, `home-${homes}`);
      mkdirSync(home, { recursive: true, mode: 0o700 });
      const markers = ["TEST_RUNNER", "RUNNER_TRACKING_ID", "JENKINS_NODE_COOKIE", "JENKINS_SERVER_COOKIE"];
      const env = {
        ...Object.fromEntries(markers.map((name) => [name, folder])),
        PATH: `${folder}/bin:${dirname(process.execPath)}:${process.env["PATH"]}`,
        HOME: home,
        TMPDIR: home,
        XDG_RUNTIME_DIR: home,
        NODE_COMPILE_CACHE: join(dirname(main), "../node_modules/.cache/ci-runner"),
        AWS_EC2_METADATA_DISABLED: "true",
        GITHUB_OUTPUT: join(folder, "output"),
        CI_PROJECT_DIR: checkout,
        CI_JOB_ID: "41",
        BUILD_TAG: "jenkins-shop gate-41",
        RUNS: join(folder, "runs"),
        ...variables,
      };
      return collect(
        spawn("sh", ["-e", "-c", script], { cwd: checkout, env, detached: true, stdio: ["ignore", "pipe", "pipe"] }),
      );
    },
  };
}

/** Waits for a condition, and fails with the step's output if that ends first. */
export async function until(step: Running, what: string, holds: () => boolean): Promise<void> {
  let output: string | undefined;
  step.ended.then(
    ({ stdout, stderr }) => (output = stdout + stderr),
    (error: unknown) => (output = String(error)),
  );
  const ask = (): boolean => {
    if (holds()) return true;
    if (output !== undefined) throw new Error(`the step ended before ${what}:\n${output}`);
    return false;
  };
  await eventually(what, ask, patiently);
}
