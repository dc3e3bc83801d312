/**
 * A harness that injects every fault of the table into another machine over one transport, reports which are in force,
 * and waits to be killed.
 */
import { spawn } from "node:child_process";
import { realClock } from "../../runner/core/clock.ts";
import type { Node } from "../../runner/core/index.ts";
import { loadKinds } from "../../runner/kinds/kinds.ts";
import type { KubernetesClient } from "../../runner/platform/kubernetes/client.ts";
import { reachByKubernetes } from "../../runner/platform/machines/kubernetes.ts";
import { reachLocal } from "../../runner/platform/machines/local.ts";
import type { MachineWay, Ran } from "../../runner/platform/machines/way.ts";
import { reachBySsh } from "../../runner/platform/machines/ssh.ts";
import { reachBySsm } from "../../runner/platform/machines/ssm.ts";
import { clientOf } from "../../runner/platform/machines/client.ts";
import { simulatedClock } from "../runner/simulated-clock.ts";
import { rows } from "./fault-table.ts";
import { onTwoMachines } from "./two-machines.ts";

const [way = "", lastsMs, pid = "", config = ""] = process.argv.slice(2);

async function run([program, ...args]: readonly string[], input = ""): Promise<Ran> {
  const child = spawn(program!, args, { stdio: ["pipe", "pipe", "pipe"] });
  let output = "";
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding("utf8").on("data", (text: string) => (output += text));
  // A child that exits early has already said why.
  child.stdin.on("error", () => {});
  child.stdin.end(input);
  const exitCode = await new Promise<number>((resolve) => child.once("close", (code) => resolve(code ?? -1)));
  return { exitCode, output: output.trimEnd() };
}

/** For AWS and Kubernetes, only what their agent and kubelet do on the machine is real. */
const kubelet: Partial<KubernetesClient> = {
  nodes: async () => [{ name: "here", instanceId: "i-1" } as Node],
  all: async () => [],
  create: async () => ({ metadata: { name: "way", uid: "way" } }) as never,
  find: async () => ({ status: { phase: "Running" } }) as never,
  // This computer's process 1 is not the machine's.
  exec: ({ command, input }) =>
    run(
      command.map((word, index) => (command[index - 1] === "-t" ? pid : word)),
      input,
    ),
};
const ways: Readonly<Record<string, () => MachineWay>> = {
  ssh: () => reachBySsh({ config, by: "address" }, { variables: process.env, clock: realClock }),
  ssm: () =>
    reachBySsm(async () => ({
      run: (_instance, script) => run(["nsenter", "-t", pid, "-m", "-n", "--", "/bin/sh", "-c", script]),
      close() {},
    })),
  kubernetes: () =>
    reachByKubernetes(
      { image: "busybox", namespace: "kube-system" },
      { connect: async () => kubelet as KubernetesClient, clock: realClock },
    ),
  // With `local` in an environment file, the other machine would be this one.
  local: () => ({ run: reachLocal(process.env).run }),
};

const { faults } = await loadKinds();
const clock = { ...simulatedClock(), ...realClock, until: <T>(promise: Promise<T>) => promise };
const client = clientOf(ways[way]!());
await Promise.all(
  rows.map(async ({ kind, spec }, index) => {
    const one = onTwoMachines(faults[kind]!, client, clock);
    const plan = await one.plan({ select: { names: ["here"] }, for: Number(lastsMs), ...spec });
    if (plan.objections.length > 0) throw new Error(`${kind}: ${plan.objections.join("; ")}`);
    await one.inject(plan, String(index));
    process.stdout.write(`${kind}\n`);
  }),
);
setInterval(() => {}, 60_000);
