import { spawn } from "node:child_process";
import type { LabStatus } from "../../lab/index.ts";
import { indentedTable, sentenceLines, tableLines, type Table } from "../../reports/terminal/columns.ts";
import { exitCodes, ExpectedError, roughTime } from "../../runner/core/index.ts";
import { nearest } from "../../scenarios/nearest.ts";
import type { OptionsOf } from "../options.ts";
import { labTimeoutMs } from "../platform/lab-timeout.ts";
import { print, terminalColumns } from "../terminal/output.ts";
import { exitOf, onSignals, stopSignals } from "../terminal/processes.ts";
import type { up } from "./command.ts";

const labs = () => import("../../lab/index.ts");
const printTable = (rows: Table["rows"], spare: Table["spare"] = []): void =>
  tableLines({ rows, spare }, terminalColumns(process.stdout)).flat().forEach(print);

/** Not by execve: Node has made the standard streams non-blocking by then, and most programs lose output on those. */
export async function runInLab(lab: string, words: string[], machine?: string): Promise<number> {
  const { program, args, env } = await (await labs()).labExec(lab, words, machine);
  const child = spawn(program, args, { env, stdio: "inherit" });
  // A terminal sends Ctrl-C to both of us, and the program decides what that means.
  const forward = (signal: NodeJS.Signals): void => void (signal !== "SIGINT" && child.kill(signal));
  return onSignals(stopSignals, forward, () => exitOf(child));
}

export async function startLab({ lab: name, foreground, timeout, ...options }: OptionsOf<typeof up>): Promise<void> {
  const timeoutMs = labTimeoutMs(timeout);
  const { events = false, specimen = events, ipv6 = false, etcdAuth = false } = options;
  const { environmentFileOf, labForCaller } = await labs();
  const interrupt = new AbortController();
  const onSignal = (): void => interrupt.abort();
  await onSignals(stopSignals, onSignal, async () => {
    const parts = { ...options, events, specimen, ipv6, etcdAuth };
    const lab = await labForCaller({
      ...parts,
      name,
      environmentFile: environmentFileOf(name),
      timeoutMs,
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
  });
}

export async function sabotage(lab: string, name: string | undefined, state: string | undefined): Promise<void> {
  const { labSabotage, labSabotages } = await labs();
  if (name !== undefined && state !== "on" && state !== "off") {
    throw new ExpectedError(`sabotage ${name} needs "on" or "off", not "${state ?? ""}"`);
  }
  const known = await labSabotages(lab);
  // The user may add an amount to the name: api-down:10.
  const [typed] = name?.split(":") ?? [];
  const names = known.map((each) => each.name);
  const near = typed && nearest(typed, names);
  if (near && near !== typed) throw new ExpectedError(`there is no sabotage "${name}"; did you mean ${near}?`);
  const switches = name === undefined ? known : await labSabotage(lab, name, state === "on");
  const shown = switches.filter((each) => name === undefined || each.on || each.name === typed);
  printTable(shown.map((each) => [each.on ? "on " : "off", each.name, each.description]));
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

export function labStatusText(status: LabStatus, columns?: number): string {
  const healthy = status.members.filter((member) => member.healthy).length;
  const state = !status.ready ? "coming up" : status.whole ? "healthy" : "unhealthy";
  const rows = status.members.map((member) => [
    member.name,
    member.zone,
    member.address ?? "-",
    member.instanceId ?? "-",
    member.healthy ? (member.leader ? "healthy, leader" : "healthy") : (member.trouble ?? "not healthy"),
  ]);
  const sabotage = status.sabotage
    .filter((each) => each.on)
    .map((each) => `sabotage ${each.name} is on: ${each.description}`);
  return [
    ...sentenceLines(
      `lab ${status.name} is ${state} (timing ${status.timing}): ${healthy} of ${status.members.length} etcd members are healthy`,
      columns,
    ),
    ...sentenceLines(
      `etcd: ${status.etcd.program === null ? "the installed one" : status.etcd.program}, ${status.etcd.version ?? "not responding"}`,
      columns,
    ),
    ...sabotage.flatMap((line) => sentenceLines(line, columns)),
    ...indentedTable(
      {
        heads: ["member", "zone", "address", "instance", "state"],
        rows,
        spare: [
          [3, "instance"],
          [2, "address"],
        ],
      },
      columns,
    ),
    ...(status.kubernetes ? kubernetesLines(status.kubernetes, columns) : []),
  ].join("\n");
}

function kubernetesLines(
  { nodes, pods, whole, trouble, apiServer, specimen }: NonNullable<LabStatus["kubernetes"]>,
  columns: number | undefined,
): string[] {
  const ready = nodes.filter((node) => node.ready).length;
  const serving = pods.filter((pod) => pod.ready).length;
  const counts = `${ready} of ${nodes.length} nodes and ${serving} of ${pods.length} pods are ready`;
  const nodeRows = nodes.map((node) => [
    node.name,
    node.zone,
    node.instanceId ?? "-",
    [node.ready ? "ready" : "not ready", ...(node.unschedulable ? ["cordoned"] : [])].join(", "),
  ]);
  const podRows = pods.map((pod) => [
    `${pod.namespace}/${pod.name}`,
    pod.node ?? "-",
    pod.address ?? "-",
    pod.terminating ? "terminating" : pod.ready ? "ready" : pod.phase.toLowerCase(),
  ]);
  return [
    ...sentenceLines(
      `Kubernetes${specimen ? " with the specimen" : ""} is ${whole ? "healthy" : "unhealthy"}: ${counts}${trouble === null ? "" : ` (${trouble})`}`,
      columns,
    ),
    ...sentenceLines(
      `API server: kube-apiserver from ${apiServer.assets}, ${apiServer.version ?? "not responding"}`,
      columns,
    ),
    ...indentedTable(
      {
        heads: ["node", "zone", "instance", "state"],
        rows: nodeRows,
        spare: [
          [2, "instance"],
          [1, "in"],
        ],
      },
      columns,
    ),
    ...indentedTable(
      {
        heads: ["pod", "node", "address", "state"],
        rows: podRows,
        spare: [
          [2, "address"],
          [1, "on"],
        ],
      },
      columns,
    ),
  ];
}
