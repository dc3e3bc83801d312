// When each step of a scale-up happened, according to `kubectl get --watch` and the metrics API.
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { afterTest } from "../../scratch.ts";
import { kubectlCommand } from "../cluster/api.ts";
import { api, until, type Namespace } from "../cluster/index.ts";

interface Line {
  readonly atMs: number;
  readonly fields: readonly string[];
}

/** The given fields of each event of `kubectl get --watch`, until the test ends. */
export async function watch(kubectl: typeof kubectlCommand, what: string[], paths: string[]): Promise<Line[]> {
  const output = `--output=jsonpath=${paths.map((path) => `{${path}}`).join("|")}{"\\n"}`;
  const [program, ...args] = kubectl("get", ...what, "--watch", output);
  const child = spawn(program, args, { stdio: ["ignore", "pipe", "inherit"] });
  afterTest(() => child.kill());
  const lines: Line[] = [];
  createInterface(child.stdout).on("line", (line) => lines.push({ atMs: Date.now(), fields: line.split("|") }));
  await until("kubectl to watch", () => lines.length > 0);
  return lines;
}

/** All times are by the wall clock. */
export async function watchScaling(namespace: Pick<Namespace, "name">, name: string, command = kubectlCommand) {
  const kubectl = (...args: string[]) => command(`--namespace=${namespace.name}`, ...args);
  const [autoscaler, pods] = await Promise.all([
    watch(kubectl, ["hpa", name], [".status.desiredReplicas"]),
    watch(
      kubectl,
      ["pods", `--selector=app=${name}`],
      [".metadata.name", ".spec.nodeName", '.status.conditions[?(@.type=="Ready")].status'],
    ),
  ]);
  const whenPods = (count: number, matches: (fields: readonly string[]) => boolean): number | undefined => {
    const states = new Map<string, boolean>();
    return pods.find(
      ({ fields }) => [...states.set(fields[0]!, matches(fields)).values()].filter(Boolean).length >= count,
    )?.atMs;
  };
  return {
    desiredMs: (count: number) => autoscaler.find(({ fields }) => Number(fields[0]) >= count)?.atMs,
    scheduledMs: (count: number) => whenPods(count, ([, node]) => node !== ""),
    readyMs: (count: number) => whenPods(count, ([, , ready]) => ready === "True"),
  };
}

/** Metrics can't be watched. @returns the times between which a pod's usage first reached this */
export async function usageRise(namespace: Namespace, name: string, milliCores: number): Promise<[number, number]> {
  type Metrics = { items: { containers: { usage: { cpu: string } }[] }[] };
  const path = `/apis/metrics.k8s.io/v1beta1/namespaces/${namespace.name}/pods?labelSelector=app%3D${name}`;
  let notYetMs = Date.now();
  await until(
    "the usage to rise",
    async () => {
      const askedMs = Date.now();
      const cpu = (await api<Metrics>(path)).items[0]?.containers[0]?.usage.cpu ?? "0";
      const hasRisen = Number.parseInt(cpu) / ({ n: 1e6, u: 1e3 }[cpu.at(-1)!] ?? 1) >= milliCores;
      if (!hasRisen) notYetMs = askedMs;
      return hasRisen;
    },
    300_000,
  );
  return [notYetMs, Date.now()];
}
