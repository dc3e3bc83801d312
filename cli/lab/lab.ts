import { spawn } from "node:child_process";
import { once } from "node:events";
import { tableLines, type Table } from "../../reports/words/columns.ts";
import { exitCodes, ExpectedError, roughTime } from "../../runner/core/index.ts";
import { terminalColumns } from "../terminal/terminal-columns.ts";
import type { OptionsOf } from "../options.ts";
import type { up } from "./command.ts";
import { exitNumber } from "../processes/child.ts";
import { labStatusText } from "./lab-status-text.ts";
import { nearest } from "../../scenarios/problem.ts";

const labs = () => import("../../lab/index.ts");
const print = (line: string): void => void process.stdout.write(`${line}\n`);
const printTable = (rows: Table["rows"], spare: Table["spare"] = []): void =>
  tableLines({ rows, spare }, terminalColumns(process.stdout)).flat().forEach(print);

/**
 * Runs a program attached to the user's terminal. Not by execve, which would be simpler: Node has made the standard
 * streams non-blocking by then, and most programs lose output on such streams.
 *
 * @returns its exit code
 */
export async function runInLab(lab: string, words: string[], machine?: string): Promise<number> {
  const { program, args, env } = await (await labs()).labExec(lab, words, machine);
  const child = spawn(program, args, { env, stdio: "inherit" });
  // A terminal sends Ctrl-C to both of us, and the program decides what that means.
  const ignore = (): void => {};
  const forward = (signal: NodeJS.Signals): void => void child.kill(signal);
  process.on("SIGINT", ignore);
  process.on("SIGTERM", forward);
  try {
    const [code, killedBy] = (await once(child, "exit")) as [number | null, NodeJS.Signals | null];
    return exitNumber({ code, killedBy });
  } finally {
    process.off("SIGINT", ignore);
    process.off("SIGTERM", forward);
  }
}

/** `firedrill lab up` */
export async function startLab({
  lab: name,
  timing,
  events = false,
  specimen = events,
  kubernetes = specimen,
  kubeAssets,
  ipv6 = false,
  etcd,
  etcdAuth = false,
  nats,
  foreground = false,
}: OptionsOf<typeof up>): Promise<void> {
  const { environmentFileOf, labForCaller } = await labs();
  const interrupt = new AbortController();
  const onSignal = (): void => interrupt.abort();
  const signals = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
  for (const signal of signals) process.on(signal, onSignal);
  try {
    const lab = await labForCaller({
      name,
      timing,
      kubernetes,
      specimen,
      events,
      kubeAssets,
      ipv6,
      etcd,
      etcdAuth,
      nats,
      environmentFile: environmentFileOf(name),
      onProgress: print,
      signal: interrupt.signal,
    });
    print(`environment file: ${lab.environmentFile}`);
    if (!foreground) return await lab.stay();
    print("Ctrl-C stops it");
    const interrupted = new Promise<boolean>((resolve) =>
      interrupt.signal.addEventListener("abort", () => resolve(true)),
    );
    if (interrupt.signal.aborted || (await Promise.race([interrupted, lab.ended.then(() => false)]))) {
      await lab.end();
      return print(`lab ${name} is down`);
    }
    throw new ExpectedError(`lab ${name} was stopped by someone else`, exitCodes.interrupted);
  } finally {
    for (const signal of signals) process.off(signal, onSignal);
  }
}

export async function sabotage(lab: string, name: string | undefined, state: string | undefined): Promise<void> {
  const { labSabotage, labSabotages } = await labs();
  if (name !== undefined && state !== "on" && state !== "off") {
    throw new ExpectedError(`sabotage ${name} needs "on" or "off", not "${state ?? ""}"`);
  }
  const known = await labSabotages(lab);
  // Some take a number: api-down:10.
  const kindOf = (text: string): string => text.split(":")[0]!;
  const near =
    name &&
    nearest(
      kindOf(name),
      known.map((each) => kindOf(each.name)),
    );
  if (near && near !== kindOf(name)) throw new ExpectedError(`there is no sabotage "${name}"; did you mean ${near}?`);
  const switches = name === undefined ? known : await labSabotage(lab, name, state === "on");
  printTable(switches.map((each) => [each.on ? "on " : "off", each.name, each.description]));
}

export async function showLab(lab: string, json = false): Promise<void> {
  const status = await (await labs()).labStatus(lab);
  print(json ? JSON.stringify(status, null, 2) : labStatusText(status, terminalColumns(process.stdout)));
}

export async function endLab(lab: string): Promise<void> {
  await (await labs()).labDown(lab);
  print(`lab ${lab} is down`);
}

export async function printLogs(lab: string, machine: string, follow = false): Promise<void> {
  for await (const text of (await labs()).labLogs(lab, machine, { follow })) {
    process.stdout.write(text);
    // Following never ends by itself.
    if (process.stdout.errored) break;
  }
}

export async function resetLab(lab: string): Promise<void> {
  const { replaced, rebuilt, tookMs } = await (await labs()).labReset(lab);
  const replacing = replaced.length > 0 ? `replaced: ${replaced.join(", ")}` : "nothing to replace";
  print(
    `lab ${lab} is healthy again after ${roughTime(tookMs)} (${rebuilt ? "etcd was rebuilt and is empty" : replacing})`,
  );
}

export async function listLabs(json = false): Promise<void> {
  const all = (await labs()).labList();
  if (json) return print(JSON.stringify(all, null, 2));
  if (all.length === 0) return print("no lab is up; start one with: firedrill lab up");
  printTable(
    all.map((lab) => [lab.name, lab.timing, `since ${lab.createdAt}`, lab.environmentFile ?? "coming up"]),
    [[3, ""]],
  );
}
