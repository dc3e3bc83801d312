import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { labEnvironmentFile, labExec } from "../../lab/index.ts";
import { readJournal } from "../../runner/journal/read-journal.ts";
import { eventually } from "../eventually.ts";
import { put } from "../scratch.ts";
import { main, type RunsFolder } from "./firedrill.ts";
import { expectInside } from "./inside-lab.ts";
import { commandOnTerminal } from "./terminal.ts";
import { openNamespaces, wideLimits } from "../open-policy.ts";

interface OverlappingRun {
  readonly lab: string;
  readonly runs: RunsFolder;
  readonly drill: string;
  /** The id of the fault after whose injection it is killed. */
  readonly lastFault: string;
}

/**
 * Leaves a dead run's faults on top of those that `meanwhile` leaves. No run starts on another's fault, so this one
 * starts first, with a lock of its own as on another machine, and waits for its confirmation.
 *
 * @returns the run's folder, which is outside `runs.path`, and its environment file, which works inside the lab
 */
export async function killOverlappingRun(
  { lab, runs, drill, lastFault }: OverlappingRun,
  meanwhile: () => Promise<void>,
): Promise<{ folder: string; env: string }> {
  const folder = runs.drills();
  const out = join(folder, "runs");
  const environment = parse(readFileSync(await labEnvironmentFile(lab), "utf8")) as { name: string };
  // With `enter`, it would ask for no confirmation.
  const elsewhere = {
    ...environment,
    enter: undefined,
    optIn: { tags: { role: "*" }, ...("kubernetes" in environment && openNamespaces.optIn) },
    limits: wideLimits,
    lock: { file: join(folder, "lock") },
  };
  const file = put(folder, "elsewhere.yaml", stringify(elsewhere));
  const command = [process.execPath, main, "run", drill, "--env", file, "--out", out, "--no-watchdog", "--json"];
  const { program, args, env } = await labExec(lab, ["sh", "-c", 'echo "pid $$"; exec "$@"', "sh", ...command]);
  const terminal = commandOnTerminal([program, ...args], env);
  try {
    await terminal.sees(/Type the environment's name/);
    await meanwhile();
    terminal.types(environment.name);
    await terminal.sees(new RegExp(`"fault\\.injected".*"fault":"${lastFault}"`));
    const run = join(out, readdirSync(out).at(-1)!);
    // Output may reach the terminal before the journal.
    await eventually("the injection in the journal", () =>
      [...readJournal(run).entries].some((entry) => entry.type === "fault.injected" && entry.fault === lastFault),
    );
    await expectInside(lab, "sh", "-c", `kill -KILL ${/pid (\d+)/.exec(terminal.shown())![1]}`);
    await terminal.ended;
    return { folder: run, env: file };
  } finally {
    terminal.end();
  }
}
