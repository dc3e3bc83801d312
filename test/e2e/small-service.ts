import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { listen } from "../scratch.ts";
import { expectEnded, startFiredrill, type Ended, type Running } from "./firedrill.ts";
import { killWatchdogsOf } from "./watchdogs.ts";

/** The smallest platform for a drill: a loopback service that is down while a file exists. */
export interface SmallService {
  /** Where commands run. It has `env.json`, the drills `short.json` and `long.json`, and `runs`. */
  readonly folder: string;
  readonly url: string;
  /** The bodies of what was posted to it, by path. */
  readonly posted: { readonly path: string; readonly body: string }[];
  isDown(): boolean;
  /** Rewrites `env.json` with more keys. */
  environment(more: object): void;
  start(args: readonly string[], variables?: NodeJS.ProcessEnv): Running;
  expect(code: number, ...args: string[]): Promise<Ended>;
  /** Oldest first. */
  runs(): string[];
  close(): void;
}

/** The fault that takes the service down. */
export const downCommand = {
  run: ["touch", "down"],
  undo: ["rm", "-f", "down"],
  inForce: ["test", "-e", "down"],
  hits: { external: ["service"] },
};

export async function startSmallService(): Promise<SmallService> {
  const folder = mkdtempSync(join(tmpdir(), "firedrill-service-"));
  const posted: SmallService["posted"] = [];
  const isDown = (): boolean => existsSync(join(folder, "down"));
  const server = createServer((request, response) => {
    if (request.method !== "POST") return void response.writeHead(isDown() ? 503 : 200).end();
    let body = "";
    request
      .on("data", (chunk: Buffer) => (body += chunk.toString()))
      .on("end", () => (posted.push({ path: request.url!, body }), response.end()));
  });

  const url = `http://127.0.0.1:${await listen(server)}/`;
  const write = (file: string, value: object): void => writeFileSync(join(folder, file), JSON.stringify(value));
  const environment = (more: object): void => {
    write("env.json", {
      name: "small",
      traffic: { hosts: ["127.0.0.1"], maxRate: "100/s", maxRequests: 900_000 },
      commands: { down: downCommand },
      ...more,
      limits: { external: 1, ...(more as { limits?: object }).limits },
    });
  };
  environment({});
  for (const [name, lasts] of [
    ["short", "500ms"],
    ["long", "3m"],
  ]) {
    write(`${name}.json`, {
      name,
      title: "Take the service down",
      why: "To see what it does.",
      probes: { service: { kind: "http", url, rate: "20/s" } },
      baseline: { for: "500ms" },
      faults: [{ id: "away", kind: "command", run: "down", for: lasts }],
      slos: [{ name: "it is back", probe: "service", recoversWithin: "4m", outageUntilUndo: "expected" }],
      recovery: { timeout: "5m", stableFor: "500ms" },
    });
  }
  const own = {
    TMPDIR: join(folder, "tmp"),
    XDG_RUNTIME_DIR: join(folder, "login"),
    XDG_STATE_HOME: join(folder, "state"),
  };
  for (const path of Object.values(own)) mkdirSync(path, { mode: 0o700 });
  const start: SmallService["start"] = (args, variables) =>
    startFiredrill(args, { cwd: folder, env: { ...process.env, ...own, ...variables } });
  return {
    folder,
    url,
    posted,
    isDown,
    environment,
    start,
    expect: async (code, ...args) => expectEnded(code, args, await start(args).ended),
    runs: () =>
      readdirSync(join(folder, "runs"))
        .filter((name) => !name.startsWith("."))
        .sort(),
    close() {
      server.close();
      killWatchdogsOf(folder);
      rmSync(folder, { recursive: true, maxRetries: 10 });
    },
  };
}
