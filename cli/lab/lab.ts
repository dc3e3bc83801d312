import { spawn } from "node:child_process";
import { once } from "node:events";
import { constants } from "node:os";
import { Command, Option } from "commander";
import type { Entrance } from "../../lab/index.ts";
import { tableLines, type Table } from "../../reports/words/columns.ts";
import { exitCodes, ExpectedError, roughTime } from "../../runner/core/index.ts";
import { terminalColumns } from "../terminal/terminal-columns.ts";

interface LabOption {
  readonly lab: string;
}

const print = (line: string): void => void process.stdout.write(`${line}\n`);
const printTable = (rows: Table["rows"], spare: Table["spare"] = []): void =>
  tableLines({ rows, spare }, terminalColumns(process.stdout)).flat().forEach(print);

/**
 * `firedrill lab …`: the platform in miniature, on this machine.
 *
 * @param ends receives the exit code of a command that was run inside
 */
export function labCommand(ends: (exitCode: number) => void): Command {
  const command = new Command("lab")
    .description("a small platform on this machine: real etcd behind an emulated AWS")
    .exitOverride();

  const add = (nameAndArguments: string, description: string): Command =>
    command
      .command(nameAndArguments)
      .description(description)
      .exitOverride()
      .option("--lab <name>", "which lab; any number can run at once", "lab");

  add("up", 'start a lab; it runs until "lab down"')
    .addOption(
      new Option("--timing <profile>", "fast: seconds where AWS takes minutes; aws: as measured in the field")
        .choices(["fast", "aws"])
        .default("fast"),
    )
    .option("--kubernetes", "with a Kubernetes cluster on its own machines: three masters and six workers")
    .option("--specimen", "with Kubernetes, linkerd on each worker, and six services that call one another through it")
    .option("--events", "with the specimen, and three brokers over which its services publish and consume events")
    .option(
      "--kube-assets <folder>",
      "with --kubernetes: where kube-apiserver, kube-controller-manager and kube-scheduler are (1.26 or newer); by default they are taken from KUBEBUILDER_ASSETS or the PATH, or else downloaded",
    )
    .option("--ipv6", "with IPv6 in its VPC, and an IPv6-only subnet: addresses and rules only, no traffic")
    .option(
      "--etcd <program>",
      "the etcd that its members run (3.4 or newer), with the etcdctl next to it; the installed one by default",
    )
    .option("--etcd-auth", "with an etcd that requires a user and a password; both are in the environment file")
    .option(
      "--nats <program>",
      "with --events: the nats-server that its brokers run (2.9 or newer); the installed one by default",
    )
    .option("--foreground", "stay in the foreground; Ctrl-C stops it")
    .action(up);

  add("status", "show the state of a lab")
    .option("--json", "as JSON")
    .action(async ({ lab, json }: LabOption & { json?: boolean }) => {
      const { labStatus } = await import("../../lab/index.ts");
      const { labStatusText } = await import("./lab-status-text.ts");
      const status = await labStatus(lab);
      print(json ? JSON.stringify(status, null, 2) : labStatusText(status, terminalColumns(process.stdout)));
    });

  add("down", "stop a lab and remove everything in it").action(async ({ lab }: LabOption) => {
    const { labDown } = await import("../../lab/index.ts");
    await labDown(lab);
    print(`lab ${lab} is down`);
  });

  add(
    "exec <command...>",
    "run a command inside a lab, set up for etcdctl and aws: firedrill lab exec -- etcdctl member list",
  )
    .option("--machine <machine>", "on one of its machines: an instance id, peer-3, or the name of a Kubernetes node")
    .action(async (argv: string[], { lab, machine }: LabOption & { machine?: string }) => {
      const { labExec } = await import("../../lab/index.ts");
      ends(await attended(await labExec(lab, argv, machine)));
    });

  add("logs <machine>", "print a machine's console: an instance id, or the newest machine of a member such as peer-3")
    .option("-f, --follow", "keep printing as more is written")
    .action(async (machine: string, { lab, follow = false }: LabOption & { follow?: boolean }) => {
      const { labLogs } = await import("../../lab/index.ts");
      for await (const text of labLogs(lab, machine, { follow })) {
        process.stdout.write(text);
        // Following never ends by itself.
        if (process.stdout.errored) break;
      }
    });

  add(
    "sabotage [name] [state]",
    "break the lab in one known way: <name> on, <name> off; without a name, list the ways",
  ).action((name: string | undefined, state: string | undefined, { lab }: LabOption) => sabotage(lab, name, state));

  add("reset", "reset a lab: no sabotage, every member healthy").action(async ({ lab }: LabOption) => {
    const { labReset } = await import("../../lab/index.ts");
    const { replaced, rebuilt, tookMs } = await labReset(lab);
    const what = rebuilt
      ? "etcd was rebuilt and is empty"
      : replaced.length > 0
        ? `replaced: ${replaced.join(", ")}`
        : "nothing to replace";
    print(`lab ${lab} is healthy again after ${roughTime(tookMs)} (${what})`);
  });

  command
    .command("list")
    .description("list the running labs")
    .exitOverride()
    .option("--json", "as JSON")
    .action(async ({ json }: { json?: boolean }) => {
      const { labList } = await import("../../lab/index.ts");
      const labs = labList();
      if (json) return print(JSON.stringify(labs, null, 2));
      if (labs.length === 0) return print("no lab is up; start one with: firedrill lab up");
      printTable(
        labs.map((lab) => [lab.name, lab.timing, `since ${lab.createdAt}`, lab.environmentFile ?? "coming up"]),
        [[3, ""]],
      );
    });

  return command;
}

/**
 * Runs a program attached to the user's terminal. Not by execve, which would be simpler: Node has made the standard
 * streams non-blocking by then, and most programs lose output on such streams.
 *
 * @returns its exit code
 */
async function attended({ program, args, env }: Entrance): Promise<number> {
  const child = spawn(program, args, { env, stdio: "inherit" });
  // A terminal sends Ctrl-C to both of us, and the program decides what that means.
  const ignore = (): void => {};
  const forward = (signal: NodeJS.Signals): void => void child.kill(signal);
  process.on("SIGINT", ignore);
  process.on("SIGTERM", forward);
  try {
    const [code, signal] = (await once(child, "exit")) as [number | null, NodeJS.Signals | null];
    return code ?? 128 + constants.signals[signal!];
  } finally {
    process.off("SIGINT", ignore);
    process.off("SIGTERM", forward);
  }
}

interface UpOptions extends LabOption {
  readonly timing: "fast" | "aws";
  readonly foreground?: boolean;
  readonly kubernetes?: boolean;
  readonly specimen?: boolean;
  readonly events?: boolean;
  readonly kubeAssets?: string | undefined;
  readonly ipv6?: boolean;
  readonly etcd?: string;
  readonly etcdAuth?: boolean;
  readonly nats?: string;
}

async function up({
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
}: UpOptions): Promise<void> {
  const { environmentFileOf, labForCaller } = await import("../../lab/index.ts");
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

async function sabotage(lab: string, name: string | undefined, state: string | undefined): Promise<void> {
  const { labSabotage, labSabotages } = await import("../../lab/index.ts");
  if (name !== undefined && state !== "on" && state !== "off") {
    throw new ExpectedError(`sabotage ${name} needs "on" or "off", not "${state ?? ""}"`);
  }
  const switches = name === undefined ? await labSabotages(lab) : await labSabotage(lab, name, state === "on");
  printTable(switches.map((each) => [each.on ? "on " : "off", each.name, each.description]));
}
