import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { labExec } from "../../lab/index.ts";
import { freePort } from "../scratch.ts";
import { insideLab } from "./inside-lab.ts";
import { eventually, patiently } from "../eventually.ts";

/** A real Prometheus on loopback, which scrapes its targets five times a second. */
export interface LocalPrometheus {
  readonly url: string;
  /** SIGSTOP: it is silent from then on. */
  pause(): void;
  resume(): void;
  /** SIGKILL. */
  kill(): Promise<void>;
  close(): Promise<void>;
}

/**
 * @param targets each `host:port`
 * @param lab where it runs; this machine by default
 * @param rules evaluated five times a second
 */
export async function startLocalPrometheus(
  targets: readonly string[],
  lab?: string,
  rules: readonly object[] = [],
): Promise<LocalPrometheus> {
  const folder = await mkdtemp(join(tmpdir(), "firedrill-prometheus-"));
  const config = join(folder, "prometheus.yml");
  await writeFile(join(folder, "rules.yml"), JSON.stringify({ groups: [{ name: "all", interval: "200ms", rules }] }));
  await writeFile(
    config,
    JSON.stringify({
      global: { scrape_interval: "200ms", scrape_timeout: "200ms" },
      rule_files: ["rules.yml"],
      scrape_configs: [{ job_name: "scraped", static_configs: [{ targets }] }],
    }),
  );
  const port = await freePort();
  const url = `http://127.0.0.1:${port}`;
  const argv = [
    "prometheus",
    `--config.file=${config}`,
    `--storage.tsdb.path=${join(folder, "data")}`,
    `--web.listen-address=127.0.0.1:${port}`,
  ];
  const { program, args, env } =
    lab === undefined ? { program: argv[0]!, args: argv.slice(1), env: process.env } : await labExec(lab, argv);
  const child = spawn(program, args, { stdio: "ignore", env });
  const kill = async (): Promise<void> => {
    if (child.exitCode !== null || child.signalCode !== null) return;
    const gone = once(child, "exit");
    child.kill("SIGKILL");
    await gone;
  };
  await eventually("Prometheus to be ready", async () => await isReady(url, lab), patiently);
  return {
    url,
    pause: () => void child.kill("SIGSTOP"),
    resume: () => void child.kill("SIGCONT"),
    kill,
    async close() {
      await kill();
      await rm(folder, { recursive: true, force: true });
    },
  };
}

async function isReady(url: string, lab: string | undefined): Promise<boolean> {
  if (lab !== undefined)
    return (
      (
        await insideLab(
          lab,
          process.execPath,
          "-e",
          `fetch('${url}/-/ready').then(({ ok }) => process.exit(ok ? 0 : 1))`,
        )
      ).code === 0
    );
  try {
    return (await fetch(`${url}/-/ready`)).ok;
  } catch (error) {
    if (error instanceof TypeError) return false;
    throw error;
  }
}
